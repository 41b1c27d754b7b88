import { checkObject, invalid } from "../arguments.js";
import type { UnconfirmedNumbers } from "../generated/records.js";
import { ATTEMPT, type Caller, eachUnconfirmed } from "./calls.js";
import { NumberChanges, type NumberProblem, problemOf } from "./changes.js";

/** A number that this database's transactions drew, and that was never confirmed or released. */
export interface UnsettledNumber {
  readonly prefix: string;
  readonly fullNumber: string;
  readonly messageId: string;
  /** The stored id that it was drawn for; undefined if it belongs to an attempt. */
  readonly documentRef: string | undefined;
  /** YYYY-MM-DD. */
  readonly documentDate: string;
  /** RFC 3339, UTC. */
  readonly generatedAt: string;
}

/**
 * What the database says about a number.
 * - "saved": a committed row has it.
 * - "abandoned": no row has it, and no transaction can still save it.
 * - "pending": a running transaction or a live draft may still save it.
 */
export type NumberFate = "saved" | "abandoned" | "pending";

/** Looks a number up in the database. It is called again after a void, so it must be safe to repeat. */
export type LookUp = (number: UnsettledNumber) => NumberFate | PromiseLike<NumberFate>;

export interface SettleOptions {
  /** RFC 3339, exclusive. Default: an hour ago. */
  readonly drawnBefore?: string;
  /** RFC 3339, inclusive. Default: no lower limit. */
  readonly drawnSince?: string;
  /** Returns what it would do, and changes nothing. */
  readonly dryRun?: boolean;
}

export interface Settlement {
  readonly confirmed: readonly UnsettledNumber[];
  readonly voided: readonly UnsettledNumber[];
  readonly pending: readonly UnsettledNumber[];
  /** Alert on these. */
  readonly problems: readonly NumberProblem[];
}

const DEFAULT_AGE_MS = 3_600_000;
const OPTIONS = { drawnBefore: "text", drawnSince: "text", dryRun: "flag" };

export async function settle(
  caller: Caller,
  prefix: string,
  lookUp: LookUp,
  given: SettleOptions,
): Promise<Settlement> {
  if (typeof lookUp !== "function") throw invalid("lookUp", "must be a function");
  const { dryRun = false, ...times } = checkObject(given, OPTIONS);
  const { drawnBefore = new Date(Date.now() - DEFAULT_AGE_MS).toISOString() } = times;
  const problems: NumberProblem[] = [];
  const report = (problem: NumberProblem) => void problems.push(problem);
  // List everything first, so that an error from the listing can't hide what was already changed.
  const numbers: UnsettledNumber[] = [];
  for await (const entry of eachUnconfirmed(caller, prefix, { ...times, drawnBefore })) {
    if (entry.clientId !== caller.clientId) continue;
    if (entry.count === 1 && entry.documentRef !== "") numbers.push(toUnsettled(entry));
    else report(problemOf("conflict", toUnsettled(entry), NOT_OURS));
  }

  const changes = new NumberChanges(caller, report);
  const found: Record<NumberFate, UnsettledNumber[]> = { saved: [], abandoned: [], pending: [] };
  for (const number of numbers) {
    const fate = await fateOf(number, lookUp).catch((error: unknown) =>
      report(problemOf("unsettled", number, "couldn't be looked up", error)),
    );
    if (fate === undefined) continue;
    if (fate !== "abandoned" || dryRun || (await voidAndCheck(number, changes, lookUp, report)))
      found[fate].push(number);
  }
  const confirmed = dryRun ? found.saved : await changes.confirm(found.saved);
  return { confirmed, voided: found.abandoned, pending: found.pending, problems };
}

const NOT_OURS =
  "has this client id, but was drawn in a batch or without a document: look the number up in every system, then confirm or void it";

/**
 * A void also succeeds on a confirmed number. So if `lookUp` was wrong, and a slow transaction commits and confirms just
 * before the void, only a second look can tell. If it commits after that look, its own confirm fails and reports it.
 */
async function voidAndCheck(
  number: UnsettledNumber,
  changes: NumberChanges,
  lookUp: LookUp,
  report: (problem: NumberProblem) => void,
): Promise<boolean> {
  const isSent = !changes.hasStopped;
  const isVoid = await changes.void(number);
  if (!isSent) return false;
  // A void that failed may have happened too.
  const state = isVoid ? "is void" : "may be void";
  try {
    const isSaved = (await fateOf(number, lookUp)) === "saved";
    if (isSaved) report(problemOf("conflict", number, `${state}, but was saved just after it was called abandoned`));
  } catch (error) {
    report(problemOf("conflict", number, `${state}, and the check that it still isn't saved failed`, error));
  }
  return isVoid;
}

async function fateOf(number: UnsettledNumber, lookUp: LookUp): Promise<NumberFate> {
  const fate = await lookUp({ ...number });
  if (fate === "saved" || fate === "abandoned" || fate === "pending") return fate;
  throw new TypeError(`lookUp must return "saved", "abandoned" or "pending", not ${String(fate)}`);
}

function toUnsettled(entry: UnconfirmedNumbers): UnsettledNumber {
  const { prefix, firstFullNumber: fullNumber, messageId, documentDate, generatedAt } = entry;
  const documentRef = entry.documentRef.startsWith(ATTEMPT) ? undefined : entry.documentRef;
  return { prefix, fullNumber, messageId, documentRef, documentDate, generatedAt };
}
