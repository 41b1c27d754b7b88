import { type JournalEntry, type JournaledCommand, journalKey } from "../../../raft/machine.js";
import {
  type AuditFilter,
  type AuditKind,
  type AuditRecord,
  COMMAND_FAILED,
  type EventRecord,
  isOfCluster,
} from "../../audit-trail.js";
import { EMPTY_SCOPE } from "../../definition/template/template.js";
import { messageIdOf } from "../../state/idempotency-record.js";
import { foldedDocument, isUuid, normalForms, normalizedDocument } from "../../state/normalize.js";
import { scopeValuesOf } from "../../state/series-identity.js";
import { ANY, isOneSequence, isPattern, selects, tenantOf } from "../../tenants.js";
import { CLUSTER } from "../../text.js";
import { decodeProvenance, NO_PROVENANCE, prefixOfCommand } from "../codec/commands.js";
import type { Reading } from "../reading.js";
import { SEQUENCE_MACHINE_ID } from "../sequence-machine.js";
import type { DocumentEntries } from "./document-entries.js";
import { entriesFrom, spansOf, spansWithin, type Walk, withOwnSpan } from "./journal-scan.js";
import type { MonthIndex } from "./month-index.js";
import { eachPrefix } from "./prefixes.js";
import { auditRecord } from "./record.js";

// Reads the journal in pages, for the audit trail and the event feed, for one sequence or all. It pauses between
// slices, which lets the node do other work and lets other callers' reads take their turn (node/read-turns.ts).

/**
 * Entry and ordinal, as in 12-0. A third part, as in 12-0-1000, is a position within a large draw, and is ignored here.
 */
const MESSAGE_ID = /^(\d{1,16})-(\d{1,9})(-\d{1,9})?$/;
/**
 * The commands that are decoded without a pause: a fraction of a millisecond, during which apply and heartbeats wait.
 */
const COMMANDS_PER_SLICE = 64;
/** A page ends after this many blocks even if no record matched. Its `next` continues the search. */
const BLOCKS_PER_PAGE = 512;
/** A busy cluster has large blocks, so a page of events also ends after the block that reaches this many commands. */
const COMMANDS_PER_PAGE = 8192;
/** The same if each command may need a lookup of its draw. */
const LOOKUPS_PER_PAGE = 512;
/** This many small blocks that needn't be decoded count as one. */
const SKIP_SPEEDUP = 16;
const SMALL_BLOCK_BYTES = 1024;
/**
 * The most sequences of a tenant whose audit rows are merged. Each step scans the rows of all of them, so with more
 * sequences it is faster to read every entry.
 */
const MERGED_MAX = 100;
/** These records have no day, so the month index lists them under every month (chain.ts). */
const UNDATED_KINDS: readonly AuditKind[] = ["reset", "configured", "deleted", "periodClosed"];

/** The indexes that save a page from reading every entry. */
export interface JournalIndexes {
  readonly documents: DocumentEntries;
  readonly months: MonthIndex;
}

/** A value for `after` that returns only future events. */
export const LATEST = "latest";

export interface RecordSearch {
  /** A prefix or pattern; absent: all sequences. */
  readonly prefix?: string;
  /** Absent: oldest first. */
  readonly newestFirst?: boolean;
  /** Start after this message id, in the requested order; "" starts at the beginning. */
  readonly after: string;
  /** 1 to 1000. */
  readonly limit: number;
  readonly filter: AuditFilter;
}

export interface EventSearch {
  readonly prefix?: string;
  /** A message id, LATEST, a response's cursor, or the id of a part of a large draw (`12-0-1000`). */
  readonly after: string;
  readonly limit: number;
  readonly filter: AuditFilter;
  /** Include every issued number in its event. */
  readonly expand?: boolean;
  /** Complete each change of a number from its draw, and let it match the filters that the draw matches. */
  readonly withDraw?: boolean;
  /** The client is waiting for its stream to open, so the page must not take long. */
  readonly opensStream?: boolean;
  /**
   * The node has every committed event, so a cursor beyond them is foreign. Waiting for the log to reach it would
   * silently skip the events in between.
   */
  readonly isUpToDate?: boolean;
}

type PageRequest = (RecordSearch & { readonly kind: "audit" }) | (EventSearch & { readonly kind: "events" });

