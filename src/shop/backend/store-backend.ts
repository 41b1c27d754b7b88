import type { Logger } from "pino";
import type { Clock } from "../../lib/clock.js";
import { OperatingFailure } from "../../lib/errors.js";
import { isLive, requireLevel } from "../../server/node/replica-calls.js";
import type { SaleAuthor, StorePort, StoreStatus, StoreUpdate } from "../api/store/backend.js";
import type { StockCommand } from "../domain/inventory/command.js";
import {
  type KeyedRequest,
  keyAtStore,
  keyedRequest,
  keyProblemsIn,
  keyRefusal,
} from "../domain/inventory/keyed-request.js";
import { type Outcome, readable, refused } from "../domain/inventory/outcome.js";
import { productAtStore, type StoreView, sellFromShare } from "../domain/inventory/share-sale.js";
import type { Product, ProductPage, ProductWindow } from "../domain/inventory/state.js";
import { isTaken } from "../domain/inventory/stores.js";
import type { SalesJournal } from "./sales-journal.js";
import type { StockBackend } from "./stock-backend.js";

/** How often a store checks its connection by catching up with the leader, and how long it waits for that. */
const ASKED_EVERY_MS = 500;
const ANSWER_MS = 1000;
/** A node that has just started takes longer to find the others. */
const FIRST_ANSWER_MS = 5000;
/** The store counts as offline after this long without a response. It is longer than a leader election takes. */
const SILENCE_MS = 2000;

interface ContactOptions {
  /** Resolves when this node has everything that was committed before the call. @throws when no leader answers in time */
  readonly catchUp: (deadlineMs: number) => Promise<void>;
  readonly clock: Clock;
  /** Called after a response from the cluster, unless the previous call is still running. Must not throw. */
  readonly heard: () => Promise<void>;
}

/** Tracks whether a store's node reaches its cluster, and how stale its state may be. */
class ClusterContact {
  readonly #options: ContactOptions;
  /** The monotonic time of the last response; undefined before the first. */
  #heardAt: number | undefined;
  /** The state has everything committed by this time, in ms since the epoch; 0 before the first response. */
  #asOf = 0;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;
  #asking: Promise<unknown> = Promise.resolve();
  #tried: Promise<unknown> = Promise.resolve();
  /** The call of `heard` that is running. */
  #working: Promise<void> | undefined;

  constructor(options: ContactOptions) {
    this.#options = options;
  }

  start(): void {
    this.#tried = this.ask(FIRST_ANSWER_MS);
    this.#asking = this.#tried.then(() => this.#askAgain());
  }

  /** Resolves when the first attempt to reach the cluster has succeeded or timed out. */
  get tried(): Promise<unknown> {
    return this.#tried;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#asking;
    await this.#working;
  }

  get asOf(): number {
    return this.#asOf;
  }

  get isConnected(): boolean {
    return this.#heardAt !== undefined && this.#options.clock.monotonic() - this.#heardAt < SILENCE_MS;
  }

  /** @returns whether the cluster answered */
  async ask(withinMs = ANSWER_MS): Promise<boolean> {
    const { catchUp, clock } = this.#options;
    const [asked, askedAt] = [clock.wall(), clock.monotonic()];
    try {
      await catchUp(withinMs);
    } catch {
      return false;
    }
    this.#asOf = Math.max(this.#asOf, asked);
    // If the process was frozen meanwhile, the response may be far older than it seems.
    const answeredAt = Math.min(clock.monotonic(), askedAt + withinMs);
    this.#heardAt = Math.max(this.#heardAt ?? 0, answeredAt);
    return true;
  }

  async #askAgain(): Promise<void> {
    if (await this.ask()) {
      // Don't wait for it: the checks must continue, or a store with many sales to settle would consider itself offline.
      this.#working ??= this.#options.heard().finally(() => {
        this.#working = undefined;
      });
    }
    if (this.#isStopped) return;
    this.#timer = setTimeout(() => {
      this.#asking = this.#askAgain();
    }, ASKED_EVERY_MS);
  }
}

/**
 * How long the cluster remembers the idempotency key of a store's update. If the connection drops before the response
 * arrives, the store may record the same sale again offline, from its share (the stock allocated to it). The cluster
 * recognises the duplicate by its key, provided that the store reconnects within this time.
 */
const KEY_RETENTION_MS = 24 * 3_600_000;
/** After waiting this long for the cluster, the store sells from its share. */
const CUSTOMER_WAITS_MS = 3000;
/** The most timed-out updates that the store remembers (`#doubted`). */
const DOUBTS_MAX = 100_000;
const SETTLED_AT_ONCE = 500;
/** The refusals that mean the cluster was not reached, or its response was lost. */
const UNANSWERED: ReadonlySet<string> = new Set(["server_error", "internal_error", "timeout"]);
/** The refusals of a change that the share can't take, although the central stock might. */
const BEYOND_SHARE: ReadonlySet<string> = new Set(["insufficient_inventory", "cut_off"]);

