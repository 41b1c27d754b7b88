/** Random commands for stock, users and orders, for the recorder. */
import * as inventory from "../../../src/generated/folio/inventory/v1/inventory.js";
import * as orders from "../../../src/generated/folio/orders/v1/orders.js";
import type { CommandPart } from "../../../src/raft/state-machine/state-machine.js";
import { encodeCommand } from "../../../src/sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID } from "../../../src/sequence/machine/sequence-machine.js";
import { INVENTORY_MACHINE_ID } from "../../../src/shop/domain/inventory/machine/inventory-machine.js";
import { ORDERS_MACHINE_ID } from "../../../src/shop/domain/orders/machine/orders-machine.js";
import { draw, NOBODY } from "../../sequence/world.js";
import type { Random } from "../../simulation/engine/random.js";
import type { Proposal, Story } from "./numbering-stories.js";

const PRODUCTS = ["P1", "P1", "P1", "P2", "P2", "P3"];
const STORES = ["north", "north", "south"];
const KEY_RETENTION_MS = 120_000;
const STATUSES = ["pending", "confirmed", "shipped", "delivered", "cancelled", "cancelled", "cancelled"];

function proposeStock(body: inventory.Command["body"]): Proposal {
  return {
    parts: [{ machine: INVENTORY_MACHINE_ID, payload: inventory.Command.encode({ author: undefined, body }).finish() }],
  };
}

const BOLT = { productId: "P1", name: "Bolt", available: 40, price: 1.5, version: 1 };
const CREATE = proposeStock({ $case: "create", value: { products: [BOLT] } });
/** A newer node sends a version, which level 3 ignores. */
const STALE_EDIT = proposeStock({ $case: "set", value: { products: [{ productId: "P1", price: 2, version: 7 }] } });

function proposeOrder(body: orders.Command["body"]): Proposal {
  const payload = orders.Command.encode({ author: { principal: "shop", requestId: "" }, body }).finish();
  return { parts: [{ machine: ORDERS_MACHINE_ID, payload }] };
}

const BOLT_LINE = { productId: "P1", name: "Bolt", quantity: 2, unitPrice: 150, discount: 0, taxRate: 19_000 };
const ORDER: orders.CreateOrder = {
  userId: 1,
  productId: "P1",
  askedProductId: "",
  quantity: 2,
  totalPrice: 3,
  reference: "reference-1",
  foreignUser: true,
  uncheckedUser: false,
  takesStock: false,
  cart: {
    lines: [{ ...BOLT_LINE, takesStock: false }],
    currency: "EUR",
    taxesIncluded: true,
    billingAddress: "",
    request: "hash",
  },
};
const CHANGE = { id: 1, movesStock: false, userChecked: false, productId: "" };
const DELIVER = [
  proposeOrder({ $case: "createOrder", value: ORDER }),
  proposeOrder({ $case: "changeOrder", value: { ...CHANGE, revision: 1, status: "delivered" } }),
];
/** A newer node says that the invoice is void, which level 14 ignores. */
const CANCEL_VOID = proposeOrder({
  $case: "changeOrder",
  value: { ...CHANGE, revision: 2, status: "cancelled", invoiceVoid: true },
});

// biome-ignore format: one story a line
export const SHOP_STORIES: readonly Story[] = [
  [[3, [CREATE, STALE_EDIT]], [4, [STALE_EDIT]]],
  [[14, [...DELIVER, CANCEL_VOID]], [15, [CANCEL_VOID]]],
];

export class ShopCalls {
  readonly #random: Random;
  readonly #steps: readonly { readonly weight: number; readonly make: () => CommandPart[] }[];
  readonly #sent: CommandPart[][] = [];
  /** The newest known revision of each order. */
  readonly #revisions = new Map<number, number>();
  #count = 0;

