import type { RestError } from "../../client/rest/core.js";
import { invariant } from "../../lib/assert.js";
import { propertiesOf } from "../../lib/properties.js";
import type { Api } from "../api-calls/calls.js";
import { errorCode, unless } from "../api-calls/errors.js";
import { checkLatest, isPaused, type LatestCheck } from "./latest-number.js";
import type { NumberedRow, Page, WaitingRow } from "./read.js";
import { isRejection } from "./rejections.js";
import { type Drawn, PageTooLong } from "./save.js";
import type { Waits } from "./waits.js";

const SEQUENCES_AT_ONCE = 8;
/** A document's id makes its draw safe to repeat. */
const REPEATABLE = { repeatability: "idempotent" } as const;

/** The draws of one page. */
export class PageDraws {
  readonly drawn: Drawn[] = [];
  /** What ended the draws early. Those that succeeded can still be saved. */
  outage: unknown;
  /** Every row has drawn its number, or was set aside. */
  isComplete = true;
  readonly #folio: Api;
  readonly #waits: Waits;
  readonly #check: LatestCheck;
  readonly #isTimeUp: () => boolean;

  /** How many more rows may draw. */
  #room: number;

  /** Once `rowsMax` rows have drawn, or the time is up, the others are left to the next page. */
  constructor(folio: Api, waits: Waits, check: LatestCheck, rowsMax: number, isTimeUp: () => boolean) {
    this.#folio = folio;
    this.#waits = waits;
    this.#check = check;
    this.#room = rowsMax;
    this.#isTimeUp = isTimeUp;
  }

  async run({ rows, repeatedIds, latest }: Page): Promise<void> {
    const sequences = new Map<string, WaitingRow[]>();
    for (const row of rows) {
      if (row.id === "") this.#waits.setRowAside(row.id, "no id", `it has no ${this.#check.idName}`);
      else if (repeatedIds.has(row.id))
        this.#waits.setRowAside(row.id, "repeated id", `its ${this.#check.idName} matches several rows`);
      else if (sequences.has(row.prefix)) sequences.get(row.prefix)?.push(row);
      else sequences.set(row.prefix, [row]);
    }
    const queue = sequences.entries();
    const work = async () => {
      for (const [prefix, ofSequence] of queue) {
        if (!this.#mayGoOn()) return;
        await this.#drawSequence(prefix, ofSequence, latest.get(prefix)).catch(async (error: unknown) => {
          if (isRejection(error)) return this.#waits.setSequenceAside(prefix, error.message);
          // One paused sequence must not hold up those that have resumed. If this call fails too, it is an outage.
          if (errorCode(error) === "NOT_EXECUTED" && (await this.#setAsideIfPaused(prefix).catch(() => false))) return;
          this.outage ??= error;
          this.isComplete = false;
        });
      }
    };
    await Promise.all(Array.from({ length: SEQUENCES_AT_ONCE }, work));
  }

  #mayGoOn(): boolean {
    this.isComplete &&= this.#room > 0 && !this.#isTimeUp();
    return this.isComplete;
  }

  /** @returns whether a restore has paused the sequence */
  async #setAsideIfPaused(prefix: string): Promise<boolean> {
    const paused = await isPaused(this.#folio, prefix);
    if (paused) this.#waits.setPausedAside(prefix);
    return paused;
  }

