import type { CoreIo } from "../core-io.js";
import { LIMITS } from "../options.js";
import type { ReplicaObserver } from "../ports.js";
import type { Gate } from "../requests/gate.js";

const STALLED = `The node's disk has not finished a write for more than ${LIMITS.diskStallMs / 1000} s.`;

/** Notices a log write that neither ends nor fails. The node still answers heartbeats then, but applies nothing. */
export class DiskStall {
  readonly #io: Pick<CoreIo, "writingSince">;
  readonly #observer: Pick<ReplicaObserver, "notice">;
  readonly #gate: Gate;
  #watchedAt = 0;
  #isStalled = false;

  constructor(io: Pick<CoreIo, "writingSince">, observer: Pick<ReplicaObserver, "notice">, gate: Gate) {
    this.#gate = gate;
    this.#io = io;
    this.#observer = observer;
  }

  /** Called periodically. */
  watch(now: number): void {
    const since = this.#io.writingSince;
    // Use the previous call's time: after a pause, timers fire before a finished write is reported.
    const isStalled = since !== undefined && this.#watchedAt - since >= LIMITS.diskStallMs;
    this.#watchedAt = now;
    if (isStalled === this.#isStalled) return;
    this.#isStalled = isStalled;
    // The others would execute a command, and this node could not say with what result.
    this.#gate.set("disk", isStalled ? { scope: "writes", reason: STALLED } : undefined);
    if (isStalled) this.#observer.notice("warn", `${STALLED} The node is not ready until it does.`);
    else this.#observer.notice("info", "The node's disk writes again.");
  }
}
