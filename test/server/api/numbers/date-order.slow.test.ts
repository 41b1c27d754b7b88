import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { DefinitionChange } from "../../../../src/sequence/definition/definition.js";
import { POOL_RANGES_MAX } from "../../../../src/sequence/slots/pool.js";
import { addDays } from "../../../sequence/model/reference/calendar.js";
import { batch, importing, NumberingWorld, release, reserve } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const [OCTOBER, MONDAY, TUESDAY, WEDNESDAY] = ["2026-10-31", "2026-11-16", "2026-11-17", "2026-11-18"];

async function chronological(t: Test, change: DefinitionChange = { gapPolicy: "reuse" }, level?: number) {
  const world = new NumberingWorld();
  world.level = level ?? world.level;
  const backend = await domainBackend(t, world);
  world.configured("INV", { template: "N{SEQ}", chronological: true, ...change });
  const { app } = await startTestServer(t, { backend });
  const post = async (path: string, payload: object) =>
    (await call(app, { method: "POST", url: `/api/v1/${path}`, payload, headers: ADMIN })).body;
  const get = async (path: string) => (await call(app, { url: `/api/v1/${path}`, headers: ADMIN })).body;
  /** Draws for each date in turn, and returns the numbers, or the codes of the rejections. */
  const draw = async (...dates: string[]) => {
    const results: unknown[] = [];
    for (const document_date of dates) {
      const body = await post("next", { prefix: "INV", document_date });
      results.push(body["full_number"] ?? body["code"]);
    }
    return results.join(" ");
  };
  const end = async (path: "release" | "void", ...counters: number[]) => {
    for (const counter of counters) {
      const body = await post(path, { prefix: "INV", full_number: `N${counter}`, reason: `call ${world.index}` });
      if (body["state"] === undefined) throw new Error(JSON.stringify(body));
    }
  };
  const correct = (counter: number, document_date: string) =>
    post("dates/INV", { full_number: `N${counter}`, document_date, reason: "the run had no date" });
  return { world, get, draw, end, correct };
}

for (const gapPolicy of ["keep", "reuse"]) {
  t.test(`a date stops blocking earlier ones once all its numbers are released (${gapPolicy})`, async (t) => {
    const { world, draw, end } = await chronological(t, { gapPolicy });
    await draw(MONDAY, WEDNESDAY, WEDNESDAY);
    await end("release", 3);
    t.equal(await draw(TUESDAY), "CONFLICT");
    await end("release", 2);
    await world.restart();
    t.equal(await draw(OCTOBER, TUESDAY), gapPolicy === "keep" ? "CONFLICT N4" : "CONFLICT N2");
  });

  t.test(`an expired reservation stops blocking earlier dates, and only once (${gapPolicy})`, async (t) => {
    const { world, draw, end } = await chronological(t, { gapPolicy });
    world.apply(reserve("INV", 1000, { count: 2, documentDate: WEDNESDAY }));
    t.equal(await draw(TUESDAY), "CONFLICT");
    world.time += 1000;
    t.equal(await draw(TUESDAY), gapPolicy === "keep" ? "N3" : "N1");
    world.drawn(batch("INV", 1, { documentDate: WEDNESDAY }));
    await end("void", 2);
    t.equal(await draw(TUESDAY), "CONFLICT", "voiding the expired number doesn't hide Wednesday's other one");
  });
}

t.test("a released number is only drawn again where its date fits", async (t) => {
  const week = async () => {
    const sequence = await chronological(t);
    await sequence.draw(MONDAY, MONDAY, TUESDAY, TUESDAY, TUESDAY, TUESDAY);
    await sequence.end("release", 1, 3, 5, 6);
    return sequence;
  };
  const { get, draw } = await week();
  t.equal(await draw(MONDAY, TUESDAY, TUESDAY, TUESDAY, TUESDAY), "CONFLICT N3 N5 N6 N7");
  t.match(await get("gaps/INV"), { gaps: [{ first_counter: 1, count: 1 }] });
  const later = await week();
  t.has(await later.get("status/INV"), { next_counter: 5 }, "the status is for today");
  t.equal(await later.draw(WEDNESDAY, WEDNESDAY, WEDNESDAY), "N5 N6 N7");
});

