import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { Group, type TaggedCommand } from "../../../generated/folio/log/v1/log.js";
import { invariant } from "../../../lib/assert.js";
import type { FailureCode } from "../../../lib/errors.js";
import type { SessionLookup } from "../../state-machine/replicated-state.js";
import type { CommandPart } from "../../state-machine/state-machine.js";
import { LIMITS } from "../options.js";
import { CommandBudget } from "./budget.js";

/** Receives a command's outcome on the node that accepted it, exactly once. */
export interface Waiter {
  resolve(result: unknown): void;
  fail(code: FailureCode, message: string, retryAfterMs?: number): void;
  /** Whether the caller has disconnected. If so, the command is dropped unless it was already sent. */
  readonly isAborted?: (() => boolean) | undefined;
  /** How long after the deadline the caller can still use the result of a command that was already sent. */
  readonly graceMs?: number | undefined;
}

export interface ProposedCommand extends CommandPart {
  /**
   * Further parts, for other machines, which make this command a transaction. All parts execute or
   * none does, and the waiter gets TransactionResults.
   */
  readonly joined?: readonly CommandPart[];
}

interface Pending {
  readonly request: number;
  /** Replaced by a placeholder once the command is finished, as is `waiter`, so that both can be garbage-collected. */
  command: ProposedCommand;
  /** The size of all parts. */
  readonly bytes: number;
  readonly acceptedAt: number;
  readonly deadline: number;
  waiter: Waiter;
  /** The attempt in flight; undefined while the command is queued. */
  attempt: Attempt | undefined;
  sentAt: number;
  /** Attempts with an unknown outcome. At 0, the command certainly didn't execute. */
  uncertainAttempts: number;
  /** The delay before an attempt without a response is repeated. It doubles each time. */
  retryMs: number;
}

const TOO_LATE = "The cluster is overloaded, and could not have completed the request in time.";
const DISCONNECTED = "The client disconnected.";
const NO_COMMAND: ProposedCommand = { machine: 0, payload: new Uint8Array(0) };
const NO_WAITER: Waiter = { resolve: () => undefined, fail: () => undefined };

/** A batch of commands sent once, to one leader. */
interface Attempt {
  readonly id: number;
  readonly pendings: readonly Pending[];
  /** The number of commands that still wait for this attempt. */
  open: number;
}

/** A result that is kept from its caller while this node's state may be wrong (gate.ts). */
interface Withheld extends Pick<Pending, "waiter" | "deadline"> {
  readonly result: unknown;
}

/** An encoded Group, ready to go into an entry. */
export interface PackedGroup {
  readonly bytes: Uint8Array;
  /** Counts each part of a transaction. */
  readonly commandCount: number;
  readonly requestCount: number;
  readonly attempt: number;
}

/**
 * The commands that this node accepted and hasn't completed yet. Each is tagged (session, request) once and keeps its
 * tag across retries, so the session table executes it at most once.
 */
export class Proposals {
  readonly #retryMs: number;
  readonly #writer = new BinaryWriter();
  readonly #budget = new CommandBudget();
  readonly #waiting = new Map<number, Pending>();
  readonly #attempts = new Map<number, Attempt>();
  /** The commands to propose or forward, in request order. It may include finished ones. */
  #queue: Pending[] = [];
  /** The queue must be rebuilt before its next use, because a command was requeued or finished. */
  #queueIsStale = false;
  #withheld: Withheld[] = [];
  #nextRequest = 1;
  #lowWater = 1;
  #nextAttempt: number;
  #completedCount = 0;

  /**
   * @param options.firstId the first attempt id, chosen at random so that a late reply to an earlier process matches
   * nothing
   */
  constructor(options: { readonly retryMs: number; readonly firstId: number }) {
    this.#retryMs = options.retryMs;
    this.#nextAttempt = options.firstId;
  }

  get waitingCount(): number {
    return this.#waiting.size + this.#withheld.length;
  }

  /** The total number of commands that completed with a result. */
  get completedCount(): number {
    return this.#completedCount;
  }

  /** Roughly how many commands `pack` would take. */
  get queuedCount(): number {
    return this.#queue.length;
  }

  get hasQueued(): boolean {
    return this.#queueIsStale || this.#queue.length > 0;
  }

