import t from "tap";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { previewNumbers, readStatus } from "../../../src/sequence/public/queries.js";
import { batch, confirm, DAY_MS, draw, importing, NOBODY, NOWHERE, NumberingWorld, reserve } from "../world.js";

const DECEMBER = { documentDate: "2026-12-30" };
const GUARDED = { code: "CONFLICT", field: "documentDate", detail: /previous system may have issued numbers in/ };
const MONTHLY = { template: "RE{YYYY}{MM}-{SEQ}", resetRule: "monthly" } as const;

/** The yearly sequence RE, on 10 January 2027. */
function january(change: DefinitionChange = {}): NumberingWorld {
  const world = new NumberingWorld();
  world.time = Date.UTC(2027, 0, 10, 8);
  world.configured("RE", { template: "RE{YYYY}-{SEQ:4}", resetRule: "yearly", ...change });
  return world;
}

/** Starts the pause that follows a restore. */
function pause(world: NumberingWorld): void {
  const skip = { since: world.index + 1, distance: 100, lost: [] };
  world.apply({ kind: "pauseSequence", provenance: NOBODY, prefix: "RE", counters: [] });
  world.apply({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, pauses: true, reason: "disaster" });
}

function resume(world: NumberingWorld): void {
  world.apply({ kind: "resumeSequence", provenance: NOBODY, prefix: "RE", isComplete: true, reason: "imported" });
}

t.test("after a first import or reset in 2027, nothing draws for 2026 until that counter is opened", async (t) => {
  for (const begin of [
    (world: NumberingWorld) => world.reset("RE", 31),
    (world: NumberingWorld) => world.apply(importing("RE", 1, { count: 31 })),
  ]) {
    const world = january();
    begin(world);
    t.equal(world.number("RE"), "RE2027-0032");
    await world.restart();
    for (const command of [draw("RE", DECEMBER), batch("RE", 2, DECEMBER), reserve("RE", 1000, DECEMBER)])
      t.match(world.refused(command), GUARDED);
    const date = { year: 2026, month: 12, day: 30 };
    const preview = await world.found(previewNumbers, { prefix: "RE", scope: NOWHERE, count: 1, date });
    t.match(preview, { fullNumbers: { length: 0 }, refusal: { code: "CONFLICT" } });
    t.equal(world.number("RE", { documentDate: "2028-01-02" }), "RE2028-0001");
    world.reset("RE", 4710, { period: "2026" });
    t.equal(world.number("RE", DECEMBER), "RE2026-4711");
  }
});

t.test("a sequence whose first numbers came at level 17, or from a draw, opens earlier years", async (t) => {
  const older = january();
  older.level = 17;
  older.apply(importing("RE", 1));
  older.level = 18;
  older.apply(importing("RE", 2));
  t.equal(older.number("RE", DECEMBER), "RE2026-0001");
  const drawn = january();
  drawn.number("RE");
  drawn.reset("RE", 31);
  t.equal(drawn.number("RE", DECEMBER), "RE2026-0001");
});

t.test("a reset to 0 opens an earlier counter, but doesn't count as a sequence's first numbers", async (t) => {
  const fresh = january();
  fresh.reset("RE", 0);
  t.equal(fresh.number("RE", DECEMBER), "RE2026-0001");
  const world = january();
  world.reset("RE", 0);
  world.reset("RE", 31);
  t.match(world.refused(draw("RE", DECEMBER)), GUARDED);
  world.reset("RE", 0, { period: "2026" });
  t.equal(world.number("RE", DECEMBER), "RE2026-0001");
});

t.test("opening an earlier counter opens no other site, and no month in between", async (t) => {
  const world = january({ ...MONTHLY, template: "{SITE}/{YYYY}{MM}-{SEQ}", scope: "site" });
  const at = (site: string) => ({ scope: { ...NOWHERE, site } });
  world.reset("RE", 31, at("B"));
  world.reset("RE", 70, { ...at("B"), period: "2026-10" });
  t.equal(world.number("RE", { ...at("B"), documentDate: "2026-10-30" }), "B/202610-71");
  t.match(world.refused(draw("RE", { ...at("P"), documentDate: "2026-10-30" })), GUARDED);
  t.match(world.refused(draw("RE", { ...at("B"), ...DECEMBER })), GUARDED);
  t.equal(world.number("RE", at("P")), "P/202701-1");
});

