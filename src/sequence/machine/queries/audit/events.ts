import { invariant } from "../../../../lib/assert.js";
import type { AuditKind, AuditRecord, EventRecord } from "../../../audit-trail.js";
import { positionOf } from "../../../report/records.js";
import { type DrawLookup, type EventSearch, readJournalPage } from "../../audit/reader.js";
import { decodeCommand } from "../../codec/commands.js";
import type { Reading } from "../../reading.js";
import type { Caches } from "../queries.js";
import { SlotHistory } from "../slots/slot-history.js";

/** The list goes into an error message, which gRPC sends in a header. */
const RESTORE_POINTS_MAX = 5;
/** Limits the search among the cluster's other records, such as changes of keys. */
const RESTORE_PAGES_MAX = 20;
/** The records of these kinds name counters, but may lack their text, document or site. */
const INCOMPLETE_KINDS: readonly AuditKind[] = ["reserved", "confirmed", "released", "voided", "dateCorrected"];

export interface EventPage {
  readonly kind: "events";
  readonly records: readonly EventRecord[];
  /** The cursor to resume from. Everything before it has been scanned. */
  readonly next: string;
  /** More entries are already waiting to be scanned. */
  readonly isMore: boolean;
  /** The newest entry that the response reflects. */
  readonly appliedIndex: number;
}

/** The cursor is not in this cluster's journal: it comes from another cluster, or from entries that were lost. */
export interface ForeignCursor {
  readonly kind: "foreignCursor";
  /** The latest restores and recoveries, newest first. */
  readonly restorePoints: readonly RestorePoint[];
}

interface RestorePoint {
  /** The last event that the restore kept. */
  readonly cursor: string;
  /** When the restore ran, in ms since the epoch. */
  readonly time: number;
}

/** Reads audit records for a client that follows the journal as it grows. The sequence doesn't have to exist yet. */
export async function readEvents(
  reading: Reading,
  asked: EventSearch,
  caches: Caches,
): Promise<EventPage | ForeignCursor> {
  const newest = reading.node.appliedIndex();
  const after = caches.cursors.messageIdOf(asked.after, newest);
  if (after === undefined || (asked.isUpToDate === true && Number.parseInt(after, 10) > newest)) {
    return { kind: "foreignCursor", restorePoints: await restorePoints(reading, caches) };
  }
  const query = { ...asked, after };
  const lookUp = query.withDraw ? drawLookup(reading) : undefined;
  const read = (part: EventSearch) => readJournalPage(reading, caches, { ...part, kind: "events" }, lookUp);
  const page = query.expand === true ? caches.eventNumbers.page(reading, query, read) : read(query);
  const { records, next, reached, appliedIndex } = await page;
  return {
    kind: "events",
    records: records.map((record) => ({ ...record, cursor: caches.cursors.write(record.messageId) })),
    next: caches.cursors.write(reached),
    isMore: next !== undefined,
    appliedIndex,
  };
}

async function restorePoints(reading: Reading, caches: Caches): Promise<readonly RestorePoint[]> {
  const filter = { kinds: ["restoreNoted"] } as const;
  const points: RestorePoint[] = [];
  let after = "";
  for (let pages = 0; pages < RESTORE_PAGES_MAX && points.length < RESTORE_POINTS_MAX; pages++) {
    const limit = RESTORE_POINTS_MAX - points.length;
    const page = await readJournalPage(reading, caches, { kind: "audit", newestFirst: true, after, limit, filter });
    for (const { messageId, time } of page.records) {
      const cursor = await caches.cursors.lastUpTo(lastEntryKeptBy(reading, messageId));
      if (cursor !== undefined) points.push({ cursor, time });
    }
    if (page.next === undefined) break;
    after = page.next;
  }
  return points;
}

function lastEntryKeptBy(reading: Reading, restoreId: string): number {
  const { index, ordinal } = positionOf(restoreId);
  const payload = reading.entry(index)?.commands[ordinal]?.payload;
  const note = payload && decodeCommand(payload);
  invariant(note?.kind === "noteRestore", "the record of a restore must have its command");
  // The first end is that of the restored data. Older restores only recorded where their resets begin.
  return Math.min(note.ends?.[0]?.index ?? index, note.skip.since - 1);
}

/**
 * Completes events from the draws of their numbers. It only looks back, so an event reads the same at any later time,
 * even after its number has gone to another document.
 */
function drawLookup(reading: Reading): DrawLookup {
  const history = new SlotHistory(reading);
  return async (event) => {
    const [first, last] = [event.ranges?.[0]?.first, event.ranges?.at(-1)?.last];
    if (!INCOMPLETE_KINDS.includes(event.kind) || first === undefined || last === undefined) return undefined;
    // An event with several numbers is about one reservation, so the first number stands for all.
    const use = await history.useUpTo(event, first);
    if (use === undefined) return undefined;
    const { draw, changes } = use;
    // A late-binding reservation names the site, but its confirmation draws the numbers.
    const reservation = draw.reservation ? await history.recordOf(draw.reservation) : undefined;
    const { site, partition, documentType } = reservation ?? draw;
    // Reserved numbers get their document when they are confirmed.
    const documentRef = [draw, ...changes].find((record) => record.documentRef)?.documentRef;
    const render = reading.renderer(use);
    const completed: AuditRecord = {
      ...event,
      firstFullNumber: render(first),
      lastFullNumber: render(last),
      ...(documentRef !== undefined && { documentRef }),
      ...(site !== undefined && { site }),
      ...(partition !== undefined && { partition }),
      ...(documentType !== undefined && { documentType }),
    };
    return { completed, draws: reservation === undefined ? [draw] : [draw, reservation] };
  };
}
