import type { AuditRecord } from "../../../audit-trail.js";
import { dayText } from "../../../definition/closed-periods.js";
import type { Found, Query } from "../../../query.js";
import { monthText, positionOf } from "../../../report/records.js";
import { auditRows, commandsFor, entryOfRow } from "../../audit/audit-rows.js";
import { mergeSpans, type Span, spansWithin } from "../../audit/journal-scan.js";
import type { MonthIndex } from "../../audit/month-index.js";
import { auditRecord } from "../../audit/record.js";
import { correctedDateRange } from "../../codec/row-keys.js";
import type { Reading } from "../../reading.js";
import { SlotHistory } from "../slots/slot-history.js";

const COMMANDS_PER_SLICE = 128;

/** Finds the log entries that a period's summary or export has to read. */
export async function findPeriodEntries(
  reading: Reading,
  query: Query<"periodEntries">,
  months: MonthIndex,
): Promise<Found<"periodEntries">> {
  const { kind, prefix, days, withMoved } = query;
  // Entries that are applied meanwhile would only be found in part, so all of them are left out.
  const applied = { first: 1, last: reading.node.appliedIndex() };
  const spans = await months.spans(reading, prefix, { first: monthText(days.first), last: monthText(days.last) });
  const corrections = withMoved ? await correctionsTo(reading, query, spansWithin(spans, applied)) : [];
  // The index lists a number's earlier records under the date that it had then.
  const history = new SlotHistory(reading, Number.POSITIVE_INFINITY);
  const earlier: Span[] = [];
  for (const { period = "", scopeKey = "", ranges } of corrections) {
    const uses = await history.of(prefix, { period, scopeKey, counter: ranges?.[0]?.first ?? 0 });
    for (const { messageId } of uses.flatMap(({ draw, changes }) => [draw, ...changes])) {
      const { index } = positionOf(messageId);
      earlier.push({ first: index, last: index });
    }
  }
  return { kind, entries: [...spansWithin(mergeSpans([...spans, ...earlier]), applied)], corrections };
}

/** The corrections that moved a number to one of the days. */
async function correctionsTo(reading: Reading, { prefix, days }: Query<"periodEntries">, spans: Iterable<Span>) {
  const [anyCorrection] = await reading.page({ ...correctedDateRange(prefix), limit: 1 });
  if (anyCorrection === undefined) return [];
  const corrections: AuditRecord[] = [];
  const pace = reading.pace(COMMANDS_PER_SLICE);
  for await (const rows of auditRows(reading, prefix, spans)) {
    for (const row of rows) {
      const entry = entryOfRow(reading, row);
      for (const command of commandsFor(prefix, entry)) {
        const record = auditRecord(command, entry, reading.machine.history, ["dateCorrected"]);
        if (record !== undefined) corrections.push(record);
      }
      await pace(entry.commands.length);
    }
  }
  const [first, last] = [dayText(days.first), dayText(days.last)];
  return corrections.filter(({ documentDate = "" }) => documentDate >= first && documentDate <= last);
}