t.test("a tenant's first import only guards that tenant's earlier years", async (t) => {
  const world = january({ perTenant: true });
  world.apply(importing("acme:RE", 31));
  t.match(world.refused(draw("acme:RE", DECEMBER)), GUARDED);
  t.equal(world.number("initech:RE", DECEMBER), "RE2026-0001");
});

t.test("the guard of earlier periods follows fiscal years and a change of the reset rule", async (t) => {
  const fiscal = january({ template: "RE{FY}-{SEQ}", fiscalYearStart: 4 });
  fiscal.reset("RE", 31);
  t.equal(fiscal.number("RE", { documentDate: "2026-04-01" }), "RE2027-32");
  t.match(fiscal.refused(draw("RE", { documentDate: "2026-03-31" })), GUARDED);
  for (const [from, to] of [
    ["never", "yearly"],
    ["yearly", "monthly"],
    ["monthly", "yearly"],
  ] as const) {
    const world = january({ ...MONTHLY, resetRule: from });
    world.apply(importing("RE", 31));
    world.configured("RE", { resetRule: to });
    t.match(world.refused(draw("RE", DECEMBER)), GUARDED, `${from} to ${to}`);
    t.equal(world.number("RE"), "RE202701-32");
  }
  const endless = january({ resetRule: "never" });
  endless.reset("RE", 31);
  t.equal(endless.number("RE", DECEMBER), "RE2026-0032");
});

t.test("a first reset in a future period blocks today's draws, until today's counter is opened once", async (t) => {
  const world = january(MONTHLY);
  const ticket = world.apply(reserve("RE", DAY_MS, { late: true }));
  world.reset("RE", 31, { period: "2072-01" });
  t.match(await world.found(readStatus, { prefix: "RE", scope: NOWHERE }), { refusal: { detail: GUARDED.detail } });
  t.match(world.refused(reserve("RE", DAY_MS, { late: true })), GUARDED);
  const reservation = "messageId" in ticket ? ticket.messageId : "";
  t.match(world.refused(confirm({ prefix: "RE", reservation })), { code: "CONFLICT", detail: GUARDED.detail });
  world.reset("RE", 31);
  t.equal(world.number("RE", { documentDate: "2027-02-01" }), "RE202702-1");
  t.match(world.refused(draw("RE", DECEMBER)), GUARDED);
});

t.test("a draw for an earlier year skips past the end of that year's unfinished import", async (t) => {
  const world = january();
  world.apply(importing("RE", 1, { ends: [{ counter: 4710, scope: NOWHERE, ...DECEMBER }] }));
  t.equal(world.number("RE", DECEMBER), "RE2026-4711");
});

t.test("a sequence that is deleted and created again has no guard of earlier periods", async (t) => {
  const world = january();
  world.reset("RE", 31);
  world.apply({ kind: "delete", provenance: NOBODY, prefix: "RE", force: false, reason: "a mistake" });
  world.configured("RE", { template: "RE{YYYY}-{SEQ:4}", resetRule: "yearly" });
  t.equal(world.number("RE", DECEMBER), "RE2026-0001");
});

t.test("a restore's resets and imports don't count as a sequence's first numbers", async (t) => {
  const world = january();
  world.reset("RE", 100, { mayBeIssued: true });
  pause(world);
  t.match(world.apply(importing("RE", 1)), { kind: "takenOver" });
  resume(world);
  t.equal(world.number("RE", DECEMBER), "RE2026-0001");
});

t.test("a guarded sequence draws in an earlier year whose lost numbers a restore has imported", async (t) => {
  const world = january();
  world.reset("RE", 31);
  pause(world);
  world.apply(importing("RE", 4711, DECEMBER));
  resume(world);
  t.equal(world.number("RE", DECEMBER), "RE2026-4712");
  t.match(world.refused(draw("RE", { documentDate: "2025-12-30" })), GUARDED);
});
