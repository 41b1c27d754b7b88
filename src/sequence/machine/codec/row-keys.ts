import { createHash } from "node:crypto";
import { indexKey, type RowRange } from "../../../raft/machine.js";
import type { KeyScope } from "../../state/idempotency-record.js";
import type { NumberRange, Series, SeriesRef } from "../../state/series.js";
import type { ChangePosition } from "../../state/slot-mark.js";
import { ANY, localName, sortKey, tenantOf, withTenant } from "../../tenants.js";

/**
 * The keys of the domain's rows, in printable ASCII. "/" separates the parts, and no escaped part contains it. Numbers
 * have a fixed width where their order matters. In m1/b, m1/d, m1/v, m1/x and m1/paused, a prefix with a tenant starts
 * with "~". "m1" stands for machine 1. Ranges rely on ASCII order: "0" follows "/", so "x/" up to "x0" covers all keys under x,
 * and a key plus "!" sorts right after that key.
 *
 * | key | row |
 * |---|---|
 * | m1/settings, m1/keys, m1/clock | StoredSettings, StoredKeyUsage, StoredClock |
 * | m1/callers | StoredKeyRing |
 * | m1/b/tenant: | the tenant is suspended; empty |
 * | m1/d/prefix | StoredDefinition in force |
 * | m1/v/prefix/version | StoredDefinition of an earlier version |
 * | m1/t/prefix | StoredLedger |
 * | m1/c/prefix in lower case | StoredPrefix: the sequence that was created last among those that differ in letter case only |
 * | m1/l/prefix | StoredClosings; absent: none |
 * | m1/x/prefix | StoredFormerSequence: what a later sequence of a deleted one's name continues from |
 * | m1/s/prefix/period/scope | StoredSeries |
 * | m1/listed/prefix/period/scope | StoredListEnd of a series that doesn't exist yet |
 * | m1/unfinished/prefix/period/scope | StoredUnfinished: the series has a list's end, or had one when its sequence was deleted |
 * | m1/since/prefix/period/scope | StoredSinceRestore |
 * | m1/paused/prefix | StoredPause |
 * | m1/deferred/prefix/period/scope | StoredDeferredSkip of a series that doesn't exist yet |
 * | m1/left/prefix/period/scope/epoch/first/last/document | empty: these numbers were imported without their listed document |
 * | m1/z/prefix/period/scope/epoch | StoredSeries of an epoch that ended when the counter restarted in a new format |
 * | m1/formats, m1/y/offset | StoredFormatChanges, and a ring of the newest StoredFormats |
 * | m1/g/prefix/period/scope/epoch/ordinal | Segment: a finished run of the series |
 * | m1/k//call/principal/key | StoredMemo under an idempotency key; before level 4 m1/k/prefix/operation/principal/key |
 * | m1/k//lane/principal/lane | StoredMemo of a lane's newest draw |
 * | m1/r/prefix/document | StoredMemo of a document, forever |
 * | m1/resets/prefix/key | StoredKeyedReset, forever |
 * | m1/a/prefix/entry | the entry has something for the audit trail: StoredAuditLink; empty before level 3 |
 * | m1/h/prefix | StoredAuditHead |
 * | m1/n/prefix/entry | the entry explains something about a document; empty |
 * | m1/notes/entry-ordinal/counter/entry/ordinal | a note on one number of a draw, or on all if there is no counter; empty |
 * | m1/i/prefix/period/scope/epoch/first | StoredSlotIndex: the entry that drew or skipped the slots from `first` on |
 * | m1/m/prefix/period/scope/epoch/first/entry/ordinal | a reset or an explanation within the hole that begins at that counter; empty |
 * | m1/f/prefix/period/scope/epoch | StoredFills: runs that imports added between the others |
 * | m1/j/prefix/period/scope/epoch/first | StoredSlotIndex: the entry that filled slots from that one on |
 * | m1/e/prefix/period/scope/epoch/first | StoredMarks: what became of slots from that one on |
 * | m1/p/prefix/period/scope/epoch | StoredPool: numbers that may be drawn again |
 * | m1/u/prefix/period/scope/epoch/counter | StoredCorrectedDate |
 * | m1/q/prefix/period/scope/epoch | StoredSkippedDays |
 * | m1/w/prefix/month/entry | the entry affects that month; one byte if the following entries do too, up to the month's next row |
 * | m1/o/entry-ordinal | StoredReservation, forever |
 */
