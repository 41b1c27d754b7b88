import type { CommandContext } from "../../../apply-context.js";
import { type CivilDate, daysFromCivil } from "../../../definition/civil-date.js";
import type { Definition } from "../../../definition/definition.js";
import { dayOfPeriod } from "../../../definition/period.js";
import { EMPTY_SCOPE } from "../../../definition/template/template.js";
import { localDate } from "../../../definition/time-zone.js";
import { type Prospect, type Standing, standingOf } from "../../../draws/next-draw.js";
import { futureDateLimit, rangeLimit, validityLimit } from "../../../draws/stops.js";
import { withoutExpired } from "../../../slots/date-order.js";
import type { Sequence } from "../../../state/ledger.js";
import type { SeriesRef } from "../../../state/series.js";
import { scopeValuesOf } from "../../../state/series-identity.js";
import { tenantOf } from "../../../tenants.js";
import { scratchOver } from "../../dry-run.js";
import type { Reading } from "../../reading.js";
import { CHANGED_MAX } from "../../tables/changed-sequences.js";
import { SequenceTables } from "../../tables/tables.js";
import type { StopFindings } from "./stop-findings.js";

/** What a scan for stops has found so far. */
export interface Collected {
  readonly findings: StopFindings;
  /** The sequences whose pool matters. Reservations expire without a log entry, so these can change at any time. */
  readonly pooled: Set<string>;
}

interface Check extends Collected {
  readonly tables: SequenceTables;
  readonly context: CommandContext;
}

/** Collects the stops of some sequences and series, as of this moment. */
export function collectStops(
  reading: Reading,
  collected: Collected,
  prefixes: readonly string[],
  series: readonly SeriesRef[],
): void {
  reading.withRows((rows) => {
    // These tables have their own caches, so that a scan evicts no busy sequence.
    const tables = new SequenceTables(scratchOver(rows));
    const check = { ...collected, tables, context: reading.commandContext() };
    const drawing = (prefix: string) => (tables.isSuspended(tenantOf(prefix)) ? undefined : tables.sequence(prefix));
    for (const sequence of prefixes.map(drawing)) if (sequence !== undefined) checkSequence(check, sequence);
    for (const one of series) {
      const sequence = drawing(one.prefix);
      if (sequence !== undefined) checkSeries(check, sequence, one);
    }
  });
}

/**
 * Checks the sequence's validity dates and its counter for today. With a scope, that is the counter that a new site
 * would get.
 */
function checkSequence(check: Check, sequence: Sequence): void {
  const { definition } = sequence;
  const standing = readStanding(check, { sequence, scope: EMPTY_SCOPE });
  if (definition.scope === "global") noteFutureDate(check, definition, standing);
  check.findings.add(validityLimit(definition, standing, todayOf(check.context.time, definition)));
  check.findings.add(rangeLimit(definition, standing, { laterPeriod: "", scopeKey: "" }, check.context.time));
}

function checkSeries(check: Check, sequence: Sequence, { period, scopeKey }: SeriesRef): void {
  const { definition } = sequence;
  const scope = scopeValuesOf(definition.scope, scopeKey);
  const first = dayOfPeriod(period, definition);
  const isLater = first !== undefined && daysFromCivil(first) > daysFromCivil(todayOf(check.context.time, definition));
  if (scope === undefined || (!isLater && scopeKey === "")) return;
  const standing = readStanding(check, { sequence, scope, date: isLater ? first : undefined });
  // The row may be from an earlier reset rule, or from a deleted sequence of this name.
  if (standing.period !== period || standing.series === undefined) return;
  if (!isLater) noteFutureDate(check, definition, standing);
  check.findings.add(
    rangeLimit(definition, standing, { laterPeriod: isLater ? period : "", scopeKey }, check.context.time),
  );
}

function readStanding(check: Check, prospect: Prospect): Standing {
  const standing = standingOf(check.tables, prospect, check.context);
  const { prefix, gapPolicy, chronological } = prospect.sequence.definition;
  const changesOnExpiry = gapPolicy === "reuse" || chronological;
  if (changesOnExpiry && standing.series?.pooled && check.pooled.size < CHANGED_MAX) check.pooled.add(prefix);
  return standing;
}

function noteFutureDate(check: Check, definition: Definition, standing: Standing): void {
  const series = withoutExpired(check.tables, standing.series, check.context);
  check.findings.add(futureDateLimit(definition, series, todayOf(check.context.time, definition)));
}

export function todayOf(time: number, { zoneTransitions }: Definition): CivilDate {
  return localDate(time, zoneTransitions);
}
