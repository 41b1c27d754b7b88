// Loaded into each node's process with `node --import`, so that Folio itself needs no hooks for faults.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { recordSyncs } from "./power-cut.js";

/** The content of the file that CHAOS_CONTROL_FILE names. The benchmark replaces it to start and end a fault. */
export interface NodeControl {
  /** For each other node's peer port, the port of the proxy through which this node reaches it. */
  readonly proxies: Readonly<Record<number, number>>;
  readonly clockOffsetMs: number;
  readonly diskDelayMs: number;
}

const POLL_MS = 50;

function readControl(): NodeControl {
  return JSON.parse(readFileSync(process.env["CHAOS_CONTROL_FILE"] ?? "", "utf8")) as NodeControl;
}

let control = readControl();
setInterval(() => {
  control = readControl();
}, POLL_MS).unref();

net.connect = new Proxy(net.connect, {
  apply(connect, self, [target, ...rest]: [net.TcpNetConnectOpts, ...unknown[]]) {
    const port = control.proxies[target.port];
    return Reflect.apply(connect, self, [port === undefined ? target : { ...target, port }, ...rest]);
  },
});

const realNow = Date.now;
Date.now = () => realNow() + control.clockOffsetMs;
globalThis.Date = new Proxy(Date, {
  construct: (date, parts, subclass) => Reflect.construct(date, parts.length === 0 ? [Date.now()] : parts, subclass),
});

// Simulates a slow disk by delaying LevelDB's batch writes, through which the log and the state write everything. The
// native binding is patched, because the rest is inside Folio's bundle. It is resolved from the running program,
// which may be another checkout's.
const binding = createRequire(process.argv[1] ?? import.meta.url)("classic-level/binding.js");
binding.batch_write = new Proxy(binding.batch_write, {
  apply(write, self, given) {
    const run = () => Reflect.apply(write, self, given);
    return control.diskDelayMs === 0 ? run() : sleep(control.diskDelayMs).then(run);
  },
});

const syncedFolder = process.env["CHAOS_SYNCED_FOLDER"];
if (syncedFolder !== undefined) recordSyncs(binding, syncedFolder);
