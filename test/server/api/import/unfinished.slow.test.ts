import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { Command } from "../../../../src/sequence/command.js";
import { listRecords } from "../../../../src/sequence/public/queries.js";
import { STATUS_SERIES_MAX } from "../../../../src/server/api/import/unfinished.js";
import { reset } from "../../../sequence/world.js";
import { stopClock } from "../../../support/clock.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

/**
 * Starts a server with the yearly sequence INV. `send` imports rows such as "2026-1 a": a number and, optionally, its
 * document. The request's `last_numbers` announces list ends. `ends` returns those that no import has reached yet, and
 * `giveUp` withdraws one, so that draws no longer skip past it.
 */
async function startWithInvoices(t: Test, settings: object = {}) {
  // The API dates the numbers of 2027 by the machine's clock, which must be close to the state machine's.
  stopClock(t, Date.UTC(2026, 10, 20));
  const node = await startServerWithKeys(t);
  const { world, callRest } = node;
  world.configured("INV", { template: "{YYYY}-{SEQ}", resetRule: "yearly", ...settings });
  const send = (texts: readonly string[], more: object = {}, key?: string) => {
    const numbers = texts
      .map((text) => text.split(" "))
      .map(([full_number, document_ref]) => ({ full_number, document_ref }));
    return callRest("POST", "/import/INV", { numbers, reason: "old", ...more }, key);
  };
  const giveUp = (number: string, key?: string) =>
    callRest("POST", "/import/INV/give-up", { last_full_number: number, reason: "a typo" }, key);
  const { provenance } = reset("INV", 0);
  const run = (command: Command) => node.backend.propose(command);
  /** Starts skipping as a restore does: each series skips 100 numbers at its next draw. */
  const noteRestore = async () => {
    const { answer } = await node.backend.query(
      listRecords,
      { after: "", limit: 1, newestFirst: true, filter: {} },
      "local",
    );
    const since = Number.parseInt(Object(answer).records[0].messageId, 10) + 1;
    await run({
      kind: "noteRestore",
      provenance,
      predecessors: [],
      skip: { since, distance: 100, lost: [] },
      reason: "lost",
    });
  };
  const endSkipping = () => run({ kind: "endSkipping", provenance, reason: "imported" });
  const ends = async (query = "") => {
    const { body } = await callRest("GET", `/imports${query}`);
    return (body["imports"] as { last_full_number: string }[]).map((end) => end.last_full_number);
  };
  return { ...node, send, giveUp, noteRestore, endSkipping, ends };
}

t.test(
  "lost numbers can be imported after a restore, even if one of their documents has drawn a new number",
  async (t) => {
    const { send, world, noteRestore, endSkipping } = await startWithInvoices(t);
    world.number("INV", { documentRef: "a" });
    await noteRestore();
    t.equal(world.number("INV", { documentRef: "b" }), "2026-102");
    const list = ["2026-1 a", "2026-2 b", "2026-3 c"];
    // A document that drew again after a restore keeps its new number, and its listed number is
    // imported without a document.
    const drawnMeanwhile = {
      drawn_meanwhile: [{ document_ref: "b", listed_number: "2026-2", drawn_number: "2026-102" }],
    };
    t.match((await send(list, { dry_run: true })).body, { ...drawnMeanwhile, taken_over: 2 });
    t.match((await send(list)).body, { ...drawnMeanwhile, taken_over: 2 });
    t.match((await send(list)).body, { ...drawnMeanwhile, taken_over: 0 });
    t.same(
      ["b", "c"].map((documentRef) => world.number("INV", { documentRef })),
      ["2026-102", "2026-3"],
    );
    t.match(await send(["2026-4 a"]), { status: 409 }, "a drew before the restore");
    t.match(await send(["2026-4 c"]), { status: 409 }, "c has an imported number");
    world.number("INV", { documentRef: "d" });
    t.match(await send(["2026-102 d"]), { status: 409 }, "Folio has drawn that number again");
    await endSkipping();
    t.match((await send(["2026-4 d"])).body, { taken_over: 1 }, "a list can come after the skipping has ended");
  },
);

t.test(
  "a document that drew again after a restore is recognized even if its lost number is from another year",
  async (t) => {
    const { send, world, noteRestore } = await startWithInvoices(t);
    await noteRestore();
    world.number("INV", { documentRef: "b" });
    t.match((await send(["2025-1 b", "2025-2 c"])).body, { drawn_meanwhile: [{ drawn_number: "2026-101" }] });
  },
);

