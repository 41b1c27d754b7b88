import { readdirSync, readFileSync, renameSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../../cluster/free-ports.js";
import type { NodeProcess } from "../../../../src/tools/cli/launcher/node-process.js";
import { loneProcess } from "../../../cluster/harness/lone-process.js";
import { exitOf, fetch, once, until } from "../../../cluster/harness/wait.js";
import { folio } from "../harness/command-line.js";
import { folioProcess } from "../harness/subprocess.js";

const HOST = "127.0.0.1";

/** Starts `folio node` in its own process, and waits until it listens. */
async function listening(t: Test, env: NodeJS.ProcessEnv = {}, options: readonly string[] = []): Promise<NodeProcess> {
  const { node } = await loneProcess(t, env, options);
  await until(() => {
    if (!node.running) throw new Error(`the node ended:\n${node.lastLines().join("\n")}`);
    return node.lastLines().some((line) => line.includes("folio node listens"));
  });
  return node;
}

/** Occupies a port until the test ends. */
async function takenPort(t: Test): Promise<AddressInfo> {
  const server = createServer();
  await once(server.listen(0, HOST), "listening");
  t.teardown(() => once(server.close(), "close"));
  return server.address() as AddressInfo;
}

t.test("the built node serves Swagger UI's static files", async (t) => {
  const { rest } = (await freePorts(1, HOST))(1);
  await listening(t, { PORT: String(rest) });
  const page = await fetch(`http://${HOST}:${rest}/swagger/static/swagger-ui.css`);
  t.equal(page.status, 200);
  t.match(await page.text(), ".swagger-ui");
});

// The kernel raises SIGBUS, SIGSEGV and SIGILL at the instruction that failed, for example a read of a memory-mapped
// LevelDB file from a broken disk. If the node had a handler for them, that instruction would be retried forever.
t.test("a node terminates on fatal or unhandled signals", async (t) => {
  const { stdout } = await folio("node --help");
  for (const signal of ["SIGBUS", "SIGSEGV", "SIGILL", "SIGUSR2"] as const) {
    const node = await listening(t);
    node.signal(signal);
    t.match(await exitOf(node), { code: null, signal });
    t.notMatch(stdout, signal);
  }
});

t.test("the signals listed in the help shut a node down cleanly", async (t) => {
  const { stdout } = await folio("node --help");
  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    const node = await listening(t);
    node.signal(signal);
    const { code, lastLines } = await exitOf(node);
    t.equal(code, 0, signal);
    t.match(lastLines.at(-1), '"msg":"stopped"');
    t.match(stdout, signal);
  }
});

t.test(
  "a node uses the same DATA_DIR before and after its env file is converted from CRLF to LF line endings",
  async (t) => {
    const folder = t.testdir();
    const ended = async (env: NodeJS.ProcessEnv) => {
      const node = await listening(t, { PEER_PORT: String(peer), PEERS: `1=${HOST}:${peer}`, ...env });
      node.signal("SIGTERM");
      await exitOf(node);
      return node.lastLines().join("\n");
    };
    const { peer } = (await freePorts(1, HOST))(1);
    await ended({ DATA_DIR: `"${folder}/d"\r` });
    t.strictSame(readdirSync(folder), ["d"]);
    renameSync(join(folder, "d"), join(folder, "d\r"));
    t.match(await ended({ DATA_DIR: `${folder}/d` }), "stop the node and rename the folder");
    t.strictSame(readdirSync(folder), ["d\r"], "the folder that an earlier version created is left in place");
  },
);

t.test(
  "at startup, a node reports which calls require an API key and warns about misspelled environment variables",
  async (t) => {
    const open = await listening(t, { API_KEY: "secret" });
    const needs = async (node: NodeProcess, sentence: string) => {
      await until(() => node.lastLines().some((line) => line.includes('"msg":"client calls')));
      const line = node.lastLines().find((candidate) => candidate.includes('"msg":"client calls'));
      t.match(line, `"level":"info"`);
      t.match(line, `"msg":"${sentence}"`);
      t.notMatch(node.lastLines().join(), "secret");
    };
    await needs(
      open,
      "client calls need no API key (API_KEYS is empty); administrator calls are disabled (ADMIN_API_KEYS is empty)",
    );
    t.match(
      open.lastLines().filter((line) => line.includes('"level":"warn"')),
      [/"variable":"API_KEY","msg":"API_KEY is set, but is not a known setting: did you mean API_KEYS\?"/],
    );
    const closed = await listening(t, { API_KEYS: "secret-1,secret-2", ADMIN_API_KEYS: "secret-3" });
    await needs(
      closed,
      "client calls need an API key (2 in API_KEYS); administrator calls need one of 1 in ADMIN_API_KEYS",
    );
  },
);