export interface JournalPage {
  readonly records: readonly EventRecord[];
  /** The cursor of the next page; undefined if there is none yet. */
  readonly next: string | undefined;
  /** The last message id that was examined. */
  readonly reached: string;
  /** The newest entry that the page reflects. */
  readonly appliedIndex: number;
}

/** Finds the records that drew an event's numbers, and completes it from them; undefined if it needs nothing. */
export type DrawLookup = (
  event: AuditRecord,
) => Promise<{ readonly completed: AuditRecord; readonly draws: readonly AuditRecord[] } | undefined>;

/** The command that a page begins after, in the page's order. */
interface Start {
  readonly index: number;
  /** undefined: the page includes the whole entry. */
  readonly ordinal: number | undefined;
}

/** @throws StorageFailure when the state cannot be read */
export async function readJournalPage(
  reading: Reading,
  indexes: JournalIndexes,
  query: PageRequest,
  lookUp?: DrawLookup,
): Promise<JournalPage> {
  const { filter, limit } = query;
  const walk = await walkOf(reading, indexes, query);
  const { appliedIndex, start } = walk;
  const records: AuditRecord[] = [];
  let reached = walk.after || BEFORE_ALL;
  if (start === undefined) return { records, next: undefined, reached, appliedIndex };
  const passes = recordTest(filter);
  let blocks = 0;
  let commandsLeft = commandsPerPage(query, walk);
  // Events need the last message id of each entry for their cursor, so they decode them all.
  const fragment = query.kind === "audit" ? fragmentOf(filter) : undefined;
  const pace = reading.pace(COMMANDS_PER_SLICE);
  for await (const index of entriesFrom(reading, walk, start.index)) {
    // The page's last entry is always decoded, for the cursor.
    const skipCost = blocks + 1 < BLOCKS_PER_PAGE ? costIfLacking(reading, index, fragment) : 0;
    if (skipCost > 0) {
      blocks += skipCost;
      await pace(skipCost * SKIP_SPEEDUP);
      continue;
    }
    const entry = reading.entry(index);
    if (entry === undefined) continue;
    // One more than asked for proves that there is a next page.
    const room = limit + 1 - records.length;
    const found = recordsOf(reading, entry, start, walk, filter.kinds);
    records.push(...(lookUp ? await takeWithDraws(found, passes, room, lookUp) : take(found, passes, room)));
    if (records.length > limit) {
      const next = records[limit - 1]?.messageId ?? reached;
      return { records: records.slice(0, limit), next, reached: next, appliedIndex };
    }
    reached = lastIdOf(entry, walk);
    commandsLeft -= commandsAfter(start, entry, walk.newestFirst).length;
    if (++blocks >= BLOCKS_PER_PAGE || commandsLeft <= 0) return { records, next: reached, reached, appliedIndex };
    await pace(entry.commands.length);
  }
  return { records, next: undefined, reached, appliedIndex };
}

/** If an entry's bytes lack the fragment: what finding that out cost, as a share of a block. Otherwise 0. */
function costIfLacking(reading: Reading, index: number, fragment: Buffer | undefined): number {
  const bytes = fragment && reading.get(journalKey(index));
  if (fragment === undefined || bytes === undefined) return 0;
  if (Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(fragment)) return 0;
  return Math.min(1, Math.ceil(bytes.length / SMALL_BLOCK_BYTES) / SKIP_SPEEDUP);
}

/** Plans which journal entries a query must read, using the indexes by time, sequence and document. */
async function walkOf(reading: Reading, indexes: JournalIndexes, query: PageRequest) {
  const { filter } = query;
  const prefix = query.prefix ?? (filter.kinds?.every(isOfCluster) === true ? CLUSTER : undefined);
  const appliedIndex = reading.node.appliedIndex();
  const newestFirst = query.kind === "audit" && query.newestFirst === true;
  const after = query.after === LATEST ? latestMessageId(reading, appliedIndex) : query.after;
  const start = startOf(after, newestFirst, appliedIndex);
  // Near the end, reading the remaining entries is faster than looking the document up.
  const isNearEnd = !newestFirst && start !== undefined && appliedIndex - start.index < BLOCKS_PER_PAGE;
  const among =
    isNearEnd || !mayLookUpDocument(query) ? undefined : await indexes.documents.find(reading, prefix, filter);
  const clockSetBackAt = reading.tables.clockSetBackAt();
  const inTime = spansOf(reading, filter, { newest: appliedIndex, clockSetBackAt });
  const undated = await undatedEntries(reading, indexes, query);
  const within = undated === undefined ? inTime : inTime.flatMap((span) => [...spansWithin(undated, span)]);
  // `withOwnSpan` makes the walk visit an entry even if no audit row points to it. Two entries need that: the one
  // at which the scan for a document ends, and a set-back of the clock, for which older levels wrote no audit row.
  const spans = withOwnSpan(among?.scanUntil ?? 0, prefix === CLUSTER ? withOwnSpan(clockSetBackAt, within) : within);
  const sequences = await sequencesOf(reading, prefix, newestFirst);
  const walk: Walk = { newest: reading.node.appliedIndex, prefix, sequences, newestFirst, spans, among };
  return { ...walk, after, start, appliedIndex };
}

