import type { Change } from "../../generated/folio/inventory/v1/inventory.js";
import type { Replica, TransactionResults } from "../../raft/host.js";
import { EMPTY_SCOPE } from "../../sequence/public/definitions.js";
import type { Draw } from "../../sequence/public/requests.js";
import { type AdmitDraw, caughtUpAndLive } from "../../server/node/replica-calls.js";
import { type Count, type DrawRights, type StockPort, undecided } from "../api/inventory/backend.js";
import { STALE_COUNT } from "../domain/inventory/change.js";
import { levelOf, type StockCommand } from "../domain/inventory/command.js";
import type { FeedPage, HistoryFilter, HistoryPage } from "../domain/inventory/history.js";
import { findKey, keyAtStore, keyProblemsIn } from "../domain/inventory/keyed-request.js";
import { INVENTORY_MACHINE_ID, type InventoryMachine } from "../domain/inventory/machine/inventory-machine.js";
import type { InventoryQueries } from "../domain/inventory/machine/queries.js";
import { type Outcome, readable, refused } from "../domain/inventory/outcome.js";
import type { EventPage, Product, ProductPage, Share } from "../domain/inventory/state.js";
import type { OrdersQueries } from "../domain/orders/machine/queries.js";
import { type OnProposed, type Part, proposeParts, sequencePart, stockPart } from "./parts.js";
import { placeholderKeyProblem } from "./placeholder-keys.js";

/** Long lists are split into parts of this many items, so that applying one entry doesn't delay Raft's heartbeats. */
const ITEMS_PER_ENTRY = 100;
/**
 * How many parts of long lists may be in flight at once, across all requests. This bounds how long they delay a draw.
 */
const PARTS_UNDER_WAY = 2;
/**
 * A long list gets this many times the deadline of a single change. That must stay below the connection's idle timeout.
 */
const LIST_DEADLINES = 2;
const COUNT_ATTEMPTS_MAX = 20;
const NOT_REACHED = "this item was not processed because an earlier item failed: retry the request unchanged";

interface StockBackendOptions {
  readonly replica: Pick<Replica, "propose" | "read" | "level">;
  readonly machine: InventoryMachine;
  readonly queries: InventoryQueries;
  readonly orders: Pick<OrdersQueries, "unshipped">;
  readonly requestDeadlineMs: number;
  readonly onProposed?: OnProposed;
  readonly admitDraw: AdmitDraw;
  /** The cluster's steady time in ms. */
  readonly steadyNow: () => number;
}

/** Reads and changes stock for the API. */
export class StockBackend implements StockPort {
  readonly #options: StockBackendOptions;
  /** The callbacks of requests that wait for an event. */
  readonly #waiting = new Set<() => void>();
  readonly #longLists = new Semaphore(PARTS_UNDER_WAY);