export const SETTINGS_KEY = "m1/settings";
export const KEY_USAGE_KEY = "m1/keys";
export const FORMAT_CHANGES_KEY = "m1/formats";
export const CLOCK_KEY = "m1/clock";
export const BACKUP_KEY = "m1/backup";
export const RESTORE_KEY = "m1/restore";
export const KEY_RING_KEY = "m1/callers";

const PLAIN = /^[A-Za-z0-9._=~-]*$/;
/** Longer texts are replaced by their hash: LevelDB compares whole keys, and callers choose these texts. */
const PART_LENGTH_MAX = 120;
const WIDTH = 16;

/** The journal, and those of the tables that queries read which apply writes straight to the store. */
const UNCACHED = /^(?:j|m1\/(?:a|d|g|i|j|m|n|u|w|x|listed|notes|unfinished|paused|deferred))\//;

/**
 * The part of the machine that may hold changes to a key's table in memory. A table that isn't listed counts as cached,
 * which costs a write-back, but never gives an outdated row.
 */
export function cacheOf(key: string): "tables" | "chain" | undefined {
  if (UNCACHED.test(key)) return undefined;
  return key.startsWith("m1/h/") ? "chain" : "tables";
}

export function definitionKey(prefix: string): string {
  return `m1/d/${sortKey(prefix)}`;
}

/**
 * Definitions in the order of `sortKey`, after the given one, of those whose prefix begins with `start`.
 * @param pattern narrows the range to its tenant, but not to its name
 */
export function definitionRange(after: string, start = "", pattern?: string): RowRange {
  const { gte, lt } = tenantRange("m1/d", pattern);
  // "!" sorts before everything that a prefix may continue with, "~" after it.
  const first = [gte, definitionKey(start), after === "" ? gte : `${definitionKey(after)}!`].sort().at(-1) ?? gte;
  const end = start === "" ? lt : ([lt, `${definitionKey(start)}~`].sort()[0] ?? lt);
  return { gte: first, lt: [first, end].sort()[1] ?? end };
}

/** The rows of the pattern's tenant, or of all sequences, in a table that is ordered by `sortKey`. */
function tenantRange(table: string, pattern: string | undefined): RowRange {
  if (pattern === undefined) return { gte: `${table}/`, lt: `${table}0` };
  const tenant = tenantOf(pattern);
  if (tenant === "") return { gte: `${table}/`, lt: `${table}/~` };
  if (tenant === ANY) return { gte: `${table}/~`, lt: `${table}0` };
  return { gte: `${table}/~${tenant}:`, lt: `${table}/~${tenant};` };
}

export function suspensionKey(tenant: string): string {
  return `m1/b/~${tenant}:`;
}

/** The definitions and the suspensions of one tenant or of ANY, after the given tenant. */
export function tenantRanges(tenant: string, after: string): readonly RowRange[] {
  return ["m1/d", "m1/b"].map((table) => {
    const { gte, lt } = tenantRange(table, withTenant(tenant, ANY));
    const first = after === "" ? gte : ([gte, tenantRange(table, withTenant(after, ANY)).lt].sort()[1] ?? gte);
    return { gte: first, lt: [first, lt].sort()[1] ?? lt };
  });
}

export function versionKey(prefix: string, version: number): string {
  return `m1/v/${sortKey(prefix)}/${fixed(version)}`;
}

/** Earlier versions of the definitions of the pattern's tenant. */
export function versionRange(pattern: string): RowRange {
  return tenantRange("m1/v", pattern);
}