const OUTCOME_UNKNOWN = refused("timeout", "the outcome is not known yet: retry with the same key");
const STILL_SYNCING = refused("server_error", "this store is still syncing its offline sales: try again");

interface StoreBackendOptions {
  readonly storeId: string;
  readonly journal: SalesJournal;
  readonly stock: Pick<StockBackend, "change" | "caughtUp" | "local" | "placeholderRefusal">;
  readonly replica: { readonly level: number; readonly appliedTime: number; readonly isDistrusted?: boolean };
  readonly storedBytes: () => Promise<number>;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
}

/** Runs one store. It sells through the cluster, and from its shares while the cluster is unreachable. */
export class StoreBackend implements StorePort {
  readonly #options: StoreBackendOptions;
  readonly #contact: ClusterContact;
  readonly #startedAt: number;
  #settling: Promise<void> | undefined;
  /** Whether another node runs this store. The warning is logged once. */
  #isTaken = false;
  /** Whether the node is leaving the cluster, and so must not register as the store again. */
  #isRetired = false;
  /** Updates whose outcome in the cluster is still unknown, by their keys, the oldest first. */
  readonly #doubted = new Map<string, KeyedRequest>();
  /** Who made the unsettled sales of a connected store, by their keys. The sales journal doesn't record that. */
  readonly #sellers = new Map<string, string>();

  constructor(options: StoreBackendOptions) {
    this.#options = options;
    const { clock, stock } = options;
    const catchUp = (deadlineMs: number) => stock.caughtUp(deadlineMs);
    this.#startedAt = clock.wall();
    this.#contact = new ClusterContact({ catchUp, clock, heard: () => this.#claimAndSettle() });
  }

  start(): void {
    this.#contact.start();
  }

  /**
   * Called when the node leaves the cluster for good. Settles the offline sales, and gives up the store id so that
   * another node can take it.
   * @returns whether all sales are settled
   */
  async retire(): Promise<boolean> {
    const { storeId, journal, logger } = this.#options;
    this.#isRetired = true;
    try {
      if (!this.#contact.isConnected) return this.unsettledSales === 0;
      await this.#settle();
      const isOpen = this.unsettledSales === 0 && this.#tables.store(storeId).journal === journal.id;
      if (isOpen) await this.#propose({ $case: "openStore", value: { storeId, journal: journal.id, closes: true } });
    } catch (error) {
      if (!(error instanceof OperatingFailure)) throw error;
      logger.warn({ reason: error.message }, "failed to notify the cluster that this node is no longer a store");
    }
    return this.unsettledSales === 0;
  }

  /** Stops the store. Unsettled sales are settled after the next start. */
  async stop(): Promise<void> {
    await this.#contact.stop();
    await this.#options.journal.close();
  }

  get #tables(): StockBackend["local"]["machine"]["tables"] {
    return this.#options.stock.local.machine.tables;
  }

  get #view(): StoreView {
    const { storeId, journal } = this.#options;
    return { storeId, journal: journal.id, state: this.#tables, sales: journal };
  }

