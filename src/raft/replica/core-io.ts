import type { RaftCore } from "../core/raft.js";
import type { Effects } from "../core/state.js";
import type { LogCut, NodeId, OutgoingMessage, RaftMessage, Write } from "../core/types.js";
import type { LogStore } from "../storage/log-store.js";
import type { Transport } from "../transport/transport.js";
import type { EntryCache } from "./entry-cache.js";
import type { Lifecycle } from "./lifecycle.js";
import type { Clock, ReplicaObserver } from "./ports.js";

/** Messages that a leader sends only to the member's own store, not to another process with its id. */
const MEANT_FOR_THE_MEMBER: ReadonlySet<RaftMessage["type"]> = new Set([
  "appendRequest",
  "installSnapshot",
  "timeoutNow",
]);

interface CoreIoOptions {
  readonly entries: EntryCache;
  readonly log: LogStore;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly observer: ReplicaObserver;
  /** Whether the leader's messages may be sent on the peer's stream. */
  readonly maySendTo: (peer: NodeId) => boolean;
  /** Called when the log's new base is durable, before `written`. */
  readonly baseWritten: (base: LogCut) => void;
  /** A write has completed and the core knows it. */
  readonly written: () => void;
  readonly life: Lifecycle;
}

/** Carries the core's effects out: messages with their entries filled in, and one write at a time. */
export class CoreIo {
  readonly #options: CoreIoOptions;
  #writingSince: number | undefined;
  #retired: RaftCore | undefined;

  constructor(options: CoreIoOptions) {
    this.#options = options;
  }

  get isWriting(): boolean {
    return this.#writingSince !== undefined;
  }

  /** When the write in flight began, monotonic ms. */
  get writingSince(): number | undefined {
    return this.#writingSince;
  }

  /** Sends the core's messages, one frame per peer, and returns the effects that the host must handle. */
  send(core: RaftCore, now: number): Pick<Effects, "transitions" | "reads" | "snapshotWanted"> {
    const effects = core.takeEffects(now);
    for (const entry of effects.appended) this.#options.entries.add(entry);
    const outgoing = new Map<NodeId, RaftMessage[]>();
    for (const message of effects.send) {
      const messages = outgoing.get(message.to);
      if (messages === undefined) outgoing.set(message.to, [this.#withEntries(message)]);
      else messages.push(this.#withEntries(message));
    }
    for (const [peer, messages] of outgoing) this.#options.transport.send(peer, this.#sendable(peer, messages));
    return effects;
  }

  /** Answers always go to the sender, which may be a member that this node doesn't know of yet. */
  #sendable(peer: NodeId, messages: readonly RaftMessage[]): readonly RaftMessage[] {
    return this.#options.maySendTo(peer) ? messages : messages.filter(({ type }) => !MEANT_FOR_THE_MEMBER.has(type));
  }

  #withEntries(message: OutgoingMessage): RaftMessage {
    if (message.type !== "appendRequest") return message;
    const { firstIndex, lastIndex, ...request } = message;
    return { ...request, entries: this.#options.entries.range(firstIndex, lastIndex) };
  }

  /** Finishes the writes of a core that takes no more turns. A snapshot install or a stop may be waiting for them. */
  retire(core: RaftCore): void {
    this.#retired = core;
  }

  /** Begins the next write, if there is something to write and none is in flight. */
  write(core: RaftCore): void {
    if (this.isWriting) return;
    const write = core.takeWrite();
    if (write === undefined) return;
    const startedAt = this.#options.clock.monotonic();
    this.#writingSince = startedAt;
    this.#options.log.write(write.log, (failure) => {
      this.#writingSince = undefined;
      if (failure !== undefined) this.#options.life.fail(failure);
      else this.#options.life.guarded(() => this.#persisted(core, write, startedAt));
    });
  }

  #persisted(core: RaftCore, { ticket, log: { entries, base } }: Write, startedAt: number): void {
    const now = this.#options.clock.monotonic();
    core.persisted(ticket, now);
    let bytes = 0;
    for (const { body } of entries) if (body.kind === "command") bytes += body.payload.length;
    this.#options.observer.logWritten({ entries: entries.length, bytes, durationMs: now - startedAt });
    if (base !== undefined) this.#options.baseWritten(base);
    if (this.#retired !== undefined && !this.#options.life.isStopped) this.write(this.#retired);
    this.#options.written();
  }
}
