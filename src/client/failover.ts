import { checkValue, invalid } from "./arguments.js";
import type { LoadBalancer, Turn } from "./balancer.js";
import { FolioError, isLateTurn } from "./error.js";

/**
 * Whether a call can be retried after an unknown outcome.
 * - "read": it changes nothing, so a retry is always safe.
 * - "keyed": an idempotency key, a document or a draw's id makes a retry return the first response.
 * - "idempotent": like "keyed", for a change that is safe to repeat as it is. FolioRestClient adds no key to it.
 * - "once": a retry could execute it twice, so it is retried only if it certainly wasn't executed.
 */
export type Repeatability = "read" | "keyed" | "idempotent" | "once";

export interface RetryLimits {
  /** For the whole call, all attempts and pauses included. */
  readonly deadlineMs: number;
  /** Unlimited by default: a call is retried until its deadline. */
  readonly attemptsMax: number;
  /** The upper limit of the random pause after every node was tried once. It doubles with each round. */
  readonly backoffFirstMs: number;
  readonly backoffMaxMs: number;
  /**
   * Whether a call keeps trying while no node can be reached. By default it does once the client has reached a node: before that, the
   * addresses are more likely wrong than the cluster down.
   */
  readonly waitsForNodes?: boolean;
}

export const defaultRetryLimits: RetryLimits = {
  deadlineMs: 15_000,
  attemptsMax: Number.POSITIVE_INFINITY,
  backoffFirstMs: 50,
  backoffMaxMs: 1000,
};

/** How many failed connection attempts end a call, if the client has never reached a node. */
const FIRST_CONTACT_ATTEMPTS = 12;
/**
 * A call that is safe to retry splits its deadline into this many attempts, so that one frozen node can't use it all.
 */
const REPEATABLE_ATTEMPTS_IN_DEADLINE = 3;
/**
 * The minimum timeout of an attempt. A shorter one would expire before the node could answer NOT_EXECUTED, leaving the
 * outcome unknown. If the whole deadline is under 2 s, the minimum is half of the deadline instead.
 */
const ATTEMPT_MIN_MS = 1000;
/**
 * No retry starts with less time left than this, or than a quarter of the deadline if that is shorter. It would
 * probably time out, and turn a definite NOT_EXECUTED into OUTCOME_UNKNOWN.
 */
const LAST_ATTEMPT_MIN_MS = 1000;

/** Taken at load time, so that a test's fake timers don't stop retries. */
const { setTimeout: startTimer } = globalThis;

export function pause(delayMs: number): Promise<void> {
  return new Promise((resolve) => void startTimer(resolve, delayMs));
}

/** @throws FolioError VALIDATION_ERROR */
export function retryLimits(options: {
  readonly deadlineMs?: number;
  readonly retry?: Partial<RetryLimits>;
}): RetryLimits {
  const deadlineMs = checkValue(options.deadlineMs ?? defaultRetryLimits.deadlineMs, "number", "deadlineMs");
  requireDeadline(deadlineMs);
  return { ...defaultRetryLimits, ...options.retry, deadlineMs };
}

/** Infinity is allowed. */
export function requireDeadline(deadlineMs: number): void {
  if (!(deadlineMs > 0)) throw invalid("deadlineMs", `must be more than 0, not ${deadlineMs}`);
}

interface RetryRules {
  readonly repeatability: Repeatability;
  /** Set if the call is a draw. The balancer sends draws to the leader if it can. */
  readonly draw?: unknown;
  /** Overrides REPEATABLE_ATTEMPTS_IN_DEADLINE. */
  readonly attemptsInDeadline?: number;
  /** The part of the deadline that has passed before the first attempt. */
  readonly waitedMs?: number;
  /** Ends the call before its deadline, with an error that would otherwise be retried. */
  readonly givesUp?: (error: FolioError) => boolean;
}

export const shortestAttemptMs = (deadlineMs: number) => Math.min(ATTEMPT_MIN_MS, deadlineMs / 2);
export const lastAttemptMs = (deadlineMs: number) => Math.min(LAST_ATTEMPT_MIN_MS, deadlineMs / 4);

