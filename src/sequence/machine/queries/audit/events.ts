import { invariant } from "../../../../lib/assert.js";
import type { Query, QueryAnswer } from "../../../query.js";
import type { RestorePoint } from "../../../query-types/audit.js";
import { positionOf } from "../../../report/records.js";
import type { EventCursors } from "../../audit/event-cursors.js";
import type { EventNumbers } from "../../audit/event-numbers.js";
import { type JournalIndexes, readJournalPage } from "../../audit/reader.js";
import { decodeCommand } from "../../codec/commands.js";
import type { Reading } from "../../reading.js";
import { drawLookup } from "./event-draws.js";

/** The list goes into an error message, which gRPC sends in a header. */
const RESTORE_POINTS_MAX = 5;
/** Limits the search among the cluster's other records, such as changes of keys. */
const RESTORE_PAGES_MAX = 20;

export interface EventCaches extends JournalIndexes {
  readonly cursors: EventCursors;
  readonly eventNumbers: EventNumbers;
}

/** Reads a page of the event feed. */
export async function readEvents(
  reading: Reading,
  asked: Query<"events">,
  caches: EventCaches,
): Promise<QueryAnswer<"events">> {
  const newest = reading.node.appliedIndex();
  const after = caches.cursors.messageIdOf(asked.after, newest);
  if (after === undefined || (asked.isUpToDate === true && Number.parseInt(after, 10) > newest)) {
    return { kind: "foreignCursor", restorePoints: await restorePoints(reading, caches) };
  }
  const query = { ...asked, after };
  const lookUp = query.withDraw ? drawLookup(reading) : undefined;
  const read = (part: Query<"events">) => readJournalPage(reading, caches, part, lookUp);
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

async function restorePoints(reading: Reading, caches: EventCaches): Promise<readonly RestorePoint[]> {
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