  constructor(options: StockBackendOptions) {
    this.#options = options;
    options.machine.onEvents = () => {
      for (const wake of [...this.#waiting]) wake();
    };
  }

  /** This node's own state, which is readable without the cluster. */
  get local(): Pick<StockBackendOptions, "queries" | "machine"> {
    return this.#options;
  }

  /** @param deadlineMs for callers with a shorter deadline */
  async change(
    command: StockCommand,
    numberFrom?: string,
    deadlineMs?: number,
    rights: DrawRights = {},
  ): Promise<readonly Outcome[]> {
    const { author, body } = command;
    const storeId = author?.storeId ?? "";
    if (body.$case !== "update" || !body.value.changes.some((change) => hasPlaceholder(change, storeId))) {
      return this.#change(command, numberFrom, deadlineMs, rights);
    }
    await this.caughtUp(deadlineMs);
    const refusals = body.value.changes.map((change) => this.placeholderRefusal(change, storeId));
    const changes = body.value.changes.filter((_, place) => refusals[place] === undefined);
    const rest = { ...command, body: { ...body, value: { ...body.value, changes } } };
    const outcomes = (changes.length === 0 ? [] : await this.#change(rest, numberFrom, deadlineMs, rights)).values();
    return refusals.flatMap((refusal) => refusal ?? outcomes.next().value ?? []);
  }

  /** Rejects a change whose key is a placeholder, unless this node knows that key: a retry must get its result. */
  placeholderRefusal(change: Pick<Change, "idempotencyKey">, storeId: string): Outcome | undefined {
    const { machine, steadyNow } = this.#options;
    const problem = placeholderKeyProblem(callersKey(change, storeId));
    if (problem === undefined) return undefined;
    const isRetry = findKey(machine.tables, { key: change.idempotencyKey, storeId, now: steadyNow() }) !== undefined;
    return isRetry ? undefined : refused("invalid_request", problem);
  }

  async #change(
    command: StockCommand,
    numberFrom: string | undefined,
    deadlineMs: number | undefined,
    rights: DrawRights,
  ): Promise<readonly Outcome[]> {
    const { requestDeadlineMs } = this.#options;
    if (numberFrom === undefined) {
      const parts = inParts(command);
      const listMs = deadlineMs ?? requestDeadlineMs * (parts.length > 1 ? LIST_DEADLINES : 1);
      const outcomes = await this.#changeInParts(command, parts, listMs);
      if (parts.length === 1) return outcomes;
      // Reject idempotency keys that occur twice in the list. Apply only sees one part at a time, so it would mistake a
      // duplicate in a later part for a retry.
      const problems = this.#keyProblems(command);
      return outcomes.map((outcome, place) => problems[place] ?? outcome);
    }
    const part = stockPart(withSequence(command, numberFrom));
    const draw = sequencePart(drawFor(command, numberFrom, rights));
    const results = await this.#propose([draw, part], deadlineMs ?? requestDeadlineMs);
    return (results as TransactionResults).get(INVENTORY_MACHINE_ID) as readonly Outcome[];
  }

  /**
   * Records a physical stock count. The units of unshipped orders are still on the shelf, so they are subtracted. If
   * the product changes while they are added up, apply rejects the count as stale, and it is tried again.
   * @param withSold true: subtract sold units as well as those in unpaid carts; false: only the latter. By default,
   * sold units are subtracted once the shop has shipped an order.
   */
  async count(productId: string, commandWith: Parameters<StockPort["count"]>[1], withSold?: boolean): Promise<Count> {
    const { orders } = this.#options;
    for (let attempt = 1; ; attempt++) {
      const { version = 0, setAside = 0 } = (await this.product(productId)) ?? {};
      const pieces = await orders.unshipped(productId, withSold);
      const [outcome] = await this.change(commandWith({ pieces, version }));
      if (outcome?.refusal !== STALE_COUNT || attempt === COUNT_ATTEMPTS_MAX) return { outcome, setAside };
    }
  }

  /** For each change of a list, the rejection if an earlier change has the same idempotency key. */
  #keyProblems({ body }: StockCommand): readonly (Outcome | undefined)[] {
    if (body.$case !== "update") return [];
    return keyProblemsIn(body.value.changes).map((problem) => problem && readable(problem));
  }

  /**
   * Proposes the parts one after another, because the leader would batch concurrent ones into one large entry again. If
   * a part fails, the earlier ones stay applied, and their outcomes are returned along with errors for the rest.
   */
  async #changeInParts(
    command: StockCommand,
    parts: readonly StockCommand[],
    listMs: number,
  ): Promise<readonly Outcome[]> {
    const endsAt = performance.now() + listMs;
    const level = levelOf(command);
    const outcomes: Outcome[] = [];
    for (const [place, part] of parts.entries()) {
      try {
        const execute = () => {
          const restMs = Math.max(1, endsAt - performance.now());
          return this.#propose([{ ...stockPart(part), level }], Math.min(restMs, this.#options.requestDeadlineMs));
        };
        const done = await (parts.length === 1 ? execute() : this.#longLists.run(execute));
        outcomes.push(...(done as readonly Outcome[]));
      } catch (error) {
        if (place === 0) throw error;
        outcomes.push(...itemsOf(part).map(() => undecided(error)));
        const remaining = parts.slice(place + 1).flatMap(itemsOf);
        return [...outcomes, ...remaining.map(() => refused("internal_error", NOT_REACHED))];
      }
    }
    return outcomes;
  }

  #propose(parts: readonly Part[], deadlineMs: number): Promise<unknown> {
    return proposeParts(this.#options, parts, deadlineMs);
  }

  async product(productId: string): Promise<Product | undefined> {
    await this.caughtUp();
    return this.#options.queries.product(productId);
  }

  async products(page: Parameters<StockPort["products"]>[0]): Promise<ProductPage> {
    await this.caughtUp();
    return this.#options.queries.products(page);
  }

  async history(filter: HistoryFilter): Promise<HistoryPage> {
    await this.caughtUp();
    return this.#options.queries.history(filter);
  }

  async shares(storeId: string): Promise<readonly Share[]> {
    await this.caughtUp();
    return this.#options.queries.shares(storeId);
  }

  async events(page: Parameters<StockPort["events"]>[0]): Promise<EventPage> {
    await this.caughtUp();
    const { machine, queries } = this.#options;
    const { offset, waitMs, signal } = page;
    if (waitMs > 0 && offset === machine.tables.eventCount)
      await this.#until(() => machine.tables.eventCount > offset, withTimeout(signal, waitMs));
    return queries.events(page);
  }

  async changesOf(productId: string, page: Parameters<StockPort["events"]>[0]): Promise<FeedPage> {
    await this.caughtUp();
    const { machine, queries } = this.#options;
    const { limit, waitMs, signal } = page;
    const isOver = withTimeout(signal, waitMs);
    for (let { offset } = page; ; ) {
      const found = await queries.changesOf(productId, { offset, limit });
      if (found.changes.length > 0 || offset > found.end || waitMs === 0 || isOver.aborted) return found;
      offset = found.end;
      await this.#until(() => machine.tables.eventCount > found.end, isOver);
    }
  }

  #until(isThere: () => boolean, given: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const look = () => {
        if (!isThere() && !given.aborted) return;
        this.#waiting.delete(look);
        given.removeEventListener("abort", look);
        resolve();
      };
      this.#waiting.add(look);
      given.addEventListener("abort", look);
      look();
    });
  }

  /** Resolves when this node is live, and has applied everything that was committed before the call. */
  caughtUp(deadlineMs = this.#options.requestDeadlineMs): Promise<void> {
    return caughtUpAndLive(this.#options.replica, deadlineMs);
  }
}

