/** Measures which level-dependent branches a replay executes. See README.md. */
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { build } from "esbuild";
import ts from "typescript";
import { rulesAt as numberingRulesAt } from "../../../src/sequence/levels.js";
import { rulesAt as shopRulesAt } from "../../../src/shop/domain/levels.js";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import type { Version } from "./replay.js";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));

/** Flags of a level that has no release yet, and so no recording. */
const OPEN_FLAGS = new Set(
  [numberingRulesAt, shopRulesAt]
    .flatMap((rulesAt) => Object.entries(rulesAt(RELEASED_LEVELS.length)))
    .flatMap(([flag, isOn]) => (isOn ? [] : [flag])),
);

/**
 * Code that is added to the instrumented build. It counts a flag's value as covered only when that value decides the
 * whole condition: in `flag && isRare`, neither value counts unless `isRare` is true. To find out, it evaluates the
 * condition with both values, which is safe because conditions have no side effects.
 */
const PROBE = `
export const hits = new Set();
function probe(site, flag, condition) {
  try {
    if (!condition(true) !== !condition(false)) hits.add(2 * site + (flag() ? 1 : 0));
  } catch {
    // The flag guards an operand that can't be evaluated without it, and so decides.
    try { hits.add(2 * site + (flag() ? 1 : 0)); } catch {}
  }
}`;

/** Branches that no log can execute. */
const UNREACHABLE = [
  // Dry runs come before a command is proposed.
  /^sequence\/machine\/dry-run\.ts /,
  // Only queries run these. They are in the build because the entry file for hosts exports them.
  /^sequence\/machine\/(queries\/|audit\/month-index\.ts )/,
];

interface Instrumented {
  readonly version: Version;
  /** The numbers of the branches that were executed. Each place that reads a flag has two. */
  readonly hits: Set<number>;
  /** Describes the other branches, each by its file, function, flag and value. */
  findMissed(): string[];
}

/** Builds this version's state machines with a probe wherever the rules read a flag. */
export async function instrument(): Promise<Instrumented> {
  const branches: string[] = [];
  const outfile = join(ROOT, "dist/earlier/instrumented.mjs");
  await build({
    stdin: { contents: 'export { THIS_VERSION } from "./test/released/logs/replay.js";', resolveDir: ROOT },
    outfile,
    banner: { js: PROBE },
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    plugins: [
      {
        name: "probes",
        setup: ({ onLoad }) =>
          onLoad({ filter: /[\\/]src[\\/](sequence|shop[\\/]domain)[\\/].*\.ts$/ }, ({ path }) => {
            return { contents: addProbes(path, branches), loader: "ts" };
          }),
      },
    ],
  });
  const { THIS_VERSION: version, hits } = await import(pathToFileURL(outfile).href);
  const isMissed = (branch: string, index: number) => !hits.has(index) && !UNREACHABLE.some((one) => one.test(branch));
  return { version, hits, findMissed: () => branches.filter(isMissed).sort() };
}

function addProbes(path: string, branches: string[]): string {
  const text = readFileSync(path, "utf8");
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.ES2023, true);
  const insertions: { at: number; code: string }[] = [];
  const file = relative(join(ROOT, "src"), path).replaceAll("\\", "/");
  const visit = (node: ts.Node): void => {
    if (readsFlag(node) || (file.includes("/compat/") && node !== source && isRowCondition(node))) {
      const condition = wholeCondition(node);
      const varied = `${text.slice(condition.getStart(), node.getStart())}flag${text.slice(node.end, condition.end)}`;
      const code = `(probe(${branches.length / 2}, () => ${node.getText()}, (flag) => ${varied}), `;
      insertions.push({ at: condition.getStart(), code }, { at: condition.end, code: ")" });
      const [name, whole] = [node, condition].map((part) => part.getText().replace(/\s+/g, " "));
      const where = `${file} ${functionName(node)}: ${name}`;
      for (const value of [false, true]) branches.push(`${where} is ${value}${name === whole ? "" : ` in ${whole}`}`);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return insertions
    .sort((a, b) => b.at - a.at)
    .reduce((probed, { at, code }) => probed.slice(0, at) + code + probed.slice(at), text);
}

function readsFlag(node: ts.Node): boolean {
  if (!ts.isPropertyAccessExpression(node) || OPEN_FLAGS.has(node.name.text)) return false;
  return /(^|\.)rules$|^rulesAt\(.*\)$/.test(node.expression.getText());
}

/** Code in compat/ also branches on rows that an old level wrote. */
function isRowCondition(node: ts.Node): boolean {
  const { parent } = node;
  const isCondition =
    (ts.isIfStatement(parent) && parent.expression === node) ||
    (ts.isConditionalExpression(parent) && parent.condition === node);
  return isCondition && !/\brules\.\w/.test(node.getText());
}

function wholeCondition(node: ts.Node): ts.Node {
  const { parent } = node;
  const isPart =
    ts.isParenthesizedExpression(parent) ||
    ts.isPrefixUnaryExpression(parent) ||
    (ts.isBinaryExpression(parent) && ["&&", "||"].includes(parent.operatorToken.getText()));
  return isPart ? wholeCondition(parent) : node;
}

function functionName(node: ts.Node): string {
  const named = ts.findAncestor(node, (one) => ts.isFunctionDeclaration(one) || ts.isMethodDeclaration(one));
  return named?.name?.getText() ?? "";
}
