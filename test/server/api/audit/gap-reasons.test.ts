import t, { type Test } from "tap";
import type { DefinitionChange } from "../../../../src/sequence/definition/definition.js";
import { closePeriod, DAY_MS, draw, importing, NOBODY, NOWHERE, reset } from "../../../sequence/world.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

type Listed = Readonly<Record<"first_counter" | "last_counter" | "reason" | "generated_by", unknown>>;

const by = (generatedBy: string, reason: string) => ({ reason, provenance: { ...NOBODY, generatedBy } });
const lines = (gaps: unknown) =>
  (gaps as Listed[]).map((gap) => `${gap.first_counter}-${gap.last_counter} ${gap.reason} ${gap.generated_by}`.trim());

/** Starts a server with the sequence I, on 20 November 2026. */
async function start(t: Test, settings: DefinitionChange = {}) {
  const { world, callRest } = await startServerWithKeys(t);
  world.configured("I", { template: "I-{SEQ}", ...settings });
  const note = { reason: "spoilt", generated_by: "ada" };
  const report = async (period = "2026-11") => (await callRest("GET", `/periods/I/report?period=${period}`)).body;
  const gaps = async () => (await callRest("GET", "/gaps/I")).body["gaps"];
  return {
    world,
    callRest,
    report,
    gaps,
    explain: (fields: object) => callRest("POST", "/audit/I", { ...note, ...fields }),
    explainGap: (fields: object) => callRest("POST", "/gaps/I", { ...note, ...fields }),
    /** Checks that the list of gaps and November's report agree. */
    async shows(expected: readonly string[]) {
      t.same(lines(await gaps()), expected, "the list of gaps");
      t.same(lines((await report())["gaps"]), expected, "the report");
    },
  };
}

t.test("a number that an import left out can be explained, and void names the command for that", async (t) => {
  const { world, callRest, explain, shows, report, gaps } = await start(t);
  for (const counter of [1, 2, 4]) world.apply(importing("I", counter, { reason: "old", documentDate: "2026-11-02" }));
  const skippedAt = new Date(world.time).toISOString();
  const voiding = async (fields: object) =>
    (await callRest("POST", "/void", { prefix: "I", reason: "x", ...fields })).body;
  t.match(await voiding({ full_number: "I-3" }), {
    status: 404,
    detail: /skipped.* folio explain I I-3 --reason TEXT$/,
  });
  t.match(await voiding({ counter: 3 }), { detail: /folio explain I --counter 3 --reason TEXT$/ });
  t.match(await voiding({ counter: 5 }), { detail: /never drawn$/ });

  world.time += 20 * DAY_MS;
  const { body } = await explain({ full_number: "I-3" });
  await shows(["3-3 spoilt ada"]);
  t.match(await gaps(), [{ state: "skipped", since: skippedAt, message_id: body["message_id"] }]);
  t.match(await report(), { skipped: 1, gaps: [{ time: skippedAt }] });
  t.match(((await report())["changes"] as object[]).at(-1), { description: "explanation of the skipped number 3" });
  t.same((await report("2026-12"))["changes"], [], "it belongs to the gap's month, not to the day it was written");
  t.match((await callRest("GET", "/numbers?full_number=I-3")).body, { detail: /skipped \(spoilt\)$/ });
  t.match((await callRest("GET", "/audit/I?kind=explained")).body, {
    records: [{ gap: { first_counter: 3, last_counter: 3 }, epoch: 0, reason: "spoilt" }],
  });
});

t.test("each part of a huge gap shows its newest reason, also after an import into it", async (t) => {
  const { world, explain, explainGap, shows } = await start(t);
  const end = 10 ** 14;
  world.entry([draw("I"), reset("I", end, by("eve", "moved")), draw("I")]);
  await explainGap({ first_counter: 5, reason: "first" });
  await explain({ full_number: "I-3", last_full_number: `I-${end - 1}` });
  await shows(["2-2 moved eve", `3-${end - 1} spoilt ada`, `${end}-${end} moved eve`]);
  t.match(world.apply(importing("I", 10)), { kind: "takenOver" });
  await explainGap({ first_counter: 11, last_counter: end, reason: "lost", generated_by: "bob" });
  await shows(["2-2 moved eve", "3-9 spoilt ada", `11-${end} lost bob`]);
});

t.test("numbers that a draw skipped can be explained", async (t) => {
  const range = (start: number, maximum: number, validUntil = "") => ({ start, maximum, validFrom: "", validUntil });
  await t.test("after a restore", async (t) => {
    const { world, explainGap, shows } = await start(t);
    const skip = { since: world.index + 1, distance: 20, lost: [] };
    world.apply({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, reason: "restored" });
    world.number("I");
    await explainGap({ first_counter: 1, last_counter: 20 });
    await shows(["1-20 spoilt ada"]);
  });
  await t.test("past an unfinished import", async (t) => {
    const { world, callRest, explainGap, shows } = await start(t);
    const numbers = [{ full_number: "I-1", document_date: "2026-11-02" }];
    await callRest("POST", "/import/I", { numbers, last_numbers: ["I-9"], reason: "old" });
    t.equal(world.number("I"), "I-10");
    await explainGap({ first_counter: 2, last_counter: 9 });
    await shows(["2-9 spoilt ada"]);
  });
  await t.test("to the next range, but not those that were never granted", async (t) => {
    const { world, explainGap, shows } = await start(t, { ranges: [range(1, 9, "2026-11-20"), range(21, 29)] });
    world.number("I");
    world.time += DAY_MS;
    t.equal(world.number("I"), "I-21");
    t.match(await explainGap({ first_counter: 15 }), { status: 404 });
    await explainGap({ first_counter: 2, last_counter: 9 });
    await shows(["2-9 spoilt ada"]);
  });
});