t.test("a node that can't start prints the reason on stderr if logging is off", async (t) => {
  const { port } = await takenPort(t);
  const env = {
    PORT: String(port),
    GRPC_PORT: "0",
    PEER_PORT: "0",
    DATA_DIR: join(t.testdir(), "node-1"),
    TIME_ZONE: "UTC",
  };
  const silent = await folioProcess("node", { ...env, LOG_LEVEL: "silent" });
  t.equal(silent.code, 1);
  t.equal(silent.stdout, "");
  t.match(silent.stderr, new RegExp(`^folio node: this node cannot start: .*EADDRINUSE.*${port}\n$`));
  const told = await folioProcess("node", { ...env, LOG_LEVEL: "fatal" });
  t.equal(told.code, 1);
  t.match(told.stdout, /^\{"level":"fatal".*this node cannot start: .*EADDRINUSE[^\n]*\n$/);
  t.equal(told.stderr, "", "the reason isn't repeated on stderr if it was logged");
});

t.test("a node warns if fetch and browsers block its port", async (t) => {
  // The warning comes before the node listens, so it doesn't matter whether the port is free.
  const { node } = await loneProcess(t, { PORT: "10080" });
  const log = () => readFileSync(node.logPath, "utf8");
  await until(() => !node.running || log().includes("folio node listens"));
  t.match(log(), "fetch and browsers block PORT 10080");
});

t.test("a key in a settings file from Notepad takes effect, also in a worker", async (t) => {
  const file = join(t.testdir({ "node.env": "\ufeffAPI_KEYS=a-long-secret\r\n[folio]\r\n" }), "node.env");
  const { rest } = (await freePorts(1, HOST))(1);
  await listening(t, { PORT: String(rest), FRONT_PROCESSES: "1" }, ["--env", file]);
  const draw = async (headers = {}) => (await fetch(`http://${HOST}:${rest}/api/v1/next/INV`, { headers })).status;
  await until(async () => (await draw({ "x-api-key": "a-long-secret" })) === 200);
  t.equal(await draw(), 401);
});

t.test("a node doesn't start empty in the file's DATA_DIR while its default folder has data", async (t) => {
  const cwd = t.testdir({
    data: { "node-1": { log: {} } },
    moved: { log: {} },
    "lost.env": "DATA_DIR=new\n",
    "moved.env": "DATA_DIR=moved\n",
    "second.env": "NODE_ID=2\nPEERS=2=127.0.0.1:1\nDATA_DIR=other\n",
  });
  // A node that gets past the check stops at this port.
  const ports = { ...(await freePorts(1, HOST))(1), peer: (await takenPort(t)).port };
  const start = (file: string, env = {}) =>
    folioProcess(["node", "--env", file], { ...portVariables(ports), TIME_ZONE: "UTC", ...env }, { cwd });
  t.match(await start("lost.env"), {
    code: 2,
    stderr: /"new" is empty, but ".\/data\/node-1" contains a node's data/,
  });
  t.notOk(readdirSync(cwd).includes("new"));
  const started = { code: 1, stdout: /this node cannot start.*EADDRINUSE/ };
  t.match(await start("moved.env"), started, "the data was moved");
  const relative = { code: 2, stderr: /^DATA_DIR is "other"; expected an absolute path/ };
  t.match(await start("second.env"), relative, "the data belongs to another node");
  t.match(await start("lost.env", { DATA_DIR: join(cwd, "new") }), started, "the operator chose the empty folder");
});

t.test("without DATA_DIR, a node in an empty working directory exits with 2 and creates nothing", async (t) => {
  const cwd = t.testdir();
  // A node that gets past the check stops at this port.
  const ports = { ...(await freePorts(1, HOST))(1), peer: (await takenPort(t)).port };
  t.match(await folioProcess("node", portVariables(ports), { cwd }), {
    code: 2,
    stderr: /^DATA_DIR is empty; expected an absolute path/,
  });
  t.same(readdirSync(cwd), []);
});