export function ledgerKey(prefix: string): string {
  return `m1/t/${prefix}`;
}

export function closingsKey(prefix: string): string {
  return `m1/l/${prefix}`;
}

export function letterCaseKey(prefix: string): string {
  // Prefixes are ASCII, so this doesn't depend on the platform's Unicode tables.
  return `m1/c/${withTenant(tenantOf(prefix), localName(prefix).toLowerCase())}`;
}

export function formerKey(prefix: string): string {
  return `m1/x/${sortKey(prefix)}`;
}

/** The deleted sequences of the pattern's tenant, or all, including those that were created again. */
export function formerRange(pattern: string | undefined): RowRange {
  return tenantRange("m1/x", pattern);
}

/** The prefix in the key of a definition, a deleted sequence or a chain head. */
export function prefixOfKey(key: string): string {
  return key.slice(key.lastIndexOf("/") + 1).replace("~", "");
}

export function seriesKey(series: SeriesRef): string {
  return `m1/s/${seriesPath(series)}`;
}

export function listEndKey(series: SeriesRef): string {
  return `m1/listed/${seriesPath(series)}`;
}

export function sinceRestoreKey(series: SeriesRef): string {
  return `m1/since/${seriesPath(series)}`;
}

export function deferredSkipKey(series: SeriesRef): string {
  return `m1/deferred/${seriesPath(series)}`;
}

export function pauseKey(prefix: string): string {
  return `m1/paused/${sortKey(prefix)}`;
}

/** The paused sequences after the given one, in the order of `sortKey`. */
export function pauseRange(after: string): RowRange {
  return { gte: `${pauseKey(after)}!`, lt: "m1/paused0" };
}

export function unfinishedKey(series: SeriesRef): string {
  return `m1/unfinished/${seriesPath(series)}`;
}

/** The tables whose keys go on with `prefix/period/scope/epoch`. */
type EpochTable = "left" | "z" | "g" | "i" | "m" | "f" | "j" | "e" | "p" | "u" | "q";
/** The tables whose keys go on with `prefix/`. */
type SequenceTable =
  EpochTable | "s" | "listed" | "unfinished" | "since" | "deferred" | "r" | "resets" | "a" | "n" | "w";

/** The rows of one sequence in a table, or those of all. */
export function sequenceRange(table: SequenceTable, prefix: string | undefined): RowRange {
  const path = prefix === undefined ? `m1/${table}` : `m1/${table}/${prefix}`;
  return { gte: `${path}/`, lt: `${path}0` };
}

/** The rows of all epochs of a series in a table, oldest first. */
export function allEpochsRange(table: EpochTable, series: SeriesRef): RowRange {
  const path = `m1/${table}/${seriesPath(series)}`;
  return { gte: `${path}/`, lt: `${path}0` };
}

/** The rows of the series' epoch, in a table whose keys have more parts after the epoch. */
export function epochRange(table: "left" | "g" | "i" | "m" | "j" | "e" | "u", series: Series): RowRange {
  const path = `m1/${table}/${seriesPath(series)}/${fixed(series.epoch)}`;
  return { gte: `${path}/`, lt: `${path}0` };
}

/** The counter, epoch or entry that a key ends with. */
export function lastNumberOf(key: string): number {
  return Number(key.slice(-WIDTH));
}

/** The series in a key of a table that is keyed by series. A long scope key comes back as its hash. */
export function seriesOfKey(key: string): SeriesRef {
  const [, , prefix = "", period = "", scope = ""] = key.split("/");
  return { prefix, period, scopeKey: decodeURIComponent(scope) };
}

export function leftOutKey(series: Series, { first, last }: NumberRange, documentRef: string): string {
  return `m1/left/${seriesPath(series)}/${fixed(series.epoch)}/${fixed(first)}/${fixed(last)}/${escapePart(documentRef)}`;
}

export const ALL_SERIES: RowRange = sequenceRange("s", undefined);

