import { Metadata } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { ResetCounterRequest } from "../../../../src/generated/sequentialid/sequential_id.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import { ExportCheck } from "../../../../src/tools/verify/export.js";
import { NumberingWorld, reset as resetCommand } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { responseOf, startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const [YEARLY, MONTHLY] = [{ reset_rule: "yearly" }, { reset_rule: "monthly" }];
const FORMAT = { format_template: "{PREFIX}/{SITE}/{YYYY}{MM}-{SEQ:4}" };

async function start(t: Test, level?: number) {
  const world = new NumberingWorld();
  world.level = level ?? world.level;
  const domain = await domainBackend(t, world);
  const beforeProposal: (() => unknown)[] = [];
  const backend: Backend = {
    ...domain,
    propose: (command) => {
      beforeProposal.shift()?.();
      return domain.propose(command);
    },
  };
  const { app } = await startTestServer(t, { backend });
  const post = async (url: string, payload: object) =>
    (await call(app, { method: "POST", url: `/api/v1${url}`, headers: ADMIN, payload })).body;
  const define = async (prefix: string, settings: object = {}) => {
    const set = (change: object) => post(`/config/${prefix}`, change);
    await set({ ...FORMAT, ...settings });
    return {
      set,
      reset: (value: number, more = {}) =>
        post("/reset", { prefix, new_value: value, reason: "old", site: "HQ", ...more }),
      next: async (more = {}) => (await post("/next", { prefix, site: "HQ", ...more }))["counter"],
    };
  };
  return { world, backend, app, post, define, beforeProposal };
}

t.test("a change of the reset rule or scope continues from a reset", async (t) => {
  const { world, app, post, define, beforeProposal } = await start(t);
  const changes = [YEARLY, { scope: "site" }, { ...YEARLY, format_template: "RE{YYYY}-{SEQ:4}" }];
  for (const [index, change] of changes.entries()) {
    const { set, reset, next } = await define(`R${index}`);
    await reset(4710);
    const plan = await post("/sequences/plan", { sequences: [{ prefix: `R${index}`, ...change }] });
    t.match(plan, { sequences: [{ next_full_numbers: [/4711$/, /4712$/, /4713$/], warning: /stands at 4710/ }] });
    t.match(await set(change), { notice: /stands at 4710, so new counters .*continue from there/ });
    t.equal(await next(), 4711);
    t.equal(await next({ document_date: "2027-01-01" }), "scope" in change ? 4712 : 1);
  }

  await t.test("also through a second change, and after a backdated draw", async (t) => {
    const { set, reset, next } = await define("TWICE");
    await reset(4710);
    await next({ document_date: "2025-12-31" });
    await set(YEARLY);
    await set(MONTHLY);
    t.equal(await next(), 4712);
  });

  await t.test("also if the same change lowers a start that was above the counter", async (t) => {
    const { set, reset, next } = await define("START", { start: 4711 });
    await reset(4710);
    await set({ ...YEARLY, start: 1 });
    t.same([await next(), await next({ document_date: "2027-01-01" })], [4711, 1]);
  });

  await t.test("a reset can be undone without force, before or after the change", async (t) => {
    for (const isBefore of [true, false]) {
      const { set, reset, next } = await define(`UNDO${isBefore}`);
      await reset(47_100);
      if (!isBefore) await set(YEARLY);
      t.has(await reset(0), { success: true });
      await set(MONTHLY);
      t.equal(await next(), 1);
    }
  });

  await t.test("a new counter's first reset can be undone with its old_value", async (t) => {
    for (const newValue of [0, 47_100]) {
      const { set, reset, next } = await define(`TYPO${newValue}`);
      await reset(4710);
      await set(YEARLY);
      const typo = await reset(newValue, { reset_key: "typo" });
      t.match(typo, { old_value: 4710, message: `moved from 4710 to ${newValue}` });
      t.same(await reset(newValue, { reset_key: "typo" }), typo, "a resend gets the same result");
      t.has(await reset(Number(typo["old_value"])), { old_value: newValue });
      t.equal(await next(), 4711);
    }
  });

  await t.test("after the change, a reset's old_value equals the status's current_counter", async (t) => {
    for (const hasDrawn of [false, true]) {
      const prefix = `STEP${hasDrawn}`;
      const { set, reset, next } = await define(prefix, { ...YEARLY, step: 10 });
      if (hasDrawn) await next();
      await set({ reset_rule: "never" });
      await reset(4715);
      await set(YEARLY);
      const status = await call(app, { url: `/api/v1/status/${prefix}?site=HQ`, headers: ADMIN });
      t.has(status.body, { current_counter: 4711, next_counter: 4721 });
      t.match(await reset(5001), { old_value: 4711, message: "the numbers after 4711 up to 5001" });
      await reset(4711);
      t.equal(await next(), 4721);
    }
  });

  await t.test("undoing a reset and then lowering the step issues no skipped number", async (t) => {
    const { set, reset, next } = await define("ROUNDED");
    await reset(4715);
    await set({ ...YEARLY, step: 10 });
    await reset(Number((await reset(9000))["old_value"]));
    await set({ step: 1 });
    t.equal(await next(), 4716);
  });

  await t.test("a reset after the change succeeds even if the step is the largest safe integer", async (t) => {
    const { set, reset } = await define("HUGE", { start: 0 });
    await reset(4);
    await set({ ...YEARLY, step: Number.MAX_SAFE_INTEGER });
    t.has(await reset(50), { success: true, old_value: 0 });
  });

  await t.test("a change that is taken back moves no counter", async (t) => {
    const { set, reset, next } = await define("BACK", { scope: "site" });
    await reset(4710);
    await set({ scope: "global" });
    await set({ scope: "site" });
    t.same([await next(), await next({ site: "NY" })], [4711, 1]);
  });

  await t.test("a new format starts over once numbers were drawn beyond the reset", async (t) => {
    const { set, reset, next } = await define("NEW");
    await reset(4710);
    await set(YEARLY);
    await next();
    await set({ ...MONTHLY, format_template: "N{YYYY}{MM}-{SEQ:4}" });
    t.equal(await next(), 1);
  });

  await t.test("skipped numbers can still be imported, and the export verifies", async (t) => {
    const { set, reset, next } = await define("LIST");
    await reset(4710);
    await set(YEARLY);
    t.has(await post("/import/LIST", { numbers: [{ full_number: "LIST/HQ/202611-0001" }], reason: "old" }), {
      taken_over: 1,
    });
    t.equal(await next(), 4711);
    const check = new ExportCheck([], false);
    const { body } = await app.inject({ url: "/api/v1/export/LIST", headers: ADMIN });
    for (const line of body.trimEnd().split("\n")) check.read(line);
    t.match(check.end(), { faults: [], accounts: [{ missing: [] }, { missing: [] }] });
    const part = new ExportCheck([], true);
    for (const line of body.trimEnd().split("\n").slice(-2)) part.read(line);
    t.match(part.end(), { faults: [], accounts: [{ missing: [] }] }, "so does a part that begins after the reset");
  });

  await t.test("a reset that overtakes the change counts", async (t) => {
    const { set, next } = await define("RACE");
    beforeProposal.push(() => world.apply(resetCommand("RACE", 4710)));
    t.has(await set(YEARLY), YEARLY);
    t.equal(await next(), 4711);
  });

  await t.test("resets in more periods than a ledger keeps apart all count", async (t) => {
    const { set, reset, next } = await define("MANY", MONTHLY);
    const months = Array.from({ length: 40 }, (_, at) => new Date(Date.UTC(2023, at)).toISOString().slice(0, 7));
    for (const period of months) await reset(100, { period });
    await set({ scope: "site" });
    const counters = await Promise.all(months.map((month) => next({ document_date: `${month}-15` })));
    t.same([...new Set(counters), await next()], [101, 1]);
  });
});

t.test("a change that moves the next number says so, and so does its dry run", async (t) => {
  const { post, define } = await start(t);
  const other = { format_template: "N{SITE}/{YYYY}-{SEQ:4}" };
  const cases = [
    { change: { step: 5 }, moved: "from M0/SITE/202611-0004 to M0/SITE/202611-0008" },
    { change: { ...other, ...YEARLY }, moved: "from M1/SITE/202611-0004 to NSITE/2026-0001" },
    { settings: { scope: "site" }, change: YEARLY, moved: "from M2/NY/202611-0002 to M2/NY/202611-0003" },
    {
      change: {
        ranges: [
          { start: 1, maximum: 3 },
          { start: 50, maximum: 60 },
        ],
      },
      moved: "to M3/SITE/202611-0050",
    },
    { change: { format_template: "O{SEQ:4}" } },
    { change: YEARLY },
  ];
  for (const [index, { settings, change, moved }] of cases.entries()) {
    const prefix = `M${index}`;
    const { set, next } = await define(prefix, settings);
    for (const site of ["HQ", "HQ", "NY"]) await next({ site });
    const { sequences } = await post("/sequences/plan", { sequences: [{ prefix, ...change }] });
    const done = await set(change);
    t.equal(done["version"], 2);
    for (const text of [Object(sequences)[0].warning, done["notice"]]) {
      if (moved === undefined) t.notMatch(text ?? "", "moves the next number");
      else t.match(text, new RegExp(`moves the next number of ${prefix} .*${moved}`));
    }
  }
});

t.test(
  "if a carried counter is beyond the new ranges, the change and the draw name the reset that helps",
  async (t) => {
    const { post, define } = await start(t);
    const { set, reset, next } = await define("R", YEARLY);
    await reset(9998);
    const advice = /no numbers left above 9998.*reset the counter to 0/;
    const change = { format_template: "G{SEQ:4}", reset_rule: "never", ranges: [{ start: 1, maximum: 5000 }] };
    t.match(await set(change), { notice: advice });
    t.match(await post("/next", { prefix: "R" }), { code: "EXHAUSTED", detail: advice });
    await reset(0);
    t.equal(await next(), 1);
  },
);

t.test("a reset's exact_old_value undoes it, also if the step is lowered afterwards", async (t) => {
  const { define } = await start(t);
  const { set, reset, next } = await define("R");
  await reset(4715);
  await set({ ...YEARLY, step: 10 });
  const typo = await reset(0, { reset_key: "typo" });
  t.match(typo, { old_value: 4711, exact_old_value: 4715, message: "from 4711 (exactly 4715) to 0" });
  t.same(await reset(0, { reset_key: "typo" }), typo);
  t.notOk("exact_old_value" in (await reset(4715)));
  await set({ step: 1 });
  t.equal(await next(), 4716);
});

t.test("the advice for an import after an early draw works with the profile gapless", async (t) => {
  const { post, define } = await start(t);
  const { set, reset, next } = await define("Q", {
    format_template: "Q-{SEQ}",
    profile: "gapless",
    chronological: true,
  });
  const list = () => post("/import/Q", { numbers: [{ full_number: "Q-2" }, { full_number: "Q-3" }], reason: "old" });
  await next();
  t.match(await list(), {
    detail: /reset the counter to the list's last number.*remove the profile until the import is done/,
  });
  t.match(await reset(3), { detail: "allows no gaps" });
  await set({ profile: "" });
  await reset(3);
  t.has(await list(), { taken_over: 2 });
  t.has(await set({ profile: "gapless" }), { profile: "gapless" });
  t.equal(await next(), 4);
});

t.test("a reset with a key takes effect once", async (t) => {
  const { world, backend, app, define } = await start(t);
  const { set, reset, next } = await define("A");
  await next();
  const keyed = { reset_key: "k", force: true, expected_version: 1 };
  t.has(await reset(0, { reset_key: "k" }), { code: "CONFLICT" }, "a rejection doesn't use the key up");
  const first = await reset(0, keyed);
  t.equal(await next(), 1);
  await reset(0, { force: true });
  await next();
  await set({ description: "another version" });
  await world.restart();
  t.strictSame(await reset(0, keyed), first);

  const { client } = await startGrpcTestServer(t, { backend });
  const metadata = new Metadata();
  metadata.set("x-api-key", "admin-key");
  const request = ResetCounterRequest.fromPartial({
    prefix: "A",
    reason: "old",
    force: true,
    resetKey: "k",
    scope: { site: "HQ" },
  });
  t.has(await responseOf((done) => client.resetCounter(request, metadata, done)), { message: first["message"] });
  t.equal(await next(), 2);
  t.match(await reset(9, keyed), { code: "IDEMPOTENCY_MISMATCH", errors: [{ field: "reset_key" }] });
  const { body } = await call(app, { url: "/api/v1/audit/A?kind=reset", headers: ADMIN });
  t.match(body, { records: [{ request_id: first["reset_id"] }, { kind: "reset" }] });

  await call(app, { method: "DELETE", url: "/api/v1/sequences/A?force=true&reason=test", headers: ADMIN });
  await set(FORMAT);
  await reset(9, { reset_key: "k" });
  t.equal(await next(), 10, "a deleted sequence's keys are free again");
});

t.test(
  "a reset from level 14 is carried over by a change after the upgrade, but wasn't by one before it",
  async (t) => {
    const { world, define } = await start(t, 14);
    const [early, late] = [await define("EARLY"), await define("LATE")];
    for (const { reset } of [early, late]) await reset(4710);
    world.configured("EARLY", { resetRule: "yearly" });
    world.level = NEWEST_LEVEL;
    await late.set(YEARLY);
    t.same([await early.next(), await late.next()], [1, 4711]);
  },
);
