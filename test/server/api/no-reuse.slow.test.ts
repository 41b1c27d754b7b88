import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { POOL_RANGES_MAX } from "../../../src/sequence/slots/pool.js";
import { batch, closePeriod, counters, draw, NOWHERE, NumberingWorld, release, reserve } from "../../sequence/world.js";
import { startServerWithKeys } from "./harness/rest-with-keys.js";

const OCTOBER = { documentDate: "2026-10-30" };

t.test("numbers from a closed month are not reused", async (t) => {
  const { world, callRest: request } = await startServerWithKeys(t);
  const giveBack = async (prefix: string, counter: number) =>
    (await request("POST", "/release", { prefix, counter, reason: "cancelled" })).body;
  const next = (prefix: string, count = 1) => counters(world.drawn(batch(prefix, count, { contiguous: false })));
  /** Creates a sequence that reuses released numbers. Draws 1, 2 and 4 for October, and 3 for November. */
  const begin = (prefix: string) => {
    world.configured(prefix, { gapPolicy: "reuse" });
    world.entry([batch(prefix, 2, OCTOBER), draw(prefix), draw(prefix, OCTOBER)]);
  };

  await t.test("a closed month's numbers aren't reused, even if they were drawn before the upgrade", async (t) => {
    world.level = 5;
    begin("OLD");
    world.apply(closePeriod("OLD", "2026-10", "hard"));
    t.equal((await giveBack("OLD", 1))["note"], undefined);
    t.match((await request("GET", "/status/OLD")).body, { released: 1 });
    t.same(next("OLD"), [1], "level 5 still reuses the number");
    await giveBack("OLD", 2);
    world.level = NEWEST_LEVEL;
    for (const counter of [3, 4]) await giveBack("OLD", counter);
    t.same(next("OLD", 2), [3, 5]);
  });

  await t.test(
    "a released number from a closed period isn't reused, whether it was released before or after closing",
    async (t) => {
      begin("INV");
      await giveBack("INV", 1);
      world.apply(closePeriod("INV", "2026-10", "soft"));
      t.match(await giveBack("INV", 4), { state: "released", note: /closed period.*not reused/ });
      t.equal((await giveBack("INV", 3))["note"], undefined);
      await world.restart();
      t.same((await request("GET", "/preview/INV?count=2")).body["full_numbers"], ["INV000003", "INV000005"]);
      t.same(next("INV", 2), [3, 5], "the number released from the open month is still reused");
      t.has((await request("GET", "/summary/INV?period=2026-10")).body, { months: [{ total: 3, cancelled: 2 }] });
      t.has((await request("GET", "/gaps/INV")).body, { gaps: [{ first_counter: 1 }, { first_counter: 4 }] });
    },
  );

  await t.test("a closed month's reserved numbers aren't reused until it is reopened", async (t) => {
    world.configured("RES", { gapPolicy: "reuse" });
    world.entry([reserve("RES", 1000, OCTOBER), reserve("RES", 1000, OCTOBER), reserve("RES", 1000)]);
    // The first reservation's id: the prefix, the log entry's index and the command's position in that entry.
    const first = `RES~${world.index}-0`;
    world.apply(closePeriod("RES", "2026-10", "soft"));
    t.match((await request("POST", `/reservations/${first}/release`, {})).body, { note: /closed period/ });
    world.time += 1000;
    t.same([next("RES"), next("RES")], [[3], [4]]);
    world.apply(closePeriod("RES", "2026-10", "open"));
    t.same(next("RES", 3), [1, 2, 5]);
  });

  await t.test("a closed month's numbers aren't reused when they are released through the legacy API", async (t) => {
    world.configured("INVOICE", { gapPolicy: "reuse" });
    const scope = { ...NOWHERE, site: "a", partition: "p" };
    world.entry([
      draw("INVOICE", { scope, ...OCTOBER }),
      draw("INVOICE", { scope }),
      closePeriod("INVOICE", "2026-10", "hard"),
    ]);
    for (const sequenceNumber of [1, 2]) {
      await request("POST", "/sequence/release", {
        sequenceNumber,
        siteId: "a",
        partitionId: "p",
        reason: "cancelled",
      });
    }
    t.same(next("INVOICE", 2), [2, 3]);
  });
});

t.test("when the pool of reusable numbers is full, numbers from closed months are evicted", (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { gapPolicy: "reuse" });
  world.apply(batch("INV", 2 * POOL_RANGES_MAX, OCTOBER));
  const of = (counter: number) => release({ prefix: "INV", counter, date: OCTOBER.documentDate });
  // Release every other number, so that each is a separate range and the pool reaches its limit.
  world.entry(Array.from({ length: POOL_RANGES_MAX }, (_, place) => of(2 * place + 1)));
  t.match(world.refused(of(2)), { code: "NOT_EXECUTED" });
  world.apply(closePeriod("INV", "2026-10", "soft"));
  t.match(world.apply(of(2)), { kind: "released" });
  t.end();
});
