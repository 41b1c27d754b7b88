import { Command, type Order, Outcome } from "../../../../generated/folio/orders/v1/orders.js";
import { eachJournalEntry, type JournaledCommand, readJournal, type StateStore } from "../../../../raft/machine.js";
import { ORDER_STATUSES } from "../orders.js";
import { type AuditEntry, type AuditFilter, type Page, PageCollector, type Window } from "../pages.js";
import { GrowingColumn } from "./lists.js";
import { ORDERS_MACHINE_ID } from "./orders-machine.js";

/** A kind of change. The index stores only its position in KINDS. */
interface Kind {
  readonly resource: "user" | "order";
  readonly action: string;
  /** Completes a description that starts with "Order 7 ". */
  readonly phrase: string;
}

const KINDS: readonly Kind[] = [
  { resource: "user", action: "user.create", phrase: "was created" },
  { resource: "user", action: "user.update", phrase: "was changed" },
  { resource: "user", action: "user.delete", phrase: "was deleted" },
  { resource: "user", action: "user.restore", phrase: "was restored" },
  { resource: "order", action: "order.create", phrase: "was placed" },
  { resource: "order", action: "order.credit", phrase: "was credited" },
  { resource: "order", action: "order.void_credit", phrase: "had a credit note voided" },
  { resource: "order", action: "order.delete", phrase: "was deleted" },
  ...ORDER_STATUSES.map((status) => ({ resource: "order", action: "order.update", phrase: `is ${status}` }) as const),
];
const ACTIONS = {
  createUser: "user.create",
  changeUser: "user.update",
  deleteUser: "user.delete",
  createOrder: "order.create",
  changeOrder: "order.update",
  deleteOrder: "order.delete",
  restoreUser: "user.restore",
  voidCreditNote: "order.void_credit",
  creditOrder: "order.credit",
} as const;

const ROWS_PER_SCAN = 500;
/** One log entry can hold hundreds of commands, so a page of rows is too much to decode without a pause. */
const COMMANDS_PER_TURN = 1000;
/** A search yields to the event loop after this many entries. */
const ENTRIES_PER_TURN = 50_000;

/**
 * Indexes the changes of users and orders in the journal. The first call reads the whole journal, later ones only what
 * is new. Each change's position and filter fields stay in memory: about 25 MB for a million.
 */
export class AuditTrail {
  readonly #state: StateStore;
  readonly #pause: () => Promise<void>;
  /**
   * This column and the following ones are indexed by an audit entry's id. `#entries` has the index of the log entry
   * that made the change, and `#ordinals` the command's position in that log entry.
   */
  readonly #entries = new GrowingColumn((length) => new Float64Array(length));
  readonly #ordinals = new GrowingColumn((length) => new Uint32Array(length));
  readonly #kinds = new GrowingColumn((length) => new Uint8Array(length));
  readonly #resources = new GrowingColumn((length) => new Float64Array(length));
  readonly #actors = new GrowingColumn((length) => new Uint32Array(length));
  readonly #actorCodes = new Map<string, number>();
  /** What some descriptions end with, such as the reason of a cancellation. */
  readonly #remarks = new Map<number, string>();
  /** How many credit notes each credited order has. */
  readonly #noteCounts = new Map<number, number>();
  #newest = 0;
  #newestOrder = 0;
  #nextIndex = 0;
  #reading: Promise<void> = Promise.resolve();

  constructor(state: StateStore, pause: () => Promise<void>) {
    this.#state = state;
    this.#pause = pause;
  }

