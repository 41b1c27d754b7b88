import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { journalLink, readJournal } from "../../../src/raft/state-machine/journal.js";
import { MESSAGES } from "../../../src/sequence/messages.js";
import { arbitraryEntry } from "../arbitrary-entries.js";
import { draw, NumberingWorld, reset } from "../world.js";

// The journal stores a rejection as a message id instead of its text. Nodes with differently worded
// messages therefore still compute the same journal hash.

const ENTRIES = fc.sample(arbitraryEntry, { numRuns: 400, seed: 9 });

/** Calls `run` while every error message starts with "Sorry: ". */
async function reworded<Result>(run: () => Promise<Result>): Promise<Result> {
  const before = { ...MESSAGES };
  Object.assign(MESSAGES, Object.fromEntries(Object.entries(before).map(([id, text]) => [id, `Sorry: ${text}`])));
  return run().finally(() => Object.assign(MESSAGES, before));
}

/** Applies ENTRIES. Returns the rejections' texts, the journal's hash and all rows. */
async function play() {
  const world = new NumberingWorld();
  const details = ENTRIES.flatMap(({ commands, waitMs }) => {
    world.time += waitMs;
    return world.entry(commands).results.flatMap((result) => (result.kind === "refused" ? [result.detail] : []));
  });
  return { details, stored: { journal: journalLink(world.state, world.index), rows: await world.rows() } };
}

t.test("rewording error messages changes responses, but not the journal hash or any stored row", async (t) => {
  const [before, after] = [await play(), await reworded(() => play())];
  t.ok(new Set(before.details).size > 20, "the scenario covers enough different rejections");
  t.ok(after.details.every((detail) => detail.startsWith("Sorry: ")));
  t.same(after.stored, before.stored);
});

t.test(
  "a rejection stored as text keeps its wording, while one stored as a message id uses the current wording",
  async (t) => {
    const world = new NumberingWorld();
    world.level = 8;
    world.apply(draw("A", { count: 0 }));
    world.level = NEWEST_LEVEL;
    world.apply(reset("B", 1));
    const details = await reworded(async () =>
      [1, 2].flatMap((index) =>
        (readJournal(world.state, index)?.commands ?? []).map(({ payload, record }) =>
          world.machine.outcomeOf(payload, record, { index, ordinal: 0, time: world.time }),
        ),
      ),
    );
    t.match(details, [{ detail: /^count must be an integer from 1 to 1000000$/ }, { detail: /^Sorry: .* B/ }]);
  },
);
