import { periodOf } from "../../../definition/period.js";
import { localDate } from "../../../definition/time-zone.js";
import { isSameSlot, type NumberSlot, slotsOfNumber } from "../../../format/parse.js";
import type { Sequence } from "../../../state/ledger.js";
import type { Series } from "../../../state/series.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, sequenceOf } from "../existence.js";
import { skippedAt, startSlotScan } from "../slots/stretches.js";

/** A number as its text, or as a counter of a series. The period and the epoch default to the current ones. */
export type NamedSlot =
  | string
  | {
      readonly counter: number;
      readonly period: string | undefined;
      readonly scopeKey: string;
      readonly epoch: number | undefined;
    };

export interface SkippedSlot extends NumberSlot {
  readonly epoch: number;
}

/** Finds the skipped slots that a number can name. A text has several only if the reset rule or the scope has changed. */
export async function findSkippedSlots(
  reading: Reading,
  { prefix, number }: { readonly prefix: string; readonly number: NamedSlot },
): Promise<{ readonly slots: readonly SkippedSlot[] } | Absent> {
  const sequence = sequenceOf(reading, prefix);
  if (isAbsent(sequence)) return sequence;
  const scan = startSlotScan(reading);
  const slots: SkippedSlot[] = [];
  const named = typeof number === "string" ? byText(reading, sequence, number) : byCounter(reading, sequence, number);
  for (const [series, counter] of named) {
    const { period, scopeKey, epoch } = series;
    if ((await skippedAt(scan, series, counter)) !== undefined) slots.push({ period, scopeKey, epoch, counter });
  }
  return { slots };
}

function* byText({ tables }: Reading, { definition, ledger }: Sequence, text: string): Generator<[Series, number]> {
  const slotsIn = (pastForms: typeof ledger.pastForms) =>
    slotsOfNumber(
      { definition, ledger: { ...ledger, pastForms } },
      tables.definitionVersion.bind(tables),
      text.normalize("NFC"),
    );
  const recent = slotsIn(ledger.pastForms.filter(({ isSuperseded }) => !isSuperseded));
  for (const slot of slotsIn(ledger.pastForms)) {
    const series = tables.series(definition.prefix, slot.period, slot.scopeKey);
    if (series === undefined) continue;
    // Once a counter has restarted in a new format, a text in an older format isn't a number of its current epoch.
    if (series.keptEpochs === 0 || recent.some((other) => isSameSlot(other, slot))) yield [series, slot.counter];
  }
}

function* byCounter(
  { tables, now }: Reading,
  { definition }: Sequence,
  { counter, period, scopeKey, epoch }: Exclude<NamedSlot, string>,
): Generator<[Series, number]> {
  const current = periodOf(localDate(now, definition.zoneTransitions), definition);
  const newest = tables.series(definition.prefix, period ?? current, scopeKey);
  const series = newest && tables.validEpoch(newest, epoch ?? newest.epoch);
  if (series !== undefined) yield [series, counter];
}
