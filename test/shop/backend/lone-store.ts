import type { Test } from "tap";
import { systemClock } from "../../../src/lib/system-clock.js";
import type { ProposedCommand, Waiter } from "../../../src/raft/replica/requests/proposals.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { RestApp } from "../../../src/server/api/rest/types.js";
import { StockAccess } from "../../../src/shop/api/inventory/access.js";
import { buildStoreApp, type StoreServerOptions } from "../../../src/shop/api/store/app.js";
import { SalesJournal } from "../../../src/shop/backend/sales-journal.js";
import { StoreBackend } from "../../../src/shop/backend/store-backend.js";
import { recordResponses } from "../../server/api/harness/documented-responses.js";
import { LoneReplica, stockOf } from "../api/inventory/stock-edge.js";

/** Longer than a store waits before it considers itself offline. */
const SILENCE_MS = 3000;

/** A store's link to the cluster, which can break before or after a request arrives. */
class Line {
  readonly #centre: LoneReplica;
  /** Commands that were in flight when the link broke. `mend` applies them, but the store never gets their results. */
  readonly #late: ProposedCommand[] = [];
  /** Reads that `mend` answers. */
  readonly #slowReads: (() => void)[] = [];
  /** The commands that wait for `mend`, after `holdCommands`. */
  readonly heldCommands: { readonly command: ProposedCommand; readonly waiter: Waiter }[] = [];
  /** How many reads the store has sent. */
  reads = 0;
  #state: "whole" | "slow" | "holds commands" | "broken" | "breaks at the next call";
  #leapMs = 0;
  /** The store's wall time, which only a test moves. It starts at the time that `LoneReplica` gives its entries. */
  wallTime = Date.UTC(2026, 10, 20, 8);
  readonly clock = {
    monotonic: () => systemClock.monotonic() + this.#leapMs,
    wall: () => this.wallTime,
  };

  constructor(centre: LoneReplica, isSlow: boolean) {
    this.#state = isSlow ? "slow" : "whole";
    this.#centre = centre;
  }

  get level(): number {
    return this.#centre.level;
  }

  readonly appliedTime = 0;

  read(_deadlineMs: number, waiter: { ready(): void; fail(message: string): void }): void {
    this.reads++;
    if (this.#state === "whole" || this.#state === "holds commands") waiter.ready();
    else if (this.#state === "slow") this.#slowReads.push(() => waiter.ready());
    else waiter.fail("nobody answers");
  }

  propose(command: ProposedCommand, deadlineMs: number, waiter: Waiter): void {
    if (this.#state === "broken") waiter.fail("NOT_EXECUTED", "nobody answers", 0);
    else if (this.#state === "whole") this.#centre.propose(command, deadlineMs, waiter);
    else if (this.#state === "holds commands") this.heldCommands.push({ command, waiter });
    else {
      this.cut();
      this.#late.push(command);
      waiter.fail("OUTCOME_UNKNOWN", "the line broke", 0);
    }
  }

  /** Breaks the link, and lets enough time pass for the store to notice. */
  cut(): void {
    this.#state = "broken";
    this.passTime();
  }

  /** By default, lets so much time pass that the store is offline, unless it hears from the cluster again. */
  passTime(leapMs = SILENCE_MS): void {
    this.#leapMs += leapMs;
  }

  /** Keeps answering reads, but delays commands until `mend`. */
  holdCommands(): void {
    this.#state = "holds commands";
  }

  /** Answers the reads that a slow link has received so far. */
  answerReads(): void {
    for (const answer of this.#slowReads.splice(0)) answer();
  }

  cutAtNextCall(): void {
    this.#state = "breaks at the next call";
  }

  mend(): void {
    const unheard = { resolve: () => undefined, fail: () => undefined };
    for (const command of this.#late.splice(0)) this.#centre.propose(command, 1000, unheard);
    this.#state = "whole";
    this.answerReads();
    for (const { command, waiter } of this.heldCommands.splice(0)) this.#centre.propose(command, 1000, waiter);
  }
}

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Readonly<Record<string, unknown>>;
}

export interface Store {
  readonly app: RestApp;
  /** The store's link to the cluster. */
  readonly line: Line;
  readonly backend: StoreBackend;
  readonly journal: SalesJournal;
  call(method: "GET" | "POST", url: string, body?: object, key?: string): Promise<Answer>;
  /** Sells units of product A, given its expected version and an idempotency key. */
  sell(quantity: number, version: number, key: string): Promise<Answer>;
  stop(): Promise<void>;
}

/**
 * @param directory where the store keeps its sales journal
 * @param options `isSlow`: the store's first contact with the cluster takes until `line.mend`
 */
export async function openStore(
  t: Test,
  centre: LoneReplica,
  directory: string,
  storeId = "s1",
  { isSlow = false, ...more }: Partial<StoreServerOptions> & { readonly isSlow?: boolean } = {},
): Promise<Store> {
  const line = new Line(centre, isSlow);
  const journal = await SalesJournal.open(directory);
  const stock = stockOf(centre, line);
  const silent = {
    info: () => undefined,
    warn: () => undefined,
    error: (...parts: unknown[]) => t.fail(String(parts)),
  };
  const backend = new StoreBackend({
    storeId,
    journal,
    stock,
    replica: line,
    clock: line.clock,
    logger: silent,
    storedBytes: () => Promise.resolve(7),
  });
  const options: Parameters<typeof buildStoreApp>[0] = {
    store: backend,
    access: new StockAccess({ clients: [], admins: [] }),
    version: "1.2.3",
    logger: silent,
    hasPage: true,
    crash: (violation) => t.fail(violation.message),
    ...more,
  };
  const app = await buildStoreApp(options);
  // A port with the page serves the same calls, but no document.
  const documented = await buildStoreApp({ ...options, hasPage: false });
  await documented.ready();
  t.teardown(recordResponses(app, "store", documented));
  backend.start();
  const call: Store["call"] = async (method, url, body, key = "demo") => {
    const payload = body === undefined ? {} : { payload: body };
    const response = await app.inject({ method, url, headers: { "x-api-key": key }, ...payload });
    return { status: response.statusCode, headers: response.headers, body: response.json() };
  };
  return {
    app,
    line,
    backend,
    journal,
    call,
    sell: (quantity, version, key) =>
      call("POST", "/v1/store/inventory/updates", { productId: "A", delta: -quantity, version, idempotencyKey: key }),
    stop: async () => {
      await app.close();
      await backend.stop();
    },
  };
}

/** A central node with 10 units of product A. @param share how many of them are allocated to store s1 */
export async function centralNodeWith(share: number): Promise<LoneReplica> {
  const centre = new LoneReplica(NEWEST_LEVEL);
  const stock = stockOf(centre);
  const author = undefined;
  const products = [{ productId: "A", name: "Lamp", available: 10, price: 1, version: 0 }];
  await stock.change({ author, body: { $case: "create", value: { products } } });
  const allotments = [{ storeId: "s1", productId: "A", quantity: share, force: false }];
  if (share > 0) await stock.change({ author, body: { $case: "allot", value: { allotments } } });
  return centre;
}
