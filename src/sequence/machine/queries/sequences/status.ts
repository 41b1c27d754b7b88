import type { UnfinishedImport } from "../../../bounds/bounds.js";
import type { CivilDate } from "../../../definition/civil-date.js";
import type { Definition } from "../../../definition/definition.js";
import { periodOf } from "../../../definition/period.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import { localDate } from "../../../definition/time-zone.js";
import { type Prospect, standingOf, upcomingNumbers } from "../../../draws/next-draw.js";
import type { Refused } from "../../../refusal.js";
import { poolCounts } from "../../../slots/pool.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, type OrShared, sequenceOf } from "../existence.js";
import type { Caches } from "../queries.js";
import type { UpcomingLimits } from "./stop-scan.js";
import { listUnfinishedImports } from "./unfinished-imports.js";

/** The refusal that a draw for today would get from any caller. */
export type NextRefusal = Pick<Refused, "code" | "detail">;

export interface Status {
  readonly unfinishedImports?: readonly UnfinishedImport[];
  readonly definition: Definition;
  readonly period: string;
  readonly epoch: number;
  /** The last number drawn (or set by a reset); start - step before the first. */
  readonly currentCounter: number;
  /** undefined when the maximum is reached. */
  readonly nextCounter: number | undefined;
  /** undefined if a draw for today would be refused. */
  readonly nextFullNumber: string | undefined;
  readonly refusal: NextRefusal | undefined;
  /** A restore has paused the sequence. The next number ignores that, and may change before it resumes. */
  readonly isPaused: boolean;
  /** How many numbers single draws can still get; undefined if there is no limit. */
  readonly remaining: number | undefined;
  /** Numbers drawn from all series of the sequence. */
  readonly totalGenerated: number;
  /** ms; undefined before the first draw. */
  readonly lastGenerated: number | undefined;
  readonly released: number;
  readonly reserved: number;
}

/**
 * A series' counter and next number, and its sequence's totals, as of the moment of the call.
 * With `importSeriesMax`, it then lists the sequence's unfinished imports. Only that search may pause.
 */
export async function readStatus(
  reading: Reading,
  fields: OrShared & { prefix: string; scope: ScopeValues; importSeriesMax?: number },
): Promise<Status | Absent> {
  const { prefix, scope, importSeriesMax: seriesMax } = fields;
  const sequence = sequenceOf(reading, prefix, fields);
  if (isAbsent(sequence)) return sequence;
  const status = statusOf(reading, { sequence, scope });
  if (seriesMax === undefined) return status;
  const { imports } = await listUnfinishedImports(reading, { prefix, seriesMax });
  return { ...status, unfinishedImports: imports };
}

function statusOf(reading: Reading, prospect: Prospect): Status {
  const context = reading.commandContext();
  const { definition, ledger } = prospect.sequence;
  const { series, use, period, currentCounter, nextCounter } = standingOf(reading.tables, prospect, context);
  const { fullNumbers, refusal } = upcomingNumbers(reading.tables, prospect, { count: 1 }, context);
  return {
    definition,
    period,
    epoch: series?.epoch ?? 0,
    currentCounter,
    nextCounter,
    nextFullNumber: fullNumbers[0],
    refusal,
    isPaused: reading.machine.isPaused(definition.prefix),
    remaining: use?.left,
    totalGenerated: ledger.issued,
    lastGenerated: ledger.lastGenerated,
    ...(series === undefined ? { released: 0, reserved: 0 } : poolCounts(reading.tables, series, context.steadyTime)),
  };
}

/** The next `count` numbers as they would be drawn now, for `date` or today. */
export function previewNumbers(
  reading: Reading,
  { prefix, scope, count, date }: { prefix: string; scope: ScopeValues; count: number; date?: CivilDate | undefined },
) {
  const sequence = sequenceOf(reading, prefix, { orShared: true });
  if (isAbsent(sequence)) return sequence;
  const upcoming = upcomingNumbers(reading.tables, { sequence, scope, date }, { count }, reading.commandContext());
  const period = periodOf(date ?? localDate(reading.now, sequence.definition.zoneTransitions), sequence.definition);
  return { ...upcoming, period, isPaused: reading.machine.isPaused(prefix) };
}

/**
 * The sequences that will soon run out of numbers or expire, as of the last complete scan. Each call advances the next
 * scan.
 */
export function listUpcomingLimits(reading: Reading, _: object, { stops }: Caches): Promise<UpcomingLimits> {
  return stops.read(reading);
}
