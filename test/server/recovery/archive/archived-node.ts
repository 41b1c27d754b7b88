import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { Test } from "tap";
import type { Command, Draw } from "../../../../src/sequence/command.js";
import { claimNodeIdentity } from "../../../../src/server/node/join/membership.js";
import { startNode } from "../../../../src/server/node/node.js";
import { createLogger } from "../../../../src/server/node/telemetry/logger.js";
import type { ArchiveLimits } from "../../../../src/server/recovery/archive/limits.js";
import { liftPause } from "../../../cluster/harness/pause.js";
import { until } from "../../../cluster/harness/wait.js";
import { appendLog } from "../../../runner/node-logs.js";
import { draw as drawCommand } from "../../../sequence/world.js";
import { nodeConfig } from "../../../support/node-config.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../../../tools/cli/harness/command-line.js";

const ADMIN_KEY = "test-admin";
export const PROVENANCE = { principal: "", clientId: "", generatedBy: "", correlationId: "", requestId: "" };

/** Folders for an archive and for single nodes without ports, which run in this process. */
export async function archiveWorld(t: Test) {
  const root = temporaryFolder(t);
  const archive = join(root, "archive");
  await mkdir(archive);
  const running = new Set<() => Promise<void>>();
  t.teardown(async () => {
    for (const stop of running) await stop();
  });
  const path = (name: string) => join(root, name);

  async function start(name: string, env: NodeJS.ProcessEnv = {}, archiveLimits: Partial<ArchiveLimits> = {}) {
    const presets = { ADMIN_API_KEYS: ADMIN_KEY, ELECTION_TIMEOUT_MS: "30", HEARTBEAT_MS: "10" };
    const config = nodeConfig({
      DATA_DIR: path(name),
      BACKUP_TO: archive,
      AUTO_CREATE: "true",
      PORT: "0",
      GRPC_PORT: "0",
      ...presets,
      ...env,
    });
    const log: string[] = [];
    const write = (line: string) => {
      log.push(line);
      appendLog(name, line);
    };
    const logger = createLogger({ level: "info", nodeId: 1 }, { write });
    const { nodeId, store } = await claimNodeIdentity(config, logger);
    const node = await startNode({
      config: { ...config, nodeId },
      store,
      version: "test",
      logger,
      opens: { rest: env["PORT"] !== undefined, grpc: false, peers: false },
      loneFounderMs: 0,
      archiveLimits,
      fatal: (failure) => t.fail(failure.message),
    });
    const { backend } = node;
    const stop = async () => {
      if (running.delete(stop)) await node.stop(1000);
    };
    running.add(stop);
    /** @returns the last counter that was drawn */
    const drawUnlessPaused = async (prefix: string, fields: Partial<Draw> = {}) => {
      const result = await backend.propose(drawCommand(prefix, { provenance: PROVENANCE, ...fields }));
      if (result.kind !== "drawn") throw new Error(JSON.stringify(result));
      return result.ranges.at(-1)?.last ?? 0;
    };
    return {
      backend,
      log,
      /** Runs a command as administrator; needs PORT. */
      folio: (...words: string[]) => folio([...words, "--server", `127.0.0.1:${config.port}`, "--api-key", ADMIN_KEY]),
      stop,
      run: (command: Command) => backend.propose(command),
      drawUnlessPaused,
      /** Draws even while the cluster is skipping, as earlier releases do, so that a test sees what a restore skips. */
      draw: (prefix: string, fields: Partial<Draw> = {}) => pastPause(() => drawUnlessPaused(prefix, fields)),
      /** Waits until the node gives this reason for not being ready. */
      waitsWith: (reason: RegExp) => until(() => reason.test(backend.cluster().reason)),
    };
  }

  return {
    archive,
    path,
    start,
    /** The archive's files, relative to it. */
    objects: async () =>
      (await readdir(archive, { recursive: true })).filter((name) => /\.(log|backup)$/.test(name)).sort(),
    restore: (source: string, name: string, ...more: string[]) =>
      folio(["restore", source, "--data-dir", path(name), "--node-id", "1", "--address", "127.0.0.1:7070", ...more]),
  };
}

/** Lifts the pause for the commands that `propose` starts before it returns. */
function pastPause<Result>(propose: () => Result): Result {
  const restorePause = liftPause();
  try {
    return propose();
  } finally {
    restorePause();
  }
}

export type ArchiveWorld = Awaited<ReturnType<typeof archiveWorld>>;

/** Runs a node that draws this many numbers for INV, and stops it. */
export async function drawAndStop(world: ArchiveWorld, name: string, count: number, env = {}): Promise<number> {
  const node = await world.start(name, env);
  const last = await node.draw("INV", { count, batch: true });
  await node.stop();
  return last;
}

/** A time after everything so far, and before everything that follows. */
export async function instantBetween(): Promise<string> {
  const time = Date.now();
  await until(() => Date.now() > time);
  return new Date(time).toISOString();
}

/**
 * Moves this process's wall clock until the test ends. `t.capture` would record a stack for every call, which is slow
 * enough to starve a node with short heartbeats.
 * @returns a function that corrects the clock earlier
 */
export function shiftClock(t: Test, ms: number): () => void {
  const { now } = Date;
  const correct = () => {
    Date.now = now;
  };
  Date.now = () => now() + ms;
  t.teardown(correct);
  return correct;
}
