import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { root, typescriptSources } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure } from "./outcome.mjs";

export const name = "levels";
export const about = "only the level tables compare against specific feature levels";

const tables = [
  "src/lib/levels.ts",
  "src/raft/state-machine/feature-levels.ts",
  "src/sequence/levels.ts",
  "src/shop/domain/levels.ts",
];

/**
 * Code in these folders may not compare feature levels at all, and must use the named flags from `tables`. Other code
 * may compare two variables, because nodes have to negotiate the cluster's level.
 */
const rulesAndApis = /^src\/(sequence|shop|server\/api)\//;

const comparisons = new Set(["<", "<=", ">", ">=", "===", "!=="]);

function isLevel(node) {
  const text = (ts.isCallExpression(node) ? node.expression : node).getText();
  if (ts.isParenthesizedExpression(node)) return isLevel(node.expression);
  if (ts.isBinaryExpression(node)) return isLevel(node.left) || isLevel(node.right);
  return /(level|level\.inForce|levelOf|levelFor)$|_LEVELS\./i.test(text) && !/(reorder|log)_?level$/i.test(text);
}

/** Whether the expression names a particular level. The first and the newest are only bounds, and 0 means none. */
function isFixed(node) {
  if (ts.isNumericLiteral(node)) return Number(node.text) > 1;
  const text = node.getText();
  return /^([A-Z_]+$|[A-Z_]+\.|levelFor\()/.test(text) && !["FIRST_LEVEL", "NEWEST_LEVEL"].includes(text);
}

function findProblem(node, path) {
  if (ts.isVariableDeclaration(node) && /_LEVEL$/.test(node.name.getText())) {
    return node.initializer && ts.isNumericLiteral(node.initializer) ? "defines a level" : undefined;
  }
  if (!ts.isBinaryExpression(node) || !comparisons.has(node.operatorToken.getText())) return undefined;
  const sides = [node.left, node.right];
  if (!sides.some(isLevel) || sides.some((side) => side.getText() === "undefined" || ts.isStringLiteral(side)))
    return undefined;
  return rulesAndApis.test(path) || sides.some(isFixed) ? "compares a level" : undefined;
}

function scan(path, text) {
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.ES2023, true);
  const found = [];
  const visit = (node) => {
    const problem = findProblem(node, path);
    if (problem !== undefined) {
      const { line } = source.getLineAndCharacterOfPosition(node.getStart());
      found.push(`${path}:${line + 1} ${problem}: ${node.getText()}`);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return found;
}

/** The check's self-test: a path, a line of code, and whether the scan must flag it. */
const samples = [
  ["src/sequence/a.ts", "if (context.level >= 4) run();", true],
  ["src/sequence/a.ts", "if (level > 1) run();", true],
  ["src/shop/a.ts", "const isOld = replica.level < since;", true],
  ["src/server/api/a.ts", "const isOld = backend.cluster().level < needed;", true],
  ["src/raft/a.ts", "const PIECES_LEVEL = 7;", true],
  ["src/raft/a.ts", "const splits = (reported ?? level) >= PIECES;", true],
  ["src/raft/a.ts", "const splits = 7 <= hello.level;", true],
  ["src/server/node/a.ts", "const has = level.inForce >= LOG_LEVELS.transactions;", true],
  ["src/server/node/a.ts", "if (header.level > NEWEST_LEVEL || known < level) stop();", false],
  ["src/shop/a.ts", "const isLow = available <= details.reorderLevel && rulesAt(level).history;", false],
];

export function run() {
  for (const [path, text, caught] of samples) {
    if (scan(path, text).length > 0 === caught) continue;
    throw new CheckFailure(`the scan ${caught ? "does not catch" : "wrongly catches"}: ${text}`);
  }
  const paths = typescriptSources().filter((path) => /^src\/(?!generated)/.test(path) && !tables.includes(path));
  const found = paths.flatMap((path) => scan(path, readFileSync(join(root, path), "utf8")));
  if (found.length > 0) {
    throw new CheckFailure([...found, `Add a named flag to one of ${tables.slice(1).join(", ")} instead.`].join("\n"));
  }
  return atLeast(paths.length, 100, "files");
}
