import t, { type Test } from "tap";
import type { PeriodReport } from "../../../../src/server/api/periods/report-schema.js";
import {
  batch,
  closePeriod,
  DAY_MS,
  draw,
  importing,
  NOBODY,
  NOWHERE,
  NumberingWorld,
  reserve,
  reset,
  voided,
} from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const frozen = { code: "CONFLICT", detail: /permanently closed.*credit note/ };
const descriptions = (changes: PeriodReport["changes"]) => changes.map(({ description }) => description);

async function startServer(t: Test) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const post = (path: string, payload: object) =>
    call(app, { method: "POST", url: `/api/v1${path}`, payload, headers: ADMIN });
  const report = async (prefix: string, period = "2020-11") =>
    (await call(app, { url: `/api/v1/periods/${prefix}/report?period=${period}` })).body as PeriodReport;
  // Sets the cluster's clock to noon on this day of 2020.
  const setDay = (month: number, day: number) => {
    world.time = Date.UTC(2020, month - 1, day, 12);
  };
  const yearly = (prefix: string) =>
    world.configured(prefix, { template: `${prefix}{YYYY}-{SEQ}`, resetRule: "yearly" });

  return { world, backend, app, post, report, setDay, yearly };
}

t.test("a hard-closed month can't be modified, except to finalize its open reservations", async (t) => {
  const { world, post, report, setDay, yearly } = await startServer(t);
  setDay(11, 20);
  yearly("H");
  world.apply(batch("H", 2));
  world.reset("H", 4);
  world.entry([draw("H"), reserve("H", 300 * DAY_MS)]);
  world.reset("H", 9);
  setDay(12, 2);
  world.apply(closePeriod("H", "2020-11", "hard"));
  const { total, gaps, skipped } = await report("H");
  const skips = (all: typeof gaps) => all.filter(({ state }) => state === "skipped");
  const number = { prefix: "H", full_number: "H2020-1", reason: "wrong" };
  t.match((await post("/void", number)).body, frozen);
  t.match((await post("/release", number)).body, frozen);
  t.match((await post("/dates/H", { ...number, prefix: undefined, document_date: "2020-12-01" })).body, frozen);
  t.match((await post("/periods/H/close", { period: "2020-11", mode: "open", reason: "late" })).body, frozen);
  const provenance = { ...NOBODY, isAdministrator: true };
  for (const command of [
    reset("H", 0, { force: true }),
    reset("H", 0),
    reset("H", 7),
    importing("H", 3, { count: 2, provenance }),
    voided("H", 1, { period: "2020" }),
    draw("H", { documentDate: "2020-11-30", provenance }),
    { kind: "delete", prefix: "H", reason: "start over", force: true, provenance } as const,
  ]) {
    t.match(world.apply(command), frozen, JSON.stringify(command));
  }
  world.reset("H", 500);
  world.reset("H", 9);
  t.equal(world.number("H"), "H2020-10", "a mistaken reset in the open month can be undone");
  t.equal((await post("/void", { ...number, full_number: "H2020-10" })).status, 200);
  t.equal((await post("/confirm", { prefix: "H", full_number: "H2020-6" })).status, 200);
  world.configured("H", { timeZone: "Etc/GMT-14", zoneTransitions: [{ from: 0, offsetSeconds: 50_400 }], step: 2 });
  const after = await report("H");
  t.same([after.total, after.gaps, after.skipped], [total, skips(gaps), skipped]);
  t.same(descriptions(after.after_close), ["H2020-6 confirmed (its reservation was open at the close)"]);
});

t.test(
  "the report for a soft-closed period lists every change made after closing, including changes to gaps",
  async (t) => {
    const { world, post, report, setDay, yearly } = await startServer(t);
    setDay(11, 20);
    yearly("S");
    world.apply(draw("S", { documentRef: "order-1" }));
    world.reset("S", 4);
    world.apply(draw("S"));
    setDay(12, 2);
    world.apply({ kind: "explain", prefix: "S", documentRef: "order-1", reason: "printed twice", provenance: NOBODY });
    world.entry([closePeriod("S", "2020-11", "soft"), importing("S", 3, { count: 2 })]);
    await post("/void", { prefix: "S", full_number: "S2020-5", reason: "wrong" });
    const found = await report("S");
    t.same(descriptions(found.after_close), ["S2020-3 to S2020-4 imported", "S2020-5 voided"]);
    t.same(descriptions(found.changes).at(-1), "explanation for order-1");
    t.same(descriptions((await report("S", "2020-12")).changes), []);
  },
);