export function seriesRange(prefix: string): RowRange {
  return sequenceRange("s", prefix);
}

/** The series of a period and of those that sort after it. */
export function seriesRangeFrom(prefix: string, period: string): RowRange {
  return { ...seriesRange(prefix), gte: `m1/s/${prefix}/${period}/` };
}

/** The series of one period. "0" is the character after "/". */
export function seriesRangeIn(prefix: string, period: string): RowRange {
  return { ...seriesRangeFrom(prefix, period), lt: `m1/s/${prefix}/${period}0` };
}

export function endedEpochKey(series: SeriesRef, epoch: number): string {
  return `m1/z/${seriesPath(series)}/${fixed(epoch)}`;
}

export function recentFormatKey(offset: number): string {
  return `m1/y/${offset}`;
}

export function runKey(series: Series): string {
  return `m1/g/${seriesPath(series)}/${fixed(series.epoch)}/${fixed(series.sealedRuns)}`;
}

export function slotKey(series: SeriesRef & Pick<Series, "epoch">, first: number): string {
  return `m1/i/${seriesPath(series)}/${fixed(series.epoch)}/${fixed(first)}`;
}

/**
 * The slot rows (m1/i) of earlier epochs and, with a counter, those of this epoch that start at or before it. Each is
 * keyed by a counter, and names the log entry that drew or skipped the slots starting there.
 */
export function slotRangeUpTo(series: SeriesRef, epoch: number, counter?: number): RowRange {
  const { gte } = allEpochsRange("i", series);
  return { gte, lt: `${gte}${fixed(epoch)}/${counter === undefined ? "" : `${fixed(counter)}!`}` };
}

/** The epoch in the key of a slot row, a filled slot or a run. */
export function epochOfRow(key: string): number {
  return Number(key.slice(-2 * WIDTH - 1, -WIDTH - 1));
}

/** @param hole the counter after the run before it; 0 before the series' first run */
export function resetKey(series: Series, hole: number, index: number, ordinal: number): string {
  return `${resetRange(series, hole).gte}${fixed(index)}/${fixed(ordinal)}`;
}

/** The resets and explanations within one hole, oldest first. */
export function resetRange(series: Series, hole: number): RowRange {
  const path = `m1/m/${seriesPath(series)}/${fixed(series.epoch)}/${fixed(hole)}`;
  return { gte: `${path}/`, lt: `${path}0` };
}

/** The command that a row of resets or of explained draws stands for. */
export function positionOfKey(key: string): ChangePosition {
  return { index: Number(key.slice(-2 * WIDTH - 1, -WIDTH - 1)), ordinal: Number(key.slice(-WIDTH)) };
}

export function fillsKey(series: Series): string {
  return `m1/f/${seriesPath(series)}/${fixed(series.epoch)}`;
}

export function filledSlotKey(series: Series, first: number): string {
  return `m1/j/${seriesPath(series)}/${fixed(series.epoch)}/${fixed(first)}`;
}

/** Rows of filled slots of one epoch that begin no later than the counter. */
export function filledSlotRangeUpTo(series: SeriesRef, epoch: number, counter: number): RowRange {
  const gte = `${allEpochsRange("j", series).gte}${fixed(epoch)}/`;
  return { gte, lt: `${gte}${fixed(counter)}!` };
}

export function marksKey(series: Series, first: number): string {
  return `m1/e/${seriesPath(series)}/${fixed(series.epoch)}/${fixed(first)}`;
}

/** Rows of marks of one epoch that begin no later than the counter. */
export function marksRangeUpTo(series: SeriesRef, epoch: number, counter: number): RowRange {
  const gte = `m1/e/${seriesPath(series)}/${fixed(epoch)}/`;
  return { gte, lt: `${gte}${fixed(counter)}!` };
}

export function correctedDateKey(series: Series, counter: number): string {
  return `m1/u/${seriesPath(series)}/${fixed(series.epoch)}/${fixed(counter)}`;
}

