// Plans confirming, releasing or voiding the numbers of a list: what each of them is now, and whether it may change.

import type { Api } from "../../api-calls/calls.js";
import { errorCode } from "../../api-calls/errors.js";
import type { Body } from "../../api-calls/responses.js";
import { propertiesOf } from "../../lib/properties.js";
import { declaresUnused } from "../../sequence/public/definitions.js";
import { mayBecome, type SlotState } from "../../sequence/public/requests.js";
import { createPlacer, hasNumber, isMismatch, type Misfit, type Mismatch } from "../match-numbers.js";
import { isEnding } from "../number-lists/folio-export.js";
import type { JoinedList, ListedSequence } from "../read-files.js";
import { comparedForm } from "../reconciling/listed-documents.js";
import { ListError } from "../spreadsheet/errors.js";
import { type Line, ROWS_MAX } from "../spreadsheet/rows.js";
import { Tally } from "../tally.js";

export const TARGET_STATES = { confirm: "confirmed", release: "released", void: "void" } as const;
export type Action = keyof typeof TARGET_STATES;

/** A number of the list, which may be in several rows. */
export interface NumberRows {
  readonly fullNumber: string;
  readonly lines: Line[];
  readonly documents: Set<string>;
}

export interface PlannedNumber extends NumberRows {
  /** "" if it was never drawn. */
  readonly state: string;
  /** The draw that has the number, and its document. */
  readonly messageId: string;
  readonly documentRef: string;
  readonly verdict: "change" | "already" | "problem";
  readonly problem: string;
}

/** Collects the list's numbers, each once. Rows that fit none of the sequence's formats are `misfits`. @throws ListError */
export function collectNumbers({ formats }: ListedSequence, list: JoinedList) {
  const placers = formats.map((format) => createPlacer(format, list.hasCounters));
  const numbers = new Map<string, NumberRows>();
  const misfits: Misfit[] = [];
  const tally = new Tally("accepted");
  tally.read(list, (row) => {
    const { line, text, documentRef } = row;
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
    for (const { fullNumber } of found) {
      const rows = numbers.get(fullNumber) ?? { fullNumber, lines: [], documents: new Set() };
      rows.lines.push(line);
      if (documentRef !== "") rows.documents.add(documentRef);
      numbers.set(fullNumber, rows);
    }
    if (numbers.size > ROWS_MAX) throw new ListError(`it has more than ${ROWS_MAX} numbers: split it`, line);
  });
  return { numbers: [...numbers.values()], misfits, tally };
}

type Use = Extract<Body<"findNumbers">, { readonly numbers: unknown }>["numbers"][number];

/** Looks a number up, and decides what to do with it. */
export async function planNumber(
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
    return { ...undrawn, verdict: "problem", problem: isSkipped ? "was skipped" : "was never drawn" };
  }
}

const CHANGE = { verdict: "change", problem: "" } as const;
const ALREADY = { verdict: "already", problem: "" } as const;

/** @param earlier the number's draws before the current one, if it was reused */
function judge(action: Action, { documents }: NumberRows, current: Use, earlier: readonly Use[]) {
  const reject = (problem: string) => ({ verdict: "problem", problem }) as const;
  const otherThan = (use: Use) => [...documents].find((id) => comparedForm(id) !== comparedForm(use.document_ref));
  const other = otherThan(current);
  if (other !== undefined) {
    // An earlier run may have released the number, which is why another document has it now.
    const wasReleased = earlier.some((use) => use.state === "released" && otherThan(use) === undefined);
    if (action === "release" && wasReleased) return ALREADY;
    const holder = current.document_ref === "" ? "has no document" : `belongs to the document ${current.document_ref}`;
    return reject(`${holder}, but the list names ${other}`);
  }
  const target = TARGET_STATES[action];
  if (current.state === target) return ALREADY;
  if (!mayBecome(current.state as SlotState, target)) return reject(`is ${current.state}`);
  if (action !== "confirm" && earlier.length > 0 && documents.size === 0) {
    return reject(`was drawn more than once, so list its document too, or ${action} it without --file`);
  }
  return CHANGE;
}