t.test("a gap that counts for two months is explained in both reports, even after a hard close", async (t) => {
  const { world, explainGap, report } = await start(t);
  world.entry([draw("I"), reset("I", 5)]);
  world.time += 20 * DAY_MS;
  world.entry([reset("I", 9), closePeriod("I", "2026-11", "hard")]);
  await explainGap({ first_counter: 4, last_counter: 7 });
  const [november, december] = [await report(), await report("2026-12")];
  t.same(lines(november["gaps"]), ["2-3 because", "4-5 spoilt ada"]);
  t.same(lines(december["gaps"]), ["6-7 spoilt ada", "8-9 because"]);
  t.match(november, { skipped: 4, after_close: [{ description: "explanation of the skipped numbers 4 to 7" }] });
});

t.test("an explanation of a gap is rejected unless it names skipped numbers of one series", async (t) => {
  const settings = { template: "{SITE}{YYYY}-{SEQ}", scope: "site", resetRule: "yearly" } as const;
  const { world, callRest, explain, explainGap, gaps } = await start(t, settings);
  for (const site of ["A", "B"]) {
    const scope = { ...NOWHERE, site };
    world.entry([draw("I", { scope }), reset("I", 5, { scope }), draw("I", { scope }), reset("I", 9, { scope })]);
  }
  const before = await gaps();
  const series = { period: "2026", scope_key: "site=A" };
  for (const [response, status, field] of [
    [await explainGap({ first_counter: 2 }), 404, "first_counter"],
    [await explainGap({ ...series, first_counter: 1 }), 404, "first_counter"],
    [await explainGap({ ...series, first_counter: 2, epoch: 1 }), 404, "first_counter"],
    [await explainGap({ ...series, first_counter: 7, last_counter: 10 }), 404, "last_counter"],
    [await explainGap({ ...series, first_counter: 4, last_counter: 3 }), 400, "last_counter"],
    [await explainGap({ ...series, first_counter: 2, last_counter: 9 }), 409, "first_counter"],
    [await explain({ full_number: "A2026-2", last_full_number: "B2026-3" }), 400, "last_full_number"],
    [await explain({ full_number: "A2026-2", message_id: "2-0" }), 404, "full_number"],
    [await explain({ last_full_number: "A2026-3" }), 400, "full_number"],
  ] as const) {
    t.match(response, { status, body: { errors: [{ field }] } }, String(response.body["detail"]));
  }
  t.same(await gaps(), before);
  t.match((await callRest("POST", "/void", { prefix: "I", counter: 2, site: "B", reason: "x" })).body, {
    detail: /folio explain I --counter 2 --period 2026 --site=B --reason TEXT$/,
  });
});

t.test("a gap from before a restart in a new format is explained by its epoch", async (t) => {
  const { world, explain, explainGap, shows } = await start(t);
  world.entry([draw("I"), reset("I", 5), draw("I")]);
  world.configured("I", { template: "J-{SEQ}" });
  world.entry([reset("I", 0), draw("I"), reset("I", 3)]);
  t.match(await explain({ full_number: "I-2" }), { status: 404 }, "an old text doesn't name the new gap");
  await explain({ full_number: "J-2", reason: "new" });
  await explainGap({ first_counter: 2, last_counter: 5, epoch: 0 });
  await shows(["2-5 spoilt ada", "2-2 new ada", "3-3 because"]);
});

t.test("a reset that goes back leaves the rest of a gap with its reason, from level 18", async (t) => {
  for (const [level, rest] of [
    [17, "2-49 typo bob"],
    [18, "2-49 moved eve"],
  ] as const) {
    const { world, shows } = await start(t);
    world.level = level;
    world.entry([draw("I"), reset("I", 499, by("eve", "moved")), reset("I", 49, by("bob", "typo"))]);
    await shows([rest]);
    world.level = 18;
    world.number("I");
    await shows([rest]);
  }
});

t.test("numbers that are skipped a second time lose their explanation", async (t) => {
  const { world, explainGap, shows } = await start(t);
  world.entry([draw("I"), reset("I", 20)]);
  await explainGap({ first_counter: 2, last_counter: 20 });
  world.entry([reset("I", 10), reset("I", 30, by("eve", "again"))]);
  await shows(["2-10 spoilt ada", "11-30 again eve"]);
});

t.test("apply ignores an explanation's gap below level 18", async (t) => {
  const { world, shows } = await start(t);
  world.level = 17;
  world.entry([draw("I"), reset("I", 5)]);
  const gap = { period: "", scopeKey: "", epoch: 0, first: 2, last: 5 };
  world.apply({ kind: "explain", prefix: "I", documentRef: "", gap, ...by("ada", "spoilt") });
  await shows(["2-5 because"]);
});