/** undefined unless the query only wants such entries. Events never skip any, because their cursor must advance. */
async function undatedEntries(reading: Reading, indexes: JournalIndexes, { kind, prefix, filter }: PageRequest) {
  if (kind === "events" || prefix === undefined || isPattern(prefix)) return undefined;
  return filter.kinds?.every((one) => UNDATED_KINDS.includes(one))
    ? indexes.months.everyMonth(reading, prefix)
    : undefined;
}

/** The sequences whose audit rows lead to all of the prefix's records; undefined: every entry is read. */
async function sequencesOf(reading: Reading, prefix: string | undefined, newestFirst: boolean) {
  if (prefix !== undefined && !isPattern(prefix)) return [prefix];
  // An oldest-first walk must also find sequences that are created while it runs, so it can't use a fixed list.
  if (prefix === undefined || !newestFirst || ["", ANY].includes(tenantOf(prefix))) return undefined;
  const sequences: string[] = [];
  for await (const one of eachPrefix(reading, prefix)) {
    if (sequences.push(one) > MERGED_MAX) return undefined;
  }
  return sequences;
}

/** The newest command's message id. */
function latestMessageId(reading: Reading, appliedIndex: number): string {
  for (let index = appliedIndex; index > 0; index--) {
    const commands = reading.entry(index)?.commands.length ?? 0;
    if (commands > 0) return messageIdOf({ index, ordinal: commands - 1 });
  }
  return BEFORE_ALL;
}

/** Yields an entry's audit records in the walk's order, after its start. */
function* recordsOf(
  reading: Reading,
  entry: JournalEntry,
  start: Start,
  { prefix, newestFirst }: Walk,
  kinds: AuditFilter["kinds"],
): Generator<AuditRecord> {
  for (const command of commandsAfter(start, entry, newestFirst)) {
    if (command.failure !== undefined && kinds?.includes(COMMAND_FAILED) === true && (prefix ?? CLUSTER) === CLUSTER) {
      yield failureRecord(command, entry);
    }
    if (!isAbout(command, prefix)) continue;
    const record = auditRecord(command, entry, reading.machine.history, kinds);
    if (record !== undefined) yield record;
  }
}

function failureRecord({ machine, ordinal, payload, failure = "" }: JournaledCommand, { index, time }: JournalEntry) {
  const provenance = machine === SEQUENCE_MACHINE_ID ? decodeProvenance(payload) : NO_PROVENANCE;
  const messageId = messageIdOf({ index, ordinal });
  return { messageId, time, prefix: CLUSTER, ...provenance, kind: COMMAND_FAILED, action: failure } as const;
}

function isAbout(command: JournaledCommand, prefix: string | undefined): boolean {
  if (command.machine !== SEQUENCE_MACHINE_ID || command.record.length === 0) return false;
  return prefix === undefined || selects(prefix, prefixOfCommand(command.payload) ?? CLUSTER);
}

function mayLookUpDocument(query: PageRequest): boolean {
  if (query.kind === "audit") return true;
  // A document's row leads to its draw, but not to later changes.
  if (query.withDraw === true) return false;
  // A lookup in every sequence can take seconds.
  return query.opensStream !== true || isOneSequence(query.prefix);
}

function commandsPerPage(query: PageRequest, { among, prefix }: Walk): number {
  // Shorter pages would repeat the lookup in every sequence more often.
  if (query.kind === "audit" || (among !== undefined && !isOneSequence(prefix))) return Number.POSITIVE_INFINITY;
  return query.withDraw === true ? LOOKUPS_PER_PAGE : COMMANDS_PER_PAGE;
}

