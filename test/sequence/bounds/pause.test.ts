import t from "tap";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { beyond, readReaches } from "../../../src/sequence/machine/restore/reaches.js";
import { listGaps, listPaused, readIncompleteness } from "../../../src/sequence/public/queries.js";
import { ChangingSequence, PREFIX, scopeOf } from "../draws/changing-sequence.js";
import { END_SKIPPING, LAST_SKIPPING_LEVEL, restore, resume } from "../restores.js";
import { batch, configure, importing, NOBODY, type NumberingWorld, reset } from "../world.js";

// Worked examples of src/sequence/bounds/pause.ts and deferred-skips.ts. Unless a test says otherwise, the backup ends at
// 84, and the safety distance is 100.

const PLAIN = { template: "A{SEQ}" };
const BY_SITE = { template: "{SITE}/{YYYY}-{SEQ}", scope: "site", resetRule: "yearly", perTenant: true } as const;
const [HQ, TENANTS] = [scopeOf("HQ"), `acme:${PREFIX}`];
const range = (start: number, maximum: number) => ({ start, maximum, validFrom: "", validUntil: "" });

async function backup(definition: DefinitionChange = PLAIN, level?: number): Promise<ChangingSequence> {
  const sequence = await ChangingSequence.define(definition, level);
  sequence.world.drawn(batch(PREFIX, 84, { scope: HQ }));
  return sequence;
}

async function restored(definition?: DefinitionChange): Promise<ChangingSequence> {
  const sequence = await backup(definition);
  await sequence.restore(100);
  await sequence.world.restart();
  return sequence;
}

/** Restores the backup with an archive, which also has what `lose` does. */
async function restoreWithArchive(sequence: ChangingSequence, lose: (world: NumberingWorld) => void): Promise<void> {
  const { world: archive } = await sequence.copy();
  lose(archive);
  await archive.flush();
  const known = beyond(await readReaches(archive.state), await readReaches(sequence.world.state));
  await restore(sequence.world, { distance: 100, known });
}

function importNumber({ world }: ChangingSequence, counter: number, site = "HQ"): void {
  const expectedVersion = world.machine.tables.sequence(PREFIX)?.definition.version ?? 0;
  const result = world.apply(importing(PREFIX, counter, { scope: scopeOf(site), expectedVersion }));
  if (result.kind !== "takenOver") throw new Error(`not imported: ${JSON.stringify(result)}`);
}

/** The next number without and with complete lists. */
async function nextNumbers(sequence: ChangingSequence, site = "HQ"): Promise<string[]> {
  const numbers: string[] = [];
  for (const isComplete of [false, true]) {
    const copy = await sequence.copy();
    copy.world.apply(resume(PREFIX, isComplete));
    await copy.world.restart();
    numbers.push(copy.number(site));
  }
  return numbers;
}

const paused = async ({ world }: ChangingSequence) =>
  (await world.query(listPaused, { after: "", limit: 10 }))?.sequences;

t.test(
  "after a restore, the safety distance follows the imported numbers, unless the lists are complete",
  async (t) => {
    const sequence = await restored();
    t.same(await nextNumbers(sequence), ["A185", "A85"]);
    for (const counter of [84, 85, 86]) importNumber(sequence, counter);
    t.same(await paused(sequence), [{ prefix: PREFIX, gap: 100 }]);
    t.same(await nextNumbers(sequence), ["A187", "A87"]);
    await sequence.endSkipping();
    t.same([sequence.number(), sequence.number()], ["A187", "A188"], "the counter skips only once");
  },
);

