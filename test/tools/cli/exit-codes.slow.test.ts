import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t, { type Test } from "tap";
import { OperatingFailure } from "../../../src/lib/errors.js";
import type { RefusalCode } from "../../../src/sequence/result.js";
import { lonelyNode } from "../../client/lonely-node.js";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { once } from "../../cluster/harness/wait.js";
import { folio, restNode } from "./harness/command-line.js";
import { folioProcess } from "./harness/subprocess.js";

// The exit codes: 2 for invalid usage, 3 for not found, 4 for a conflict, 5 for a missing or wrong key, 6 if the call
// wasn't executed, and 7 if its outcome is unknown.

/** Starts a server that isn't Folio, or is broken. */
async function oddServer(t: Test, listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function closedPort(t: Test): Promise<string> {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  t.ok(port > 0);
  return `http://127.0.0.1:${port}`;
}

t.test("a rejected request sets the exit code and prints one sentence to stderr and nothing to stdout", async (t) => {
  const { backend, url } = await restNode(t);
  const cases: readonly [RefusalCode, number][] = [
    ["VALIDATION_ERROR", 2],
    ["NOT_FOUND", 3],
    ["CONFLICT", 4],
    ["EXHAUSTED", 4],
    ["PRECONDITION_FAILED", 4],
    ["IDEMPOTENCY_MISMATCH", 4],
  ];
  for (const [code, expected] of cases) {
    backend.result = async () => ({ kind: "refused", code, detail: "it is so", field: "documentRef" });
    const outcome = await folio(["next", "SG", "--server", url]);
    t.equal(outcome.code, expected, code);
    t.match(outcome.stderr, new RegExp(`^folio: ${code}: document_ref: it is so \\(request [0-9a-f-]{36}\\)\n$`));
    t.equal(outcome.stdout, "");
  }
});

t.test("NOT_EXECUTED and OUTCOME_UNKNOWN have different exit codes", async (t) => {
  const { backend, url } = await restNode(t);
  const server = ["--server", url, "--deadline", "2000"];
  backend.result = () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "there is no leader", 100));
  const refused = await folio(["next", "SG", ...server]);
  t.equal(refused.code, 6, refused.stderr);
  t.match(refused.stderr, /NOT_EXECUTED: there is no leader/);
  backend.result = () => Promise.reject(new OperatingFailure("OUTCOME_UNKNOWN", "the deadline passed"));
  const unknown = await folio(["next", "SG", ...server]);
  t.equal(unknown.code, 7, unknown.stderr);
  const key = backend.commands.flatMap((command) => (command.kind === "draw" ? [command.idempotencyKey] : [])).at(-1);
  t.match(
    unknown.stderr,
    `repeat it with the idempotency key ${key} (request `,
    "the error shows the idempotency key to retry with",
  );
  t.ok(backend.commands.length > 2, "a draw with a key is retried");
  const before = backend.commands.length;
  const keyed = await folio(["reset", "SG", "1", "--reason", "r", "--api-key", "admin-key", ...server]);
  const keys = backend.commands.slice(before).map((command) => command.kind === "reset" && command.resetKey);
  t.ok(keys.length > 1 && new Set(keys).size === 1, "a reset is retried under one key");
  t.match(keyed, { code: 7, stderr: `its --reset-key is ${keys[0]}` });
});

t.test("without a leader, draws and resets exit with the NOT_EXECUTED code", async (t) => {
  // `lonelyNode` starts a node whose peers are missing, so no leader can be elected.
  const { restUrl, adminKey } = await lonelyNode(t);
  const servers = ["--server", `${restUrl},${restUrl}`, "--deadline", "6000"];
  const outcomes = await Promise.all([
    folio(["next", "SG", ...servers]),
    folio(["reset", "SG", "1", "--reason", "r", "--api-key", adminKey, ...servers]),
  ]);
  // A reset first reads the definition, to check its value. A read moves on to the next address before the node gives up.
  const reasons = ["The cluster is starting: node 2 has not responded yet", "\\S+ did not answer in time"];
  for (const [index, { code, stderr, stdout }] of outcomes.entries()) {
    t.equal(code, 6, stderr);
    t.match(stderr, new RegExp(`^folio: NOT_EXECUTED: ${reasons[index]}`));
    t.equal(stdout, "");
  }
});

