import { propertiesOf } from "../../lib/properties.js";
import { checkObject, invalid, rejection } from "../arguments.js";
import { namesDocument } from "../call-rules.js";
import type { DrawOptions } from "../generated/options.js";
import type { DrawnNumber } from "../generated/records.js";
import { shapes } from "../generated/shapes.js";
import { randomUuid } from "../idempotency-lanes.js";
import { ATTEMPT, type Caller } from "./calls.js";
import { NumberChanges, type NumberProblem, type OwnNumber, problemOf } from "./changes.js";
import { askDatabase } from "./is-saved.js";
import { isInUse, REPLAY_REASONS, ReplayError, type ReplayReason } from "./replays.js";

export interface TransactionDrawOptions extends Omit<DrawOptions, "idempotencyKey" | "clientId"> {
  /** With `documentRef`: the reasons for which the draw shouldn't stop with a `ReplayError`. */
  readonly accept?: readonly ReplayReason[];
}

/**
 * The draws of one attempt of a database transaction. Inside `FolioTransactions.run`, you only need `next` and
 * `discard`. Only `next` ever fails because of Folio: the others report to `onProblem`.
 */
export interface Draws {
  /**
   * Draws a number, which is confirmed after the commit. Without `documentRef` it belongs to this attempt, and a
   * rollback releases it. With the id of a document that is already committed, it stays with that document.
   * @throws ReplayError if the document has a number that may be the wrong one to save
   */
  next(prefix: string, options?: TransactionDrawOptions): Promise<DrawnNumber>;
  /** Says that a result of `next` won't be saved, because its savepoint was rolled back. */
  discard(number: Pick<DrawnNumber, "prefix" | "fullNumber" | "messageId">): Promise<void>;
  /** Call it just before COMMIT. From then on, a failure doesn't prove that nothing was saved. */
  committing(): void;
  /** Call it after the outermost transaction has committed. Confirms the numbers. */
  committed(): Promise<void>;
  /** Call it after any failure. Releases the attempt's numbers, or leaves them to `settle` after `committing`. */
  rolledBack(): Promise<void>;
  /** Call it if the database itself answered COMMIT with a rollback. Releases the attempt's numbers. */
  commitRejected(): Promise<void>;
}

interface Held {
  /** A copy, since the caller may change the result that it got. */
  readonly number: OwnNumber;
  /** It was drawn for a stored id. Another attempt may hold it too, so it must never be released. */
  readonly isStored: boolean;
}

export class Attempt implements Draws {
  readonly #caller: Caller;
  readonly #report: (problem: NumberProblem) => void;
  #state: "open" | "committing" | "failed" | "committed" = "open";
  /** By `keyOf`. A stored id's number is listed each time it was drawn. */
  readonly #held = new Map<string, Held[]>();
  readonly #inFlight = new Set<Promise<unknown>>();

  constructor(caller: Caller, report: (problem: NumberProblem) => void) {
    this.#caller = caller;
    this.#report = report;
  }

