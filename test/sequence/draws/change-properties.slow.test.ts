import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { isRestorable } from "../../../src/sequence/machine/restore/pause-sequences.js";
import { LAST_SKIPPING_LEVEL } from "../restores.js";
import { counters, DAY_MS, importing } from "../world.js";
import { ChangingSequence, PREFIX, scopeOf } from "./changing-sequence.js";

// Properties of changes of a definition. Each plays a random life, and then compares two runs of the real code from
// there, so it needs no reference model. Each must also find a counterexample at level 15, whose rules break it.
// The last two keep numbers tidy. They only hold once the skipping has ended, because never repeating a number wins.

const RUNS = Number(process.env["FOLIO_LIVES"] ?? 60);
const RUNS_AT_LEVEL_15_MAX = 2000;

const pick = fc.constantFrom;
/** All of them fit every rule and scope. */
const TEMPLATES = ["A", "B", "C", "D"].map((name) => `${name}/{SITE}/{YYYY}{MM}-{SEQ:4}`);
const formats = pick(...TEMPLATES).map((template) => ({ template }));
const rules = pick<DefinitionChange>(
  ...(["never", "yearly", "monthly"] as const).map((resetRule) => ({ resetRule })),
  { scope: "site" },
  { scope: "global" },
  { resetRule: "yearly", scope: "site" },
  { fiscalYearStart: 4 },
);
const changes = fc.oneof(
  formats,
  rules,
  fc.tuple(formats, rules).map(([format, rule]) => ({ ...format, ...rule })),
);
const site = pick("HQ", "NY");
const draws = fc.record({ does: pick("draw" as const), site, date: pick("", "", "", "2025-12-31", "2027-01-01") });

const step = fc.oneof(
  { weight: 7, arbitrary: draws },
  { weight: 6, arbitrary: fc.record({ does: pick("reset" as const), site, value: pick(0, 0, 5, 470, 4710) }) },
  { weight: 7, arbitrary: fc.record({ does: pick("change" as const), change: changes }) },
  { weight: 1, arbitrary: fc.record({ does: pick("import" as const), site, counter: pick(1, 7, 470) }) },
  { weight: 2, arbitrary: fc.record({ does: pick("restore" as const), distance: pick(3, 100) }) },
  { weight: 3, arbitrary: fc.record({ does: pick("endSkipping" as const, "wait" as const, "upgrade" as const) }) },
);
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

const lives = fc.record({
  startsAt15: pick(false, false, true),
  definition: fc.record({ template: pick(...TEMPLATES), scope: pick("global", "site"), step: pick(1, 1, 1, 10) }),
  steps: fc.array(step, { maxLength: 14, size: "max" }),
});
type Life = typeof lives extends fc.Arbitrary<infer Value> ? Value : never;

async function play({ startsAt15, definition, steps }: Life, level: number): Promise<ChangingSequence> {
  const sequence = await ChangingSequence.define(definition, startsAt15 ? 15 : level);
  for (const one of steps) await take(sequence, one, level);
  sequence.world.level = level;
  return sequence;
}

async function take(sequence: ChangingSequence, one: Step, level: number): Promise<void> {
  const { world } = sequence;
  // Nodes propose no draw for a paused sequence.
  if (one.does === "draw" && isRestorable(world.level) && world.machine.isPaused(PREFIX)) return;
  if (one.does === "draw") sequence.draw(one.site, one.date);
  if (one.does === "reset") sequence.reset(one.value, one.site);
  if (one.does === "change") await sequence.change(one.change);
  if (one.does === "restore") await sequence.restore(one.distance);
  if (one.does === "endSkipping") await sequence.endSkipping();
  if (one.does === "wait") world.time += 30 * DAY_MS;
  if (one.does === "upgrade") world.level = level;
  if (one.does !== "import") return;
  const expectedVersion = definitionOf(sequence).version;
  world.apply(importing(PREFIX, one.counter, { scope: scopeOf(one.site), expectedVersion }));
}

function definitionOf({ world }: ChangingSequence) {
  const { definition } = world.machine.tables.sequence(PREFIX) ?? {};
  if (definition === undefined) throw new Error(`${PREFIX} doesn't exist`);
  return definition;
}

/**
 * Draws for two known sites and a new one, today and in two other years, and returns the counters. A period before the
 * sequence's first import or reset has none, and gets NaN.
 */
function nextCounters(sequence: ChangingSequence, dates = ["", "2025-12-31", "2027-06-30"]): number[] {
  const results = dates.flatMap((date) => ["HQ", "NY", "LA"].map((name) => sequence.draw(name, date)));
  return results.flatMap((result) => {
    if (result.kind === "refused" && /began with an import or reset/.test(result.detail)) return [Number.NaN];
    if (result.kind !== "drawn") throw new Error(`not drawn: ${JSON.stringify(result)}`);
    return counters(result);
  });
}