/** The timeout of an attempt, unless less is left of the deadline. */
export function attemptMsOf(deadlineMs: number, rules: RetryRules): number {
  const share = rules.repeatability === "once" ? 1 : (rules.attemptsInDeadline ?? REPEATABLE_ATTEMPTS_IN_DEADLINE);
  return Math.max(shortestAttemptMs(deadlineMs), deadlineMs / share);
}

/**
 * Runs `attempt` against one node after the other until it succeeds, fails for good, or the limits are reached.
 * The error is always a FolioError.
 */
export async function withFailover<Node, Result>(
  balancer: LoadBalancer<Node>,
  limits: RetryLimits,
  rules: RetryRules & { readonly pickNode?: ((isRetry: boolean) => Turn<Node>) | undefined },
  attempt: (node: Node, timeoutMs: number) => Promise<Result>,
): Promise<Result> {
  const { repeatability, draw, waitedMs = 0 } = rules;
  const { deadlineMs } = limits;
  requireDeadline(deadlineMs);
  const endsAt = performance.now() + deadlineMs - waitedMs;
  const lastBeginsAt = endsAt - lastAttemptMs(deadlineMs);
  let unknown: FolioError | undefined;
  let refusal: FolioError | undefined;
  let unreached = 0;
  for (let count = 1; ; count += 1) {
    const timeoutMs = Math.max(1, Math.min(endsAt - performance.now(), attemptMsOf(deadlineMs, rules)));
    const turn = rules.pickNode?.(count > 1) ?? balancer.take({ isDraw: draw !== undefined, isRetry: count > 1 });
    const outcome = await attemptOnce(balancer, turn, () => attempt(turn.node, timeoutMs));
    if (outcome.ok) return outcome.result;
    const { error } = outcome;
    if (isInDoubt(error)) unknown = error;
    refusal = asRefusal(error) ?? refusal;
    const delayMs = pauseBefore(count, balancer.size, limits, error);
    unreached = error.isUnreached ? unreached + 1 : 0;
    const isOver =
      balancer.closed ||
      rules.givesUp?.(error) ||
      unreached >= unreachedMax(balancer, limits) ||
      count >= limits.attemptsMax ||
      performance.now() + delayMs >= lastBeginsAt;
    if (isOver || !mayRepeat(error, repeatability)) {
      const last = withRefusal(error, refusal);
      throw unreached === count ? unreachedError(last, balancer) : finalError(last, unknown, repeatability);
    }
    if (delayMs > 0) await pause(delayMs);
  }
}

/** @returns the error if it is a node's own NOT_EXECUTED */
function asRefusal(error: FolioError): FolioError | undefined {
  return error.code === "NOT_EXECUTED" && !error.isUnreached && !error.isUnanswered ? error : undefined;
}

/** A node that is down must not hide why another one refused, for example that draws are paused after a restore. */
function withRefusal(last: FolioError, refusal: FolioError | undefined): FolioError {
  if (!last.isUnreached || refusal === undefined) return last;
  const { code, message, requestId, cause } = last;
  const text = `${message}; an earlier attempt was rejected: ${refusal.message}`;
  return new FolioError(code, text, { requestId, isUnreached: true, cause });
}

/** How many connection failures in a row end a call. */
function unreachedMax({ size, hasReachedNode }: LoadBalancer<unknown>, limits: RetryLimits): number {
  if (limits.waitsForNodes === false) return size;
  const waits = limits.waitsForNodes === true || hasReachedNode || Number.isFinite(limits.attemptsMax);
  return waits ? Number.POSITIVE_INFINITY : Math.max(size, FIRST_CONTACT_ATTEMPTS);
}

type Outcome<Result> =
  { readonly ok: true; readonly result: Result } | { readonly ok: false; readonly error: FolioError };

