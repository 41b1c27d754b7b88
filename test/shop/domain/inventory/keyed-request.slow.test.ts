import fc from "fast-check";
import t from "tap";
import type { Change, Outcome } from "../../../../src/generated/folio/inventory/v1/inventory.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { MemoryInventory } from "./memory-inventory.js";

const MINUTE_MS = 60_000;
/** The refusal for an idempotency key that belongs to another request. An empty `refusal` means success. */
const TAKEN = "invalid_idempotency_key";

interface Asked {
  readonly change: Omit<Change, "idempotencyKey">;
  readonly storeId: string;
  readonly isInList: boolean;
}

function taking(change: Partial<Change>): Change {
  return { productId: "MUG", delta: -1, version: 1, idempotencyKey: "7", ...change };
}

function inventory(level?: number): MemoryInventory {
  const made = new MemoryInventory(undefined, undefined, level);
  for (const productId of ["MUG", "CUP"]) made.create(productId, 5);
  return made;
}

t.test("reusing an idempotency key for a different request is rejected and changes nothing", async (t) => {
  const stock = inventory();
  t.match(stock.update(taking({}), { storeId: "s1" }), { refusal: "", quantity: 4 });
  for (const [change, storeId, differs] of [
    [{}, "s2", "storeId"],
    [{ productId: "CUP" }, "s1", "productId"],
    [{ delta: -2 }, "s1", "delta"],
    [{ numberSequence: "DN" }, "s1", "numberSequence"],
    [{ productId: "CUP", delta: -2 }, "s2", "storeId and productId and delta"],
  ] as const) {
    const refused = stock.update(taking(change), { storeId });
    t.match(refused, { refusal: TAKEN, detail: new RegExp(`a different ${differs}: use a new key`) });
  }
  t.match(
    stock.update(taking({}), { storeId: "s1" }),
    { refusal: "", quantity: 4, version: 2 },
    "the original request is still replayed",
  );
  t.match(stock.machine.tables.product("CUP"), { available: 5 });
});

t.test(
  "an identical retry is deduplicated for a day, but a retry with a different product version for only two minutes",
  async (t) => {
    const stock = inventory();
    stock.update(taking({}));
    stock.time += 2 * MINUTE_MS - 1;
    t.match(stock.update(taking({ version: 2 })), { refusal: "", quantity: 4 });
    stock.time += 1;
    t.match(stock.update(taking({ version: 2 })), { refusal: TAKEN, detail: /a different version/ });
    stock.time += 24 * 60 * MINUTE_MS - 2 * MINUTE_MS - 1;
    t.match(stock.update(taking({})), { refusal: "", quantity: 4 });
    stock.time += 1;
    t.match(
      stock.update(taking({ version: 2 })),
      { refusal: "", quantity: 3 },
      "after a day, the key can be used for a new request",
    );
  },
);

t.test("each change in a batch needs its own idempotency key", async (t) => {
  const stock = inventory();
  const changes = [taking({}), taking({ version: 2 }), taking({ productId: "CUP", idempotencyKey: "8" })];
  const command = { author: undefined, body: { $case: "update" as const, value: { changes, keyRetentionMs: 1000 } } };
  for (const _time of ["at first", "and again"]) {
    t.match(stock.run(command), [{ refusal: "" }, { refusal: TAKEN, detail: /an earlier change/ }, { refusal: "" }]);
  }
  t.match(stock.machine.tables.product("MUG"), { available: 4 });
});

t.test("a rejected draw doesn't overwrite the stored result of an existing idempotency key", async (t) => {
  const stock = inventory();
  const command = (change: Change) => ({
    author: undefined,
    body: { $case: "update" as const, value: { changes: [change], keyRetentionMs: 1000 } },
  });
  stock.run(command(taking({})));
  t.match(stock.abort(command(taking({ numberSequence: "none" })), "no number is left"), [{ refusal: TAKEN }]);
  t.match(stock.run(command(taking({}))), [{ refusal: "", quantity: 4 }]);
});

t.test(
  "an idempotency key stored before feature level 4 returns its stored result even if the request differs",
  async (t) => {
    const stock = inventory(3);
    stock.update(taking({}));
    t.match(stock.update(taking({ productId: "CUP" })), { refusal: "", quantity: 4 });
    stock.level = NEWEST_LEVEL;
    t.match(stock.update(taking({ productId: "CUP" })), { refusal: "", quantity: 4 });
    stock.time += 1000;
    t.match(
      stock.update(taking({ productId: "CUP" })),
      { refusal: "", quantity: 4, version: 2 },
      "the old key expires after its original one second",
    );
    t.match(stock.machine.tables.product("CUP"), { available: 4 });
  },
);

t.test("a second change with the same idempotency key is either replayed or rejected", async (t) => {
  const asked = fc.record({
    change: fc.record({
      productId: fc.constantFrom("MUG", "CUP"),
      delta: fc.constantFrom(-2, -1, 0, 1),
      version: fc.constantFrom(1, 2),
      numberSequence: fc.constantFrom(undefined, "DN"),
    }),
    storeId: fc.constantFrom("", "s1", "s2"),
    isInList: fc.boolean(),
  });
  const run = (stock: MemoryInventory, { change, storeId, isInList }: Asked) => {
    const keyed = { ...change, idempotencyKey: "7" };
    const other = { productId: "none", delta: 0, version: 0, idempotencyKey: "8" };
    const changes = isInList ? [other, keyed] : [keyed];
    const author = { principal: "", storeId, requestId: "" };
    return stock.run({ author, body: { $case: "update", value: { changes, keyRetentionMs: 1000 } } }).at(-1) as Outcome;
  };
  fc.assert(
    fc.property(asked, asked, fc.integer({ min: 0, max: 24 * 60 * MINUTE_MS - 1 }), (one, two, waitMs) => {
      const stock = inventory();
      const first = run(stock, one);
      fc.pre(first.refusal === "");
      const before = ["MUG", "CUP"].map((id) => stock.machine.tables.product(id));
      stock.time += waitMs;
      const second = run(stock, two);
      const { version: _one, ...request } = one.change;
      const { version: _two, ...others } = two.change;
      const isLate = waitMs >= 2 * MINUTE_MS;
      const isSame =
        one.storeId === two.storeId &&
        JSON.stringify(request) === JSON.stringify(others) &&
        (!isLate || one.change.version === two.change.version);
      const after = ["MUG", "CUP"].map((id) => stock.machine.tables.product(id));
      const isRight = isSame ? JSON.stringify(second) === JSON.stringify(first) : second.refusal === TAKEN;
      return isRight && JSON.stringify(after) === JSON.stringify(before);
    }),
    { numRuns: 1000, seed: 27 },
  );
  t.pass("the property holds for 1000 random pairs");
});