async function changeAll(sequence: ChangingSequence, all: readonly DefinitionChange[]): Promise<void> {
  for (const change of all) fc.pre(await sequence.change(change));
}

function assertSame(actual: readonly number[], expected: readonly number[]): void {
  if (actual.join() !== expected.join()) throw new Error(`${actual.join()} instead of ${expected.join()}`);
}

/** After a restore by 0.24.0, every counter skipped. The model's pause-lives.ts checks what today's restore protects. */
const SKIPPING_PROPERTIES = {
  "a change that a restore by 0.24.0 lost, if redone, starts at least the distance above its first start": (
    level: number,
  ) => {
    const lost = fc.array(changes, { minLength: 1, maxLength: 2 });
    const early = fc.array(draws, { maxLength: 2 });
    return fc.asyncProperty(lives, lost, pick(20, 100), early, async (life, lost, distance, early) => {
      const first = await play(life, level);
      const restored = await first.copy();
      await changeAll(first, lost);
      await restored.restore(distance);
      for (const one of early) await take(restored, one, level);
      await changeAll(restored, lost);
      const [starts, again] = [nextCounters(first), nextCounters(restored)];
      // With a step above 1, the two runs may count in different slots, so compare with the last one that may be lost.
      const lostSpan = (distance - 1) * life.definition.step;
      const isTooLow = again.some((counter, at) => counter <= (starts[at] ?? 0) + lostSpan);
      if (isTooLow) throw new Error(`${again.join()} after ${starts.join()}`);
    });
  },

  "changes that a restore by 0.24.0 lost with draws in between, if redone, continue above all those draws": (
    level: number,
  ) => {
    const pastDraw = fc.record({ does: pick("draw" as const), site, date: pick("", "", "2025-12-31") });
    const lost = fc.array(fc.tuple(changes, fc.array(pastDraw, { maxLength: 2 })), { minLength: 2, maxLength: 3 });
    return fc.asyncProperty(lives, lost, fc.array(draws, { maxLength: 2 }), async (life, lost, early) => {
      const first = await play(life, level);
      // During an earlier restore's skipping, every lost change could have made the counter skip again.
      await first.endSkipping();
      const restored = await first.copy();
      await restored.restore(20);
      for (const one of early) await take(restored, one, level);
      for (const [change, between] of lost) {
        await changeAll(first, [change]);
        await changeAll(restored, [change]);
        for (const one of between) await take(first, one, level);
      }
      const dates = ["", "2025-12-31"];
      const [next, again] = [nextCounters(first, dates), nextCounters(restored, dates)];
      if (again.some((counter, at) => counter < (next[at] ?? 0)))
        throw new Error(`${again.join()} after ${next.join()}`);
    });
  },
};

const TIDY_PROPERTIES = {
  "changing the format and then the rule equals changing both at once": (level: number) =>
    fc.asyncProperty(lives, formats, rules, async (life, format, rule) => {
      const inSteps = await play(life, level);
      await inSteps.endSkipping();
      const atOnce = await inSteps.copy();
      await changeAll(inSteps, [format, rule]);
      await changeAll(atOnce, [{ ...format, ...rule }]);
      assertSame(nextCounters(inSteps), nextCounters(atOnce));
    }),

  "a change of format that is reverted changes nothing": (level: number) =>
    fc.asyncProperty(lives, formats, async (life, format) => {
      const reverted = await play(life, level);
      await reverted.endSkipping();
      const untouched = await reverted.copy();
      await changeAll(reverted, [format, { template: definitionOf(untouched).template }]);
      assertSame(nextCounters(reverted), nextCounters(untouched));
    }),
};

for (const [title, property] of Object.entries({ ...SKIPPING_PROPERTIES, ...TIDY_PROPERTIES })) {
  t.test(title, async (t) => {
    const check = (level: number, options: fc.Parameters<unknown>) =>
      fc.check<unknown>(property(level) as fc.IAsyncProperty<unknown>, { seed: 1, unbiased: true, ...options });
    for (const level of title in TIDY_PROPERTIES ? [LAST_SKIPPING_LEVEL, NEWEST_LEVEL] : [LAST_SKIPPING_LEVEL]) {
      t.equal(fc.defaultReportMessage(await check(level, { numRuns: RUNS })), undefined, `level ${level}`);
    }
    const { errorInstance } = await check(15, { numRuns: RUNS_AT_LEVEL_15_MAX, endOnFailure: true });
    t.match(String(errorInstance), /\d (after|instead of) \d/, "level 15 breaks it");
  });
}
