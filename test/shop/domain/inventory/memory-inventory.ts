import type { Change, Outcome } from "../../../../src/generated/folio/inventory/v1/inventory.js";
import type { SenderCheck } from "../../../../src/lib/sender.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { Applied, CommandContext, Machine } from "../../../../src/raft/state-machine/state-machine.js";
import { MemoryDisk } from "../../../../src/raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../../../src/raft/storage/memory/state-store.js";
import type { StateStore } from "../../../../src/raft/storage/state-store.js";
import type { StockCommand } from "../../../../src/shop/domain/inventory/command.js";
import { encodeCommand, InventoryMachine } from "../../../../src/shop/domain/inventory/machine/inventory-machine.js";
import { InventoryQueries } from "../../../../src/shop/domain/inventory/machine/queries.js";
import { withOldLevels } from "../../../support/old-levels.js";

/** The stock machine on an in-memory disk, with one command per entry. */
export class MemoryInventory {
  readonly #disk: MemoryDisk;
  readonly #deferred: (() => void)[] = [];
  readonly #state: StateStore;
  readonly machine: InventoryMachine;
  /** `machine` as a node mounts it, with the frozen rules for old levels. */
  readonly #mounted: Machine;
  readonly queries: InventoryQueries;
  /** ms since the epoch. */
  time = Date.UTC(2026, 10, 20, 8);
  level: number;
  #index = 0;

  constructor(disk = new MemoryDisk(), senderRefusal?: SenderCheck, level = NEWEST_LEVEL) {
    this.level = level;
    this.#disk = disk;
    // Disk callbacks normally run as microtasks. They are also queued, so that `#flush` can run them synchronously.
    const defer = (callback: () => void) => {
      this.#deferred.push(callback);
      queueMicrotask(() => this.#settle());
    };
    this.#state = openMemoryStateStore({ disk, nodeId: 1, storeId: "0".repeat(32), defer });
    this.machine = new InventoryMachine(this.#state, senderRefusal);
    this.#mounted = withOldLevels(this.#state, this.machine);
    this.queries = new InventoryQueries(this.#state, this.machine, () => Promise.resolve());
  }

  #settle(): void {
    for (const run of this.#deferred.splice(0)) run();
  }

  /** Applies a command, and returns the outcomes as decoded from its journal record. */
  run(command: StockCommand): readonly Outcome[] {
    return this.#enter(command, (payload, context) => this.#mounted.apply(payload, context));
  }

  /** Applies a command as part of an order. @param name such as "order 7" */
  order(command: StockCommand, name: string): readonly Outcome[] {
    return this.#enter(command, (payload, context) =>
      this.#mounted.apply(payload, { ...context, earlierOutputs: [name] }),
    );
  }

  /** Aborts a command, as if another part of its transaction had been rejected. */
  abort(command: StockCommand, why: string): readonly Outcome[] {
    return this.#enter(command, (payload, context) => this.#mounted.abort?.(payload, context, why) as Applied);
  }

  #enter(command: StockCommand, act: (payload: Uint8Array, context: CommandContext) => Applied): readonly Outcome[] {
    const payload = encodeCommand(command);
    const { time, level } = this;
    const context = { index: ++this.#index, ordinal: 0, time, steadyTime: time, stamp: time, level };
    const { record } = act(payload, context);
    this.#mounted.endEntry?.();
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

  #flush(): void {
    this.machine.writeBack();
    this.#state.flush((failure) => {
      if (failure !== undefined) throw failure;
    });
    this.#settle();
  }

  /** Restarts the node after a flush. */
  restarted(): MemoryInventory {
    this.#flush();
    return this.killed();
  }

  /** Restarts the node without a flush, so later entries must be replayed. */
  killed(): MemoryInventory {
    this.#disk.crash("lost");
    const inventory = new MemoryInventory(this.#disk);
    inventory.time = this.time;
    inventory.#index = this.#index;
    return inventory;
  }

  rows(): string[] {
    this.#flush();
    return this.#disk.rows({ gte: "m2/", lt: "m20" }).map(([key]) => key);
  }
}
