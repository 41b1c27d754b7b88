import type { ScopeValues } from "../../sequence/definition/template/template.js";
import { equalScope, normalForms } from "../../sequence/state/normalize.js";
import { scopeKeyOf, scopeValuesOf, seriesFields } from "../../sequence/state/series-identity.js";
import type { Backend } from "../backend.js";
import { answerOf } from "../endpoint/results.js";
import type { SiteStatistics } from "./site-statistics.js";

/** If a sequence has more series than this, the caller must name one. */
const SERIES_MAX = 1000;

/** What a call asks about. */
export interface AskedSeries {
  readonly prefix: string;
  /** Where a sequence has a counter for each site, partition or type: which one is meant. */
  readonly place: ScopeValues;
}

export interface FoundSeries {
  /** What chooses each of them. */
  readonly series: readonly ScopeValues[];
  /** Of the one that was named among several; undefined: all of the sequence are meant. */
  readonly scopeKey: string | undefined;
}

/** The counters that a caller asks about: one, or where none of several is named, those of all that drew from the sequence. */
export async function seriesAskedFor(
  backend: Backend,
  { prefix, place }: AskedSeries,
  statistics: SiteStatistics,
): Promise<FoundSeries> {
  const { answer } = await backend.query({ kind: "definition", prefix }, "local");
  if (answer.kind === "absent") return { series: [place], scopeKey: undefined };
  const { scope } = answerOf(answer, "definition", prefix).definition;
  if (scope === "global") return { series: [place], scopeKey: undefined };
  if (seriesFields(scope).every((field) => place[field] !== "")) {
    const { level } = backend.cluster();
    return {
      series: [place],
      scopeKey: scopeKeyOf(scope, equalScope({ scope: place, ...normalForms(place, "") }, level)),
    };
  }
  await statistics.read();
  const series = [...statistics.scopeKeys].slice(0, SERIES_MAX).flatMap((key) => scopeValuesOf(scope, key) ?? []);
  return { series, scopeKey: undefined };
}
