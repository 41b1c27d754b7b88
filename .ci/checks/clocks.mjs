import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { root } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure, projectFiles } from "./outcome.mjs";

export const name = "clocks";
export const about =
  "the Raft core, the replica and the state machines use no platform clock, timer, randomness, locale or environment, and the command line and the console ask a node for the time";

const timers = ["setTimeout", "setInterval", "setImmediate", "performance"];
const randomness = ["Math.random", "randomBytes", "randomInt", "randomUUID", "getRandomValues", "crypto.webcrypto"];
const environment = ["process", "Intl", "localeCompare", "toLocaleString", "toLocaleDateString", "toLocaleTimeString"];

/**
 * The core and the replica get time as an input or through a port, so they may not use Date at all. Apply may do
 * arithmetic on a given time (`new Date(time)`, `Date.UTC`), but never reads the clock. The command line and the console run
 * on a caller's machine, whose clock and zone may differ from the cluster's, so they use `readToday` (api-calls/today.ts).
 */
const rules = [
  { folders: ["src/raft/core/", "src/raft/replica/"], banned: [...timers, ...randomness, ...environment, "Date"] },
  {
    folders: ["src/raft/state-machine/", "src/raft/offline/", "src/sequence/", "src/shop/domain/"],
    banned: [...timers, ...randomness, ...environment, "Date.now", "Date()"],
  },
  {
    folders: ["src/tools/", "src/shop/cli/", "src/shop/console/"],
    banned: ["Date.now", "Date()"],
  },
];

/** How often a file may read the local clock, and why. None of these resolves a day or an age for a running cluster. */
const localUses = {
  "src/tools/console/api/connection.ts": [1, "when the user sent a write, which may have reached no node"],
  "src/tools/lists/read-files.ts": [1, "an example of the format, in an error message"],
  "src/tools/lists/number-lists/date-column.ts": [2, "rules out years that are far in the future"],
  "src/tools/cli/backup/backup.ts": [2, "the names of files, and a log line"],
  "src/tools/cli/backup/restore.ts": [1, "no cluster is running"],
  "src/tools/cli/cluster/certs.ts": [1, "certificates are issued without a cluster"],
  "src/tools/cli/doctor/debug.ts": [1, "when the bundle was collected"],
  "src/tools/cli/doctor/doctor.ts": [1, "a diagnosis can't rely on the clocks that it examines"],
  "src/tools/cli/launcher/command.ts": [1, "certificates for nodes on this machine"],
  "src/tools/cli/launcher/launcher.ts": [1, "the name of a folder"],
  "src/tools/cli/number-rows/command.ts": [1, "rejects a --switched-at in the future, before any cluster is called"],
  "src/tools/number-rows/numbering.ts": [1, "a metric's timestamp, which dates no number"],
  "src/tools/console/app.tsx": [1, "when the browser last heard from a node"],
  "src/tools/console/cluster/cluster-page.tsx": [1, "when the browser saw an event"],
  "src/tools/console/cluster/findings.ts": [1, "a diagnosis can't rely on the clocks that it examines"],
  "src/tools/console/dashboard/throughput.tsx": [1, "when the browser took a sample"],
};

/**
 * Returns a file's violations, unless `localUses` allows exactly that many. An allowance that is too large is an error
 * too, because it would let a new use go unnoticed.
 */
function unlisted(path, found) {
  const [allowed = 0] = localUses[path] ?? [];
  if (found.length < allowed) return [`${path} reads the clock less often than localUses says: update that list`];
  return found.length === allowed ? [] : found;
}

/** Whether an identifier declares or labels something of our own, rather than using a global. */
function isOwnName(node) {
  const { parent } = node;
  if (ts.isImportSpecifier(parent)) return parent.propertyName !== undefined && parent.name === node;
  const named =
    ts.isPropertyAssignment(parent) ||
    ts.isPropertySignature(parent) ||
    ts.isPropertyDeclaration(parent) ||
    ts.isMethodSignature(parent) ||
    ts.isMethodDeclaration(parent);
  return named && parent.name === node;
}

