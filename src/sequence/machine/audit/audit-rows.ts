import { invariant } from "../../../lib/assert.js";
import type { JournalEntry, JournaledCommand, StateRow } from "../../../raft/machine.js";
import { prefixOfCommand } from "../codec/commands.js";
import { auditKey, auditRange, lastNumberOf } from "../codec/row-keys.js";
import type { Reading } from "../reading.js";
import { SEQUENCE_MACHINE_ID } from "../sequence-machine.js";
import type { Span } from "./journal-scan.js";

const ROWS_PER_SCAN = 500;
/** Up to this many entries, reading each row is faster than a scan. */
const SHORT_SPAN = 32;

/** Yields a sequence's audit rows in these spans, in order and a few at a time. */
export async function* auditRows(
  reading: Reading,
  prefix: string,
  spans: Iterable<Span>,
  limit = ROWS_PER_SCAN,
): AsyncGenerator<readonly StateRow[]> {
  for (const { first, last } of spans) {
    let from = first;
    while (last - from >= SHORT_SPAN) {
      const rows = await reading.page({ ...auditRange(prefix, { first: from, last }), limit });
      yield rows;
      const end = rows[limit - 1];
      from = (end === undefined ? last : lastNumberOf(end.key)) + 1;
    }
    const keys = Array.from({ length: last - from + 1 }, (_, index) => auditKey(prefix, from + index));
    yield keys.flatMap((key) => [reading.get(key)].flatMap((value) => (value ? [{ key, value }] : [])));
  }
}

export function entryOfRow(reading: Reading, { key }: StateRow): JournalEntry {
  const entry = reading.entry(lastNumberOf(key));
  invariant(entry !== undefined, "an audit row refers to an entry that is missing from the journal");
  return entry;
}

/** The commands of an entry that were executed for a sequence. */
export function commandsFor(prefix: string, entry: JournalEntry): readonly JournaledCommand[] {
  return entry.commands.filter(
    ({ machine, payload, record }) =>
      machine === SEQUENCE_MACHINE_ID && record.length > 0 && prefixOfCommand(payload) === prefix,
  );
}
