import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../../cluster/free-ports.js";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { fetch, once, serves, until } from "../../../cluster/harness/wait.js";
import { namedPipe } from "../../../server/node/telemetry/pipe.js";
import { NO_CHOSEN_ZONE } from "../../../support/node-config.js";

const HOST = "127.0.0.1";

interface StartedNode {
  readonly child: ChildProcess;
  readonly origin: string;
  readonly stderr: () => string;
}

/** Starts `folio node` with its stdout redirected to this path. */
async function nodeInto(t: Test, stdout: string, env: NodeJS.ProcessEnv = {}): Promise<StartedNode> {
  const { rest, grpc, peer } = (await freePorts(1, HOST))(1);
  const fd = openSync(stdout, "w");
  const child = spawn(process.execPath, [cliEntry, "node"], {
    env: {
      ...portVariables({ rest, grpc, peer }),
      PEERS: `1=${HOST}:${peer}`,
      DATA_DIR: join(t.testdir(), "node-1"),
      ...NO_CHOSEN_ZONE,
      FRONT_PROCESSES: "0",
      ...env,
    },
    stdio: ["ignore", fd, "pipe"],
  });
  closeSync(fd);
  const exited = once(child, "exit");
  t.teardown(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  let stderr = "";
  child.stderr?.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  return { child, origin: `http://${HOST}:${rest}`, stderr: () => stderr };
}

async function stopsWhenTold(t: Test, { child, origin }: StartedNode): Promise<void> {
  await until(() => serves(origin));
  t.match(await (await fetch(`${origin}/metrics`)).text(), /^log_lines_waiting [1-9]/m);
  const exited = once(child, "exit");
  child.kill("SIGTERM");
  t.same(await exited, [0, null]);
}

t.test("a node keeps serving and can be stopped when the disk it logs to is full", async (t) => {
  await stopsWhenTold(t, await nodeInto(t, "/dev/full"));
});

t.test("a node keeps serving and can be stopped when nothing is reading its log output", async (t) => {
  const pipe = namedPipe(t);
  pipe.fill();
  await stopsWhenTold(t, await nodeInto(t, pipe.path));
});

t.test("a node prints its exit reason on stderr if its log can't be written", async (t) => {
  const taken = createServer().listen(0, HOST);
  t.teardown(() => taken.close());
  await once(taken, "listening");
  const { port } = taken.address() as AddressInfo;
  const { child, stderr } = await nodeInto(t, "/dev/full", { PORT: String(port) });
  t.same(await once(child, "close"), [1, null]);
  t.match(stderr(), /^folio node: this node cannot start: .*EADDRINUSE.*\n$/);
});
