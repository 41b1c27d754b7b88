// Plans confirming, releasing or voiding the numbers of a list: what each of them is now, and whether it may change.

import { propertiesOf } from "../../../lib/properties.js";
import { declaresUnused } from "../../../sequence/public/definitions.js";
import { isAttemptId } from "../../../sequence/public/names.js";
import { mayBecome, type SlotState } from "../../../sequence/public/requests.js";
import type { Api } from "../../api-calls/calls.js";
import { errorCode } from "../../api-calls/errors.js";
import type { Body } from "../../api-calls/responses.js";
import { createPlacer, hasNumber, isMismatch, type Misfit, type Mismatch } from "../match-numbers.js";
import { isEnding } from "../number-lists/folio-export.js";
import type { ListedNumber } from "../number-lists/number-list.js";
import type { JoinedList, ListedSequence } from "../read-files.js";
import { comparedForm } from "../reconciling/listed-documents.js";
import { ListError } from "../spreadsheet/errors.js";
import { type Line, ROWS_MAX, SPLIT_ADVICE } from "../spreadsheet/rows.js";
import { Tally } from "../tally.js";

export const TARGET_STATES = { confirm: "confirmed", release: "released", void: "void" } as const;
export type Action = keyof typeof TARGET_STATES;

/** A number of the list, which may be in several rows. */
export interface NumberRows {
  readonly fullNumber: string;
  /** Identifies the format, the period and the scope. */
  readonly series: string;
  readonly counter: number;
  readonly step: number;
  readonly lines: Line[];
  /** Maps each listed id to its text in the file, which differs if Folio's own CSV has escaped it. */
  readonly documents: Map<string, string>;
  readonly messageIds: string[];
  /** Whether all of the number's rows are hidden. */
  isHidden: boolean;
}

/** The kinds of problem that have their own advice. */
export type Cause = "hidden" | "otherDocument" | "unnamedDraw";

export interface PlannedNumber extends NumberRows {
  /** "" if it was never drawn. */
  readonly state: string;
  /** The draw that has the number, and its document. */
  readonly messageId: string;
  readonly documentRef: string;
  readonly verdict: "change" | "already" | "problem";
  readonly problem: string;
  readonly cause?: Cause | undefined;
}

/** Collects the list's numbers, each once. Rows that fit none of the sequence's formats are `misfits`. @throws ListError */
export function collectNumbers({ formats }: ListedSequence, list: JoinedList) {
  const placers = formats.map((format) => createPlacer(format, list.hasCounters));
  const numbers = new Map<string, NumberRows>();
  const misfits: Misfit[] = [];
  const tally = new Tally("accepted");
  tally.read(list, (row) => {
    const { line, text } = row;
    if (isEnding(row.exported)) return tally.leaveOut("rows", "ending", line);
    if (!hasNumber(row, list.mayBeNumber)) return tally.leaveOut("rows", "no_number", line);
    const readings = placers.map((place) => place(row));
    const [found, ...others] = readings.flatMap((reading) => (isMismatch(reading) ? [] : [reading]));
    if (found === undefined) {
      const { kind, reason } = readings[0] as Mismatch;
      misfits.push({ line, text, reason });
      return tally.leaveOut("rows", kind, line);
    }
    const [one, other] = new Set([found, ...others].map(([first]) => first?.fullNumber));
    if (other !== undefined) throw new ListError(`${text} could be ${one} or ${other}: list the full numbers`, line);
    tally.count("accepted");
    const format = readings.indexOf(found);
    for (const { fullNumber, counter, place } of found) {
      const rows: NumberRows = numbers.get(fullNumber) ?? {
        fullNumber,
        series: `${format}/${place.period}/${place.scopeKey}`,
        counter,
        step: formats[format]?.step ?? 1,
        lines: [],
        documents: new Map(),
        messageIds: [],
        isHidden: true,
      };
      addRow(rows, row);
      numbers.set(fullNumber, rows);
    }
    if (numbers.size > ROWS_MAX) throw new ListError(`it has more than ${ROWS_MAX} numbers: ${SPLIT_ADVICE}`, line);
  });
  return { numbers: [...numbers.values()], misfits, tally };
}

function addRow(rows: NumberRows, { line, documentRef, escapedRef, messageId, isHidden = false }: ListedNumber): void {
  rows.lines.push(line);
  rows.isHidden &&= isHidden;
  if (documentRef !== "") rows.documents.set(documentRef, escapedRef ?? documentRef);
  // A hidden row must not vouch for a visible one that names an earlier draw.
  if (messageId !== undefined && !isHidden) rows.messageIds.push(messageId);
}

type Use = Extract<Body<"findNumbers">, { readonly numbers: unknown }>["numbers"][number];