t.test("a posting that fails and is redated leaves no gap, also under a profile that is by date", async (t) => {
  for (const profile of ["", "gapless", "france", "spain"]) {
    const { draw, end } = await chronological(t, { gapPolicy: "reuse", profile });
    await draw(MONDAY, TUESDAY);
    await end("release", 2);
    t.equal(await draw(WEDNESDAY), "N2");
    await end("release", 2, 1);
    t.equal(await draw(OCTOBER, MONDAY, MONDAY), "N1 N2 N3");
  }
});

t.test("no draw reuses a number below one that was corrected to an earlier date", async (t) => {
  const { draw, end, correct } = await chronological(t);
  await draw(MONDAY, TUESDAY, TUESDAY, TUESDAY);
  await end("release", 2);
  await correct(3, MONDAY);
  t.equal(await draw(TUESDAY), "N5");
});

t.test("releasing a number that the series never counted doesn't unblock another one's date", async (t) => {
  for (const level of [15, NEWEST_LEVEL]) {
    const { world, draw, end } = await chronological(t, {}, level);
    world.apply(importing("INV", 1, { documentDate: MONDAY }));
    world.apply(importing("INV", 2, { documentDate: WEDNESDAY, isDateAssumed: true }));
    t.equal(await draw(WEDNESDAY), "N3");
    world.level = NEWEST_LEVEL;
    await end("release", 2);
    t.equal(await draw(TUESDAY), "CONFLICT", `drawn at level ${level}`);
  }
});

t.test("void numbers block earlier dates until their own are corrected, and stay void", async (t) => {
  const { get, draw, end, correct } = await chronological(t);
  await draw(OCTOBER, WEDNESDAY, WEDNESDAY);
  await end("void", 2, 3);
  t.has(await correct(2, OCTOBER), { changed: true });
  t.equal(await draw(OCTOBER), "CONFLICT");
  await correct(3, OCTOBER);
  t.equal(await draw(OCTOBER), "N4");
  const gap = { state: "void", count: 1, reason: /^call / };
  t.match(await get("gaps/INV"), { gaps: [gap, gap] });
  t.match(await get("summary/INV?period=2026-10"), { months: [{ month: "2026-10", total: 4, cancelled: 2 }] });
  t.match(await get("summary/INV?period=2026-11"), { months: [] });
});

t.test("correcting a void number that blocks nothing doesn't unblock another one's date", async (t) => {
  const { draw, end, correct } = await chronological(t);
  await draw("2026-12-01", "2026-12-01");
  await end("void", 1);
  await correct(1, MONDAY);
  t.equal(await draw(TUESDAY), "CONFLICT");
});

t.test("released numbers that no longer fit don't fill the pool for good", async (t) => {
  const { world, draw, end } = await chronological(t);
  const count = 2 * POOL_RANGES_MAX;
  world.drawn(batch("INV", count, { documentDate: MONDAY }));
  const odd = Array.from({ length: POOL_RANGES_MAX }, (_, place) => 2 * place + 1);
  world.entry(odd.map((counter) => release({ prefix: "INV", counter, date: MONDAY })));
  t.equal(await draw(TUESDAY, TUESDAY), `N${count + 1} N${count + 2}`);
  await end("release", count + 1);
  t.equal(await draw(TUESDAY), `N${count + 1}`);
});

t.test("numbers that were released below level 16 block and aren't reused", async (t) => {
  const { world, draw, end } = await chronological(t, { profile: "gapless" }, 15);
  await draw(MONDAY, TUESDAY, TUESDAY, WEDNESDAY);
  await end("void", 1);
  await end("release", 2);

  world.level = NEWEST_LEVEL;
  world.configured("INV", { gapPolicy: "reuse" });
  await end("release", 3, 4);
  t.equal(await draw(MONDAY, TUESDAY), "CONFLICT N3", "a number that was released before the upgrade still blocks");
});

t.test("a series remembers 62 dates from level 17, and those that it forgot before stay forgotten", async (t) => {
  const rerun = async (length: number, level: number) => {
    const { world, draw, end } = await chronological(t, { gapPolicy: "reuse" }, level);
    const dates = Array.from({ length }, (_, day) => addDays("2026-09-01", day));
    await draw(...dates);
    world.level = NEWEST_LEVEL;
    await world.restart();
    await end("release", ...dates.map((_, place) => place + 1));
    return draw("2026-08-31");
  };
  t.same([await rerun(62, 17), await rerun(63, 17)], ["N1", "CONFLICT"]);
  t.same([await rerun(8, 16), await rerun(9, 16)], ["N1", "CONFLICT"]);
});
