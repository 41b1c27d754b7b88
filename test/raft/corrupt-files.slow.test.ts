import t from "tap";
import { temporaryFolder } from "../support/temporary-folder.js";
import type { Test } from "./storage/fixtures.js";
import { type DamageOutcome, type Harm, sampleDamage } from "./storage/leveldb/corrupt-files.js";

/** How many random corruptions are tried. Set `FOLIO_DAMAGE_SAMPLE` for more, and `FOLIO_DAMAGE_SEED` for others. */
const COUNT = Number(process.env["FOLIO_DAMAGE_SAMPLE"] ?? 40);
const SEED = Number(process.env["FOLIO_DAMAGE_SEED"] ?? 1);

async function sample(t: Test, harm: Harm, count: number): Promise<readonly DamageOutcome[]> {
  const outcomes = await sampleDamage({ parent: temporaryFolder(t), seed: SEED, count, harm });
  const tally = new Map<string, number>();
  for (const { file, result } of outcomes) {
    const kind = `${file.replace(/^\d+/, "*").replace(/\d+$/, "*")} ${result}`;
    tally.set(kind, (tally.get(kind) ?? 0) + 1);
  }
  t.comment(
    `${harm}, seed ${SEED}: ${[...tally]
      .sort()
      .map((pair) => pair.join(" "))
      .join(", ")}`,
  );
  for (const outcome of outcomes) {
    if (outcome.result === "wrong") t.fail(`the store opened with wrong data: ${JSON.stringify(outcome)}`);
    if (outcome.result === "refused")
      t.match(outcome.says, /^[A-Z_]+: .*\.$/, "the error has a code and a full sentence");
  }
  return outcomes;
}

t.test("a flipped bit in any storage file is detected, has no effect, or loses at most the last write", async (t) => {
  const outcomes = await sample(t, "flip", COUNT);
  for (const { store, result, lost, file, droppedEnd } of outcomes) {
    if (result !== "shortened") continue;
    t.match(file, /\.log$/, "data is only lost from the write-ahead log, where a flip looks like a torn write");
    t.equal(lost, 1);
    t.equal(droppedEnd !== undefined, store === "log", "a log that lost its last write is flagged");
  }
  t.ok(outcomes.some(({ result }) => result === "refused"));
});

t.test("a store with a truncated file either fails to open or opens in a consistent earlier state", async (t) => {
  const outcomes = await sample(t, "truncate", Math.ceil(COUNT / 2));
  for (const { result, file, droppedEnd } of outcomes) {
    t.not(droppedEnd, "damaged", "a crash explains a cut");
    if (result === "shortened") t.match(file, /\.log$/, "only a truncated write-ahead log opens with less data");
  }
});

t.test("a store with a missing file opens only if no data was lost", async (t) => {
  const outcomes = await sample(t, "remove", Math.ceil(COUNT / 3));
  for (const { result, file } of outcomes) {
    if (result === "same")
      t.match(file, /^LO(CK|G)/, "only LevelDB's LOCK and LOG files can be missing without effect");
    else t.equal(result, "refused", file);
  }
});
