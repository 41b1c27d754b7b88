import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { listPendingSkips, tryDefinitions } from "../../../src/sequence/public/queries.js";
import { ChangingSequence, PREFIX } from "../draws/changing-sequence.js";
import { LAST_SKIPPING_LEVEL } from "../restores.js";
import { batch, configure, DAY_MS, importing } from "../world.js";

// Worked examples of src/sequence/bounds/carry-over.ts. change-properties.slow.test.ts has its general properties.
// The restores here are those of 0.24.0, whose cluster is then upgraded while it skips. pause.test.ts has today's.

type Action = (sequence: ChangingSequence) => unknown;

const YEARLY = { resetRule: "yearly" } as const;
const NEW_FORM = { template: "RE{YYYY}-{SEQ:4}", ...YEARLY };

/** Runs the first `oldCount` actions at level 15, and the others after an upgrade and a restart. */
async function play(template: string, actions: readonly Action[], oldCount = 0): Promise<ChangingSequence> {
  const sequence = await ChangingSequence.define({ template }, 15);
  for (const action of actions.slice(0, oldCount)) await action(sequence);
  sequence.world.level = NEWEST_LEVEL;
  for (const action of actions.slice(oldCount)) {
    await sequence.world.restart();
    await action(sequence);
  }
  return sequence;
}

const restore: Action = async (sequence) => {
  const { world } = sequence;
  const { level } = world;
  world.level = Math.min(level, LAST_SKIPPING_LEVEL);
  await sequence.restore(100);
  world.level = level;
};
const endSkipping: Action = (sequence) => sequence.endSkipping();
const nextYear: Action = ({ world }) => {
  world.time += 365 * DAY_MS;
};
const drawAt =
  (site: string): Action =>
  (sequence) =>
    sequence.number(site);
const draw = drawAt("HQ");
const resetTo =
  (value: number): Action =>
  (sequence) =>
    sequence.reset(value);
const change =
  (settings: Parameters<ChangingSequence["change"]>[0]): Action =>
  async (sequence) => {
    if (!(await sequence.change(settings))) throw new Error(`rejected: ${JSON.stringify(settings)}`);
  };

t.test("a lost change of format and rule that is redone starts the distance above the reset", async (t) => {
  const next = async (between: readonly Action[], oldCount = 0) =>
    (await play("RE-{SEQ:4}", [resetTo(470), restore, ...between, change(NEW_FORM)], oldCount)).number();
  t.equal(await next([]), "RE2026-0671");
  t.equal(await next([draw]), "RE2026-0672", "also if a client has drawn in the meantime");
  t.equal(await next([restore]), "RE2026-0871", "two distances add up");
  t.equal(await next([endSkipping]), "RE2026-0471", "after the skipping, the reset still counts");
  t.equal(await next([draw, endSkipping]), "RE2026-0001", "until a number beyond it was issued");
  t.equal(await next([], 1), "RE2026-0671", "with a backup from level 15");
  t.equal(await next([], 2), "RE2026-0671", "with a restore at level 15");

  // Level 15 carried the counter after the restore's skip, where today's dry run proposes the reset's 470.
  const changeAsLevel15: Action = async ({ world }) => {
    const command = configure(PREFIX, NEW_FORM);
    const proposed = (await world.found(tryDefinitions, [command]))[0]?.resetCounters;
    const counters = proposed?.counters.map((one) => ({ ...one, counter: 570 })) ?? [];
    world.apply({ ...command, resetCounters: proposed && { ...proposed, counters } });
  };
  const redoneEarlier = await play("RE-{SEQ:4}", [resetTo(470), restore, changeAsLevel15], 3);
  t.equal(redoneEarlier.number(), "RE2026-0671", "with the change redone at level 15");
});

