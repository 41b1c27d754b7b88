import { type JournalEntry, type JournaledCommand, readJournal } from "../../../raft/state-machine/journal.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import { COMMAND_FAILED, isOfCluster } from "../../audit-trail.js";
import { CLUSTER } from "../../cluster-prefix.js";
import {
  type AuditFilter,
  type AuditQuery,
  type AuditRecord,
  type EventRecord,
  type EventsQuery,
  LATEST,
} from "../../query.js";
import { messageIdOf } from "../../state/idempotency-record.js";
import { decodeProvenance, NO_PROVENANCE, prefixOfCommand } from "../codec/commands.js";
import type { SequenceMachine } from "../sequence-machine.js";
import { DocumentEntries } from "../tables/documents.js";
import { recordTest } from "./filter.js";
import { entriesFrom, setApart, spansOf, type Walk } from "./journal-scan.js";
import { auditRecord } from "./record.js";

/** Without `expand`, the id of a part (event-numbers.ts) stands for its whole event. */
const MESSAGE_ID = /^(\d{1,16})-(\d{1,9})(-\d{1,9})?$/;
/** Commands decoded without a pause, some tenths of a millisecond: apply and heartbeats wait meanwhile. */
const COMMANDS_PER_SLICE = 64;
/** A page ends here even if the filter let nothing through; its `next` goes on. */
const BLOCKS_PER_PAGE = 512;

/** Lets the node do whatever else is due. */
export type Pause = () => Promise<void>;

/** What reading takes of the node. */
export interface ReadingNode {
  readonly pause: Pause;
  readonly appliedIndex: () => number;
  /** By how much the cluster's time was set back, all in all: reservations run out by a time that never is. */
  readonly setBackMs: () => number;
}

export interface JournalPage {
  readonly records: readonly EventRecord[];
  /** Where the next page begins; undefined: there is none, as of now. */
  readonly next: string | undefined;
  /** Everything up to there was looked at. */
  readonly reached: string;
  /** The newest entry that the page reflects. */
  readonly appliedIndex: number;
}

/** The command that a page begins behind, in the page's order. */
interface Start {
  readonly index: number;
  /** undefined: behind no command of the entry. */
  readonly ordinal: number | undefined;
}

/**
 * Reads the journal in pages, for the audit trail and for the event feed: of one sequence or of all, from the newest applied
 * state. One page is read at a time, in slices: however many ask, the node goes on with its other work in between.
 */
export class AuditReader {
  readonly #state: StateStore;
  readonly #machine: SequenceMachine;
  readonly #node: ReadingNode;
  readonly #documents: DocumentEntries;
  /** Settles when the page before has been read, whatever became of it. */
  #turn: Promise<unknown> = Promise.resolve();
  #decoded = 0;

  constructor(state: StateStore, machine: SequenceMachine, node: ReadingNode) {
    this.#state = state;
    this.#machine = machine;
    this.#node = node;
    this.#documents = new DocumentEntries(state, machine.tables);
  }

  /** @throws StorageFailure when the state cannot be read */
  page(query: AuditQuery | EventsQuery, pause = this.#node.pause): Promise<JournalPage> {
    const page = this.#turn.then(() => this.#read(query, pause));
    this.#turn = page.catch(() => undefined);
    return page;
  }

