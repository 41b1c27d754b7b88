import type { Change, Outcome } from "../../../../src/generated/folio/inventory/v1/inventory.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { Applied, CommandContext, SenderCheck } from "../../../../src/raft/state-machine/state-machine.js";
import { MemoryDisk } from "../../../../src/raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../../../src/raft/storage/memory/state-store.js";
import type { StateStore } from "../../../../src/raft/storage/state-store.js";
import type { StockCommand } from "../../../../src/shop/domain/inventory/command.js";
import { encodeCommand, InventoryMachine } from "../../../../src/shop/domain/inventory/machine/inventory-machine.js";
import { InventoryQueries } from "../../../../src/shop/domain/inventory/machine/queries.js";

/** Stock on a disk in memory, one command an entry. */
export class World {
  readonly #disk: MemoryDisk;
  readonly #deferred: (() => void)[] = [];
  readonly #state: StateStore;
  readonly machine: InventoryMachine;
  readonly queries: InventoryQueries;
  /** ms since the epoch. */
  time = Date.UTC(2026, 10, 20, 8);
  level: number;
  #index = 0;

  constructor(disk = new MemoryDisk(), senderProblem?: SenderCheck, level = NEWEST_LEVEL) {
    this.level = level;
    this.#disk = disk;
    // Pages are read behind the caller's back, checkpoints when the test says so.
    const defer = (callback: () => void) => {
      this.#deferred.push(callback);
      queueMicrotask(() => this.#settle());
    };
    this.#state = openMemoryStateStore({ disk, nodeId: 1, storeId: "0".repeat(32), defer });
    this.machine = new InventoryMachine(this.#state, senderProblem);
    this.queries = new InventoryQueries(this.#state, this.machine, () => Promise.resolve());
  }

  #settle(): void {
    for (const run of this.#deferred.splice(0)) run();
  }

  /** What each item came to; told again from its record, it is the same. */
  run(command: StockCommand): readonly Outcome[] {
    return this.#enter(command, (payload, context) => this.machine.apply(payload, context));
  }

  /** As a part of an order. */
  order(command: StockCommand, name: string): readonly Outcome[] {
    return this.#enter(command, (payload, context) =>
      this.machine.apply(payload, { ...context, earlierOutputs: [name] }),
    );
  }

  /** As a part of a command whose other part is refused. */
  abort(command: StockCommand, why: string): readonly Outcome[] {
    return this.#enter(command, (payload, context) => this.machine.abort(payload, context, why));
  }

  #enter(command: StockCommand, act: (payload: Uint8Array, context: CommandContext) => Applied): readonly Outcome[] {
    const payload = encodeCommand(command);
    const { time, level } = this;
    const context = { index: ++this.#index, ordinal: 0, time, steadyTime: time, stamp: time, level };
    const { record } = act(payload, context);
    this.machine.endEntry();
    return this.machine.outcomeOf(payload, record);
  }

  create(productId: string, available: number): void {
    const products = [{ productId, name: productId, available, price: 1, version: 0 }];
    this.run({ author: undefined, body: { $case: "create", value: { products } } });
  }

  update(change: Change, { storeId = "" } = {}): Outcome | undefined {
    const author = { principal: "", storeId, requestId: "" };
    return this.run({ author, body: { $case: "update", value: { changes: [change], keyRetentionMs: 1000 } } })[0];
  }

  #checkpoint(): void {
    this.machine.flush();
    this.#state.checkpoint((failure) => {
      if (failure !== undefined) throw failure;
    });
    this.#settle();
  }

  /** The node's next life, from a checkpoint of all that it knew. */
  restarted(): World {
    this.#checkpoint();
    return this.killed();
  }

  /** Its next life, from the last checkpoint: what was applied since is gone, and comes again from the log. */
  killed(): World {
    this.#disk.crash("lost");
    const world = new World(this.#disk);
    world.time = this.time;
    world.#index = this.#index;
    return world;
  }

  rows(): string[] {
    this.#checkpoint();
    return this.#disk.rows({ gte: "m2/", lt: "m20" }).map(([key]) => key);
  }
}