  /** @throws RestError if Folio rejects the whole sequence */
  async #drawSequence(prefix: string, rows: readonly WaitingRow[], latest: NumberedRow | undefined): Promise<void> {
    // The client repeats a paused draw until its deadline, so asking first is much quicker.
    if (this.#waits.expectsPause && (await this.#setAsideIfPaused(prefix))) return;
    const check = async () => latest && checkLatest(this.#folio, prefix, latest, this.#check);
    let disagreement = await check();
    if (disagreement !== undefined) {
      // A paused sequence lacks its lost numbers. One that isn't paused may have got them and resumed since the check.
      if (await this.#setAsideIfPaused(prefix)) return;
      disagreement = await check();
    }
    if (disagreement !== undefined) {
      return this.#waits.stopSequence(
        prefix,
        `${disagreement.problem}, so ${prefix} draws nothing until this command is restarted. ${disagreement.causes}. ` +
          "See docs/reference/number-rows.md#if-a-sequence-stops",
      );
    }
    const groups = inDateOrder(rows);
    for (let group = groups.shift(); group !== undefined; group = groups.shift()) {
      const taken = group.slice(0, this.#room);
      this.#room -= taken.length;
      const again = taken.length === 0 ? [] : await this.#drawTogether(prefix, taken);
      this.#room += again.length;
      const left = [...again, ...group.slice(taken.length)];
      if (left.length > 0) groups.unshift(left);
      if (groups.length > 0 && !this.#mayGoOn()) return;
    }
  }

  /** @returns the rows to send again. A request with a rejection has no results, even for the rows that drew */
  async #drawTogether(prefix: string, rows: readonly WaitingRow[]): Promise<readonly WaitingRow[]> {
    try {
      const { results } = await this.#folio.call(
        "numberDocuments",
        { prefix, documents: rows.map(toDocument) },
        REPEATABLE,
      );
      for (const [position, row] of rows.entries()) this.#keep(row, results[position]);
      return [];
    } catch (error) {
      if (errorCode(error) === "OUTCOME_UNKNOWN" && rows.length > 1) throw new PageTooLong(rows.length);
      if (!isRejection(error)) throw error;
      return this.#sortOut(prefix, rows, rejectionsOf(error, rows));
    }
  }

  /** Sets the rejected rows aside. @returns the others */
  async #sortOut(prefix: string, rows: readonly WaitingRow[], rejections: ReadonlyMap<WaitingRow, string>) {
    const [first, ...others] = rows as [WaitingRow];
    // Only a single draw's error says whether the cause is the sequence, such as a suspended tenant.
    const triesAlone = rejections.size === 0 || rejections.size === rows.length;
    if (triesAlone && (await this.#drawAlone(prefix, first))) return others;
    const date = [...rejections.keys()][0]?.dated;
    // A chronological sequence also reports the later dates that a rejection held back. Those may be valid.
    const mayBeHeldBack =
      [...rejections.keys()].some(({ dated }) => dated !== date) &&
      (await unless(["NOT_FOUND"], this.#folio.call("getSequence", { prefix })))?.chronological !== false;
    return (triesAlone ? others : rows).filter((row) => {
      const reason = mayBeHeldBack && row.dated !== date ? undefined : rejections.get(row);
      if (reason !== undefined) this.#reject(row, reason);
      return reason === undefined;
    });
  }

  /** @returns whether the row drew a number. Otherwise it is set aside */
  async #drawAlone(prefix: string, row: WaitingRow): Promise<boolean> {
    try {
      this.#keep(row, await this.#folio.call("drawNumber", { prefix, ...toDocument(row) }, REPEATABLE));
      return true;
    } catch (error) {
      if (!isRejection(error) || error.field === "prefix") throw error;
      this.#reject(row, error.message);
      return false;
    }
  }

  #reject({ id }: WaitingRow, reason: string): void {
    // Reasons that only differ in a date or a number share a line of the log.
    this.#waits.setRowAside(id, reason.replace(/\d+/g, ""), reason);
  }

  #keep(row: WaitingRow, result: { readonly full_number: string; readonly dated: string } | undefined): void {
    invariant(result?.dated !== undefined, "Folio returns a number and a date for each document");
    this.drawn.push({ row, number: result.full_number, dated: result.dated });
  }
}

/**
 * A chronological sequence rejects a date before that of its last number. Rows without a date get today's in the
 * sequence's zone, which only Folio knows, so they go in their own request, between the earlier and the later dates.
 */
function inDateOrder(rows: readonly WaitingRow[]): (readonly WaitingRow[])[] {
  const dated = rows.filter((row) => row.dated !== "").sort((one, other) => one.dated.localeCompare(other.dated));
  const undated = rows.filter((row) => row.dated === "");
  const groups = [dated.filter(({ isAhead }) => !isAhead), undated, dated.filter(({ isAhead }) => isAhead)];
  return groups.filter((group) => group.length > 0);
}

function toDocument({ id, dated, site = "", partition = "", document_type = "" }: WaitingRow) {
  return {
    document_ref: id,
    ...(dated !== "" && { document_date: dated }),
    ...(site !== "" && { site }),
    ...(partition !== "" && { partition }),
    ...(document_type !== "" && { document_type }),
  };
}

/** The rows that a request's error names, as in documents/3 or documents.3.site, each with its reason. */
function rejectionsOf({ body }: RestError, rows: readonly WaitingRow[]): Map<WaitingRow, string> {
  const { errors } = propertiesOf(body);
  const rejections = new Map<WaitingRow, string>();
  for (const { field, message } of Array.isArray(errors) ? errors : []) {
    const row = rows[Number(/^documents[./](\d+)/.exec(field)?.[1])];
    if (row !== undefined) rejections.set(row, String(message).replace(/^documents[./]\d+(\.|: )/, ""));
  }
  return rejections;
}
