import { deepStrictEqual } from "node:assert";
import t from "tap";
import type { Command } from "../../src/sequence/command.js";
import { SequenceQueries } from "../../src/sequence/machine/queries/queries.js";
import { SequenceMachine } from "../../src/sequence/machine/sequence-machine.js";
import { findCounter, findNumber, listUpcomingLimits, readStatus } from "../../src/sequence/public/queries.js";
import type { LifeRun } from "./model/life.js";
import { playLives } from "./model/run.js";
import { type Question, question } from "./questions.js";
import { NOWHERE, NumberingWorld } from "./world.js";

// A node remembers recent slots, fruitless searches for imports and its last scan for limits. After every step of a
// random history, it must answer like a new machine on the same rows, which remembers nothing.

const LIVES = { general: 6, focused: 16, ranges: 4, restores: 3 } as const;
const LAG_ENTRIES = 3;
const STEPS_PER_SNAPSHOT = 30;

const pause = () => Promise.resolve();
const seen = { numbers: 0, imports: 0, limits: 0 };
const runningQueries = new WeakMap<SequenceMachine, SequenceQueries>();

/** Statuses, limits, and the lookups that decide what a confirm does. */
function questions({ books }: LifeRun, step: number): Question[] {
  const ofSequences = [...books.sequences.keys()].flatMap((prefix): Question[] => {
    const holdings = books.holdings(prefix);
    const lookups = [holdings.at(-1), holdings[step % holdings.length]]
      .filter((holding) => holding !== undefined)
      .flatMap(({ counter, text }): Question[] => [
        question(findNumber, { prefix, fullNumber: text, maxDraws: 2 }),
        question(findCounter, { prefix, counter: counter + 1, period: "", scope: NOWHERE }),
      ]);
    return [question(readStatus, { prefix, scope: NOWHERE, importSeriesMax: 100 }), ...lookups];
  });
  return [question(listUpcomingLimits, {}), ...ofSequences];
}

async function compare(world: NumberingWorld, queries: readonly Question[]): Promise<void> {
  const { machine, state, time, level } = world;
  const running = runningQueries.get(machine) ?? world.queries(pause);
  runningQueries.set(machine, running);
  const answers = await Promise.all(queries.map((asked) => running.run(...asked, time, level)));
  machine.writeBack();
  const node = { pause, appliedIndex: () => world.index, setBackMs: () => world.steadyTime - time };
  const fresh = new SequenceQueries(state, new SequenceMachine(state), node);
  const expected = await Promise.all(queries.map((asked) => fresh.run(...asked, time, level)));
  deepStrictEqual(JSON.parse(JSON.stringify(answers)), JSON.parse(JSON.stringify(expected)));
  for (const [place, answer] of answers.entries()) {
    const { numbers = [], unfinishedImports = [], nearestByName = [] } = Object(answer);
    if (Object.is(queries[place]?.[0], findNumber)) seen.numbers += numbers.length;
    seen.imports += unfinishedImports.length;
    seen.limits += nearestByName.length;
  }
}

/** Compares on the life's node, and on a follower that lags behind it and sometimes installs its snapshot. */
function watch(run: LifeRun, differences: string[]): () => Promise<void> {
  const { world } = run;
  const follower = new NumberingWorld();
  const unapplied: (Pick<NumberingWorld, "time" | "level"> & { commands: readonly Command[] })[] = [];
  const apply = world.entry.bind(world);
  world.entry = (commands) => {
    unapplied.push({ commands, time: world.time, level: world.level });
    return apply(commands);
  };
  let step = 0;
  return async () => {
    const wasRestored = follower.index + unapplied.length !== world.index;
    if (step++ % STEPS_PER_SNAPSHOT === 0 || wasRestored) {
      await follower.install(world);
      follower.level = world.level;
      unapplied.length = 0;
    }
    for (const { commands, time, level } of unapplied.splice(0, unapplied.length - LAG_ENTRIES)) {
      Object.assign(follower, { time: Math.max(time, follower.time), level }).entry(commands);
    }
    // Collected here, because a life at an old level ends silently at an error.
    for (const node of [world, follower]) {
      await compare(node, questions(run, step)).catch((error: Error) => differences.push(error.message));
    }
  };
}

t.test("what a node remembers changes no status, number lookup or limit", async (t) => {
  for (const family of Object.keys(LIVES) as (keyof typeof LIVES)[]) {
    const differences: string[] = [];
    const lives = { seed: 1, count: LIVES[family], family, shrinks: false };
    t.equal(await playLives({ ...lives, watch: (run) => watch(run, differences) }), undefined);
    t.equal(differences[0], undefined, family);
  }
  for (const [name, count] of Object.entries(seen)) t.ok(count > 20, `${count} ${name} were compared`);
});
