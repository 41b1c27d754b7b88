import { type AuditFilter, type AuditKind, DOCUMENT_KINDS } from "../../audit-trail.js";
import { otherSpellings } from "../../compat/spellings.js";
import { EMPTY_SCOPE } from "../../definition/template/template.js";
import { normalForms, normalizedDocument, otherCases } from "../../state/normalize.js";
import { isOneSequence } from "../../tenants.js";
import { lastNumberOf, sequenceRange, seriesRange } from "../codec/row-keys.js";
import { seriesOfRow } from "../codec/rows.js";
import type { Reading } from "../reading.js";
import { eachPrefix } from "./prefixes.js";

const ROWS_PER_SCAN = 500;
/** With more series than this, reading the journal is faster. */
const SERIES_MAX = 10_000;
/** The kinds of records that can be found without scanning the journal. */
const REMEMBERED_KINDS: readonly AuditKind[] = ["drawn", "confirmed", "takenOver", "explained"];

/**
 * Where to look for a document's records: scan the journal up to the entry `scanUntil`, and after that read only
 * `entries`, which are ascending.
 */
export interface Candidates {
  readonly entries: readonly number[];
  readonly scanUntil: number;
}

/**
 * Finds the log entries about a document without scanning the journal. Each document has a row, kept forever, that
 * names the entry in which it drew. But after a release, a forced reset or a deletion, the document may have drawn
 * again, which overwrites that row. The entries before the latest draw must then be scanned.
 */
export class DocumentEntries {
  /** The last sequence that needed a scan. Each further page of that scan would otherwise read its series again. */
  #scanned: string | undefined;

  /** The entries that may hold a record for the filter's document; undefined if the whole journal must be scanned. */
  async find(reading: Reading, prefix: string | undefined, filter: AuditFilter): Promise<Candidates | undefined> {
    const { documentRef, kinds = DOCUMENT_KINDS } = filter;
    if (documentRef === undefined || documentRef === "") return undefined;
    if (kinds.some((kind) => DOCUMENT_KINDS.includes(kind) && !REMEMBERED_KINDS.includes(kind))) return undefined;
    const forms = normalForms(EMPTY_SCOPE, documentRef);
    const normalized = normalizedDocument({ documentRef, ...forms });
    const spellings = [
      normalized,
      ...otherCases(normalized),
      ...otherSpellings(normalized, documentRef, forms.decomposed?.documentRef),
    ];
    const entries = new Set<number>();
    let scanUntil = 0;
    for await (const item of eachPrefix(reading, prefix)) {
      const found = spellings.flatMap((text) => reading.tables.documentDraw(item, text) ?? []);
      // Reserved numbers became the document's when they were confirmed.
      const indexes = found.map(({ place, confirmedIndex = place.index }) => confirmedIndex);
      for (const index of indexes) entries.add(index);
      if (found.length === 0 || (item !== this.#scanned && !(await mayHaveRedrawn(reading, item)))) continue;
      this.#scanned = item;
      scanUntil = Math.max(scanUntil, ...indexes);
    }
    // Explanations are rare, so all are returned and the reader filters them by document.
    const explanations = { ...sequenceRange("n", isOneSequence(prefix) ? prefix : undefined), limit: ROWS_PER_SCAN };
    for await (const { key } of reading.rows(explanations)) entries.add(lastNumberOf(key));
    return { entries: [...entries].sort((a, b) => a - b), scanUntil };
  }
}

/**
 * Whether a document of this sequence may have drawn more than once: after a deletion, a new epoch, a release or a
 * void.
 */
async function mayHaveRedrawn(reading: Reading, prefix: string): Promise<boolean> {
  if (reading.tables.formerSequence(prefix) !== undefined) return true;
  let count = 0;
  const range = { ...seriesRange(prefix), limit: ROWS_PER_SCAN };
  for await (const row of reading.rows(range)) {
    count++;
    const { epoch, endedIndex } = seriesOfRow(row);
    if (count > SERIES_MAX || epoch > 0 || endedIndex > 0) return true;
  }
  return false;
}
