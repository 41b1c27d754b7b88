import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { readStatus } from "../../../src/sequence/public/queries.js";
import { batch, draw, fullNumbers, NOWHERE, NumberingWorld, reset } from "../world.js";

// Site names and document ids that differ only in Unicode form or whitespace count as the same, even if an older level
// stored them separately.

const COMPOSED = "Z\u00fcrich";
const DECOMPOSED = "Zu\u0308rich";
const at = (site: string) => ({ scope: { ...NOWHERE, site } });

// Level 1 stores site names and document ids as they were sent.
function worldOfSites(level: number): NumberingWorld {
  const world = new NumberingWorld();
  world.level = level;
  world.configured("BX", { template: "{PREFIX}-{SITE}-{SEQ:4}", scope: "site" });
  return world;
}

async function nextOf(world: NumberingWorld, site: string): Promise<string | undefined> {
  return (await world.found(readStatus, { prefix: "BX", ...at(site) })).nextFullNumber;
}

t.test("site names that differ only in Unicode form or whitespace share one counter", async (t) => {
  const world = worldOfSites(NEWEST_LEVEL);
  const spellings = [COMPOSED, DECOMPOSED, ` ${COMPOSED}`, `${DECOMPOSED} `, `${COMPOSED}\u00a0`];
  for (const [index, site] of spellings.entries()) {
    t.equal(await nextOf(world, site), `BX-${COMPOSED}-000${index + 1}`);
    t.equal(world.number("BX", at(site)), `BX-${COMPOSED}-000${index + 1}`, JSON.stringify(site));
  }
  t.equal(world.number("BX", at("New York")), "BX-New York-0001");
  t.equal(world.number("BX", at("New\u00a0York")), "BX-New York-0002");
  t.match(world.reset("BX", 40, at(DECOMPOSED)), { oldValue: 5 });
  t.equal(world.number("BX", at(COMPOSED)), `BX-${COMPOSED}-0041`);
  t.match(world.refused(draw("BX", at(" "))), { field: "site" }, "a site of only whitespace is rejected");
});

t.test(
  "a series stored under an unnormalized site name continues after the upgrade without repeating a number",
  async (t) => {
    const world = worldOfSites(1);
    t.equal(world.number("BX", at(COMPOSED)), `BX-${COMPOSED}-0001`);
    for (const counter of [1, 2, 3]) t.equal(world.number("BX", at(DECOMPOSED)), `BX-${DECOMPOSED}-000${counter}`);
    t.equal(world.number("BX", at(`${COMPOSED} `)), `BX-${COMPOSED} -0001`);
    world.level = NEWEST_LEVEL;
    t.equal(await nextOf(world, COMPOSED), `BX-${COMPOSED}-0004`);
    t.equal(world.number("BX", at(COMPOSED)), `BX-${COMPOSED}-0004`);
    t.equal(world.number("BX", at(DECOMPOSED)), `BX-${COMPOSED}-0005`);
    await world.restart();
    t.equal(world.number("BX", at(`${COMPOSED} `)), `BX-${COMPOSED}-0006`);
    t.match(
      world.refused(reset("BX", 2, at(COMPOSED))),
      { code: "CONFLICT" },
      "a reset below the numbers of the other spellings is rejected",
    );
  },
);

t.test("document references that differ only in Unicode form or whitespace get the same number", async (t) => {
  const world = new NumberingWorld();
  const spellings = ["order-9", "order-9 ", " order-9", "order-9\u00a0"];
  for (const documentRef of spellings) t.equal(world.number("INV", { documentRef }), "INV000001");
  t.equal(world.number("INV", { documentRef: DECOMPOSED }), "INV000002");
  t.equal(world.number("INV", { documentRef: COMPOSED }), "INV000002");
  t.equal(world.number("INV", { documentRef: "order-10" }), "INV000003");
});

t.test(
  "draws stored with unnormalized document references or site names are still replayed after the upgrade",
  async (t) => {
    const world = worldOfSites(1);
    const first = world.number("BX", { ...at(DECOMPOSED), documentRef: "order-9 ", idempotencyKey: "k" });
    const several = world.drawn(batch("BX", 2, { ...at(DECOMPOSED), documentRef: DECOMPOSED }));
    world.level = NEWEST_LEVEL;
    t.equal(
      world.number("BX", { ...at(DECOMPOSED), documentRef: "order-9 ", idempotencyKey: "k" }),
      first,
      "the draw is replayed for its idempotency key",
    );
    t.equal(
      world.number("BX", { ...at(COMPOSED), documentRef: "order-9" }),
      first,
      "the draw is replayed for its normalized document, with its original text",
    );
    const again = world.drawn(batch("BX", 2, { ...at(COMPOSED), documentRef: COMPOSED }));
    t.same(fullNumbers(again), fullNumbers(several));
    world.apply(reset("BX", 0, { ...at(COMPOSED), force: true }));
    t.equal(world.number("BX", { ...at(COMPOSED), documentRef: "order-9" }), `BX-${COMPOSED}-0001`);
  },
);
