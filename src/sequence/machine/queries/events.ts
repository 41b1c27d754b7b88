import { invariant } from "../../../lib/assert.js";
import { readJournal, type StateStore } from "../../../raft/machine.js";
import type { Rules } from "../../levels.js";
import type { RestorePoint } from "../../queries/audit.js";
import type { Query, QueryAnswer } from "../../query.js";
import { positionOf } from "../../report/records.js";
import { EventCursors } from "../audit/event-cursors.js";
import { EventNumbers } from "../audit/event-numbers.js";
import type { AuditReader, Pause, ReadingNode } from "../audit/reader.js";
import { decodeCommand } from "../codec/commands.js";
import type { SequenceMachine } from "../sequence-machine.js";
import { drawLookup } from "./event-draws.js";
import { SlotHistory } from "./slot-history.js";

/** The list goes into an error message, which gRPC sends in a header. */
const RESTORE_POINTS_MAX = 5;
/** Limits the search among the cluster's other records, such as changes of keys. */
const RESTORE_PAGES_MAX = 20;

/** Reads pages of the event feed. */
export class EventPages {
  readonly #state: StateStore;
  readonly #machine: SequenceMachine;
  readonly #node: ReadingNode;
  readonly #audit: AuditReader;
  readonly #numbers: EventNumbers;
  readonly #cursors: EventCursors;

  constructor(state: StateStore, machine: SequenceMachine, node: ReadingNode, audit: AuditReader) {
    this.#state = state;
    this.#machine = machine;
    this.#node = node;
    this.#audit = audit;
    this.#numbers = new EventNumbers(state, machine);
    this.#cursors = new EventCursors(state);
  }

  async page(asked: Query<"events">, rules: Rules, pause: Pause): Promise<QueryAnswer<"events">> {
    const newest = this.#node.appliedIndex();
    const after = this.#cursors.messageIdOf(asked.after, newest);
    if (after === undefined || (asked.isUpToDate === true && Number.parseInt(after, 10) > newest)) {
      return { kind: "foreignCursor", restorePoints: await this.#restorePoints(pause) };
    }
    const query = { ...asked, after };
    const lookUp = query.withDraw
      ? drawLookup(new SlotHistory(this.#state, this.#machine, pause), this.#machine.history.renderers)
      : undefined;
    const read = (part: Query<"events">) => this.#audit.page(part, pause, lookUp);
    const page = query.expand === true ? this.#numbers.page(query, read) : read(query);
    const { records, next, reached, appliedIndex } = await page;
    // With the rule `markedCursors`, a cursor also has a fingerprint of the journal. Until all members support that,
    // return the plain message id, because the client may pass it to an older member.
    const cursorOf = (messageId: string) => (rules.markedCursors ? this.#cursors.write(messageId) : messageId);
    return {
      kind: "events",
      records: records.map((record) => ({ ...record, cursor: cursorOf(record.messageId) })),
      next: cursorOf(reached),
      isMore: next !== undefined,
      appliedIndex,
    };
  }

  async #restorePoints(pause: Pause): Promise<readonly RestorePoint[]> {
    const filter = { kinds: ["restoreNoted"] } as const;
    const points: RestorePoint[] = [];
    let after = "";
    for (let pages = 0; pages < RESTORE_PAGES_MAX && points.length < RESTORE_POINTS_MAX; pages++) {
      const limit = RESTORE_POINTS_MAX - points.length;
      const page = await this.#audit.page({ kind: "audit", newestFirst: true, after, limit, filter }, pause);
      for (const { messageId, time } of page.records) {
        const cursor = await this.#cursors.lastUpTo(this.#lastEntryKeptBy(messageId));
        if (cursor !== undefined) points.push({ cursor, time });
      }
      if (page.next === undefined) break;
      after = page.next;
    }
    return points;
  }

  #lastEntryKeptBy(restoreId: string): number {
    const { index, ordinal } = positionOf(restoreId);
    const payload = readJournal(this.#state, index)?.commands[ordinal]?.payload;
    const note = payload && decodeCommand(payload);
    invariant(note?.kind === "noteRestore", "the record of a restore must have its command");
    // The first end is that of the restored data. Older restores only recorded where their resets begin.
    return Math.min(note.ends?.[0]?.index ?? index, note.skip.since - 1);
  }
}