  /** The number of this store's last offline sale that the cluster has booked. */
  get #settled(): number {
    return this.#tables.settledSales(this.#options.journal.id);
  }

  get unsettledSales(): number {
    return this.#options.journal.unsettled(this.#settled);
  }

  /** The pieces of this store's shares that it can't sell, because they are bound to another sales journal. */
  get blockedPieces(): number {
    const { storeId, journal } = this.#options;
    const store = this.#tables.store(storeId);
    return isTaken(store, journal.id) ? store.setAside : 0;
  }

  syncStatus(): StoreStatus {
    const { storeId, replica, clock } = this.#options;
    // The state is also at least as new as its newest entry.
    const asOf = Math.max(this.#contact.asOf, replica.appliedTime);
    return {
      storeId,
      isConnected: this.#contact.isConnected,
      asOf,
      ageSeconds: Math.max(0, Math.floor((clock.wall() - asOf) / 1000)),
      products: this.#tables.productCount,
      unsettledSales: this.unsettledSales,
      startedAt: this.#startedAt,
    };
  }

  get firstContact(): Promise<unknown> {
    return this.#contact.tried;
  }

  storedBytes(): Promise<number> {
    return this.#options.storedBytes();
  }

  refresh(): Promise<boolean> {
    return this.#contact.ask();
  }

  /**
   * Rejects reads while this node's state may be corrupt, or is below the oldest live level. Store reads bypass the
   * leader, so nothing else checks that.
   */
  #requireTrusted(): void {
    requireLevel(this.#options.replica);
    if (this.#options.replica.isDistrusted !== true) return;
    throw new OperatingFailure("NOT_EXECUTED", "This node's state may be wrong; see /ready for details.", 1000);
  }

  product(productId: string): Product | undefined {
    this.#requireTrusted();
    const product = this.#tables.product(productId);
    return product === undefined ? undefined : this.#shown(product);
  }

  async products(page: ProductWindow): Promise<ProductPage> {
    this.#requireTrusted();
    const { products, total } = await this.#options.stock.local.queries.products(page);
    return { products: products.map((product) => this.#shown(product)), total };
  }

  /**
   * The product as the store shows it: `available` is what a customer can buy now, `setAside` what is left if the store
   * goes offline.
   */
  #shown(product: Product): Product {
    const here = productAtStore(this.#view, product);
    if (here === undefined) return { ...product, setAside: 0 };
    const { available: setAside } = here;
    return {
      ...here,
      setAside,
      available: this.#contact.isConnected ? Math.max(product.available, setAside) : setAside,
    };
  }

  async update(updates: readonly StoreUpdate[], by: SaleAuthor): Promise<readonly Outcome[]> {
    const { storeId } = this.#options;
    const changes = updates.map((update) => {
      const { idempotencyKey: key } = update;
      return { ...update, idempotencyKey: key === "" ? "" : keyAtStore(storeId, key) };
    });
    // Wait for the first attempt to reach the cluster, or a store that has just started would consider itself offline.
    await this.firstContact;
    const outcomes = await this.#throughCluster(changes, by);
    const problems = keyProblemsIn(changes);
    return Promise.all(
      changes.map(async (change, place) => {
        const problem = problems[place];
        if (problem !== undefined) return readable(problem);
        const outcome = outcomes[place] ?? refused("server_error", "this store is disconnected from the cluster");
        if (UNANSWERED.has(outcome.refusal)) return this.#fromShare(change, outcome, by);
        // The cluster's response tells us what became of any earlier attempt with this key. The exception is
        // "unauthenticated", which is decided before the key is looked up.
        if (outcome.refusal !== "unauthenticated") this.#doubted.delete(change.idempotencyKey);
        return outcome.refusal === "insufficient_inventory" ? this.#fromShare(change, outcome, by) : outcome;
      }),
    );
  }

  /** Sends the changes to the cluster. Returns no outcomes if the store is offline. */
  async #throughCluster(
    changes: readonly StoreUpdate[],
    { principal, requestId, numberFrom, ...rights }: SaleAuthor,
  ): Promise<readonly Outcome[]> {
    if (!this.#contact.isConnected) return [];
    const { stock, storeId } = this.#options;
    const author = { principal, storeId, requestId, keyId: rights.keyId };
    const endsAt = performance.now() + CUSTOMER_WAITS_MS;
    // Report earlier offline sales first. Each one raised the product version that this store shows. The new changes
    // carry that version, so they would get a version conflict until the cluster has booked those sales.
    if (!(await this.#settlesInTime())) return changes.map(() => STILL_SYNCING);
    try {
      const value = { changes: [...changes], keyRetentionMs: KEY_RETENTION_MS };
      const command = { author, body: { $case: "update", value } } as const;
      return await stock.change(command, numberFrom, Math.max(1, endsAt - performance.now()), rights);
    } catch (error) {
      if (!(error instanceof OperatingFailure)) throw error;
      const refusal = error.code === "OUTCOME_UNKNOWN" ? "timeout" : "server_error";
      return changes.map(() => refused(refusal, error.message));
    }
  }

  /** Whether the offline sales were reported within the time that a customer waits. A longer report continues. */
  async #settlesInTime(): Promise<boolean> {
    try {
      if (this.unsettledSales === 0) return true;
      const timeout = new Promise<false>((resolve) => setTimeout(resolve, CUSTOMER_WAITS_MS, false).unref());
      return await Promise.race([this.#settle().then(() => true), timeout]);
    } catch (error) {
      if (!(error instanceof OperatingFailure)) throw error;
      return false;
    }
  }

  /**
   * Tries to sell from the store's share, after the cluster was unreachable or had too little shared stock.
   * @param otherwise the outcome of the attempt through the cluster. It is returned if the share can't be sold either,
   * except that an offline store returns its own rejection if it has one
   */
  async #fromShare(change: StoreUpdate, otherwise: Outcome, { numberFrom, principal }: SaleAuthor): Promise<Outcome> {
    const { journal, clock, replica, stock, storeId } = this.#options;
    const { idempotencyKey: key } = change;
    const badKey = journal.under(key) === undefined ? stock.placeholderRefusal(change, storeId) : undefined;
    if (badKey !== undefined) return badKey;
    const request = keyedRequest({ ...change, numberSequence: numberFrom }, storeId, clock.wall());
    const doubted = this.#doubted.get(key);
    // A different request with this key timed out earlier, and the cluster may have applied either of the two.
    if (keyRefusal(doubted, request) !== undefined) return OUTCOME_UNKNOWN;
    if (otherwise.refusal === "timeout" && doubted === undefined) this.#doubt(key, request);
    // Don't sell offline if the sale needs a number, which only the cluster can draw, or if the state can't be read.
    const maySell = numberFrom === undefined && replica.isDistrusted !== true && isLive(replica);
    const sale = maySell ? sellFromShare(this.#view, change, clock.wall()) : undefined;
    if (sale?.sold !== undefined) this.#noteSeller(key, principal);
    // The first attempt of a retried sale may not be durable yet.
    if (sale?.sold !== undefined) await journal.add(sale.sold, this.#settled);
    else if (journal.under(key) !== undefined) await journal.written();
    if (sale?.outcome.refusal === "") return sale.outcome;
    // If an earlier attempt timed out, the cluster may have made the sale. Don't report a definite rejection, or the
    // client would buy again with a new key.
    if (this.#doubted.has(key)) return OUTCOME_UNKNOWN;
    if (sale === undefined || otherwise.refusal !== "server_error") return otherwise;
    // A connected store can ask the cluster again shortly, so the limits of its share aren't a final rejection.
    return this.#contact.isConnected && BEYOND_SHARE.has(sale.outcome.refusal) ? otherwise : sale.outcome;
  }

  #noteSeller(key: string, principal: string): void {
    if (key !== "" && this.#contact.isConnected) this.#sellers.set(key, principal);
  }

  /**
   * The next sales to settle. A command has only one author, so it names none if they have several sellers. One command
   * for each seller would cost a round trip whenever two tills take turns.
   */
  #oldestSales() {
    const sales = this.#options.journal.oldest(SETTLED_AT_ONCE);
    const [seller, ...others] = new Set(sales.map(({ idempotencyKey: key }) => this.#sellers.get(key) ?? ""));
    return { sales, seller: others.length === 0 ? seller : "" };
  }

  #doubt(key: string, request: KeyedRequest): void {
    this.#doubted.set(key, request);
    const [oldest] = this.#doubted.keys();
    if (this.#doubted.size > DOUBTS_MAX && oldest !== undefined) this.#doubted.delete(oldest);
  }

  /** Runs when the cluster responds: registers this node as the one that runs the store, and settles its sales. */
  async #claimAndSettle(): Promise<void> {
    const { logger } = this.#options;
    try {
      await this.#openStore();
      await this.#settle();
    } catch (error) {
      if (!(error instanceof OperatingFailure)) throw error;
      logger.warn({ reason: error.message }, "failed to sync this store's offline sales; they will be synced later");
    }
  }

  /** Registers this node's sales journal as the store's, unless another node runs the store and holds its shares. */
  async #openStore(): Promise<void> {
    const { storeId, journal, logger } = this.#options;
    const store = this.#tables.store(storeId);
    if (store.journal === journal.id || this.#isRetired) return;
    const wasTaken = this.#isTaken;
    this.#isTaken = isTaken(store, journal.id);
    if (!this.#isTaken) {
      await this.#propose({ $case: "openStore", value: { storeId, journal: journal.id, closes: false } });
    } else if (!wasTaken) {
      logger.warn(
        { storeId },
        "this store can't sell its shares, because another node holds them or its store-sales folder was replaced: run folio doctor",
      );
    }
  }

  #settle(): Promise<void> {
    this.#settling ??= this.#settleAll().finally(() => {
      this.#settling = undefined;
    });
    return this.#settling;
  }

  async #settleAll(): Promise<void> {
    const { storeId, journal, logger } = this.#options;
    for (;;) {
      const settled = this.#settled;
      await journal.forget(settled);
      const { sales, seller } = this.#oldestSales();
      if (sales.length === 0) return;
      const value = { storeId, journal: journal.id, sales: [...sales], keyRetentionMs: KEY_RETENTION_MS };
      const outcomes = await this.#propose({ $case: "settle", value }, seller);
      // Even after a rejection: a seller who has lost access since must not hold up the next attempt.
      for (const { idempotencyKey: key } of sales) this.#sellers.delete(key);
      // Without progress, an immediate retry would get the same result. The next contact tries again.
      if (this.#settled <= settled) return;
      logger.info({ sales: sales.length }, "synced the sales that this store made while offline");
      for (const [place, { detail }] of outcomes.entries()) {
        if (detail === "") continue;
        logger.error(
          { sale: sales[place], reason: detail },
          "an offline sale at this store exceeded the available stock: do a stock count for the product",
        );
      }
    }
  }

  #propose(body: StockCommand["body"], principal = ""): Promise<readonly Outcome[]> {
    const { stock, storeId } = this.#options;
    return stock.change({ author: { principal, storeId, requestId: "" }, body }, undefined, CUSTOMER_WAITS_MS);
  }
}