/** Looks a number up, and decides what to do with it. */
export async function planNumber(
  client: Api,
  sequence: ListedSequence,
  action: Action,
  rows: NumberRows,
): Promise<PlannedNumber> {
  const planned = await lookUp(client, sequence, action, rows);
  // Neither changing nor skipping a hidden row is safe: its filter may be the author's choice, or a forgotten one.
  return rows.isHidden && planned.verdict !== "already"
    ? { ...planned, ...reject("is in a hidden row", "hidden") }
    : planned;
}

async function lookUp(
  client: Api,
  { formats: [definition] }: ListedSequence,
  action: Action,
  rows: NumberRows,
): Promise<PlannedNumber> {
  const undrawn = { ...rows, state: "", messageId: "", documentRef: "" };
  try {
    const found = await client.call("findNumbers", { prefix: definition.prefix, full_number: rows.fullNumber });
    const uses = "numbers" in found ? found.numbers : [];
    const current = uses.at(-1);
    if (current === undefined) return { ...undrawn, verdict: "problem", problem: "was never drawn" };
    const { state, message_id: messageId, document_ref: documentRef } = current;
    return { ...rows, state, messageId, documentRef, ...judge(action, rows, current, uses.slice(0, -1)) };
  } catch (error) {
    if (errorCode(error) !== "NOT_FOUND") throw error;
    // Only the error for a skipped number names the field. With some profiles, a node can declare that one unused.
    const isSkipped = propertiesOf(error)["field"] === "full_number";
    if (isSkipped && action !== "confirm" && declaresUnused(definition))
      return { ...undrawn, state: "skipped", ...CHANGE };
    return {
      ...undrawn,
      verdict: "problem",
      problem: isSkipped ? "was skipped: folio explain records why" : "was never drawn",
    };
  }
}

const CHANGE = { verdict: "change", problem: "" } as const;
const ALREADY = { verdict: "already", problem: "" } as const;

function reject(problem: string, cause?: Cause) {
  return { verdict: "problem", problem, cause } as const;
}

/** @param earlier the number's draws before the current one, if it was reused */
function judge(action: Action, rows: NumberRows, current: Use, earlier: readonly Use[]) {
  const target = TARGET_STATES[action];
  const released = earlier.filter(({ state }) => state === "released");
  const namesCurrent = namesDraw(rows, current);
  const namesReleasedDocument = released.some((use) => namesDocument(rows, use));
  const mismatch = checkDocuments(rows, current, namesReleasedDocument);
  // An earlier run may have released the number, which is why another document has it now.
  if (mismatch !== undefined) return action === "release" && namesReleasedDocument ? ALREADY : mismatch;
  if (current.state === target) return ALREADY;
  // An id that names none of the number's draws is ignored: the application may have its own column of that name. The
  // list of an imported number may be another cluster's export, whose ids can match by chance.
  if (!namesCurrent && !current.imported && earlier.some((use) => namesDraw(rows, use))) {
    if (action === "release" && released.some((use) => namesDraw(rows, use))) return ALREADY;
    return reject(`belongs to the draw ${current.message_id}, but the list names ${rows.messageIds[0]}`);
  }
  if (!mayBecome(current.state as SlotState, target)) return reject(`is ${current.state}`);
  // If a document released the number and drew it again, its id fits both draws.
  const isCertain = earlier.length === 0 || namesCurrent || (namesDocument(rows, current) && !namesReleasedDocument);
  if (isCertain || action === "confirm") return CHANGE;
  return reject("was drawn more than once, and the list doesn't say which draw it means", "unnamedDraw");
}

/** @param isOutdated the list names a document that has released the number, so its column does have Folio's ids */
function checkDocuments(rows: NumberRows, current: Use, isOutdated: boolean) {
  // An application doesn't store the id of a transaction's attempt, so the ids in its list can't be compared with one.
  const isUnstored = isAttemptId(current.document_ref) && ![...rows.documents.keys()].some(isAttemptId);
  const other = otherDocument(rows, current);
  if (other === undefined || (isUnstored && !isOutdated)) return undefined;
  const holder = current.document_ref === "" ? "has no document" : `belongs to the document ${current.document_ref}`;
  return reject(`${holder}, but the list names ${other}`, isOutdated ? undefined : "otherDocument");
}

/** A list of gaps or of audit records has the id of a later change, which identifies the draw just as well. */
function namesDraw({ messageIds }: NumberRows, use: Use): boolean {
  return [use, ...use.changes].some(({ message_id: id }) => messageIds.includes(id));
}

function namesDocument(rows: NumberRows, use: Use): boolean {
  return rows.documents.size > 0 && otherDocument(rows, use) === undefined;
}

/** The first listed document that isn't the draw's. */
function otherDocument({ documents }: NumberRows, use: Use): string | undefined {
  const stored = comparedForm(use.document_ref);
  return [...documents].find((spellings) => !spellings.map(comparedForm).includes(stored))?.[0];
}