t.test("hard-closing a period that hasn't ended yet only locks dates up to the day of closing", async (t) => {
  const { world, post, report, setDay, yearly } = await startServer(t);
  setDay(12, 25);
  yearly("T");
  const close = async (mode: string, period = "2020-12") =>
    (await post("/periods/T/close", { period, mode, reason: "typo" })).body;
  t.match(await close("hard"), { message: /^2020-12-01 to 2020-12-25: .*can be reopened/ });
  t.match(await report("T", "2020-12"), { mode: "soft", hard_until: "2020-12-25" });
  t.match(await close("open"), { first_day: "2020-12-26", last_day: "2020-12-31" });
  t.match(await close("open"), frozen);
  t.match(world.apply(draw("T")), frozen);
  t.equal(world.number("T", { documentDate: "2020-12-26" }), "T2020-1");
  world.reset("T", 5);
  t.has([await report("T", "2020-12-25"), await report("T", "2020-12-26")], [{ skipped: 0 }, { skipped: 4 }]);
  t.match(await close("hard", "2021-01"), { mode: "soft" });
});

t.test("a closed fiscal year keeps its dates when the fiscal year settings change", async (t) => {
  const { world, post, report, setDay } = await startServer(t);
  setDay(3, 10);
  world.configured("F", { template: "F{FY}-{SEQ}", resetRule: "yearly", fiscalYearStart: 4 });
  world.apply(draw("F"));
  setDay(5, 1);
  await post("/periods/F/close", { period: "2020", mode: "soft", reason: "year end" });
  world.configured("F", { template: "F{FY}/{SEQ}", fiscalYearStart: 1 });
  const days = { first_day: "2019-04-01", last_day: "2020-03-31" };
  t.has(await report("F", "2020"), { ...days, mode: "soft", total: 1 });
  t.has((await post("/periods/F/close", { period: "2020", mode: "hard", reason: "audited" })).body, days);
  t.has(await report("F", "2021"), { first_day: "2021-01-01", mode: "open" });
});

t.test(
  "a period report explains counter jumps caused by a scope change, and gaps that belong to other months",
  async (t) => {
    const { world, report, setDay, yearly } = await startServer(t);
    setDay(11, 20);
    world.configured("J", { template: "{TYPE}-{SEQ:4}", scope: "document_type" });
    const invoice = draw("J", { scope: { ...NOWHERE, documentType: "A" } });
    world.apply(invoice);
    world.configured("J", { scope: "global" });
    world.entry([invoice, invoice, invoice]);
    world.configured("J", { scope: "document_type" });
    world.apply(invoice);
    t.match((await report("J")).jumps, [
      { first_full_number: "A-0002", last_full_number: "A-0004", reason: /other settings/ },
      { scope_key: "", first_counter: 1, last_counter: 1, reason: /began above/ },
    ]);
    yearly("K");
    world.apply(draw("K"));
    setDay(12, 2);
    world.reset("K", 50);
    t.has(await report("K", "2020-12"), {
      gaps: [{ first_full_number: "K2020-2", count: 49 }],
      previous_open_month: "2020-11",
    });
    world.apply(draw("K", { documentDate: "2020-11-30" }));
    t.has(await report("K"), {
      skipped: 0,
      other_periods: [{ count: 49, state: "skipped", first_date: "2020-12-02" }],
    });
  },
);