t.test("each paused sequence resumes on its own, and one that doesn't exist waits for the pause to end", async (t) => {
  const sequence = await restored();
  const { world } = sequence;
  world.configured("NEW", {});
  const arePaused = () => [PREFIX, "NEW", "LOST"].map((prefix) => world.machine.isPaused(prefix));
  t.same(arePaused(), [true, true, true]);
  t.same(world.apply(resume(PREFIX)), { kind: "sequenceResumed", wasPaused: true, gap: 100 });
  t.same(arePaused(), [false, true, true]);
  t.same(world.apply(resume(PREFIX, true)), { kind: "sequenceResumed", wasPaused: false, gap: 0 });
  t.equal(sequence.number(), "A185", "resuming again cancels no skip");
  t.match(world.refused(resume("LOST")), { code: "NOT_FOUND" });
  await sequence.endSkipping();
  t.same(arePaused(), [false, false, false]);
});

t.test(
  "after a restore, a past year has no gap until it is drawn in, and an unknown site or tenant starts at 1",
  async (t) => {
    const sequence = await backup(BY_SITE);
    const { world } = sequence;
    const lastYear = { scope: HQ, documentDate: "2025-12-31" };
    world.number(PREFIX, lastYear);
    await sequence.restore(100);
    importNumber(sequence, 1, "NY");
    await sequence.endSkipping();
    t.same(
      (await world.found(listGaps, { prefix: PREFIX, after: undefined, limit: 10, states: ["skipped"] })).gaps,
      [],
    );
    t.equal(world.number(PREFIX, lastYear), "HQ/2025-102");
    t.equal(sequence.number("NY"), "NY/2026-102", "a site that only a list knows");
    t.same([sequence.number("LA"), world.number(TENANTS, { scope: HQ })], ["LA/2026-1", "HQ/2026-1"]);
  },
);

t.test("a restore skips the archive's numbers at once, and they are lacking until the last is imported", async (t) => {
  const sequence = await backup();
  await restoreWithArchive(sequence, (world) => world.drawn(batch(PREFIX, 6)));
  const lacking = async () => (await sequence.world.query(readIncompleteness, { prefix: PREFIX })).lacking;
  t.same(await nextNumbers(sequence), ["A191", "A91"]);
  t.same(await lacking(), [{ prefix: PREFIX, period: "", scopeKey: "", counter: 90 }]);
  importNumber(sequence, 90);
  t.same(await lacking(), []);
});

t.test("a lost tenant that the archive knows skips its numbers, even after a redone change of scope", async (t) => {
  for (const change of [{}, { scope: "global" }] as const) {
    const sequence = await backup(BY_SITE);
    const { world } = sequence;
    await restoreWithArchive(sequence, (lost) => lost.drawn(batch(TENANTS, 5, { scope: HQ })));
    t.same(await paused(sequence), [{ prefix: PREFIX, gap: 100 }], "it isn't listed until it exists");
    world.configured(TENANTS, change);
    t.match(world.apply(resume(TENANTS)), { gap: "scope" in change ? 105 : 100 });
    t.equal(world.number(TENANTS, { scope: HQ }), "HQ/2026-106");
  }
});

t.test(
  "a second restore adds its distance to one that wasn't skipped yet, and complete lists cancel both",
  async (t) => {
    for (const hasResumed of [false, true]) {
      const sequence = await restored();
      if (hasResumed) await sequence.endSkipping();
      await sequence.restore(50);
      t.same(await nextNumbers(sequence), ["A235", "A85"]);
      importNumber(sequence, 90);
      t.same(await nextNumbers(sequence), [hasResumed ? "A235" : "A241", "A91"]);
    }
  },
);

t.test(
  "a second restore adds its distance to the skip of a lost tenant that hasn't drawn since the first",
  async (t) => {
    const sequence = await backup(BY_SITE);
    await restoreWithArchive(sequence, (lost) => lost.drawn(batch(TENANTS, 5, { scope: HQ })));
    await sequence.endSkipping();
    await sequence.restore(50);
    await sequence.endSkipping();
    t.equal(sequence.world.number(TENANTS, { scope: HQ }), "HQ/2026-156");
  },
);

t.test("a second restore adds its distance to a skip that ends beyond the maximum", async (t) => {
  const sequence = await restored({ ...PLAIN, maximum: 100 });
  await sequence.endSkipping();
  // The lost data raised the maximum, and drew from 185 on.
  await sequence.restore(50);
  await sequence.change({ maximum: 1000 });
  t.same(await nextNumbers(sequence), ["A235", "A85"]);
});