  /** A page of entries, newest first. @throws StorageFailure */
  async page(filter: AuditFilter, window: Window): Promise<Page<AuditEntry>> {
    await this.#catchUp();
    // Actors are stored as numeric codes. An unknown actor gets NaN, which matches none.
    const actor = filter.actor === undefined ? undefined : (this.#actorCodes.get(filter.actor) ?? Number.NaN);
    const search = filter.search?.toLowerCase();
    const kinds = KINDS.map(
      ({ action, resource }) => (filter.action ?? action) === action && (filter.resource ?? resource) === resource,
    );
    const isWanted = (id: number): boolean => {
      if (kinds[this.#kinds.values[id] ?? 0] !== true) return false;
      if (actor !== undefined && this.#actors.values[id] !== actor) return false;
      if (filter.resourceId !== undefined && String(this.#resources.values[id]) !== filter.resourceId) return false;
      return search === undefined || this.#describe(id).toLowerCase().includes(search);
    };
    const found = new PageCollector(window);
    for (let id = this.#newest; id > 0; id--) {
      if (id % ENTRIES_PER_TURN === 0) await this.#pause();
      if (isWanted(id)) found.add(id);
    }
    const { ids, ...counts } = found.page;
    return { items: ids.flatMap((id) => this.#read(id) ?? []), ...counts };
  }

  /** @throws StorageFailure */
  async entry(id: number): Promise<AuditEntry | undefined> {
    await this.#catchUp();
    return id < 1 || id > this.#newest ? undefined : this.#read(id);
  }

  #catchUp(): Promise<void> {
    // Reads run one at a time, each to the journal's current end. After a failure, the next call tries again.
    this.#reading = this.#reading.catch(() => undefined).then(() => this.#follow());
    return this.#reading;
  }

  async #follow(): Promise<void> {
    const range = { first: this.#nextIndex, limit: ROWS_PER_SCAN };
    let sincePause = 0;
    for await (const { index, commands } of eachJournalEntry(this.#state, range, this.#pause)) {
      for (const command of commands) this.#add(index, command);
      this.#nextIndex = index + 1;
      sincePause += commands.length;
      if (sincePause < COMMANDS_PER_TURN) continue;
      sincePause = 0;
      await this.#pause();
    }
  }

  #add(index: number, command: JournaledCommand): void {
    if (command.machine !== ORDERS_MACHINE_ID || command.record.length === 0) return;
    const { refusal, user, order } = Outcome.decode(command.record);
    const { author, body } = Command.decode(command.payload);
    const resource = order ?? user;
    if (refusal !== "" || resource === undefined || body === undefined || body.$case === "skipIds") return;
    if (body.$case === "createOrder") {
      // Skip the retry of an order: its outcome has an id that was seen before.
      if (resource.id <= this.#newestOrder) return;
      this.#newestOrder = resource.id;
    }
    const action = ACTIONS[body.$case];
    const phrase = `is ${order?.status}`;
    const kind = KINDS.findIndex(
      (one) => one.action === action && (action !== "order.update" || one.phrase === phrase),
    );
    const actor = author?.principal ?? "";
    const actorCode = this.#actorCodes.get(actor) ?? this.#actorCodes.size + 1;
    this.#actorCodes.set(actor, actorCode);
    const id = ++this.#newest;
    this.#entries.set(id, index);
    this.#ordinals.set(id, command.ordinal);
    this.#kinds.set(id, kind);
    this.#resources.set(id, resource.id);
    this.#actors.set(id, actorCode);
    if (order !== undefined) this.#addRemark(id, action, order);
    if (body.$case === "voidCreditNote") {
      const { note, reason } = body.value;
      this.#remarks.set(id, ` (${order?.creditNotes[note - 1]?.number})${reason && `: ${reason}`}`);
    }
  }

  #addRemark(id: number, action: string, order: Order): void {
    if (action === "order.credit") {
      // Skipping a retry would change the ids of all later entries, which callers may have stored.
      const isRetry = this.#noteCounts.get(order.id) === order.creditNotes.length;
      if (isRetry) this.#remarks.set(id, " (a retry, without a new credit note)");
      this.#noteCounts.set(order.id, order.creditNotes.length);
    }
    if (action !== "order.update" || order.cancellation === undefined) return;
    const { reason, numberGone } = order.cancellation;
    const gone = numberGone ? ` (its number ${order.invoiceNumber} is gone from the sequence, and was not voided)` : "";
    this.#remarks.set(id, `${reason && `: ${reason}`}${gone}`);
  }

  #describe(id: number): string {
    const { resource, phrase } = this.#kindOf(id);
    return `${resource === "user" ? "User" : "Order"} ${this.#resources.values[id]} ${phrase}${this.#remarks.get(id) ?? ""}`;
  }

  #kindOf(id: number): Kind {
    const kind = KINDS[this.#kinds.values[id] ?? 0];
    if (kind === undefined) throw new Error("an audit entry has an unknown kind");
    return kind;
  }

  #read(id: number): AuditEntry | undefined {
    const [index = 0, ordinal = 0] = [this.#entries.values[id], this.#ordinals.values[id]];
    const entry = readJournal(this.#state, index);
    const command = entry?.commands[ordinal];
    if (entry === undefined || command === undefined) return undefined;
    const { author } = Command.decode(command.payload);
    const { resource, action } = this.#kindOf(id);
    return {
      id,
      action,
      resource,
      resourceId: this.#resources.values[id] ?? 0,
      description: this.#describe(id),
      actor: author?.principal ?? "",
      requestId: author?.requestId ?? "",
      time: entry.time,
      messageId: `${index}-${ordinal}`,
    };
  }
}