t.test("two lost changes with draws in between continue above those draws when they are redone", async (t) => {
  const [format, rule] = [change({ template: "B/{YYYY}-{SEQ}" }), change(YEARLY)];
  const drawMany: Action = ({ world }) => world.drawn(batch(PREFIX, 500));
  const next = async (actions: readonly Action[]) => (await play("A/{YYYY}-{SEQ}", [drawMany, ...actions])).number();
  for (const [first, second] of [
    [format, rule],
    [rule, format],
  ] as const) {
    t.equal(await next([first, draw, second]), "B/2026-502", "a draw that the restore loses");
    t.equal(await next([restore, first, second]), "B/2026-701");
    t.equal(await next([restore, draw, first, second]), "B/2026-702", "also after a client's retry");
    t.equal(await next([restore, first, second, endSkipping]), "B/2026-601", "and once the skipping has ended");
  }
  t.equal(await next([restore, change({ template: "B/{YYYY}-{SEQ}", ...YEARLY })]), "B/2026-701", "redone as one");
  t.equal(await next([restore, format]), "B/2026-601", "a new format alone doesn't skip again");
  t.equal(await next([restore, format, rule, endSkipping, resetTo(0)]), "B/2026-1", "a reset can go back");
  t.equal(await next([restore, format, rule, draw, endSkipping, nextYear]), "B/2027-1");
});

t.test("a redone change of format keeps the floor of a scope that the backup hadn't used yet", async (t) => {
  const actions = [resetTo(499), draw, change({ scope: "site" }), restore, change({ template: "B/{SITE}-{SEQ}" })];
  t.equal((await play("A/{SITE}-{SEQ}", actions)).number(), "B/HQ-601");
});

t.test("a counter that has skipped skips again if a redone change of format raises it", async (t) => {
  const [old, other] = [{ template: "A{SEQ}" }, { template: "B{SEQ}" }];
  const actions = [resetTo(500), draw, change(other), resetTo(0), draw, restore, change(old)];
  const sequence = await play(old.template, actions);
  t.match(await sequence.world.found(listPendingSkips, {}), { counters: [{ prefix: PREFIX }] });
  t.same([sequence.number(), sequence.number()], ["A602", "A603"]);
});

t.test("after a restore and a redone format change, a reset doesn't let lost numbers repeat", async (t) => {
  const [old, other] = [{ template: "A{SEQ}" }, { template: "B{SEQ}" }];
  const backedUp = [resetTo(500), draw, change(other), resetTo(0), draw];
  const next = async (actions: readonly Action[]) => (await play(old.template, [...backedUp, ...actions])).number();
  const redone = [restore, change(old), resetTo(501)];
  t.equal(await next([change(old)]), "A502", "a draw that the restore loses");
  t.equal(await next(redone), "A602");
  t.equal(await next([...redone, draw]), "A603", "the counter skips only once");
  t.equal(await next([...redone, resetTo(510), endSkipping]), "A511", "and not after the skipping has ended");
});

t.test("after a restore and a redone format change, a partial import doesn't let lost numbers repeat", async (t) => {
  const [old, other] = [{ template: "A{SEQ}" }, { template: "B{SEQ}" }];
  const importFirst: Action = ({ world }) =>
    t.has(world.apply(importing(PREFIX, 502, { expectedVersion: 3 })), { kind: "takenOver" });
  const imported = [resetTo(500), draw, change(other), resetTo(0), restore, change(old), importFirst];
  t.equal((await play(old.template, imported)).number(), "A603");
  t.equal((await play(old.template, [...imported, endSkipping])).number(), "A503", "unless the skipping has ended");
});

t.test("a change that lost draws may have used keeps its floor when it is taken back", async (t) => {
  const waitDays =
    (days: number): Action =>
    ({ world }) => {
      world.time += days * DAY_MS;
    };
  const [bySite, back] = [change({ scope: "site" }), change({ scope: "global" })];
  const start = [draw, change(YEARLY), resetTo(500), draw, waitDays(45), draw];
  const next = async (actions: readonly Action[]) =>
    (await play("{SITE}/{YYYY}-{SEQ:4}", [...start, ...actions])).number();
  t.equal(await next([bySite]), "HQ/2027-0502", "the first draw that a restore loses");
  t.equal(await next([bySite, waitDays(1), restore, back]), "HQ/2027-0602");
  t.equal(
    await next([bySite, waitDays(1), restore, change({ resetRule: "never" }), change(YEARLY), back]),
    "HQ/2027-0602",
  );
  t.equal(await next([restore, waitDays(1), bySite, back]), "HQ/2027-0702", "so does one that may be redone");
  t.equal(await next([bySite, waitDays(1), back]), "HQ/2027-0002", "or without a restore");
});