/** The platform globals that a syntax node uses, named as in `rules`. */
function uses(node) {
  if (ts.isPropertyAccessExpression(node)) {
    return [`${node.expression.getText()}.${node.name.text}`.replace(/^globalThis\./, ""), node.name.text];
  }
  if ((ts.isNewExpression(node) || ts.isCallExpression(node)) && node.expression.getText() === "Date") {
    return (node.arguments?.length ?? 0) === 0 || ts.isCallExpression(node) ? ["Date()"] : [];
  }
  if (!ts.isIdentifier(node) || isOwnName(node)) return [];
  const reached = ts.isPropertyAccessExpression(node.parent) && node.parent.name === node;
  return reached ? [] : [node.text];
}

/** Methods of our own ports may share a timer's name: `this.#timers.setTimeout` is not a platform timer. */
function isBanned(use, node, banned) {
  if (!banned.includes(use)) return false;
  const throughOwnPort = ts.isPropertyAccessExpression(node) && timers.concat("Date", "process").includes(use);
  return !throughOwnPort || node.expression.getText() === "globalThis";
}

function scan(path, text, banned) {
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.ES2023, true);
  const found = [];
  const visit = (node) => {
    const use = uses(node).find((candidate) => isBanned(candidate, node, banned));
    if (use !== undefined) {
      const { line } = source.getLineAndCharacterOfPosition(node.getStart());
      found.push(`${path}:${line + 1} uses ${use}`);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return found;
}

/** The check's self-test: an index into `rules`, a line of code, and whether the scan must flag it. */
const samples = [
  [0, "const now = Date.now();", true],
  [0, "const day = new Date(0);", true],
  [0, "setTimeout(run, 1);", true],
  [0, "globalThis.setTimeout(run, 1);", true],
  [0, "const schedule = setInterval;", true],
  [0, "const t = process.hrtime.bigint();", true],
  [0, "const t = performance.now();", true],
  [0, "const r = Math.random();", true],
  [0, 'import { randomBytes } from "node:crypto";', true],
  [0, "setImmediate(() => drain());", true],
  [0, "interface Timers { setTimeout(run: () => void, ms: number): Timer }", false],
  [0, "this.#timers.setTimeout(run, 1); clock.monotonic(); const Dates = 1;", false],
  [0, "// Date.now() in a comment\nconst text = 'Math.random()';", false],
  [1, "const now = Date.now();", true],
  [1, "const now = new Date();", true],
  [1, "const now = Date();", true],
  [1, "const order = a.localeCompare(b);", true],
  [1, "new Intl.DateTimeFormat('en');", true],
  [1, "const zone = process.env.TZ;", true],
  [1, "const year = new Date(time).getUTCFullYear(); Date.UTC(2026, 0);", false],
  [2, "const today = localDayReader(timeZone)(Date.now());", true],
  [2, "const year = new Date().getFullYear();", true],
  [2, "const form = <Field defaultValue={new Date().toISOString()} />;", true],
  [2, "const before = new Date(today.now - ageMs); const startedAt = performance.now();", false],
];

function selfTest() {
  for (const [rule, text, caught] of samples) {
    if (scan("sample.tsx", text, rules[rule].banned).length > 0 === caught) continue;
    throw new CheckFailure(`the scan ${caught ? "does not catch" : "wrongly catches"}: ${text}`);
  }
  const [listed, [allowed]] = Object.entries(localUses)[0];
  const oneMore = scan(listed, "Date.now();".repeat(allowed + 1), rules[2].banned);
  if (unlisted(listed, oneMore).length === 0) throw new CheckFailure(`one more use in ${listed} isn't caught`);
}

export function run() {
  selfTest();
  const sources = projectFiles().filter((path) => /\.tsx?$/.test(path));
  const found = [];
  let files = 0;
  for (const { folders, banned } of rules) {
    for (const folder of folders) {
      const paths = sources.filter((path) => path.startsWith(folder));
      atLeast(paths.length, 1, `files in ${folder}`);
      files += paths.length;
      found.push(
        ...paths.flatMap((path) => unlisted(path, scan(path, readFileSync(join(root, path), "utf8"), banned))),
      );
    }
  }
  if (found.length > 0) throw new CheckFailure(found.join("\n"));
  return atLeast(files, 10, "files");
}
