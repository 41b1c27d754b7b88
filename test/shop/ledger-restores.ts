import { deepStrictEqual as deepEqual, equal, ok } from "node:assert/strict";
import fc from "fast-check";
import type { Test } from "tap";
import type { EntryBody } from "../../src/raft/core/types.js";
import { LoneSession } from "../../src/raft/offline/lone-session.js";
import { flush, type Stores } from "../../src/raft/offline/stores.js";
import type { ProposedCommand } from "../../src/raft/replica/requests/proposals.js";
import { ReplicatedState } from "../../src/raft/state-machine/replicated-state.js";
import { eachRow } from "../../src/raft/state-machine/row-scan.js";
import type { StateRow, StateStore } from "../../src/raft/storage/state-store.js";
import { OfflineNode } from "../../src/server/recovery/rebuild/offline-node.js";
import { restoreStores } from "../../src/server/recovery/rebuild/restore-stores.js";
import { mountMachines, readShopUsage } from "../../src/server/recovery/state-machines.js";
import { Directory, leave } from "../server/recovery/directory.js";
import { configurationOf, partsOf } from "../server/recovery/memory-cluster.js";
import { type AppliedState, LoneReplica } from "./api/inventory/stock-edge.js";
import { openShop, serveShop } from "./api/whole-shop.js";
import { ShopLedger } from "./ledger.js";

// The backups and restores of ledger-lives.ts. A restore takes the shop and its model back to the last backup, but
// customers still know their ids.

type Shop = Awaited<ReturnType<typeof openShop>>;

const NODE = { nodeId: 1, address: "here:7070" };
const LISTS = ["users", "orders"] as const;

/** Applies commands at once to the stores of a one-node cluster. */
class ShopNode implements AppliedState {
  readonly state: StateStore;
  readonly machines: AppliedState["machines"];
  readonly replica: LoneReplica;
  readonly #clusterId: string;
  readonly #replicated: ReplicatedState;
  readonly #session: LoneSession;

  constructor({ state, log }: Stores, clusterId: string) {
    this.state = state;
    this.machines = mountMachines(state);
    this.#clusterId = clusterId;
    this.#replicated = new ReplicatedState(state, Object.values(this.machines));
    this.#session = new LoneSession(clusterId);
    this.replica = new LoneReplica(this.level, this);
    this.replica.time = Math.max(this.replica.time, this.#replicated.time);
    this.#append(this.#session.registration({ nodeId: NODE.nodeId, storeId: log.storeId }, this.replica.time));
  }

  get appliedIndex(): number {
    return this.#replicated.applied.index;
  }

  get level(): number {
    return this.#replicated.level;
  }

  apply(command: ProposedCommand): unknown {
    const { body, results } = this.#session.pack([command], this.replica.time);
    this.#append(body);
    return results()[0];
  }

  #append(body: EntryBody): void {
    const { index, term } = this.#replicated.applied;
    this.#replicated.apply({ index: index + 1, term, body }, this.#session);
  }

  async flush(): Promise<void> {
    this.#replicated.writeBack();
    await flush(this.state);
  }

  async backUp() {
    await this.flush();
    const rows: StateRow[] = [];
    for await (const row of eachRow(this.state, { gte: "", lt: "\x7f" })) rows.push(row);
    return {
      cluster: { id: this.#clusterId },
      position: { ...this.#replicated.applied },
      time: this.replica.time,
      rows,
    };
  }
}

/** One random run: the real shop, and the naive model that it is compared with. */
export class Trial {
  shop: Shop;
  ledger = new ShopLedger();
  /** The users and orders that restores have lost, such as "orders/4". */
  readonly lost = new Set<string>();
  readonly #t: Test;
  #node: ShopNode;
  #restores = 0;
  #backup: { readonly content: Awaited<ReturnType<ShopNode["backUp"]>>; readonly ledger: object } | undefined;

  private constructor(t: Test, node: ShopNode, shop: Shop) {
    this.#t = t;
    this.#node = node;
    this.shop = shop;
  }

  static async open(t: Test): Promise<Trial> {
    const clusterId = "0".repeat(32);
    const directory = new Directory();
    await leave(directory, { founding: configurationOf(clusterId), entries: [], applied: 0 });
    const stores = directory.open();
    const first = new OfflineNode(stores, { ...NODE, nonce: "first" });
    await first.lead({ ...NODE, clusterId, term: 1 });
    await first.raiseLevel();
    await first.flush();
    const node = new ShopNode(stores, clusterId);
    return new Trial(t, node, await openShop(t, { replica: node.replica }));
  }

  async backUp(): Promise<void> {
    this.#backup = { content: await this.#node.backUp(), ledger: structuredClone(this.ledger) };
  }

  /** Restores the last backup. Numbers skip nothing, because the test accounts for each one. */
  async restore({ idDistance, replaces }: { readonly idDistance: number; readonly replaces: boolean }): Promise<void> {
    ok(this.#backup !== undefined);
    const before = await this.checkIds();
    await this.#node.flush();
    const old = { folder: "old", reaches: [], issued: [], shops: [await readShopUsage(this.#node.state)] };
    const clusterId = String(++this.#restores).padStart(32, "0");
    const stores = new Directory().open();
    await restoreStores(stores, partsOf(this.#backup.content), {
      ...NODE,
      clusterId,
      // The clock goes back too, because the model only lets holds expire in its own step.
      now: this.#backup.content.time,
      safetyDistance: 0,
      idDistance,
      readReplaced: async () => (replaces ? [old] : []),
    });
    this.#node = new ShopNode(stores, clusterId);
    this.shop = await serveShop(this.#t, { replica: this.#node.replica });
    this.ledger = Object.assign(new ShopLedger(), structuredClone(this.#backup.ledger));
    const after = await this.checkIds();
    for (const path of before) if (!after.includes(path)) this.lost.add(path);
    // As the manual says: an older backup doesn't know what this restore has skipped.
    await this.backUp();
  }

  /** Checks that no lost id names a record, and that the list has the model's orders. @returns all records' paths */
  async checkIds(): Promise<readonly string[]> {
    const paths: string[] = [];
    for (const list of LISTS) {
      for (const deleted of [false, true]) {
        const { items } = await this.shop.replica.orderQueries[list]({ deleted }, { offset: 0, limit: 1000 });
        paths.push(...items.map(({ id }) => `${list}/${id}`));
      }
    }
    const orders = [...this.ledger.orders.keys()].map((id) => `orders/${id}`);
    deepEqual(new Set(paths.filter((path) => path.startsWith("orders"))), new Set(orders));
    for (const path of this.lost) {
      ok(!paths.includes(path), `${path} means two records`);
      const call = path.startsWith("users") ? this.shop.users : this.shop.orders;
      equal((await call("GET", `/api/v1/${path}`)).status, 404, path);
    }
    return paths;
  }
}

export const backUp = fc.constant({ run: (trial: Trial) => trial.backUp(), toString: () => "back up" });

/** Without the replaced data, only a distance above the count of lost records protects their ids. */
export const restore = fc
  .constantFrom(
    { replaces: true, idDistance: 0 },
    { replaces: true, idDistance: 2 },
    { replaces: false, idDistance: 1_000_000_000 },
  )
  .map((options) => ({
    losesData: true,
    run: (trial: Trial) => trial.restore(options),
    toString: () => `restore ${JSON.stringify(options)}`,
  }));
