import { selects, withTenant } from "../../../sequence/public/names.js";
import type { Access } from "../access.js";
import { CallFailure, type Connection } from "../api/connection.js";
import { pluralize } from "../format.js";
import { lastComparison, rememberComparison, type Verdict } from "../import/comparisons.js";
import { loadBundle } from "../load-bundle.js";
import {
  type ClosingFields,
  closePeriod,
  keepingFingerprint,
  loadAuditorFile,
  loadReview,
  type Review,
  whyNotClose,
} from "../sequences/reports/report.js";

/** Sequences per page. It is low because a report has to be loaded for each one. */
const PAGE = 100;
const AT_ONCE = 4;
/** Limits the total size of the auditor's files, because zipping keeps them in the browser's memory twice. */
const ZIP_BYTES_MAX = 256 * 1024 ** 2;

/**
 * How far a sequence's month-end has got, in the order in which the table lists them: it needs work, is ready to close,
 * is closed but can be reopened ("soft"), or is closed permanently ("hard").
 */
export const STAGES = ["work", "ready", "soft", "hard"] as const;

/** One sequence's month. */
export interface Row {
  readonly prefix: string;
  readonly stage: (typeof STAGES)[number];
  /** The tasks that remain before the month is closed. */
  readonly work: readonly string[];
  /** Absent if the report failed. */
  readonly review?: Review;
  readonly comparison?: ReturnType<typeof lastComparison>;
  /** When reading it began, by `performance.now`. */
  readonly readAt: number;
}

export interface Selection {
  readonly period: string;
  /** The page starts after this sequence. */
  readonly after: string;
}

export type OnProgress = (done: number, total: number) => void;

/**
 * Loads one page of sequences with their reports. Rows that need work come first.
 * @param shown the rows that are being read again. They keep their places, since the user works through them in order
 */
export async function loadRows(
  { connection, tenant, patterns }: Access & { readonly connection: Connection },
  { period, after }: Selection,
  shown: readonly Row[],
  onProgress: OnProgress,
  signal: AbortSignal,
) {
  const request = { after, starts_with: withTenant(tenant, ""), limit: PAGE, with_status: true };
  const { sequences, next } = await connection.call("listSequences", request, { signal });
  const prefixes = sequences
    // A sequence with tenant_required is only a template for the tenants' copies. Skip it unless it has issued numbers
    // itself.
    .filter(({ tenant_required: isOnlyShared, status }) => !isOnlyShared || status?.total_generated)
    .map(({ prefix }) => prefix)
    // A tenant's API key can list those templates too, but can't read their reports.
    .filter((prefix) => patterns.some((pattern) => pattern === "" || selects(pattern, prefix)));
  const known = shown.filter(({ prefix }) => prefixes.includes(prefix));
  const added = prefixes.filter((prefix) => !known.some((row) => row.prefix === prefix)).map((prefix) => ({ prefix }));
  const rows = await mapAll([...known, ...added], onProgress, (row) => loadRow(connection, row, period, signal));
  const addedRows = STAGES.flatMap((stage) => rows.slice(known.length).filter((row) => row.stage === stage));
  return { rows: [...rows.slice(0, known.length), ...addedRows], prefixes, next };
}

async function loadRow(
  connection: Connection,
  { prefix, review: shown }: Pick<Row, "prefix" | "review">,
  period: string,
  signal?: AbortSignal,
): Promise<Row> {
  const readAt = performance.now();
  try {
    const review = keepingFingerprint(shown, await loadReview(connection, prefix, period, signal));
    return withVerdict({ prefix, readAt, review, stage: "work", work: [] });
  } catch (error) {
    return { prefix, readAt, stage: "work", work: [`couldn't be checked: ${ownFailure(error)}`] };
  }
}

/** Gives a row its stage and work, according to its report and the latest comparison. */
export function withVerdict(row: Row): Row {
  const { review } = row;
  if (review === undefined) return row;
  const { mode } = review.figures;
  const comparison = lastComparison(review.figures);
  // Nothing can be settled in a month that is closed permanently.
  const differs = comparison !== "outdated" && comparison?.agrees === false && mode !== "hard";
  const work = [...review.work, ...(differs ? ["the list differs"] : [])];
  const closed = mode === "soft" || mode === "hard" ? mode : "ready";
  return { ...row, comparison, work, stage: work.length > 0 ? "work" : closed };
}

/**
 * Reads the figures that a list is about to be compared with.
 * @returns a function that remembers the verdict, and returns the row to show with it
 */
export async function startComparison(connection: Connection, shown: Row, period: string) {
  const now = await loadRow(connection, shown, period);
  return (verdict: Verdict): Row => {
    if (now.review !== undefined) rememberComparison(now.review.figures, verdict);
    return now;
  };
}

/**
 * Returns the message of an error that concerns only one sequence. Rethrows any other error, such as a lost connection,
 * because the remaining sequences would fail in the same way.
 */
function ownFailure(error: unknown): string {
  if (error instanceof CallFailure && [404, 409, 500].includes(error.status)) return error.message;
  throw error;
}

/**
 * Closes the period of each sequence that is still ready. One sequence's failure doesn't stop the others.
 * @returns a line for each that wasn't closed
 */
export async function closeAll(
  connection: Connection,
  rows: readonly Row[],
  period: string,
  fields: ClosingFields,
  onProgress: OnProgress,
): Promise<readonly string[]> {
  const failures = await mapAll(rows, onProgress, async (shown) => {
    const { prefix } = shown;
    const { work, review } = await loadRow(connection, shown, period);
    const obstacle = work.join(", ") || (shown.review && review && whyNotClose(shown.review, review, fields));
    if (obstacle) return [`${prefix} wasn't closed: ${obstacle}`];
    return closePeriod(connection, prefix, period, fields).then(
      () => [],
      (error: unknown) => [`${prefix} wasn't closed: ${ownFailure(error)}`],
    );
  });
  return failures.flat();
}

/** Packs the auditor's file of each sequence into one ZIP file. */
export async function loadAuditorFiles(connection: Connection, reviews: readonly Review[], onProgress: OnProgress) {
  const files = new Map<string, readonly [name: string, content: Uint8Array]>();
  let bytes = 0;
  await mapAll(reviews, onProgress, async (review) => {
    const file = await loadAuditorFile(connection.downloader(), review);
    bytes += file.size;
    if (bytes > ZIP_BYTES_MAX) {
      throw new Error(
        `The files of these ${pluralize(reviews.length, "sequence")} exceed 256 MiB. Save each from its report.`,
      );
    }
    const content = new Uint8Array(await file.arrayBuffer());
    // Where file names ignore case, unpacking would replace INV's file with inv's.
    let name = review.fileName;
    for (let copy = 2; files.has(name.toLowerCase()); copy++)
      name = review.fileName.replace(/\.json$/, `_${copy}.json`);
    files.set(name.toLowerCase(), [name, content]);
  });
  return (await loadBundle(import("./zip.js"))).zip(files.values());
}

/** Maps a few items at a time. After a failure it starts no more, and waits for those that have started. */
async function mapAll<Item, Result>(
  items: readonly Item[],
  onProgress: OnProgress,
  map: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const waiting = items.entries();
  const results: Result[] = [];
  const failures: unknown[] = [];
  let done = 0;
  const workOff = async (): Promise<void> => {
    for (const [index, item] of waiting) {
      if (failures.length > 0) return;
      results[index] = await map(item);
      onProgress(++done, items.length);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, () => workOff().catch((error: unknown) => failures.push(error))));
  if (failures.length > 0) throw failures[0];
  return results;
}
