import { SUSPICIOUS_IDS } from "../../sequence/public/advice.js";
import { parseSamples } from "./diagnose.js";
import type { NodeReport } from "./node-report.js";

/** These notes come from metric counters, which only go back to zero when the node restarts. */
const CLEARED = "restarting the node clears this note";
/**
 * Describes each `kind` of the metric suspicious_document_ids_total. A lookup may fail: a newer node may report more
 * kinds, and a node reports "other" once the metric has too many label combinations.
 */
const LOOKS: Readonly<Record<string, string>> = SUSPICIOUS_IDS;

/** Notes about requests that succeeded, but probably didn't do what their callers meant. */
export function callerNotes(reports: readonly NodeReport[]): readonly string[] {
  const labelsOf = (name: string) =>
    reports.flatMap(({ metrics }) => parseSamples(metrics, name)).map(({ labels }) => labels);
  const ids = labelsOf("suspicious_document_ids_total").map(
    ({ prefix, kind = "" }) =>
      `sequence ${prefix}: a document_ref looks like ${LOOKS[kind] ?? "a mistake"}, so several documents may share its number. Find the id in the node's log, and fix the caller; ${CLEARED}`,
  );
  const bodies = labelsOf("ignored_request_bodies_total").map(
    ({ route }) =>
      `GET ${route} came with a body, which was ignored, including any document_ref. Find the caller in the node's log, and have it draw with POST /api/v1/next, or put its fields in the URL; ${CLEARED}`,
  );
  return [...new Set([...ids, ...bodies])];
}