t.test("setting a list end writes an audit record, and the resulting gap refers to it", async (t) => {
  const { send, callRest, make } = await startWithInvoices(t);
  await send(["2026-1"]);
  const key = await make("migration", "operator");
  for (const _ of [1, 2]) await send(["2026-1"], { last_numbers: ["2026-9"], reason: "the long list" }, key);
  const records = (await callRest("GET", "/audit/INV?kind=takenOver")).body["records"] as { message_id: string }[];
  t.match(records, [{ count: 1 }, { count: 0, ranges: [], principal: "migration", last_numbers: "2026-9" }]);
  const noted = { principal: "migration", message_id: records[1]?.message_id };
  await callRest("POST", "/next", { prefix: "INV" });
  t.match((await callRest("GET", "/gaps/INV")).body["gaps"], [{ ...noted, reason: /^unfinished import/ }]);
  const reason = `skipped for an import up to 2026-9, noted by migration in ${noted.message_id}`;
  t.match((await callRest("GET", "/periods/INV/report?period=2026")).body["gaps"], [{ reason }]);
  await send(["2026-2", "2026-9"]);
  t.match((await callRest("GET", "/gaps/INV")).body["gaps"], [{ ...noted, count: 6, reason: "the long list" }]);
});

// Level 11 introduced list ends. Level 12 also records who set them, and lets an operator give them up.
t.test("a status shows every year's list end until it is imported, even one from level 11", async (t) => {
  for (const level of [11, NEWEST_LEVEL]) {
    const { send, world, callRest, ends, giveUp } = await startWithInvoices(t);
    world.level = level;
    await send(["2025-1"], { last_numbers: ["2025-500", "2026-7", "2027-4001"] });
    world.level = NEWEST_LEVEL;
    world.number("INV");
    const { body } = await callRest("GET", "/status/INV");
    t.match(body["unfinished_imports"], [
      { period: "2025", last_counter: 500, last_full_number: "2025-500", skipped: false },
      { last_full_number: "2026-7", skipped: true },
      { last_full_number: "2027-4001", skipped: false, noted_by: level === 11 ? /^$/ : /./ },
    ]);
    t.same(await ends("?prefix=INV&period=2025-12"), ["2025-500"]);
    // The draw on 20 November skipped the missing numbers up to 2026-7, so none of them can be dated in December.
    t.same(await ends("?period=2026-12"), [], "the numbers that a draw skipped are older than that draw");
    await send(["2026-7"]);
    for (const number of ["2025-500", "2027-4001"]) t.match(await giveUp(number), { status: 200 });
    t.same(await ends(), []);
    // No row of an unfinished import is left in the state.
    t.same(await world.scan("m1/unfinished/", "m1/unfinished0"), []);
    t.equal(world.number("INV", { documentDate: "2027-01-02" }), "2027-1");
  }
});

t.test("giving up a list end works under a country profile, moves no counter, and is audited", async (t) => {
  const { send, world, callRest, giveUp } = await startWithInvoices(t, { profile: "france", chronological: true });
  await send(["2026-1", "2026-2"], { last_numbers: ["2026-9999999"] });
  t.match(await giveUp("2026-2"), { status: 404, body: { errors: [{ field: "last_full_number" }] } });
  t.match(await callRest("POST", "/import/INV/give-up", { last_full_number: "2026-9999999" }), { status: 400 });
  const { body } = await giveUp("2026-9999999");
  const record = { message_id: body["message_id"], last_numbers: "2026-9999999", reason: "a typo" };
  t.match((await callRest("GET", "/audit/INV?kind=importGivenUp")).body["records"], [record]);
  t.equal(world.number("INV"), "2026-3");
  t.same((await callRest("GET", "/gaps/INV")).body["gaps"], []);
});

t.test("giving up a list end restores the lower one that it replaced", async (t) => {
  for (const level of [11, NEWEST_LEVEL]) {
    const { send, world, giveUp, ends } = await startWithInvoices(t);
    world.level = level;
    await send(["2026-1"], { last_numbers: ["2026-500", "2027-40"] });
    world.level = NEWEST_LEVEL;
    await send(["2026-2"], { last_numbers: ["2026-9999", "2027-9999"] });
    await send(["2026-3"], { last_numbers: ["2026-99999"] });
    for (const typo of ["2026-99999", "2026-9999", "2027-9999"]) t.match(await giveUp(typo), { status: 200 });
    t.same(await ends(), ["2026-500", "2027-40"]);
    t.equal(world.number("INV"), "2026-501", "the previous system has issued the numbers up to 500");
    t.equal(world.number("INV", { documentDate: "2027-01-02" }), "2027-41");
  }
});

t.test("after an unfinished import is given up, a later import's lower last number takes effect", async (t) => {
  const { send, world, giveUp, ends } = await startWithInvoices(t);
  await send(["2026-1"], { last_numbers: ["2026-9999", "2027-9999"] });
  await send(["2026-2"], { last_numbers: ["2026-300", "2027-40"] });
  for (const _ of [1, 2]) await send(["2026-3"], { last_numbers: ["2026-500"] });
  for (const typo of ["2026-9999", "2027-9999"]) t.match(await giveUp(typo), { status: 200 });
  t.same(await ends(), ["2026-500", "2027-40"]);
  t.match(await giveUp("2026-500"), { status: 200 });
  t.equal(world.number("INV"), "2026-301");
  t.equal(world.number("INV", { documentDate: "2027-01-02" }), "2027-41");
});

