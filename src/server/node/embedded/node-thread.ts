import { readFileSync } from "node:fs";
import { parentPort, workerData } from "node:worker_threads";
import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";
import { invariant } from "../../../lib/assert.js";
import { errorText } from "../../../lib/thrown.js";
import { loadConfig, misspeltVariables, secretFileVariables, variableNames } from "../../config/config.js";
import { ConfigError } from "../../config/parsers.js";
import { requirePeerTls } from "../../config/peer-port.js";
import { LOCAL_ZONE } from "../../config/time-zone.js";
import { installRaftWording } from "../../recovery/raft-wording.js";
import { claimNodeIdentity } from "../join/membership.js";
import { type RunningNode, startNode } from "../node.js";
import { createLogger } from "../telemetry/logger.js";
import { writeBackup } from "./backup.js";
import { type Failure, InProcessRpcs, toFailure } from "./in-process-rpcs.js";
import type { FromNode, NodeStart, ToNode } from "./messages.js";

// The worker thread of an embedded node. On the main thread, a program that blocks for a second would make the node
// miss its heartbeats.

/** How long a stopping node waits for calls in flight. */
const GRACE_MS = 10_000;
/** The package's package.json, which is three folders above the bundled entry point. */
const packagePath = new URL("../../../package.json", import.meta.resolve("#folio"));
const { version } = JSON.parse(readFileSync(packagePath, "utf8")) as { readonly version: string };

const port = parentPort;
invariant(port !== null, "node-thread.ts must run as a worker thread, started by start-node.ts");
const { settings, hasLog } = workerData as NodeStart;
const post = (message: FromNode) => port.postMessage(message);

/** Reports a fatal error and exits, so that nothing more is acknowledged. */
function end(error: unknown): never {
  const field = error instanceof ConfigError ? error.variable : "";
  post({ kind: "broken", message: errorText(error), field });
  return process.exit(1);
}

/** Rejects a setting that Folio doesn't have, and suggests the name that was probably meant. */
function requireKnown(): void {
  const known: readonly string[] = variableNames;
  const unknown = Object.keys(settings).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  // An embedded node gets its secrets as values, not in files.
  const near = misspeltVariables(settings).find(({ meant }) => !secretFileVariables.includes(meant));
  const advice =
    near === undefined ? "see docs/configuration.md for the valid settings" : `did you mean ${near.meant}?`;
  throw new ConfigError(unknown, `unknown setting ${unknown}: ${advice}`);
}

async function start(): Promise<{
  readonly node: RunningNode;
  readonly rpcs: InProcessRpcs;
  readonly hasPorts: boolean;
}> {
  requireKnown();
  setLogVerbosity(logVerbosity.NONE);
  const isGiven = (name: string) => (settings[name] ?? "") !== "";
  const opens = { rest: isGiven("PORT"), grpc: isGiven("GRPC_PORT"), peers: isGiven("PEERS") || isGiven("JOIN") };
  const TIME_ZONE = settings["TIME_ZONE"] || LOCAL_ZONE;
  // FRONT_PROCESSES=0 turns off worker processes, which would each run the host program again.
  const config = loadConfig({ PORT: "0", GRPC_PORT: "0", ...settings, TIME_ZONE, FRONT_PROCESSES: "0" });
  if (opens.peers) requirePeerTls(config);
  const output = { write: (line: string) => post({ kind: "log", line: line.trimEnd() }) };
  const logger = createLogger({ level: hasLog ? config.logLevel : "silent", nodeId: config.nodeId }, output);
  installRaftWording();
  const { nodeId, store } = await claimNodeIdentity(config, logger);
  const node = await startNode({
    config: { ...config, nodeId },
    store,
    version,
    logger,
    opens,
    fatal: end,
    // Without a peer port, no existing cluster can contact this node, so create one without waiting.
    ...(opens.peers ? {} : { loneFounderMs: 0 }),
  });
  const hasPorts = Object.values(opens).includes(true) || node.hasPluginPorts;
  return { node, hasPorts, rpcs: new InProcessRpcs({ backend: node.backend, signer: node.signer, version }) };
}

const { node, rpcs, hasPorts } = await start().catch(end);
const streams = new Map<number, { readonly responses: AsyncGenerator<unknown>; readonly leaving: AbortController }>();
/** Settles when the newest backup has ended. They are written one at a time. */
let backups: Promise<void> = Promise.resolve();

/** Sends the program the next response of a stream, or tells it that the stream has ended. */
async function next(id: number): Promise<void> {
  const { value, done } = (await streams.get(id)?.responses.next()) ?? { done: true };
  if (done !== true) return post({ kind: "answered", id, response: value });
  streams.delete(id);
  return post({ kind: "ended", id });
}

async function handleMessage(message: ToNode): Promise<void> {
  switch (message.kind) {
    case "run": {
      const response = await rpcs.run(message.rpc, message.request, message.attempt);
      return post({ kind: "answered", id: message.id, response });
    }
    case "open": {
      const leaving = new AbortController();
      streams.set(message.id, { leaving, responses: rpcs.stream(message.rpc, message.request, leaving.signal) });
      return next(message.id);
    }
    case "more":
      return next(message.id);
    case "leave":
      streams.get(message.id)?.leaving.abort();
      streams.delete(message.id);
      return undefined;
    case "backup": {
      const written = backups.then(() => writeBackup(node, message.path));
      backups = written.catch(() => undefined);
      await written.catch((error: unknown) => Promise.reject(toFailure(error)));
      return post({ kind: "answered", id: message.id, response: undefined });
    }
    case "stop":
      rpcs.stop();
      await backups;
      await node.stop(GRACE_MS);
      return process.exit(0);
  }
}

port.on("message", (message: ToNode) => {
  handleMessage(message).catch((error: unknown) => {
    // A failed call rejects with a plain Failure. An Error is unexpected, and ends the node.
    if (error instanceof Error || !("id" in message)) end(error);
    post({ kind: "failed", id: message.id, failure: error as Failure });
  });
});
post({ kind: "started", hasPorts });
