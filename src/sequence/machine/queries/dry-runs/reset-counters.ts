import {
  covering,
  lastSkippedDay,
  type ResetCounters,
  readingPoint,
  resetBelowSkip,
  withinLimit,
} from "../../../bounds/bounds.js";
import type { Configure } from "../../../command.js";
import { daysFromCivil } from "../../../definition/civil-date.js";
import { dayOfPeriod, periodEndDays } from "../../../definition/period.js";
import { localDate } from "../../../definition/time-zone.js";
import { reaches } from "../../../draws/select-series.js";
import { BEFORE_ALL_DAYS, type DatedCounter, type Sequence } from "../../../state/ledger.js";
import type { Series } from "../../../state/series.js";
import { IDENTITY_SETTINGS } from "../../../state/series-identity.js";
import { seriesRange } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import type { SequenceTables } from "../../tables/tables.js";

/** The highest counter of each period that the command must carry over; undefined if it can't change the series. */
export async function readResetCounters(
  reading: Reading,
  { prefix, change }: Configure,
): Promise<ResetCounters | undefined> {
  const { tables, now } = reading;
  const named = IDENTITY_SETTINGS.filter((name) => change[name] !== undefined);
  if (named.length === 0) return undefined;
  const sequence = tables.sequence(prefix);
  const point = readingPoint(sequence);
  if (sequence === undefined || named.every((name) => change[name] === sequence.definition[name])) {
    return { ...point, counters: [] };
  }
  const { definition, ledger } = sequence;
  const today = daysFromCivil(localDate(now, definition.zoneTransitions));
  // A counter below `start` only matters if the same change lowers that.
  const start = Math.min(definition.start, change.start ?? definition.start);
  const byPeriod = new Map<string, DatedCounter>();
  for await (const row of reading.rows(seriesRange(prefix))) {
    const series = seriesOfRow(row);
    if (series.floorGeneration < ledger.firstGeneration || !reaches(definition, series.period, series.scopeKey))
      continue;
    const found = counterToCarry(tables, sequence, series, { today, start });
    if (found !== undefined) byPeriod.set(series.period, covering(found, byPeriod.get(series.period) ?? found));
  }
  return { ...point, counters: withinLimit([...byPeriod.values()], covering) };
}

/** undefined if the series' issued numbers already say where it stands. */
function counterToCarry(
  tables: SequenceTables,
  { definition, ledger }: Sequence,
  series: Series,
  { today, start }: { readonly today: number; readonly start: number },
): DatedCounter | undefined {
  const belowSkip = resetBelowSkip(tables, series);
  const counter = belowSkip ?? series.current;
  const begin = dayOfPeriod(series.period, definition);
  const firstDay = begin === undefined ? BEFORE_ALL_DAYS : daysFromCivil(begin);
  const end = begin === undefined ? Number.POSITIVE_INFINITY : periodEndDays(begin, definition);
  if ((belowSkip !== undefined || counter !== series.run?.last) && counter >= start) {
    return { counter, firstDay, lastDay: Math.min(Math.max(today, firstDay), end) };
  }
  // A floor ends with the latest document date. If all draws since a reset were backdated, that is before the reset.
  if (belowSkip !== undefined || end <= ledger.latestDay) return undefined;
  const lastDay = lastSkippedDay(tables, series);
  return lastDay > ledger.latestDay ? { counter, firstDay, lastDay } : undefined;
}
