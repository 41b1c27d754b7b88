import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { Agent, get } from "node:http";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { nodeCommand } from "../../../src/cli/launcher/node-process.js";
import { connectionsMaxFor, parseDescriptorLimit } from "../../../src/node/config/connection-limits.js";
import { until } from "../../cluster/harness/wait.js";

const HOST = "127.0.0.1";
const DESCRIPTORS = 200;
const IDLE_CONNECTIONS = 400;

function limits(soft: string): string {
  return [
    "Limit                     Soft Limit           Hard Limit           Units     ",
    "Max processes             31450                31450                processes ",
    `Max open files            ${soft.padEnd(21)}1048576              files     `,
    "",
  ].join("\n");
}

t.test("the soft file descriptor limit is read from the system's limits table", (t) => {
  t.equal(parseDescriptorLimit(limits("1024")), 1024);
  t.equal(parseDescriptorLimit(limits("unlimited")), Number.POSITIVE_INFINITY);
  t.equal(parseDescriptorLimit("Max processes 31450"), undefined);
  t.equal(parseDescriptorLimit(""), undefined);
  t.end();
});

t.test("the connection limit is a fraction of the file descriptor limit, up to a fixed maximum", (t) => {
  t.strictSame(connectionsMaxFor(200), { rest: 75, grpc: 50 });
  t.strictSame(connectionsMaxFor(1024), { rest: 384, grpc: 256 });
  t.strictSame(connectionsMaxFor(1_048_576), { rest: 10_000, grpc: 10_000 });
  t.strictSame(connectionsMaxFor(Number.POSITIVE_INFINITY), { rest: 10_000, grpc: 10_000 });
  t.strictSame(connectionsMaxFor(undefined), { rest: 1000, grpc: 1000 });
  t.strictSame(connectionsMaxFor(1), { rest: 1, grpc: 1 }, "the limit is at least 1, because 0 would disable it");
  t.end();
});

/** Starts a node with a low limit of file descriptors, until the test ends. */
async function limitedNode(t: Test) {
  const { rest, grpc, peer } = (await freePorts(1, HOST))(1);
  const run = `ulimit -n ${DESCRIPTORS} && exec "$0" "$@"`;
  const child = spawn("bash", ["-c", run, process.execPath, ...nodeCommand()], {
    stdio: "ignore",
    env: {
      PATH: process.env["PATH"],
      ...portVariables({ rest, grpc, peer }),
      PEERS: `1=${HOST}:${peer}`,
      DATA_DIR: join(t.testdir(), "node-1"),
    },
  });
  t.teardown(() => child.kill("SIGKILL"));
  await once(child, "spawn");
  return { child, rest, grpc, descriptors: () => readdirSync(`/proc/${child.pid}/fd`).length };
}

/** Opens many silent connections, until the test ends. @returns a function that counts those the server has closed */
function idleConnections(t: Test, port: number): () => number {
  let closed = 0;
  const sockets: Socket[] = [];
  for (let count = 0; count < IDLE_CONNECTIONS; count += 1) {
    const socket = connect({ host: HOST, port });
    // The server may close a connection before it is reported as open.
    socket
      .on("error", () => undefined)
      .on("close", () => {
        closed += 1;
      });
    sockets.push(socket.resume());
  }
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
  });
  return () => closed;
}

function statusOf(port: number, path: string, agent: Agent): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get({ host: HOST, port, path, agent }, (response) => {
      response.resume().once("end", () => resolve(response.statusCode));
    }).once("error", reject);
  });
}

t.test(
  "idle connections can't use up the file descriptors that storage needs",
  { skip: existsSync("/proc/self/fd") && existsSync("/bin/bash") ? false : "needs bash and /proc" },
  async (t) => {
    const { child, rest, grpc, descriptors } = await limitedNode(t);
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    t.teardown(() => agent.destroy());
    await until(async () => (await statusOf(rest, "/ready", agent).catch(() => 0)) === 200);
    for (const port of [rest, grpc]) {
      const closed = idleConnections(t, port);
      await until(() => closed() > IDLE_CONNECTIONS / 2);
    }
    t.ok(descriptors() <= DESCRIPTORS * 0.9, `${descriptors()} of ${DESCRIPTORS} are open`);
    t.equal(await statusOf(rest, "/api/v1/next/SG", agent), 200, "callers are still served");
    const exited = once(child, "exit");
    child.kill("SIGTERM");
    t.strictSame(await exited, [0, null]);
  },
);
