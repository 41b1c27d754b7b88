import { numbersOfDocument } from "../../../retries/retry.js";
import { FIRST_DRAW, isImportedSlot, isSamePosition, markOf, type Stretch, stretchesOf } from "../../../slots/slots.js";
import type { Drawn } from "../../../state/draw-request.js";
import { messageIdOf } from "../../../state/idempotency-record.js";
import type { Series } from "../../../state/series.js";
import { scopeKeyOf } from "../../../state/series-identity.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, sequenceOf } from "../existence.js";

/** A batch can have a million numbers, each with its own mark. */
const NUMBERS_PER_SLICE = 10_000;

interface DocumentState {
  /** "issued" while any of the document's numbers waits for its confirmation. */
  readonly state: "issued" | "confirmed";
  readonly isImported: boolean;
}

export interface FoundDocument {
  /** undefined if the document has no number from this sequence. */
  readonly drawn: Drawn | undefined;
  /** Only looked up with `withState`. */
  readonly use?: DocumentState;
}

/** The numbers that a document has. */
export async function findDocument(
  reading: Reading,
  fields: { prefix: string; documentRef: string; withState?: true },
): Promise<FoundDocument | Absent> {
  const sequence = sequenceOf(reading, fields.prefix);
  if (isAbsent(sequence)) return sequence;
  const drawn = numbersOfDocument(reading.tables, fields);
  const use = fields.withState && drawn && (await findDocumentState(reading, drawn));
  return { drawn, ...(use && { use }) };
}

/** Finds out whether a document's numbers still wait for their confirmation. */
async function findDocumentState(reading: Reading, drawn: Drawn): Promise<DocumentState> {
  const { tables } = reading;
  const { prefix, period, definition, scope, epoch, ranges, messageId } = drawn;
  const { step } = definition;
  const readSeries = () => {
    const newest = tables.storedSeries(prefix, period, scopeKeyOf(definition.scope, scope));
    return newest && tables.validEpoch(newest, epoch);
  };
  // One number of a batch may have been released, and drawn for another document since.
  const isWaiting = ({ mark }: Stretch) =>
    mark === undefined ||
    (mark.state === "issued" && (isSamePosition(mark.drawnBy, FIRST_DRAW) || messageIdOf(mark.drawnBy) === messageId));
  let series = readSeries();
  const isImported = series !== undefined && wasImported(reading, series, drawn);
  let read = 0;
  for (const range of ranges) {
    for (let first = range.first; first <= range.last; first += NUMBERS_PER_SLICE * step) {
      if (read++ > 0) {
        await reading.pause();
        series = readSeries();
      }
      const last = Math.min(range.last, first + (NUMBERS_PER_SLICE - 1) * step);
      if (series === undefined || [...stretchesOf(tables, series, { first, last, step })].some(isWaiting)) {
        return { state: "issued", isImported };
      }
    }
  }
  return { state: "confirmed", isImported };
}

/** An imported number can be released and reused. The document that drew it then didn't get it from the import. */
function wasImported({ tables }: Reading, series: Series, { ranges, messageId }: Drawn): boolean {
  const first = ranges[0]?.first ?? 0;
  if (!isImportedSlot(tables, series, first)) return false;
  const mark = markOf(tables, series, first);
  return mark === undefined || messageIdOf(mark.drawnBy) !== messageId;
}
