// Loaded into each node's process with `node --import`, so that Folio itself needs no hooks for faults.
import { readFileSync } from "node:fs";
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { AbstractChainedBatch } from "abstract-level";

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

// Both stores make all their writes as chained batches.
AbstractChainedBatch.prototype.write = new Proxy(AbstractChainedBatch.prototype.write, {
  apply(write, batch, options) {
    const run = () => Reflect.apply(write, batch, options);
    return control.diskDelayMs === 0 ? run() : sleep(control.diskDelayMs).then(run);
  },
});