t.test("a lost response is reported as OUTCOME_UNKNOWN for a draw and NOT_EXECUTED for a read", async (t) => {
  const url = await oddServer(t, (request) => request.socket.destroy());
  t.equal((await folio(["next", "SG", "--server", url, "--deadline", "200"])).code, 7);
  t.equal((await folio(["status", "SG", "--server", url, "--deadline", "200"])).code, 6);
});

t.test("a call to a hung server times out at the deadline", async (t) => {
  const url = await oddServer(t, () => {});
  const outcome = await folio(["next", "SG", "--server", url, "--deadline", "300"]);
  t.equal(outcome.code, 7);
  t.match(outcome.stderr, /did not answer in time/);
});

t.test("a refused connection is reported as not executed", async (t) => {
  const outcome = await folio(["next", "SG", "--server", await closedPort(t), "--deadline", "2000"]);
  t.equal(outcome.code, 6);
  t.match(outcome.stderr, /127\.0\.0\.1:\d+ did not answer: ECONNREFUSED/);
});

t.test(
  "with no server listening, a command fails immediately unless --deadline is set, and suggests --server",
  async (t) => {
    const server = await closedPort(t);
    let hasEnded = false;
    const waiting = folioProcess(["members", "--deadline", "60000"], { FOLIO_SERVER: server }).finally(() => {
      hasEnded = true;
    });
    const { code, stderr } = await folio("members", { FOLIO_SERVER: server });
    t.equal(code, 6);
    t.match(stderr, /did not answer: ECONNREFUSED; set the nodes' addresses with --server or FOLIO_SERVER/);
    t.notOk(hasEnded);
    await restNode(t, Number(new URL(server).port));
    t.equal((await waiting).code, 0);
  },
);

t.test("a command succeeds if at least one of several servers is reachable", async (t) => {
  const { url } = await restNode(t);
  const servers = `${await closedPort(t)}, ${url},${await closedPort(t)}`;
  const outcome = await folio(["next", "SG", "--plain", "--server", servers]);
  t.equal(outcome.stdout, "SG000001\n", outcome.stderr);
});

t.test("missing and invalid API keys are reported", async (t) => {
  const { url } = await restNode(t);
  const reset = ["reset", "SG", "1", "--reason", "r", "--server", url];
  const missing = await folio(reset);
  t.equal(missing.code, 5);
  t.match(missing.stderr, /^folio: UNAUTHENTICATED: /);
  t.equal((await folio([...reset, "--api-key", "wrong"])).code, 5);
});

t.test("a response from a non-Folio server is reported as such", async (t) => {
  const page = await oddServer(t, (_request, response) => response.writeHead(404).end("<html>"));
  const outcome = await folio(["status", "SG", "--server", page]);
  t.equal(outcome.code, 3);
  t.match(outcome.stderr, /answered 404 Not Found/);
  const text = await oddServer(t, (_request, response) => response.end("hello"));
  t.equal((await folio(["next", "SG", "--server", text, "--deadline", "200"])).code, 7);
});

t.test("an invalid command line never reaches the server", async (t) => {
  const { backend, url } = await restNode(t);
  const lines = [
    "next",
    "nonsense",
    "next SG --nonsense",
    "batch SG 0",
    "batch SG 1.5",
    "batch SG 1000001",
    "batch SG 1e3",
    "reset SG -1 --reason r",
    "config set SG --step 9007199254740992",
    "reset SG 1",
    "status SG --consistency eventual",
    "next SG -o xml",
    "next SG --plain -o json",
    "audit SG --limit 0",
    "next SG --deadline soon",
    "status ..",
    "next SG --server ftp://x",
    "next SG --server ,",
  ];
  const outcomes = await Promise.all(lines.map((line) => folio(line, { FOLIO_SERVER: url })));
  for (const [index, { code, stdout, stderr }] of outcomes.entries()) {
    t.equal(code, 2, `${lines[index]}: ${stderr.split("\n")[0]}`);
    t.equal(stdout, "");
  }
  t.equal(backend.commands.length + backend.queries.length, 0);
  t.equal((await folio(["config", "get", ""], { FOLIO_SERVER: url })).code, 2);
});

t.test("a prefix that the server rejects is reported as a usage error", async (t) => {
  const { url } = await restNode(t);
  const outcome = await folio(["next", "a b", "--server", url]);
  t.equal(outcome.code, 2);
  t.match(outcome.stderr, /VALIDATION_ERROR: prefix must be 1 to 50 of/);
  const slash = await folio(["status", "a/b", "--server", url]);
  t.equal(slash.code, 2, slash.stderr);
});

t.test("every command's help has examples and exit codes", async (t) => {
  // biome-ignore format: several to a line
  const names = [
    "next", "batch", "status", "config get", "config set", "config list", "reset", "audit", "events", "backup",
    "members list", "members add", "members promote", "members remove", "members transfer",
    "clock set-back", "config refresh-zones", "config export",
  ];
  const outcomes = await Promise.all(names.map((name) => folio([...name.split(" "), "--help"])));
  for (const [index, { code, stdout }] of outcomes.entries()) {
    t.equal(code, 0);
    t.match(stdout, new RegExp(`Examples:\n  \\$ .*folio ${names[index]}|Examples:\n  \\$ folio ${names[index]}`));
    t.match(stdout, /Exit codes:\n {2}0 {2}success/);
    t.match(stdout, /FOLIO_SERVER/);
  }
  for (const name of ["restore", "recover", "repair"]) {
    const { code, stdout } = await folio([name, "--help"]);
    t.equal(code, 0);
    t.match(stdout, new RegExp(`Examples?:\n  \\$ folio ${name}`));
    t.match(stdout, /Exit codes:\n {2}0 {2}success/);
  }
  const groups = ["members", "clock", "config", "node", "cluster", "cluster remove", "cluster add"];
  const helps = await Promise.all(groups.map((name) => folio([...name.split(" "), "--help"])));
  for (const [index, { stdout }] of helps.entries()) t.match(stdout, /Exit codes:\n {2}0 {2}/, `${groups[index]}`);
  const adding = helps.at(-1)?.stdout ?? "";
  t.match(adding, /--data-dir/);
  t.notMatch(adding, /--nodes|--port-offset/, "options that don't apply to the command aren't listed");
  const all = await folio(["--help"]);
  t.equal(all.code, 0);
  for (const name of ["next", "batch", "status", "config", "reset", "audit", "members", "node", "cluster", "backup"]) {
    t.match(all.stdout, new RegExp(`(?: {2}|, )${name}\\b`));
  }
  t.match((await folio(["--version"])).stdout, /^\d+\.\d+\.\d+\n$/);
});

const simulator = fileURLToPath(new URL("../../simulation/main.js", import.meta.url));

t.test("the CLI exits with code 0 on EPIPE", async (t) => {
  const { url } = await restNode(t);
  for (const line of [
    [cliEntry, "members", "--server", url],
    [simulator, "--seeds", "1", "--nodes", "1"],
  ]) {
    const child = spawn(process.execPath, line, { stdio: ["ignore", "pipe", "pipe"] });
    child.stdout.destroy();
    let complaint = "";
    child.stderr.on("data", (chunk: Buffer) => (complaint += chunk.toString()));
    const [code] = await once(child, "close");
    // On a slow machine the simulator prints its progress.
    t.equal(complaint.replace(/\r\d+ seeds, [^\r\n]*\n?/g, ""), "");
    t.equal(code, 0);
  }
});

t.test("a node can load its environment variables from a file, and reports invalid values in that file", async (t) => {
  const file = join(t.testdir({ ".env": "# of one node\nPORT=9000\nGRPC_PORT=x\n" }), ".env");
  const wrong = await folioProcess(["node", "--env", file]);
  t.equal(wrong.code, 2);
  t.match(wrong.stderr, /GRPC_PORT is "x"/);
  const own = await folioProcess(["node", "--env", file], { GRPC_PORT: "y" });
  t.match(own.stderr, /GRPC_PORT is "y"/, "the environment overrides the file");
  writeFileSync(file, "GRPC_PORT=x\nAPI_KEYS=#9fQ2");
  const open = await folioProcess(["node", "--env", file]);
  t.match(open, { code: 2, stderr: /API_KEYS is empty, because its value starts with #/ });
  t.notMatch(open.stderr, /9fQ2/);
  const missing = await folioProcess(["node", "--env", `${file}.old`]);
  t.equal(missing.code, 2);
  t.match(missing.stderr, /\.env\.old" cannot be read: ENOENT/);
});