export function skippedDaysKey(series: Series): string {
  return `m1/q/${seriesPath(series)}/${fixed(series.epoch)}`;
}

export function monthKey(prefix: string, month: string, index: number): string {
  return `m1/w/${prefix}/${month}/${indexKey(index)}`;
}

/** The rows of the month index, both months included. */
export function monthRange(prefix: string, first: string, last: string): RowRange {
  return { gte: `m1/w/${prefix}/${first}/`, lt: `m1/w/${prefix}/${last}0` };
}

export function monthOfKey(key: string): string {
  return key.split("/").at(-2) ?? "";
}

export function poolKey(series: Series): string {
  return `m1/p/${seriesPath(series)}/${fixed(series.epoch)}`;
}

/** @param id as sent by a caller; only a message id can have a row */
export function reservationKey(id: string): string {
  return `m1/o/${escapePart(id)}`;
}

export function keyedDrawKey({ prefix, operation, principal, key }: KeyScope): string {
  return `m1/k/${prefix}/${operation}/${escapePart(principal)}/${escapePart(key)}`;
}

export const allKeyedDraws: RowRange = { gte: "m1/k/", lt: "m1/k0" };

/** All idempotency keys after the given row; "" for the first. */
export function keyedDrawRange(after: string): RowRange {
  return after === "" ? allKeyedDraws : { gte: `${after}!`, lt: allKeyedDraws.lt };
}

export function keyedResetKey(prefix: string, key: string): string {
  return `m1/resets/${prefix}/${escapePart(key)}`;
}

export const DOCUMENT_ROWS = "m1/r/";

export function documentKey(prefix: string, documentRef: string): string {
  return `${DOCUMENT_ROWS}${prefix}/${escapePart(documentRef)}`;
}

export function auditKey(prefix: string, index: number): string {
  return `m1/a/${prefix}/${indexKey(index)}`;
}

export function auditHeadKey(prefix: string): string {
  return `m1/h/${prefix}`;
}

/** The chain heads of the prefixes after the given one. */
export function auditHeadRange(after: string): RowRange {
  return { gte: after === "" ? "m1/h/" : `m1/h/${after}!`, lt: "m1/h0" };
}

/** A prefix's audit rows between two entries, inclusive. */
export function auditRange(
  prefix: string,
  { first, last }: { readonly first: number; readonly last: number },
): RowRange {
  return { gte: auditKey(prefix, first), lt: auditKey(prefix, last + 1) };
}

export function explanationKey(prefix: string, index: number): string {
  return `m1/n/${prefix}/${indexKey(index)}`;
}

export function explainedDrawKey(
  draw: ChangePosition,
  counter: number | undefined,
  { index, ordinal }: ChangePosition,
): string {
  return `${explainedDrawRange(draw, counter).gte}${fixed(index)}/${fixed(ordinal)}`;
}

export function explainedDrawRange({ index, ordinal }: ChangePosition, counter: number | undefined): RowRange {
  const path = `m1/notes/${index}-${ordinal}/${counter ?? ""}`;
  return { gte: `${path}/`, lt: `${path}0` };
}

function seriesPath({ prefix, period, scopeKey }: SeriesRef): string {
  return `${prefix}/${period}/${escapePart(scopeKey)}`;
}

/** Percent-encoded UTF-8, or "#" and a hash, which no encoded text begins with. */
function escapePart(text: string): string {
  if (PLAIN.test(text) && text.length <= PART_LENGTH_MAX) return text;
  let escaped = "";
  for (const byte of Buffer.from(text, "utf8")) {
    const character = String.fromCharCode(byte);
    escaped += byte < 0x80 && PLAIN.test(character) ? character : `%${byte.toString(16).padStart(2, "0")}`;
    if (escaped.length > PART_LENGTH_MAX) return `#${createHash("sha256").update(text, "utf8").digest("hex")}`;
  }
  return escaped;
}

function fixed(value: number): string {
  return String(value).padStart(WIDTH, "0");
}
