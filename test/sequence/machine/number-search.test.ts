import t from "tap";
import { findNumber } from "../../../src/sequence/public/queries.js";
import { batch, configure, draw, NOBODY, NOWHERE, NumberingWorld, reset } from "../world.js";

// A message id such as "2-3" names the command that drew a number: log entry 2, position 3.

async function find(world: NumberingWorld, fullNumber: string, prefix?: string) {
  const response = await world.query(findNumber, { fullNumber, prefix });
  return response.numbers.map(({ counter, draw }) => ({ prefix: draw.prefix, counter, messageId: draw.messageId }));
}

t.test("looking up a full number returns who drew it, when, and for which document", async (t) => {
  const world = new NumberingWorld();
  world.configured("RE", { template: "%s-%04d-%05d", resetRule: "yearly" });
  world.drawn(batch("RE", 16));
  const clerk = { ...NOBODY, generatedBy: "maria" };
  const drawn = world.drawn(draw("RE", { documentRef: "order-7", provenance: clerk }));
  world.drawn(batch("RE", 5));
  const response = await world.query(findNumber, { fullNumber: "RE-2026-00017", prefix: undefined });
  t.match(response, {
    numbers: [
      {
        fullNumber: "RE-2026-00017",
        counter: 17,
        draw: { messageId: drawn.messageId, time: drawn.time, documentRef: "order-7", generatedBy: "maria" },
      },
    ],
  });
  t.same(await find(world, "RE-2026-00022", "RE"), [{ prefix: "RE", counter: 22, messageId: "4-0" }]);
  t.same(await find(world, "RE-2026-00023"), [], "a number that hasn't been drawn isn't found");
  t.same(await find(world, "RE-2025-00017"), []);
  t.same(await find(world, "RE-2026-00017", "XY"), []);
});

t.test(
  "a lookup finds a number among many draws in one log entry, even after a restart and with a custom step",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("P", { step: 10, start: 5 });
    world.entry([draw("P"), draw("Q"), batch("P", 3), draw("P")]);
    await world.restart();
    t.same(await find(world, "P000025"), [{ prefix: "P", counter: 25, messageId: "2-2" }]);
    t.same(await find(world, "P000045"), [{ prefix: "P", counter: 45, messageId: "2-3" }]);
    t.same(await find(world, "P000024"), [], "a counter between two steps isn't found");
  },
);

t.test("if two sequences issued the same full number, a lookup returns both unless a prefix is given", async (t) => {
  const world = new NumberingWorld();
  world.configured("1", { template: "1{SEQ:8}" });
  world.configured("10", { template: "10{SEQ:7}" });
  t.equal(world.number("1"), "100000001");
  t.equal(world.number("10"), "100000001");
  t.same(
    (await find(world, "100000001")).map(({ prefix }) => prefix),
    ["1", "10"],
  );
  t.same(
    (await find(world, "100000001", "10")).map(({ prefix }) => prefix),
    ["10"],
  );
});

t.test(
  "looking up a number reissued after a forced reset returns every draw, even within a single log entry",
  async (t) => {
    const world = new NumberingWorld();
    world.number("A");
    world.entry([draw("A"), reset("A", 0, { force: true }), batch("A", 2), reset("A", 1, { force: true }), draw("A")]);
    world.number("A");
    t.same(
      (await find(world, "A000002")).map(({ messageId }) => messageId),
      ["2-0", "2-2", "2-4"],
    );
    t.same(
      (await find(world, "A000001")).map(({ messageId }) => messageId),
      ["1-0", "2-2"],
    );
  },
);

t.test("a lookup finds numbers issued with an earlier template or by a deleted sequence", async (t) => {
  const world = new NumberingWorld();
  world.number("INV");
  world.configured("INV", { template: "%s%d-%04d", resetRule: "yearly" });
  world.number("INV");
  t.same(await find(world, "INV000001"), [{ prefix: "INV", counter: 1, messageId: "1-0" }]);
  world.apply({ kind: "delete", provenance: NOBODY, prefix: "INV", reason: "misspelt", force: true });
  t.same(await find(world, "INV000001"), [{ prefix: "INV", counter: 1, messageId: "1-0" }]);
  t.same(await find(world, "INV2026-0001"), [{ prefix: "INV", counter: 1, messageId: "3-0" }]);
  world.number("INV");
  t.same(
    (await find(world, "INV000001")).map(({ messageId }) => messageId),
    ["1-0", "5-0"],
    "a number that the re-created sequence issued again is found twice",
  );
  world.configured("INV", { template: "N{SEQ:5}" });
  t.equal((await find(world, "INV000001")).length, 2, "both draws are still found after another template change");
});

t.test("a lookup finds a number regardless of the Unicode normalization form of its site name", async (t) => {
  const world = new NumberingWorld();
  world.apply(configure("S", { template: "{SITE}/{SEQ:3}", scope: "site" }));
  world.number("S", { scope: { ...NOWHERE, site: "Köln" } });
  world.number("S", { scope: { ...NOWHERE, site: "Bonn" } });
  t.same(await find(world, "Köln/001".normalize("NFD")), [{ prefix: "S", counter: 1, messageId: "2-0" }]);
});