t.test("a reset without force undoes a change that was taken back during the skipping", async (t) => {
  const [bySite, back] = [change({ scope: "site" }), change({ scope: "global" })];
  const nextYear: Action = ({ world }) => {
    world.time += 365 * DAY_MS;
  };
  const start = [change({ ...YEARLY, maximum: 999 }), bySite, draw, back, resetTo(950), draw, nextYear, draw];
  const sequence = await play("{SITE}/{YYYY}-{SEQ:3}", [...start, restore, bySite, back, endSkipping]);
  t.match(sequence.draw(), { detail: /a restore.*reset the counter to 101 / });
  t.match(sequence.reset(101), { kind: "reset" });
  t.equal(sequence.number(), "HQ/2027-102");
});

t.test("a change from during the skipping can be taken back after it, without force", async (t) => {
  const [bySite, back] = [change({ scope: "site" }), change({ scope: "global" })];
  const start = [change({ ...YEARLY, maximum: 999 }), bySite, draw, back, resetTo(950), draw, nextYear, draw];
  const sequence = await play("{SITE}/{YYYY}-{SEQ:3}", [...start, restore, bySite, endSkipping, back]);
  t.match(sequence.reset(100), { kind: "refused" }, "the restore's skip still holds");
  t.match(sequence.reset(101), { kind: "reset" });
  t.equal(sequence.number(), "HQ/2027-102");
});

t.test("correcting a typo in a format doesn't make the counter jump", async (t) => {
  const [right, typo] = [change({ template: "FA{YYYY}-{SEQ:4}" }), change({ template: "FAA{YYYY}-{SEQ:4}" })];
  const start = [resetTo(4710), change(YEARLY), draw, right, resetTo(0), draw, draw];
  const next = async (actions: readonly Action[], oldCount = 0) =>
    (await play("RE{YYYY}-{SEQ:4}", [...start, ...actions], oldCount)).number();
  t.equal(await next([typo, right]), "FA2026-0003");
  t.equal(await next([typo, draw, right]), "FA2026-0004", "also after a draw with the typo");
  t.equal(await next([typo, right], start.length), "FA2026-0003", "also in a series from level 15");
  t.equal(await next([typo, right, typo, right], start.length + 2), "FA2026-4711", "but a jump at level 15 stays");
  t.equal(await next([typo, right, draw, typo, right], start.length + 3), "FA2026-4712");
});

t.test("a restore's skip isn't carried into a new format, but still counts as issued", async (t) => {
  const template = "A/{SITE}/{YYYY}-{SEQ:4}";
  const start = [change({ scope: "site" }), draw, drawAt("NY"), restore, draw, endSkipping];
  const other = change({ template: "B/{SITE}/{YYYY}-{SEQ:4}" });
  for (const oldCount of [0, start.length, start.length + 1]) {
    const sequence = await play(template, [...start, other, change(YEARLY)], oldCount);
    t.same([sequence.number(), sequence.number("NY")], ["B/HQ/2026-0001", "B/NY/2026-0001"]);
  }
  const skipped = [draw, restore, endSkipping];
  const sequence = await play(template, [...skipped, other, change(YEARLY), draw, change({ template })]);
  t.equal(sequence.number(), "A/HQ/2026-0102", "for the earlier format's floor");
  const { world } = await play(template, skipped);
  t.match(world.refused(configure(PREFIX, { maximum: 100 })), { field: "maximum" }, "and for the maximum");
});
