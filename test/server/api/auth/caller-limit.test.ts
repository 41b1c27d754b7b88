import t from "tap";
import { CallerLimit } from "../../../../src/server/api/auth/caller-limit.js";

/** Takes slots until one is refused. Here a slot is one running export. A limit of 16 per caller means 32 in total. */
function takeAll(limit: CallerLimit, caller: string): (() => void)[] {
  const taken: (() => void)[] = [];
  try {
    while (taken.length < 1000) taken.push(limit.take(caller));
  } catch {
    // The caller has reached its limit.
  }
  return taken;
}

t.test("each caller gets at most half of the slots that the others have left", async (t) => {
  const limit = new CallerLimit("exports", 16);
  const taken = [..."abcdefg"].map((caller) => takeAll(limit, caller));
  t.same(
    taken.map(({ length }) => length),
    [16, 8, 4, 2, 1, 1, 0],
  );
  t.throws(() => limit.take("g"), { code: "NOT_EXECUTED", message: /^too many exports .*16 per caller/ });
  for (const free of taken.flat()) free();
  t.equal(takeAll(limit, "b").length, 16, "all slots are free again");
});

t.test("callers with one slot each can use twice the limit for one caller, and no more", async (t) => {
  const limit = new CallerLimit("exports", 16);
  for (let caller = 0; caller < 32; caller++) limit.take(String(caller));
  t.throws(() => limit.take("another"), { code: "NOT_EXECUTED" });
});