t.test("a document date can be corrected via REST, the client and the CLI", async (t) => {
  const { world, backend, app, post, report, setDay, yearly } = await startServer(t);
  setDay(12, 2);
  yearly("D");
  world.entry([draw("D", { documentRef: "order-1" }), draw("D"), reserve("D", DAY_MS)]);
  const correct = async (document_date: string, full_number = "D2020-1") =>
    (await post("/dates/D", { full_number, document_date, reason: "on paper", generated_by: "maria" })).body;
  t.has(await correct("2020-11-30"), { old_document_date: "2020-12-02", changed: true });
  t.has(await correct("2020-11-30"), { changed: false });
  t.has(await report("D"), {
    total: 1,
    changes: [{ generated_by: "maria", description: "date of D2020-1 corrected from 2020-12-02 to 2020-11-30" }],
  });
  t.has(await report("D", "2020-12"), { total: 2 });
  t.has((await call(app, { url: "/api/v1/numbers?full_number=D2020-1" })).body["numbers"], [
    { state: "issued", document_date: "2020-11-30" },
  ]);
  t.match(await correct("2019-12-31"), { status: 409, detail: /must be in 2020/ });
  t.match(await correct("2020-11-31"), { status: 400 });
  t.match(await correct("2020-11-30", "D2020-3"), { status: 409, detail: /is reserved/ });
  t.match(await correct("2020-11-30", "D2020-9"), { status: 404 });
  t.equal((await call(app, { method: "POST", url: "/api/v1/dates/D", payload: {} })).status, 401);

  const client = openClient(t, {
    addresses: [(await startGrpcTestServer(t, { backend })).address],
    apiKey: "admin-key",
  });
  t.has(await client.correctDate("D", "2020-10-05", { documentRef: "order-1", reason: "again" }), {
    fullNumber: "D2020-1",
    oldDocumentDate: "2020-11-30",
  });
  const server = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const typed = await folio(
    `correct-date D D2020-2 2020-12-01 --reason paper --api-key admin-key -o table --server ${server}`,
  );
  t.equal(typed.stdout, "D2020-2 is now dated 2020-12-01 instead of 2020-12-02.\n");

  world.apply(closePeriod("D", "2020-10", "soft"));
  t.match(
    [await correct("2020-12-01"), await correct("2020-10-01", "D2020-2")],
    [{ detail: /Reopen/ }, { detail: /Reopen/ }],
  );
  world.apply(closePeriod("D", "2020-10", "hard"));
  t.match(
    world.apply(voided("D", 1, { period: "2020", date: "2020-12-02" })),
    frozen,
    "a void with the date from before the correction is rejected",
  );
  t.equal(world.number("D", { documentRef: "order-1" }), "D2020-1");
});

t.test(
  "changing the reset rule warns that counters won't start at 1, and each year's report lists its jump",
  async (t) => {
    const { world, post, report, setDay } = await startServer(t);
    setDay(12, 30);
    world.configured("INV", { template: "{PREFIX}{YY}-{SEQ:4}", timeZone: "Etc/UTC" });
    world.apply(batch("INV", 3));
    world.time = Date.UTC(2021, 0, 2);
    t.equal(world.number("INV"), "INV21-0004");
    const warning = /counters of INV up to and including 2021 won't start at 1: they continue above 4/;
    const yearly = { prefix: "INV", reset_rule: "yearly" };
    t.match((await post("/sequences/plan", { sequences: [yearly] })).body, { sequences: [{ warning }] });
    t.match((await post("/config/INV", { reset_rule: "yearly" })).body, { warning, message: warning });
    t.notMatch((await post("/config/INV", { reset_rule: "yearly" })).body, { message: warning }, "it warns once");
    t.same([world.number("INV", { documentDate: "2020-12-31" }), world.number("INV")], ["INV20-0005", "INV21-0005"]);
    world.time = Date.UTC(2022, 0, 2);
    world.reset("INV", 7);
    t.equal(world.number("INV"), "INV22-0008");
    const jumps = async (year: string) =>
      (await report("INV", year)).jumps.map((jump) => `${jump.first_full_number} to ${jump.last_full_number}`);
    t.same(await jumps("2020"), ["INV20-0004 to INV20-0004"]);
    t.same(await jumps("2021"), ["INV21-0001 to INV21-0003"]);
    t.same(await jumps("2022"), [], "what a reset skipped is a gap");
  },
);