async function attemptOnce<Node, Result>(
  balancer: LoadBalancer<Node>,
  turn: Turn<Node>,
  attempt: () => Promise<Result>,
): Promise<Outcome<Result>> {
  try {
    const result = await attempt();
    balancer.hasReachedNode = true;
    balancer.succeeded(turn, atLeaderOf(result));
    return { ok: true, result };
  } catch (error) {
    if (!(error instanceof FolioError)) throw error;
    if (!error.isUnreached) balancer.hasReachedNode = true;
    if (isNodeFault(error)) balancer.failed(turn);
    else balancer.rejected(turn);
    return { ok: false, error };
  }
}

export function atLeaderOf(response: unknown): boolean | undefined {
  return (response as { readonly atLeader?: boolean } | undefined)?.atLeader;
}

const OUTAGE_HINT =
  "This client has reached the cluster before, so check that its nodes are running and that the network is up.";

function unreachedError(last: FolioError, { explain, closed, hasReachedNode }: LoadBalancer<unknown>): FolioError {
  if (closed || explain === undefined) return last;
  const { code, message, requestId, cause } = last;
  const { summary, setupHint } = explain(last);
  const advice = setupHint === undefined ? summary : `${summary} ${hasReachedNode ? OUTAGE_HINT : setupHint}`;
  return new FolioError(code, `${advice}\n${message}`, { requestId, isUnreached: true, cause });
}

/**
 * Whether this attempt may have been executed. A "late turn", an outdated lane key, has the same code but drew nothing.
 */
function isInDoubt(error: FolioError): boolean {
  return error.code === "OUTCOME_UNKNOWN" && !isLateTurn(error);
}

/** Whether the error is the node's fault rather than the request's, so that the next calls should avoid that node. */
export function isNodeFault(error: FolioError): boolean {
  return error.code === "NOT_EXECUTED" || isInDoubt(error) || error.code === "INTERNAL_ERROR";
}

function mayRepeat(error: FolioError, repeatability: Repeatability): boolean {
  if (error.code === "NOT_EXECUTED") return true;
  return isInDoubt(error) && repeatability !== "once";
}

/**
 * There is no pause until every node was tried. After that it is the backoff, or the node's Retry-After if that is
 * longer.
 */
function pauseBefore(attempts: number, nodes: number, limits: RetryLimits, error: FolioError): number {
  if (attempts % nodes !== 0) return 0;
  const round = Math.floor(attempts / nodes) - 1;
  const ceilingMs = Math.min(limits.backoffMaxMs, limits.backoffFirstMs * 2 ** Math.min(round, 30));
  const askedMs = Math.min(error.retryAfterMs ?? 0, limits.backoffMaxMs);
  return Math.max(askedMs, Math.random() * ceilingMs);
}

/**
 * Picks the error that a call ends with. If an earlier attempt had an unknown outcome, the call's outcome stays
 * unknown even though the last attempt was rejected: a rate limit, a proxy or one node's API key check may have
 * rejected it, and the earlier attempt may still be applied. A read changes nothing, so its unknown outcome is
 * reported as NOT_EXECUTED.
 */
function finalError(last: FolioError, unknown: FolioError | undefined, repeatability: Repeatability): FolioError {
  if (repeatability === "read") {
    if (last.code !== "OUTCOME_UNKNOWN") return last;
    return new FolioError("NOT_EXECUTED", last.message, { requestId: last.requestId, cause: last });
  }
  if (unknown === undefined || unknown === last || rejectsAllAttempts(last)) return last;
  const message = `${unknown.message}; the last attempt ended as ${last.code}: ${last.message}`;
  return new FolioError(unknown.code, message, { requestId: unknown.requestId, cause: last });
}

/**
 * Whether a retry's rejection shows that no earlier attempt is in effect. A confirm, release or void that is in
 * effect is replayed, so it doesn't conflict with its own reservation or number. Other conflicts prove nothing:
 * one on message_id may mean that an earlier attempt released the number to the draw that has it now.
 */
function rejectsAllAttempts({ code, field }: FolioError): boolean {
  return code === "CONFLICT" ? field === "reservation_id" || field === "counter" : code === "IDEMPOTENCY_MISMATCH";
}
