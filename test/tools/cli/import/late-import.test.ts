import t from "tap";
import { reserve } from "../../../sequence/world.js";
import { person } from "../harness/terminal-user.js";

for (const [cause, advice] of [
  ["importAfterDraw", /first void each listed number that is released or reserved \(folio gaps.* reset the counter/],
  ["drawnByTwoSystems", /leave it out\. If it is released or reserved, void it first/],
] as const) {
  t.test(`the advice for ${cause} keeps an old invoice's number from being drawn again`, async (t) => {
    const { world, script, callRest } = await person(t);
    const importFrom = async (first: number) => {
      const numbers = [{ full_number: `Q-${first}`, count: 5 - first }];
      return (await callRest("POST", "/import/Q", { numbers, reason: "old invoices" })).body;
    };
    const reset = () => script("reset Q 4 --reason old");
    world.configured("Q", { template: "Q-{SEQ}", gapPolicy: "reuse" });
    world.number("Q");
    world.apply(reserve("Q", 60_000));
    await script("release Q Q-1 --reason trial");
    if (cause === "drawnByTwoSystems") await reset();
    t.match(await importFrom(1), { cause, detail: advice });

    const { gaps } = JSON.parse((await script("gaps Q")).stdout);
    for (const { state, first_full_number: number } of gaps) {
      if (state !== "skipped") t.match(await script(`void Q ${number} --reason old`), { code: 0 });
    }
    if (cause === "importAfterDraw") await reset();
    t.has(await importFrom(3), { taken_over: 2 });
    world.time += 60_000;
    t.equal(world.number("Q"), "Q-5");
  });
}