t.test("a reset that is redone during the pause moves the safety distance", async (t) => {
  const forward = await restored();
  forward.reset(5000);
  t.same(await nextNumbers(forward), ["A5101", "A5001"]);
  const restarted = await restored();
  await restarted.change({ template: "B{SEQ}" });
  restarted.reset(0);
  t.same(await nextNumbers(restarted), ["B185", "B1"], "but a restart in a new format never lowers it");
});

t.test("after a change of scope during the pause, every site continues above the safety distance", async (t) => {
  const sequence = await restored({ template: "{SITE}-{SEQ}" });
  await sequence.change({ scope: "site" });
  t.same(await nextNumbers(sequence, "NY"), ["NY-185", "NY-85"]);
  sequence.reset(84, "NY");
  t.same(await nextNumbers(sequence, "NY"), ["NY-185", "NY-85"], "even one that a reset has taken below it");
  await sequence.endSkipping();
  t.match(sequence.reset(90, "LA"), { code: "CONFLICT", detail: /184/ }, "after the pause, such a reset needs force");
});

t.test(
  "a return to an earlier format during the pause continues above that format's numbers and the distance",
  async (t) => {
    const sequence = await backup();
    await sequence.change({ template: "B{SEQ}" });
    sequence.reset(0);
    await sequence.restore(10);
    await sequence.change(PLAIN);
    t.same(await nextNumbers(sequence), ["A95", "A85"]);
  },
);

t.test("a restore protects a sequence whose backup has no series of its latest reset rule or scope", async (t) => {
  const monthly = await backup({ ...BY_SITE, template: "{SITE}/{YYYY}{MM}-{SEQ}" });
  await monthly.change({ resetRule: "monthly" });
  await monthly.restore(100);
  t.same(await nextNumbers(monthly), ["HQ/202611-185", "HQ/202611-85"]);
  const takenBack = await backup({ template: "{SITE}-{SEQ}" });
  await takenBack.change({ scope: "site" });
  await takenBack.restore(100);
  await takenBack.change({ scope: "global" });
  t.same(await nextNumbers(takenBack), ["HQ-185", "HQ-85"]);
});

t.test(
  "a change of the ranges during the pause adds the distance again, unless it only concerns later ranges",
  async (t) => {
    const next = async (...changes: ReturnType<typeof range>[][]) => {
      const sequence = await restored({ ...PLAIN, ranges: [range(1, 200)] });
      for (const ranges of changes) sequence.world.configured(PREFIX, { ranges });
      return nextNumbers(sequence);
    };
    t.same(await next([range(1, 200), range(501, 900)]), ["A185", "A85"]);
    t.same(await next([range(1, 84), range(501, 900)]), ["A601", "A501"]);
    // Lost draws may have got 501 to 510 before the second change, and 801 after it.
    t.same(await next([range(1, 84), range(501, 700)], [range(1, 200), range(501, 510), range(801, 999)]), [
      "A901",
      "A85",
    ]);
  },
);

t.test("a maximum that is lowered during the pause doesn't block later changes", async (t) => {
  const sequence = await restored();
  await sequence.change({ maximum: 150 });
  await sequence.endSkipping();
  t.match(sequence.draw(), { code: "EXHAUSTED", detail: /safety distance/ });
  t.ok(await sequence.change({ description: "Invoices" }));
});

t.test(
  "once a sequence has resumed, neither a reset nor a change goes into its safety distance without force",
  async (t) => {
    const sequence = await restored({ template: "{SITE}-{SEQ}" });
    await sequence.endSkipping();
    t.match(sequence.reset(90), { code: "CONFLICT", detail: /184/ });
    t.match(sequence.world.refused(configure(PREFIX, { maximum: 150 })), { field: "maximum" });
    const bySite = await sequence.copy();
    await bySite.change({ scope: "site" });
    t.equal(bySite.number("NY"), "NY-185");
    sequence.world.reset(PREFIX, 84, { force: true });
    t.equal(sequence.number(), "HQ-85");
  },
);