  async next(prefix: string, options: TransactionDrawOptions = {}): Promise<DrawnNumber> {
    const checked = checkDraw(options, this.#caller.clientId);
    this.#requireOpen();
    const drawing = this.#draw(prefix, checked);
    this.#inFlight.add(drawing);
    try {
      return await drawing;
    } finally {
      this.#inFlight.delete(drawing);
    }
  }

  async #draw(prefix: string, { accept = [], ...options }: TransactionDrawOptions): Promise<DrawnNumber> {
    const { folio, clientId, limits } = this.#caller;
    const isStored = options.documentRef !== undefined;
    const { documentRef = ATTEMPT + randomUuid(), deadlineMs } = options;
    const drawn = await folio.next(prefix, { ...limits, ...options, documentRef, clientId });
    const caller = deadlineMs === undefined ? this.#caller : { ...this.#caller, limits: { deadlineMs } };
    const needsState = isStored && drawn.replayed && !accept.includes("confirmed");
    const confirmed = needsState && (await isInUse(caller, drawn, documentRef));
    // The transaction may have ended meanwhile, as when another draw in a Promise.all failed. The caller never gets
    // this number, so it can't be saved.
    if (this.#state !== "open" && !isStored) await this.#changes().release([drawn]);
    this.#requireOpen();
    // Nothing below waits, so two concurrent draws for one id can't both pass.
    const earlier = this.#held.get(keyOf(drawn)) ?? [];
    const applies = { repeated: earlier.length > 0, confirmed, other_date: drawn.documentDate !== undefined };
    const reason = REPLAY_REASONS.find((one) => applies[one] && !accept.includes(one));
    if (reason !== undefined) throw new ReplayError(reason, drawn, documentRef);
    this.#held.set(keyOf(drawn), [...earlier, { number: { ...drawn }, isStored }]);
    return drawn;
  }

  async discard(number: Pick<DrawnNumber, "prefix" | "fullNumber" | "messageId">): Promise<void> {
    this.#requireOpen();
    const held = this.#held.get(keyOf(Object(number)))?.pop();
    if (held === undefined)
      throw invalid("number", "must be a result of this transaction's next, and not discarded yet");
    if (!held.isStored) await this.#giveUp([held.number]);
  }

  committing(): void {
    if (this.#state === "open") this.#state = "committing";
  }

  async committed(): Promise<void> {
    // This also runs after `rolledBack`. If that released a saved number, the confirm fails and reports it.
    if (this.#state === "committed") return;
    const held = await this.#end("committed");
    await this.#changes().confirm(held.map(({ number }) => number));
  }

  async rolledBack(): Promise<void> {
    if (this.#state === "committing") await this.leave("the commit failed, and may have happened");
    else await this.commitRejected();
  }

  async commitRejected(): Promise<void> {
    if (this.#hasEnded) return;
    const held = await this.#end("failed");
    await this.#giveUp(held.filter(({ isStored }) => !isStored).map(({ number }) => number));
  }

  /**
   * Releases numbers that the attempt didn't save. A row may have one anyway, for example after a write outside the
   * transaction. If that one were reused, every later attempt would draw it and fail on the unique index.
   */
  async #giveUp(numbers: readonly OwnNumber[]): Promise<void> {
    const { saved, unsaved } = await askDatabase(this.#caller, numbers, this.#report);
    const changes = this.#changes();
    await changes.confirm(saved);
    await changes.release(unsaved);
  }

  /** Ends an attempt whose outcome is unknown. Only the database can tell, so its numbers are left to `settle`. */
  async leave(why: string): Promise<void> {
    if (this.#hasEnded) return;
    for (const { number } of await this.#end("failed")) {
      this.#report(problemOf("unsettled", number, `is left for the settling job, because ${why}`));
    }
  }

  get #hasEnded(): boolean {
    return this.#state === "failed" || this.#state === "committed";
  }

  /** @returns each number that was handed out and not discarded */
  async #end(state: "failed" | "committed"): Promise<Held[]> {
    this.#state = state;
    await Promise.allSettled(this.#inFlight);
    return [...this.#held.values()].flatMap((same) => same.slice(0, 1));
  }

  #changes(): NumberChanges {
    return new NumberChanges(this.#caller, this.#report);
  }

  #requireOpen(): void {
    if (this.#state === "open") return;
    throw rejection("", "the transaction of these draws has ended. Await every draw inside its transaction");
  }
}

/** Identifies a draw. Document ids can't, because Folio treats several spellings as one id. */
function keyOf({ prefix, fullNumber, messageId }: OwnNumber): string {
  return `${prefix} ${messageId} ${fullNumber}`;
}

function checkDraw(given: TransactionDrawOptions, clientId: string): TransactionDrawOptions {
  const options: TransactionDrawOptions & DrawOptions = checkObject(given, { ...shapes.DrawOptions, accept: "list" });
  const { documentRef, accept = [] } = options;
  if (options.idempotencyKey !== undefined) {
    throw invalid("idempotencyKey", "must be omitted in a transaction, because two attempts could share its number");
  }
  // `checkObject` treats null as omitted, but here it is probably the id of a row that isn't saved yet.
  if (propertiesOf(given)["documentRef"] !== undefined && !namesDocument(documentRef)) {
    throw invalid("documentRef", "must be a stored document's id, or omitted. It is blank");
  }
  if (documentRef?.trim().startsWith(ATTEMPT)) {
    throw invalid("documentRef", `must not start with "${ATTEMPT}", which marks numbers without a stored document`);
  }
  if ((options.clientId ?? clientId) !== clientId) {
    throw invalid("clientId", `must be omitted or "${clientId}", or the settling job wouldn't find the number`);
  }
  if (!accept.every((reason) => REPLAY_REASONS.includes(reason))) {
    throw invalid("accept", `must only list ${REPLAY_REASONS.join(", ")}`);
  }
  return options;
}
