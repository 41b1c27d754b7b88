import { type ScopeValues, scopeKeyOf, scopeValuesOf, seriesFields } from "../../sequence/public/definitions.js";
import { normalForms, normalizedScope } from "../../sequence/public/names.js";
import { isAbsent, readDefinition } from "../../sequence/public/queries.js";
import type { Backend } from "../api/backend.js";
import { invalidField } from "../api/schema/problem.js";
import type { SiteStatistics } from "./site-statistics.js";

/** Reads cover at most this many series of a sequence. A reset of more is rejected. */
const SERIES_MAX = 1000;

/** The series that a request names. */
export interface SeriesSelector {
  readonly prefix: string;
  /** Selects a series, if the sequence has a counter for each site, partition or type. */
  readonly scopeValues: ScopeValues;
}

export interface FoundSeries {
  /** The scope of each series. */
  readonly series: readonly ScopeValues[];
  /** The key of the one series that was named; undefined: the whole sequence. */
  readonly scopeKey: string | undefined;
}

/** Finds the series that a request names, or all series that were drawn from if it names none. */
export async function findSeries(
  backend: Backend,
  { prefix, scopeValues }: SeriesSelector,
  statistics: SiteStatistics,
): Promise<FoundSeries> {
  const { answer } = await backend.query(readDefinition, { prefix }, "local");
  if (isAbsent(answer)) return { series: [scopeValues], scopeKey: undefined };
  const { scope } = answer.definition;
  if (scope === "global") return { series: [scopeValues], scopeKey: undefined };
  if (seriesFields(scope).every((field) => scopeValues[field] !== "")) {
    const normalized = normalizedScope({ scope: scopeValues, ...normalForms(scopeValues, "") });
    return { series: [scopeValues], scopeKey: scopeKeyOf(scope, normalized) };
  }
  await statistics.read();
  const series = [...statistics.scopeKeys].slice(0, SERIES_MAX).flatMap((key) => scopeValuesOf(scope, key) ?? []);
  return { series, scopeKey: undefined };
}

/** Like `findSeries`, but leaves none out. @throws Problem if there are too many */
export async function findEverySeries(
  backend: Backend,
  selector: SeriesSelector,
  statistics: SiteStatistics,
): Promise<readonly ScopeValues[]> {
  for (;;) {
    const { series } = await findSeries(backend, selector, statistics);
    // `findSeries` returns the request's own scope if only one series is meant. Otherwise it takes the series from the
    // statistics, so repeat until they have read the whole journal.
    if (series[0] === selector.scopeValues) return series;
    if (statistics.scopeKeys.size > SERIES_MAX) {
      throw invalidField(
        "siteId, partitionId or invoiceType",
        `set for a sequence with more than ${SERIES_MAX} counters`,
      );
    }
    if (!statistics.isBehind) return series;
  }
}
