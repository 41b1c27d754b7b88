import type { Logger } from "pino";
import type { Registry } from "prom-client";
import { placeholderIn } from "../../../client/arguments.js";
import { SUSPICIOUS_IDS, suspiciousId } from "../../../sequence/public/advice.js";
import { localName } from "../../../sequence/public/names.js";
import { BufferedCounter } from "../../api/observability/buffered-metrics.js";
import type { NumberedDocument } from "../../api/observability/measured-backend.js";

/** The most label combinations (Prometheus time series) per metric, since callers can create any number of prefixes. */
const SERIES_MAX = 100;

/**
 * Placeholder ids get their own metric, because they fail `folio doctor` and deserve an alert. Other suspicious ids
 * don't.
 */
const PLACEHOLDERS = {
  name: "placeholder_document_ids_total",
  help: "Draws whose document_ref ends in undefined, null, None or the all-zero UUID.",
  labelNames: ["prefix"],
};
const OTHERS = {
  name: "suspicious_document_ids_total",
  help: "Draws and confirmations with a suspicious document_ref, except those in placeholder_document_ids_total.",
  labelNames: ["prefix", "kind"],
};

/**
 * Counts suspicious document ids, and logs the first of each kind in each sequence. Retries count too, because a second
 * document with the same bad id is indistinguishable from a retry.
 */
export function watchDocumentIds(registry: Registry, logger: Logger): (call: NumberedDocument) => void {
  const placeholders = new BufferedCounter(registry, PLACEHOLDERS, SERIES_MAX);
  const others = new BufferedCounter(registry, OTHERS, SERIES_MAX);
  const reported = new Set<object>();
  return ({ kind: command, prefix, documentRef }) => {
    // An id such as "undefined" or "INV-" probably comes from a bug, and other documents would get the same one.
    const kind = suspiciousId(documentRef);
    if (kind === undefined) return;
    const isPlaceholder = command === "draw" && placeholderIn(documentRef) !== undefined;
    // The label is the prefix without its tenant.
    const series = isPlaceholder ? placeholders.series(localName(prefix)) : others.series(localName(prefix), kind);
    series.count += 1;
    if (reported.has(series)) return;
    reported.add(series);
    logger.warn(
      { prefix, document_ref: documentRef },
      `a document_ref looks like ${SUSPICIOUS_IDS[kind]}: all documents that draw with this id get the same number`,
    );
  };
}