  /** The bytes that may be packed now (budget.ts). */
  get room(): number {
    return this.#budget.room;
  }

  set isCongested(isCongested: boolean) {
    this.#budget.isCongested = isCongested;
  }

  /** Queues a command. The waiter is registered before anything can complete it. */
  submit(command: ProposedCommand, deadline: number, waiter: Waiter, acceptedAt = 0): void {
    // `pack` normally advances the low-water mark, but it isn't called while there is no leader.
    if (this.#nextRequest - this.#lowWater >= LIMITS.requestSpanMax) this.#advanceLowWater();
    const span = this.#nextRequest - this.#lowWater;
    if (this.#waiting.size >= LIMITS.waitersMax || span >= LIMITS.requestSpanMax) {
      waiter.fail("NOT_EXECUTED", "Too many requests are queued on this node.", 1000);
      return;
    }
    const request = this.#nextRequest++;
    const pending: Pending = {
      request,
      command,
      bytes: bytesOf(command),
      acceptedAt,
      deadline,
      waiter,
      attempt: undefined,
      sentAt: 0,
      uncertainAttempts: 0,
      retryMs: this.#retryMs,
    };
    this.#waiting.set(request, pending);
    this.#queue.push(pending);
  }

  /**
   * Packs as much of the queue as fits into one group. From then on, those commands may have executed.
   *
   * A command that can't finish before its deadline fails instead. Under lasting overload, each command would otherwise
   * be sent just before its deadline, and none would succeed.
   * @param now monotonic ms
   */
  pack(
    session: number,
    limit: { readonly commands: number; readonly bytes: number },
    now: number,
  ): PackedGroup | undefined {
    this.#refreshQueue();
    const pendings: Pending[] = [];
    const tooLate: Pending[] = [];
    let bytes = 0;
    let taken = 0;
    for (const pending of this.#queue) {
      if (pendings.length > 0 && (pendings.length >= limit.commands || bytes + pending.bytes > limit.bytes)) break;
      taken++;
      if (!this.#waiting.has(pending.request)) continue;
      if (this.#isTooLate(pending, now)) tooLate.push(pending);
      else {
        pendings.push(pending);
        bytes += pending.bytes;
      }
    }
    this.#queue = taken === this.#queue.length ? [] : this.#queue.slice(taken);
    const group = pendings.length === 0 ? undefined : this.#encode(session, pendings, now);
    for (const pending of tooLate) this.#fail(pending, pending.waiter.isAborted?.() ? DISCONNECTED : TOO_LATE, 1000);
    return group;
  }

  /** Whether sending the command is useless, because its caller won't get the result. */
  #isTooLate({ uncertainAttempts, acceptedAt, deadline, waiter }: Pending, now: number): boolean {
    // An earlier attempt may have executed it, and only a resend can tell the caller what happened.
    if (uncertainAttempts > 0) return false;
    if (waiter.isAborted?.() === true) return true;
    // Always send if nothing is in flight. Only a completed command updates the prediction, so after one slow command,
    // this node could otherwise keep rejecting all others although the cluster has recovered.
    if (this.#attempts.size === 0) return false;
    const neededMs = this.#budget.neededMs(now, (this.#queue.at(-1)?.acceptedAt ?? acceptedAt) - acceptedAt);
    return neededMs > 0 && now + neededMs > deadline;
  }

  #encode(session: number, pendings: readonly Pending[], now: number): PackedGroup {
    const { id } = this.#attempt(pendings, now);
    const commands = taggedCommands(pendings);
    const group = Group.encode({ session, lowWater: this.#advanceLowWater(), commands }, this.#writer);
    return { bytes: group.finish(), commandCount: commands.length, requestCount: pendings.length, attempt: id };
  }

  #attempt(pendings: readonly Pending[], now: number): Attempt {
    const attempt: Attempt = { id: this.#nextAttempt++, pendings, open: pendings.length };
    this.#attempts.set(attempt.id, attempt);
    for (const pending of pendings) {
      pending.attempt = attempt;
      pending.sentAt = now;
      pending.uncertainAttempts++;
      this.#budget.spend(pending.bytes);
    }
    return attempt;
  }

  /** The mark below which every request is finished. */
  #advanceLowWater(): number {
    while (this.#lowWater < this.#nextRequest && !this.#waiting.has(this.#lowWater)) this.#lowWater++;
    return this.#lowWater;
  }

  completed(request: number, result: unknown): void {
    const pending = this.#waiting.get(request);
    if (pending === undefined) {
      this.#budget.completedLate(request);
      return;
    }
    this.#budget.completed(pending);
    const waiter = this.#finish(pending);
    this.#completedCount++;
    waiter.resolve(result);
  }

  /** Called at the end of each turn, after apply. */
  endTurn(now: number): void {
    this.#budget.endTurn(now);
  }

  /** Keeps a result back. The command has executed, so it is never resent or retagged. */
  withhold(request: number, result: unknown): void {
    const executed = this.#waiting.get(request);
    if (executed === undefined) return;
    this.#withheld.push({ waiter: this.#finish(executed), deadline: executed.deadline, result });
  }

  releaseWithheld(): void {
    if (this.#withheld.length === 0) return;
    for (const { waiter, result } of this.#withheld.splice(0)) waiter.resolve(result);
  }

  /** Ends withheld results as unknown: all, or those whose deadline is no later than `until`. */
  discardWithheld(message: string, until = Number.POSITIVE_INFINITY): void {
    if (this.#withheld.length === 0) return;
    const discarded = this.#withheld.filter(({ deadline }) => deadline <= until);
    this.#withheld = this.#withheld.filter(({ deadline }) => deadline > until);
    for (const { waiter } of discarded) waiter.fail("OUTCOME_UNKNOWN", message);
  }

  /** Requeues the commands of an attempt that certainly didn't execute. */
  rejected(attemptId: number): void {
    for (const pending of this.#inFlightFor(attemptId)) {
      pending.uncertainAttempts--;
      invariant(pending.uncertainAttempts >= 0, "a proposal attempt must not be rejected twice");
      this.#requeue(pending);
    }
  }

  /** Fails the commands of a rejected attempt, unless another attempt may have executed them. */
  failRejected(attemptId: number, message: string, retryAfterMs: number): void {
    const neverTried = this.#inFlightFor(attemptId).filter(({ uncertainAttempts }) => uncertainAttempts === 1);
    this.rejected(attemptId);
    for (const pending of neverTried) this.#fail(pending, message, retryAfterMs);
  }

  /** Fails the queued commands that certainly never executed. */
  failQueued(message: string): void {
    if (!this.hasQueued) return;
    this.#refreshQueue();
    const neverTried = this.#queue.filter(({ uncertainAttempts }) => uncertainAttempts === 0);
    for (const pending of neverTried) this.#fail(pending, message, 1000);
    this.#queueIsStale = true;
  }

  /** The leader is gone: resends all commands in flight, under the same tags. */
  repeatAll(): void {
    this.#budget.forgetAll();
    for (const pending of this.#waiting.values()) this.#requeue(pending);
  }

  /**
   * Gives pending commands new tags after the node's session was closed. That can't execute a command twice: those that
   * executed before the close have already completed, and the rest can no longer execute under their old tags.
   */
  retagAll(): void {
    const pendings = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const pending of pendings) this.#leaveAttempt(pending);
    this.#budget.forgetAll();
    this.#queue = [];
    for (const { command, deadline, waiter, acceptedAt } of pendings)
      this.submit(command, deadline, waiter, acceptedAt);
  }

  /**
   * A snapshot replaced entries that may contain pending commands. Executed ones get their original result, and the
   * others are resent under their tags. If the session was closed meanwhile, commands that may have run end as unknown,
   * and the rest wait for a new tag.
   */
  recall(lookUp: (request: number) => SessionLookup): void {
    this.#budget.forgetAll();
    for (const pending of [...this.#waiting.values()]) {
      const found = lookUp(pending.request);
      // "acted": the command was executed. "open": it wasn't, and still can be. Otherwise its session can no longer
      // tell.
      if (found.kind === "acted") this.completed(pending.request, found.result);
      else if (found.kind === "open") this.#requeue(pending);
      else if (pending.uncertainAttempts > 0) {
        this.#fail(pending, "The outcome of the request is unknown, because this node had fallen behind.", 0);
      }
    }
  }

  /**
   * Fails commands past their deadline, and retries those whose response is overdue.
   * @param options.congestedAt until then, the commands or their entries may have been waiting for a link
   * @param options.hasLeader without a leader no result is coming, so callers get no grace and can try another node
   */
  expire(now: number, options: { repeatUnanswered: boolean; congestedAt?: number; hasLeader?: boolean }): void {
    this.discardWithheld("The request timed out before a majority confirmed this node's result.", now);
    this.#budget.expire(now);
    const isOverdue = ({ sentAt, retryMs }: Pending) =>
      now - Math.max(this.#budget.waitingSince(sentAt), options.congestedAt ?? sentAt) >= retryMs;
    const expired: Pending[] = [];
    for (const pending of this.#waiting.values()) {
      const graceMs = options.hasLeader && pending.uncertainAttempts > 0 ? (pending.waiter.graceMs ?? 0) : 0;
      if (now >= pending.deadline + graceMs) expired.push(pending);
      else if (options.repeatUnanswered && pending.attempt !== undefined && isOverdue(pending)) {
        pending.retryMs *= 2;
        this.#requeue(pending);
      }
    }
    for (const pending of expired) {
      if (pending.attempt !== undefined) this.#budget.abandon(pending.request, pending.bytes, pending.sentAt);
      const message =
        pending.uncertainAttempts === 0
          ? "The request timed out before any leader accepted it."
          : "The request timed out while it was in progress.";
      this.#fail(pending, message, 1000);
    }
    if (expired.length === 0) return;
    // Without a leader the queue isn't drained, so finished commands and their payloads would stay in it.
    this.#queueIsStale = true;
    this.#refreshQueue();
  }

  /** Fails all pending commands, because the node is stopping. */
  failAll(message: string): void {
    this.discardWithheld(message);
    for (const pending of [...this.#waiting.values()]) this.#fail(pending, message, 1000);
    this.#queue = [];
  }

  /** Fails the waiter, with an unknown outcome if any attempt may still execute. */
  #fail(pending: Pending, message: string, retryAfterMs: number): void {
    if (!this.#waiting.has(pending.request)) return;
    const waiter = this.#finish(pending);
    if (pending.uncertainAttempts === 0) waiter.fail("NOT_EXECUTED", message, retryAfterMs);
    else waiter.fail("OUTCOME_UNKNOWN", message);
  }

  #inFlightFor(attemptId: number): Pending[] {
    const attempt = this.#attempts.get(attemptId);
    return attempt?.pendings.filter((pending) => pending.attempt === attempt) ?? [];
  }

  /**
   * Ends a command, and returns its waiter for the caller to notify. It also clears the references in `pending`: an
   * entry deleted from a Map can survive until the next full garbage collection, and would keep the call's request and
   * response in memory.
   */
  #finish(pending: Pending): Waiter {
    const { waiter } = pending;
    this.#waiting.delete(pending.request);
    this.#leaveAttempt(pending);
    pending.waiter = NO_WAITER;
    pending.command = NO_COMMAND;
    return waiter;
  }

  #requeue(pending: Pending): void {
    this.#leaveAttempt(pending);
    this.#queueIsStale = true;
  }

  #leaveAttempt(pending: Pending): void {
    const { attempt } = pending;
    if (attempt === undefined) return;
    pending.attempt = undefined;
    this.#budget.refund(pending.bytes);
    attempt.open--;
    if (attempt.open === 0) this.#attempts.delete(attempt.id);
  }

  #refreshQueue(): void {
    if (!this.#queueIsStale) return;
    this.#queueIsStale = false;
    this.#queue = [...this.#waiting.values()].filter((pending) => pending.attempt === undefined);
  }
}

/** An allowance for the encoded request number and machine id of each part. */
const TAG_BYTES = 16;

function bytesOf({ payload, joined = [] }: ProposedCommand): number {
  return joined.reduce((bytes, part) => bytes + part.payload.length + TAG_BYTES, payload.length + TAG_BYTES);
}

/** The parts of a command are adjacent and share one tag. */
function taggedCommands(pendings: readonly Pending[]): TaggedCommand[] {
  const commands: TaggedCommand[] = [];
  for (const { request, command } of pendings) {
    commands.push({ request, machine: command.machine, payload: command.payload });
    for (const { machine, payload } of command.joined ?? []) commands.push({ request, machine, payload, joined: true });
  }
  return commands;
}