t.test("a new format can restart after a resumption, and the old one still continues above its distance", async (t) => {
  for (const value of [0, 84, 90]) {
    const sequence = await restored();
    await sequence.endSkipping();
    await sequence.change({ template: "B{SEQ}" });
    sequence.reset(value);
    t.equal(sequence.number(), `B${value + 1}`);
    await sequence.change(PLAIN);
    t.equal(sequence.number(), "A185", `after a reset to ${value}`);
  }
});

t.test(
  "a cluster that 0.24.0 restored resumes as a whole after its upgrade, or pauses anew at a second restore",
  async (t) => {
    const sequence = await backup(PLAIN, LAST_SKIPPING_LEVEL);
    await sequence.restore(100);
    sequence.world.level = LAST_SKIPPING_LEVEL + 1;
    t.ok(sequence.world.machine.isPaused(PREFIX));
    t.match(sequence.world.refused(resume(PREFIX)), { code: "CONFLICT", detail: /resume together/ });
    const again = await sequence.copy();
    sequence.world.apply(END_SKIPPING);
    t.equal(sequence.number(), "A185");
    await again.restore(50);
    t.same(await nextNumbers(again), ["A235", "A185"]);
  },
);

t.test("below level 18, the commands that pause and resume a sequence are rejected, and change nothing", async (t) => {
  const sequence = await backup(PLAIN, LAST_SKIPPING_LEVEL);
  const { world } = sequence;
  const rows = await world.rows();
  const counters = [{ period: "", scopeKey: "", last: 184, issued: -1 }];
  for (const command of [
    { kind: "pauseSequence", provenance: NOBODY, prefix: PREFIX, counters },
    resume(PREFIX),
  ] as const) {
    t.match(world.apply(command), { code: "NOT_EXECUTED" }, command.kind);
  }
  t.same(await world.rows(), rows);
  t.equal(sequence.number(), "A85");
});

t.test("after a redone change of scope and an import, the safety distance is listed as a gap", async (t) => {
  const sequence = await restored({ template: "{SITE}-{SEQ}" });
  await sequence.change({ scope: "site" });
  importNumber(sequence, 85, "NY");
  await sequence.endSkipping();
  t.equal(sequence.number("NY"), "NY-186");
  const { gaps } = await sequence.world.found(listGaps, {
    prefix: PREFIX,
    after: undefined,
    limit: 10,
    states: ["skipped"],
  });
  t.match(gaps, [{ first: 86, last: 185 }]);
});

t.test("a reset that creates a lost tenant after the pause needs force below the archive's numbers", async (t) => {
  const sequence = await backup(BY_SITE);
  await restoreWithArchive(sequence, (lost) => lost.drawn(batch(TENANTS, 5, { scope: HQ })));
  await sequence.endSkipping();
  t.match(sequence.world.refused(reset(TENANTS, 0, { scope: HQ })), { code: "CONFLICT", detail: /105/ });
});

t.test("a lost draw that continued above a carried reset is imported without a hole below it", async (t) => {
  const sequence = await ChangingSequence.define({ template: "A{SEQ}" });
  sequence.reset(4710);
  await sequence.restore(100);
  await sequence.change({ template: "B{YYYY}-{SEQ}", resetRule: "yearly" });
  const { world } = sequence;
  const expectedVersion = world.machine.tables.sequence(PREFIX)?.definition.version ?? 0;
  t.has(world.apply(importing(PREFIX, 4711, { expectedVersion })), { kind: "takenOver", skipped: undefined });
  t.same(await nextNumbers(sequence), ["B2026-4812", "B2026-4712"]);
});

t.test("a reset during a second pause keeps the first restore's distance", async (t) => {
  const sequence = await restored();
  await sequence.endSkipping();
  await sequence.restore(100);
  sequence.reset(90);
  t.same(await nextNumbers(sequence), ["A285", "A91"]);
});
