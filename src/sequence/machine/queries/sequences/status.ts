import { periodOf } from "../../../definition/period.js";
import { localDate } from "../../../definition/time-zone.js";
import { type Prospect, standingOf, upcomingNumbers } from "../../../draws/next-draw.js";
import type { Found, Query } from "../../../query.js";
import { poolCounts } from "../../../slots/pool.js";
import type { Sequence } from "../../../state/ledger.js";
import type { Reading } from "../../reading.js";
import { listUnfinishedImports } from "./unfinished-imports.js";

/** The counters are those of the moment of the call. Only the search for unfinished imports, which follows, may pause. */
export async function readStatus(
  reading: Reading,
  sequence: Sequence,
  { prefix, scope, importSeriesMax: seriesMax }: Query<"status">,
): Promise<Found<"status">> {
  const status = statusOf(reading, { sequence, scope });
  if (seriesMax === undefined) return status;
  const { imports } = await listUnfinishedImports(reading, { kind: "unfinishedImports", prefix, seriesMax });
  return { ...status, unfinishedImports: imports };
}

function statusOf(reading: Reading, prospect: Prospect): Found<"status"> {
  const context = reading.commandContext();
  const { definition, ledger } = prospect.sequence;
  const { series, use, period, currentCounter, nextCounter } = standingOf(reading.tables, prospect, context);
  const { fullNumbers, refusal } = upcomingNumbers(reading.tables, prospect, { count: 1 }, context);
  return {
    kind: "status",
    definition,
    period,
    epoch: series?.epoch ?? 0,
    currentCounter,
    nextCounter,
    nextFullNumber: fullNumbers[0],
    refusal,
    remaining: use?.left,
    totalGenerated: ledger.issued,
    lastGenerated: ledger.lastGenerated,
    ...(series === undefined ? { released: 0, reserved: 0 } : poolCounts(reading.tables, series, context.steadyTime)),
  };
}

export function previewNumbers(
  reading: Reading,
  sequence: Sequence,
  { kind, scope, count, date }: Query<"preview">,
): Found<"preview"> {
  const upcoming = upcomingNumbers(reading.tables, { sequence, scope, date }, { count }, reading.commandContext());
  const period = periodOf(date ?? localDate(reading.now, sequence.definition.zoneTransitions), sequence.definition);
  return { kind, ...upcoming, period };
}