t.test(
  "a list end that was sent after a higher one still protects its month when the reset rule becomes monthly",
  async (t) => {
    const { send, world, giveUp } = await startWithInvoices(t, { template: "{YYYY}/{MM}-{SEQ}" });
    await send(["2026/01-1"], { last_numbers: ["2026/01-9999"] });
    await send(["2026/01-2"], { last_numbers: ["2026/11-5"] });
    t.match(await giveUp("2026/01-9999"), { status: 200 });
    world.configured("INV", { resetRule: "monthly" });
    // The ledger keeps only the highest announced counter (9999, even once given up) and the latest day. The second
    // list end moved that day into November, so November's new series starts above 9999.
    t.equal(world.number("INV"), "2026/11-10000", "the previous system has issued numbers in November");
  },
);

t.test(
  "after a list end is given up, a status shows the lower one, however many series the sequence has",
  async (t) => {
    const { send, world, callRest, giveUp } = await startWithInvoices(t, {
      template: "{SITE}/{YYYY}-{SEQ}",
      scope: "site",
    });
    for (const end of ["A/2026-9999", "A/2026-500"]) await send(["A/2026-1"], { last_numbers: [end] });
    // A status scans at most STATUS_SERIES_MAX series for list ends. Add enough sites to exceed that.
    await send(Array.from({ length: STATUS_SERIES_MAX }, (_, site) => `B${site}/2026-1`));
    await giveUp("A/2026-9999");
    const { body } = await callRest("GET", "/status/INV?site=A");
    t.match(body["unfinished_imports"], [{ last_full_number: "A/2026-500" }]);
    await send(["A/2026-500"]);
    t.same(await world.scan("m1/unfinished/", "m1/unfinished0"), []);
  },
);

t.test("a series remembers at most ten list ends, and forgets those that an import has reached", async (t) => {
  const { send, world, giveUp, ends } = await startWithInvoices(t);
  for (let end = 10; end <= 20; end++) await send(["2026-1"], { last_numbers: [`2026-${end}`] });
  for (let end = 20; end > 10; end--) t.match(await giveUp(`2026-${end}`), { status: 200 });
  t.same(await ends(), []);
  for (const end of ["2026-2", "2026-9999"]) await send(["2026-1"], { last_numbers: [end] });
  await send(["2026-2"]);
  await giveUp("2026-9999");
  t.same(await ends(), []);
  t.equal(world.number("INV"), "2026-3");
});

t.test(
  "a list end can't be given up once a draw has skipped past it, or after a restore until the skipping ends",
  async (t) => {
    const { send, world, giveUp, noteRestore, endSkipping } = await startWithInvoices(t);
    await send(["2026-1"], { last_numbers: ["2026-9", "2027-5000"] });
    world.number("INV");
    t.match(await giveUp("2026-9"), { status: 409, body: { detail: /already skipped past 2026-9/ } });
    await noteRestore();
    // A draw that the restore lost may have skipped past this list end too.
    t.match(await giveUp("2027-5000"), { status: 409, body: { detail: /a restore lost/ } });
    await endSkipping();
    t.match(await giveUp("2027-5000"), { status: 200 });
  },
);

t.test("giving up a list end needs an operator key that covers the site", async (t) => {
  const { send, giveUp, make } = await startWithInvoices(t, { template: "{SITE}/{YYYY}-{SEQ}", scope: "site" });
  await send(["A/2026-1"], { last_numbers: ["A/2026-9", "B/2026-9"] });
  const [till, shop] = [await make("till", "drawer"), await make("shop", "operator", { sites: ["A"] })];
  t.match(await giveUp("A/2026-9", till), { status: 403 });
  t.match(await giveUp("B/2026-9", shop), { status: 403 });
  t.match(await giveUp("A/2026-9", shop), { status: 200 });
});

t.test("closing a period warns of its unfinished import, and deleting the sequence removes that import", async (t) => {
  const { send, callRest, ends } = await startWithInvoices(t);
  await send(["2025-1"], { last_numbers: ["2025-500"] });
  const close = async (period: string) =>
    (await callRest("POST", "/periods/INV/close", { period, mode: "soft", reason: "audited" })).body["message"];
  t.match(await close("2025"), /list up to 2025-500 is unfinished/);
  t.notMatch(await close("2024"), /unfinished/);
  await callRest("DELETE", "/sequences/INV?force=true&reason=trial");
  t.same(await ends(), []);
  t.match(await callRest("GET", "/imports?prefix=INV"), { status: 404 });
});
