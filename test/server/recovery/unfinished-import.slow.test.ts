import t, { type Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import { configure, importing } from "../../sequence/world.js";
import { archiveWorld } from "./archive/archived-node.js";
import { resume } from "./resuming.js";

/** The list end that the import's first call announces: more numbers will follow, up to 600. */
const ENDS = [{ counter: 600, scope: importing("INV", 1).scope, documentDate: "" }];

/** Imports 1 to `imported` of a list that ends with 600, and restores an earlier moment with a distance of 10. */
async function restored(t: Test, moment: "before the import" | "after its first call", imported: number) {
  const world = await archiveWorld(t);
  const node = await world.start("old");
  const archived = async () => {
    await until(() => node.backend.cluster().archive?.end?.index === node.backend.cluster().appliedIndex);
    return node.backend.cluster().appliedIndex;
  };
  await node.run(configure("INV", { template: "INV-{SEQ}", resetRule: "never", maximum: 999 }));
  const before = await archived();
  await node.run(importing("INV", 1, { ends: ENDS, expectedVersion: 1 }));
  const entry = String(moment === "before the import" ? before : await archived());
  t.match(await node.run(importing("INV", 2, { count: imported - 1, expectedVersion: 1 })), { kind: "takenOver" });
  await node.stop();
  const run = await world.restore(
    world.archive,
    "new",
    "--until-entry",
    entry,
    "--safety-distance",
    "10",
    "-o",
    "json",
  );
  const { series } = JSON.parse(run.stdout) as { series: { prefix: string; last_counter: number }[] };
  const restoredNode = await world.start("new");
  await restoredNode.run(resume("INV"));
  return [series.find(({ prefix }) => prefix === "INV")?.last_counter, await restoredNode.drawUnlessPaused("INV")];
}

t.test("the safety distance counts from an unfinished import's list end", async (t) => {
  // The pair is the last counter that the restore reports as skipped, and the next number drawn (600 + 10 + 1).
  t.same(await restored(t, "after its first call", 100), [100, 611]);
});

t.test("if the import finished in the archive, the safety distance is still applied only once", async (t) => {
  t.same(await restored(t, "after its first call", 600), [600, 611]);
});

t.test("a restore to before an import still skips past the import's list end, which is in the archive", async (t) => {
  t.same(await restored(t, "before the import", 100), [100, 611]);
});