  constructor(random: Random) {
    this.#random = random;
    this.#steps = [
      { weight: 4, make: () => [this.#changeProduct()] },
      { weight: 5, make: () => [this.#update(random.pick([1, 1, 3]))] },
      { weight: 1, make: () => [this.#draw(random.pick(["INV", "no such prefix"])), this.#update(1)] },
      { weight: 3, make: () => [this.#changeStore()] },
      { weight: 4, make: () => [this.#changeUser()] },
      { weight: 3, make: () => this.#createOrder() },
      { weight: 5, make: () => this.#changeOrder() },
      { weight: 2, make: () => this.#sent.at(-random.integer(1, 8)) ?? [this.#changeProduct()] },
    ];
  }

  next(): Proposal {
    const parts = this.#random.weighted(this.#steps).make();
    this.#sent.push(parts);
    const onResult = (result: unknown) => {
      const outcome = result instanceof Map ? result.get(ORDERS_MACHINE_ID) : result;
      const order = (outcome as Partial<orders.Outcome> | undefined)?.order;
      if (order !== undefined) this.#revisions.set(order.id, order.revision);
    };
    return { parts, onResult };
  }

  #maybe<Value>(value: Value, probability = 0.3): Value | undefined {
    return this.#random.chance(probability) ? value : undefined;
  }

  #draw(prefix: string): CommandPart {
    const provenance = { ...NOBODY, principal: "shop" };
    const payload = encodeCommand(draw(prefix, { provenance, documentRef: `order-${++this.#count}` }));
    return { machine: SEQUENCE_MACHINE_ID, payload };
  }

  #stock(body: inventory.Command["body"]): CommandPart {
    const author = { principal: "shop", storeId: this.#random.pick(["", "", "north"]), requestId: "" };
    const payload = inventory.Command.encode({ author, body, reason: this.#maybe("stocktaking") }).finish();
    return { machine: INVENTORY_MACHINE_ID, payload };
  }

  #order(body: orders.Command["body"]): CommandPart {
    const payload = orders.Command.encode({ author: { principal: "shop", requestId: "" }, body }).finish();
    return { machine: ORDERS_MACHINE_ID, payload };
  }

  #changeProduct(): CommandPart {
    const random = this.#random;
    const productId = random.pick(PRODUCTS);
    const fields = { productId, name: "Bolt", price: 1.5, location: this.#maybe("A1"), reorderLevel: this.#maybe(35) };
    const change = { ...fields, available: this.#maybe(random.pick([30, 50, -1])), version: this.#maybe(2) };
    if (random.chance(0.1)) return this.#stock({ $case: "delete", value: { productIds: [productId] } });
    if (random.chance(0.4)) return this.#stock({ $case: "set", value: { products: [change] } });
    return this.#stock({ $case: "create", value: { products: [{ ...fields, available: 40, version: 1 }] } });
  }

  #key(): string {
    return this.#random.chance(0.4) ? this.#random.pick(["k", "l", "store-north/k", ""]) : `key-${++this.#count}`;
  }

  #update(length: number): CommandPart {
    const random = this.#random;
    const changes = Array.from({ length }, (): inventory.Change => {
      const change = {
        productId: random.pick(PRODUCTS),
        delta: random.pick([-1, -1, -3, 2, -100]),
        version: random.integer(1, 4),
        anyVersion: this.#maybe(true, 0.7),
        idempotencyKey: this.#key(),
      };
      const transfer = { fromStore: random.pick(["", "north"]), toStore: "south", force: this.#maybe(true) };
      const held = this.#maybe({ pieces: random.pick([2, 50]), version: change.version });
      const counted = { ...change, delta: 0, counted: 38, held };
      return random.pick([change, change, change, change, counted, { ...change, delta: 2, transfer }]);
    });
    return this.#stock({ $case: "update", value: { changes, keyRetentionMs: KEY_RETENTION_MS } });
  }

  #changeStore(): CommandPart {
    const random = this.#random;
    const store = { storeId: random.pick(STORES), journal: random.pick(["j1", "j1", "j2"]) };
    const pieces = { productId: random.pick(PRODUCTS), quantity: random.pick([1, 2, 5]) };
    const allotments = [{ storeId: store.storeId, ...pieces, force: random.chance(0.5) }];
    const sales = [{ number: ++this.#count, ...pieces, idempotencyKey: this.#key(), time: Date.UTC(2020, 11, 31) }];
    return this.#stock(
      random.pick<NonNullable<inventory.Command["body"]>>([
        { $case: "allot", value: { allotments } },
        { $case: "allot", value: { allotments } },
        { $case: "openStore", value: { ...store, closes: random.chance(0.2) } },
        { $case: "settle", value: { ...store, sales, keyRetentionMs: KEY_RETENTION_MS } },
        { $case: "settle", value: { ...store, sales, keyRetentionMs: KEY_RETENTION_MS } },
      ]),
    );
  }

  #changeUser(): CommandPart {
    const random = this.#random;
    const user = { email: `${random.pick(["ada", "Ada", "bo", "cy"])}@example.com`, name: "Ada", age: 36 };
    const named = { id: random.integer(1, 3), revision: this.#maybe(random.integer(1, 2)) };
    return this.#order(
      random.pick<NonNullable<orders.Command["body"]>>([
        { $case: "createUser", value: user },
        { $case: "createUser", value: user },
        { $case: "createUser", value: user },
        { $case: "changeUser", value: { ...named, age: 37, active: random.chance(0.8) } },
        { $case: "deleteUser", value: named },
        { $case: "restoreUser", value: named },
      ]),
    );
  }

  #moveStock(delta: number): CommandPart {
    const productId = this.#random.pick(PRODUCTS);
    const changes = [{ productId, delta, version: 0, anyVersion: true, idempotencyKey: `key-${++this.#count}` }];
    return this.#stock({ $case: "update", value: { changes, keyRetentionMs: KEY_RETENTION_MS, ofOrder: true } });
  }

  #createOrder(): CommandPart[] {
    const random = this.#random;
    const line = { productId: "P1", name: "Bolt", quantity: 2, unitPrice: 150, discount: 0, taxRate: 19_000 };
    const lines = [{ ...line, takesStock: true }];
    const value: orders.CreateOrder = {
      userId: random.integer(1, 2),
      productId: "P1",
      askedProductId: "",
      quantity: 2,
      totalPrice: 3,
      reference: `reference-${random.integer(1, 20)}`,
      foreignUser: random.chance(0.5),
      uncheckedUser: false,
      takesStock: true,
      cart: this.#maybe({ lines, currency: "EUR", taxesIncluded: true, billingAddress: "", request: "hash" }, 0.7),
      seller: this.#maybe("Bolts Ltd"),
      holdMs: this.#maybe(1000, 0.2),
    };
    const number = value.holdMs === undefined ? [this.#draw("INV")] : [];
    return [...number, this.#order({ $case: "createOrder", value }), this.#moveStock(-2)];
  }

  #changeOrder(): CommandPart[] {
    const random = this.#random;
    const id = random.integer(1, Math.max(1, this.#revisions.size));
    const revision = this.#revisions.get(id) ?? 1;
    if (random.chance(0.05)) return [this.#order({ $case: "deleteOrder", value: { id } })];
    if (random.chance(0.2)) {
      const credit = { id, revision, reason: "broken", reference: random.pick(["c1", "c2"]), restocks: true };
      const value = { ...credit, lines: [{ line: 1, quantity: 1 }], notRestocked: this.#maybe(["P2"], 0.2) ?? [] };
      return [this.#draw("INV"), this.#order({ $case: "creditOrder", value }), this.#moveStock(1)];
    }
    if (random.chance(0.15)) {
      const value = { id, revision, note: random.integer(1, 2), reason: "a mistake" };
      return [this.#order({ $case: "voidCreditNote", value }), this.#moveStock(-1)];
    }
    const value: orders.ChangeOrder = {
      id,
      revision,
      status: random.pick(STATUSES),
      movesStock: true,
      userChecked: false,
      productId: "",
      invoiceVoid: this.#maybe(true, 0.3),
      endsHold: this.#maybe(true, 0.1),
      customer: this.#maybe({ name: "Bo", email: "bo@example.com" }),
      cancellation: this.#maybe({ reason: "not wanted", numberGone: false }),
    };
    const change = this.#order({ $case: "changeOrder", value });
    if (value.status === "cancelled") return [change, this.#moveStock(2)];
    return random.chance(0.5) ? [this.#draw("INV"), change] : [change];
  }
}