function commandsAfter({ index, ordinal }: Start, entry: JournalEntry, newestFirst: boolean) {
  const commands = newestFirst ? entry.commands.toReversed() : entry.commands;
  if (entry.index !== index || ordinal === undefined) return commands;
  return commands.filter((command) => (newestFirst ? command.ordinal < ordinal : command.ordinal > ordinal));
}

function lastIdOf({ index, commands }: JournalEntry, { newestFirst }: Walk): string {
  return messageIdOf({ index, ordinal: newestFirst ? 0 : Math.max(0, commands.length - 1) });
}

function take<Item>(items: Iterable<Item>, passes: (item: Item) => boolean, max: number): Item[] {
  const taken: Item[] = [];
  for (const item of items) {
    if (passes(item)) taken.push(item);
    if (taken.length === max) break;
  }
  return taken;
}

/** Like `take`, but completes each event first. It also passes if it would with the caller of its draw. */
async function takeWithDraws(
  events: Iterable<AuditRecord>,
  passes: (record: AuditRecord) => boolean,
  max: number,
  lookUp: DrawLookup,
): Promise<AuditRecord[]> {
  const taken: AuditRecord[] = [];
  for (const event of events) {
    const { completed = event, draws = [] } = (await lookUp(event)) ?? {};
    const passesAs = ({ clientId, generatedBy, correlationId }: AuditRecord) =>
      passes({ ...completed, clientId, generatedBy, correlationId });
    if (passes(completed) || draws.some(passesAs)) taken.push(completed);
    if (taken.length === max) break;
  }
  return taken;
}

/** No entry has the index 0. */
const BEFORE_ALL = "0-0";

/** @returns undefined if `after` isn't a message id */
function startOf(after: string, newestFirst: boolean, newest: number): Start | undefined {
  if (after === "") return { index: newestFirst ? newest : 1, ordinal: undefined };
  const match = MESSAGE_ID.exec(after);
  return match === null ? undefined : { index: Number(match[1]), ordinal: Number(match[2]) };
}

/**
 * The longest part of the filter's document id that all of its spellings share; undefined if there is none. A UUID's
 * letters may be in either case, and Unicode normalization turns the Kelvin sign into a K.
 */
function fragmentOf({ documentRef = "" }: AuditFilter): Buffer | undefined {
  const document = equalDocument(documentRef);
  const parts = document.match(isUuid(document) ? /[0-9-]+/g : /[0-9A-JL-Za-z_./:-]+/g);
  const longest = parts?.sort((a, b) => b.length - a.length)[0];
  return longest === undefined ? undefined : Buffer.from(longest);
}

/** Compiles a filter into a test for records. */
function recordTest(filter: AuditFilter): (record: AuditRecord) => boolean {
  const { kinds, from = 0, to = Number.POSITIVE_INFINITY, clientId, generatedBy, correlationId } = filter;
  const document = filter.documentRef === undefined ? undefined : equalDocument(filter.documentRef);
  const site = filter.site === undefined ? undefined : equalText(filter.site);
  return (record) =>
    record.time >= from &&
    record.time < to &&
    (kinds === undefined || kinds.includes(record.kind)) &&
    (clientId === undefined || record.clientId === clientId) &&
    (generatedBy === undefined || record.generatedBy === generatedBy) &&
    (correlationId === undefined || record.correlationId === correlationId) &&
    (document === undefined || (record.documentRef !== undefined && equalDocument(record.documentRef) === document)) &&
    (site === undefined || siteOf(record) === site);
}

/** undefined if the record is about no particular site. */
function siteOf({ site, scopeKey = "" }: AuditRecord): string | undefined {
  if (site !== undefined) return equalText(site);
  const chosen = scopeValuesOf("site", scopeKey);
  return chosen === undefined ? undefined : equalText(chosen.site);
}

function equalDocument(documentRef: string): string {
  return foldedDocument(equalText(documentRef));
}

/** Normalizes a document or site, so that spellings that look equal compare equal. */
function equalText(documentRef: string): string {
  return normalizedDocument({ documentRef, ...normalForms(EMPTY_SCOPE, documentRef) });
}