/** A change's key as its caller sent it, without the prefix that a store's own port adds. */
function callersKey({ idempotencyKey: key }: Pick<Change, "idempotencyKey">, storeId: string): string {
  const prefix = keyAtStore(storeId, "");
  return key.startsWith(prefix) ? key.slice(prefix.length) : key;
}

function hasPlaceholder(change: Change, storeId: string): boolean {
  return placeholderKeyProblem(callersKey(change, storeId)) !== undefined;
}

/** The field that holds each command's list. Other commands are a single change. */
const LISTS: Readonly<Partial<Record<StockCommand["body"]["$case"], string>>> = {
  update: "changes",
  create: "products",
  set: "products",
  delete: "productIds",
  allot: "allotments",
};

function itemsOf({ body }: StockCommand): readonly unknown[] {
  return Reflect.get(body.value, LISTS[body.$case] ?? "") ?? [body.value];
}

/**
 * Splits a long list into several commands, because a node can do nothing else while it applies a large entry. That is
 * safe, since a list's items are independent.
 */
function inParts(command: StockCommand): readonly StockCommand[] {
  const { body } = command;
  const list = LISTS[body.$case];
  const items = itemsOf(command);
  if (list === undefined || items.length <= ITEMS_PER_ENTRY) return [command];
  return Array.from({ length: Math.ceil(items.length / ITEMS_PER_ENTRY) }, (_, place) => {
    const slice = items.slice(place * ITEMS_PER_ENTRY, (place + 1) * ITEMS_PER_ENTRY);
    return { ...command, body: { ...body, value: { ...body.value, [list]: slice } } as StockCommand["body"] };
  });
}

/**
 * Records the sequence in each change, which makes it part of the request's fingerprint. Reusing the idempotency key
 * with another sequence, or none, is then rejected.
 */
function withSequence(command: StockCommand, numberSequence: string | undefined): StockCommand {
  const { body } = command;
  if (numberSequence === undefined || body.$case !== "update") return command;
  const changes = body.value.changes.map((change) => ({ ...change, numberSequence }));
  return { ...command, body: { $case: "update", value: { ...body.value, changes } } };
}

/** Builds the draw that goes with an update. It needs no key: the update's key covers the transaction. */
function drawFor({ author, body }: StockCommand, prefix: string, { keyId, isAdministrator }: DrawRights): Draw {
  const key = body.$case === "update" ? body.value.changes[0]?.idempotencyKey : undefined;
  return {
    kind: "draw",
    provenance: {
      principal: author?.principal ?? "",
      clientId: author?.storeId ?? "",
      generatedBy: "",
      correlationId: key ?? "",
      requestId: author?.requestId ?? "",
      ...(keyId === undefined ? {} : { keyId }),
      ...(isAdministrator && { isAdministrator }),
    },
    prefix,
    count: 1,
    batch: false,
    contiguous: false,
    scope: EMPTY_SCOPE,
    documentDate: "",
    documentRef: "",
    idempotencyKey: "",
  };
}

/** Limits how many tasks run at a time. The others wait in order. */
class Semaphore {
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(width: number) {
    this.#free = width;
  }

  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free++;
      else next();
    }
  }
}

function withTimeout(signal: AbortSignal, timeoutMs: number): AbortSignal {
  const timeout = AbortSignal.timeout(timeoutMs);
  // A timeout without a listener can be garbage-collected before it fires, and AbortSignal.any adds none.
  timeout.addEventListener("abort", () => undefined, { once: true });
  return AbortSignal.any([signal, timeout]);
}