  async #read(query: AuditQuery | EventsQuery, pause: Pause): Promise<JournalPage> {
    const { filter, limit } = query;
    const walk = await this.#walkOf(query, pause);
    const { appliedIndex, start } = walk;
    const records: AuditRecord[] = [];
    let reached = walk.after || BEFORE_ALL;
    if (start === undefined) return { records, next: undefined, reached, appliedIndex };
    const passes = recordTest(filter);
    let blocks = 0;
    for await (const index of entriesFrom(this.#state, walk, start.index)) {
      const entry = readJournal(this.#state, index);
      if (entry === undefined) continue;
      const behind = index === start.index ? start.ordinal : undefined;
      // One more than asked for proves that there is a next page.
      const room = limit + 1 - records.length;
      records.push(...take(this.#recordsOf(entry, behind, walk, filter.kinds), passes, room));
      if (records.length > limit) {
        const next = records[limit - 1]?.messageId ?? reached;
        return { records: records.slice(0, limit), next, reached: next, appliedIndex };
      }
      reached = messageIdOf({ index, ordinal: walk.newestFirst ? 0 : Math.max(0, entry.commands.length - 1) });
      if (++blocks === BLOCKS_PER_PAGE) return { records, next: reached, reached, appliedIndex };
      await this.#endSlice(entry.commands.length, pause);
    }
    return { records, next: undefined, reached, appliedIndex };
  }

  async #walkOf(query: AuditQuery | EventsQuery, pause: Pause) {
    const { filter } = query;
    const prefix = query.prefix ?? (filter.kinds?.every(isOfCluster) === true ? CLUSTER : undefined);
    const appliedIndex = this.#node.appliedIndex();
    const newestFirst = query.kind === "audit" && query.newestFirst === true;
    const after = query.after === LATEST ? this.#latest(appliedIndex) : query.after;
    const start = startOf(after, newestFirst, appliedIndex);
    // Of so few entries it takes longer to ask where a document was drawn than to read them all.
    const isNearEnd = !newestFirst && start !== undefined && appliedIndex - start.index < BLOCKS_PER_PAGE;
    const among = isNearEnd ? undefined : await this.#documents.find(prefix, filter, pause);
    const clockSetBackAt = this.#machine.tables.clockSetBackAt();
    const within = spansOf(this.#state, filter, { newest: appliedIndex, clockSetBackAt });
    // Before level 3 no row names the entry.
    const spans = prefix === CLUSTER ? setApart(clockSetBackAt, within) : within;
    const walk: Walk = { newest: this.#node.appliedIndex, prefix, newestFirst, spans, among };
    return { ...walk, after, start, appliedIndex };
  }

  /** The newest command's message id. */
  #latest(appliedIndex: number): string {
    for (let index = appliedIndex; index > 0; index--) {
      const commands = readJournal(this.#state, index)?.commands.length ?? 0;
      if (commands > 0) return messageIdOf({ index, ordinal: commands - 1 });
    }
    return BEFORE_ALL;
  }

  /** Pauses once a slice is full. */
  async #endSlice(decoded: number, pause: Pause): Promise<void> {
    this.#decoded += decoded;
    if (this.#decoded < COMMANDS_PER_SLICE) return;
    this.#decoded = 0;
    await pause();
  }

  /** What an entry has for the audit trail, in the walk's order, behind the ordinal. */
  *#recordsOf(
    entry: JournalEntry,
    behind: number | undefined,
    { prefix, newestFirst }: Walk,
    kinds: AuditFilter["kinds"],
  ): Generator<AuditRecord> {
    const commands = newestFirst ? entry.commands.toReversed() : entry.commands;
    for (const command of commands) {
      if (behind !== undefined && (newestFirst ? command.ordinal >= behind : command.ordinal <= behind)) continue;
      if (
        command.failure !== undefined &&
        kinds?.includes(COMMAND_FAILED) === true &&
        (prefix ?? CLUSTER) === CLUSTER
      ) {
        yield this.#failureRecord(command, entry);
      }
      if (!this.#isAbout(command, prefix)) continue;
      const record = auditRecord(command, entry, this.#machine.history, kinds);
      if (record !== undefined) yield record;
    }
  }

  #failureRecord({ machine, ordinal, payload, failure = "" }: JournaledCommand, { index, time }: JournalEntry) {
    const provenance = machine === this.#machine.id ? decodeProvenance(payload) : NO_PROVENANCE;
    const messageId = messageIdOf({ index, ordinal });
    return { messageId, time, prefix: CLUSTER, ...provenance, kind: COMMAND_FAILED, action: failure } as const;
  }

  #isAbout(command: JournaledCommand, prefix: string | undefined): boolean {
    if (command.machine !== this.#machine.id || command.record.length === 0) return false;
    return prefix === undefined || (prefixOfCommand(command.payload) ?? CLUSTER) === prefix;
  }
}

function take<Item>(items: Iterable<Item>, passes: (item: Item) => boolean, most: number): Item[] {
  const taken: Item[] = [];
  for (const item of items) {
    if (passes(item)) taken.push(item);
    if (taken.length === most) break;
  }
  return taken;
}

/** No entry has the index 0. */
const BEFORE_ALL = "0-0";

/** @returns undefined for what is no message id */
function startOf(after: string, newestFirst: boolean, newest: number): Start | undefined {
  if (after === "") return { index: newestFirst ? newest : 1, ordinal: undefined };
  const match = MESSAGE_ID.exec(after);
  return match === null ? undefined : { index: Number(match[1]), ordinal: Number(match[2]) };
}
