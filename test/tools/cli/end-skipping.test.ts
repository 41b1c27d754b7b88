import t, { type Test } from "tap";
import { listRecords } from "../../../src/sequence/public/queries.js";
import { batch, NOBODY, reset } from "../../sequence/world.js";
import { person } from "./harness/terminal-user.js";

const END = "end-skipping --reason done";

/**
 * Sets up a cluster that 0.24.0 has just restored. In the backup, FE had drawn 101 and 102 from its range 101 to 103. The range
 * 501 to 600 was added after the backup, so the restore lost it, and the operator has added it again.
 */
async function restored(t: Test) {
  const user = await person(t);
  const { world, backend, script } = user;
  world.configured("FE", { template: "FE{SEQ}", start: 101, maximum: 103 });
  await backend.propose(batch("FE", 2));
  const { answer } = await backend.query(listRecords, { after: "", limit: 1, newestFirst: true, filter: {} }, "local");
  // Do what its restore with a safety distance of 20 does: move the counters, and start skipping at the next log entry.
  // `mayBeIssued` marks the skipped numbers as possibly issued by lost draws.
  const skip = { since: Number.parseInt(Object(answer).records[0].messageId, 10) + 1, distance: 20, lost: [] };
  // FE only moves to 103, because its range ends there.
  await backend.propose(reset("FE", 103, { mayBeIssued: true }));
  await backend.propose(reset("INV", 20, { mayBeIssued: true }));
  await backend.propose({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, reason: "restored" });
  t.match(await script("config add-range FE 501 600"), { code: 0 });
  return user;
}

t.test("at a terminal, end-skipping names the counters that could repeat numbers, and asks", async (t) => {
  const { atTerminal, callRest } = await restored(t);
  t.match(await atTerminal(END, "n\n"), {
    code: 2,
    stderr: /lost numbers:\n {2}FE\nEnd the pause anyway.*import their/s,
  });
  t.match((await callRest("GET", "/cluster/skipping")).body, { skipping: true, counters: [{ prefix: "FE" }] });
  t.match(await atTerminal(END, "y\n"), { code: 0 });
  t.same((await callRest("GET", "/cluster/skipping")).body, { skipping: false, counters: [], more: false });
});

t.test("a script needs --yes to end the pause while a counter is at risk, and gets a warning", async (t) => {
  const { script } = await restored(t);
  t.match(await script(END), { code: 2, stderr: / {2}FE\n.*nothing was changed: pass --yes/s });
  const { code, stdout, stderr } = await script(`${END} --yes`);
  t.match({ code, stderr }, { code: 0, stderr: / {2}FE\nImport their lists/ });
  t.match(JSON.parse(stdout), { was_skipping: true, counters: [{ prefix: "FE" }], more: false });
  t.match(await (await restored(t)).atTerminal(`${END} --yes`), { code: 0, stderr: / {2}FE\n/ });
});

t.test("once the lost numbers are imported, end-skipping lists no counters, and no number repeats", async (t) => {
  const { atTerminal, callRest, world } = await restored(t);
  const numbers = ["FE103", "FE501", "FE502"].map((full_number) => ({ full_number }));
  t.match(await callRest("POST", "/import/FE", { numbers, reason: "lost" }), { status: 200 });
  t.match(await atTerminal(END), { code: 0, stderr: /^Folio can't know .* only in the lost data\.[^\n]*\n$/ });
  t.equal(world.number("FE"), "FE503");
});

t.test(
  "end-skipping says to redo lost changes before the import, which keeps their numbers from repeating",
  async (t) => {
    for (const answer of ["n\n", "y\n"]) {
      const { atTerminal, script, callRest, world } = await restored(t);
      t.match(await atTerminal(END, answer), { stderr: /first redo any lost changes|redo it before that import/ });
      t.match(await script("config set INV --template B{YYYY}{MM}-{SEQ} --reset-rule monthly"), { code: 0 });
      const numbers = [{ full_number: "B202611-1", count: 15 }];
      t.match(await callRest("POST", "/import/INV", { numbers, reason: "lost" }), { status: 200 });
      await script(`${END} --yes`);
      t.equal(world.number("INV"), answer === "n\n" ? "B202611-21" : "B202611-16");
    }
  },
);
