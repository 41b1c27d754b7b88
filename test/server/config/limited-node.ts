import { spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { get } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import type { Test } from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { once, until, within } from "../../cluster/harness/wait.js";
import { NO_CHOSEN_ZONE } from "../../support/node-config.js";
import { withoutFile, withoutUnixProgram } from "../../support/probes.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

export const HOST = "127.0.0.1";
export const NEEDS_LINUX = { skip: withoutFile("/proc/net/tcp") || withoutUnixProgram("bash") };

/** Connections per burst: more than any descriptor limit in these tests, but few enough for a port's listen backlog. */
const BURST = 400;
/** Closes the descriptors that the child inherits from LevelDBs in the test's process, which would use up its limit. */
const CLOSE_INHERITED = 'for fd in $(ls /proc/$$/fd); do if ((fd > 2)); then eval "exec $fd>&-"; fi; done';

/** Starts a node that may open `limit` file descriptors, until the test ends. */
export async function limitedNode(t: Test, limit: number, env: NodeJS.ProcessEnv = {}) {
  const ports = (await freePorts(1, HOST))(1);
  const run = `${CLOSE_INHERITED}; ulimit -n ${limit} && exec "$0" "$@"`;
  const child = spawn("bash", ["-c", run, process.execPath, ...nodeCommand()], {
    stdio: "ignore",
    env: {
      PATH: process.env["PATH"],
      ...portVariables(ports),
      PEERS: `1=${HOST}:${ports.peer}`,
      DATA_DIR: join(temporaryFolder(t), "node-1"),
      ...NO_CHOSEN_ZONE,
      AUTO_CREATE: "true",
      FRONT_PROCESSES: "0",
      ...env,
    },
  });
  const exited = once(child, "exit");
  t.teardown(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  const servesNewConnection = async () => (await statusOf(ports.rest, "/ready").catch(() => 0)) === 200;
  await until(servesNewConnection);
  return {
    ...ports,
    servesNewConnection,
    workerPid(): number {
      const pid = Number(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8"));
      if (pid > 0) return pid;
      throw new Error("expected one worker process");
    },
    /** Sends a burst of silent connections to each port, and checks that a tenth of the descriptors stays free. */
    async withstandsBursts(targets: readonly number[]): Promise<void> {
      let most = 0;
      for (const port of targets) {
        const isAccepted = burst(t, port);
        await until(() => {
          const isOver = isAccepted();
          most = Math.max(most, descriptorsOf(child.pid));
          return isOver;
        });
      }
      t.ok(most <= limit * 0.9, `${most} of ${limit} are open`);
    },
    async servesAndStops(): Promise<void> {
      t.equal(await within("a draw", statusOf(ports.rest, "/api/v1/next/SG")), 200, "callers are still served");
      child.kill("SIGTERM");
      t.strictSame(await exited, [0, null]);
    },
  };
}

function statusOf(port: number, path: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get({ host: HOST, port, path, agent: false }, (response) => {
      response.resume().once("end", () => resolve(response.statusCode));
    }).once("error", reject);
  });
}

export function descriptorsOf(pid: number | undefined): number {
  return readdirSync(`/proc/${pid}/fd`).length;
}

/** @returns a function that says whether the server has accepted every connection */
function burst(t: Test, port: number): () => boolean {
  // Ignore errors: the server may reset a connection even before its `connect` event.
  const sockets = Array.from({ length: BURST }, () =>
    connect({ host: HOST, port })
      .on("error", () => undefined)
      .resume(),
  );
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
  });
  return () => sockets.every(({ connecting }) => !connecting) && isBacklogEmpty(port);
}

/** For a listening socket (state 0A), the receive queue counts the connections that haven't been accepted. */
function isBacklogEmpty(port: number): boolean {
  const row = new RegExp(`:${port.toString(16).padStart(4, "0")} 0+:0+ 0A \\w+:0+ `, "i");
  return row.test(readFileSync("/proc/net/tcp", "utf8"));
}
