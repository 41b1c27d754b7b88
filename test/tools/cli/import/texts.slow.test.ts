import t from "tap";
import { batch, configure, confirm, NOBODY, release, reserve, reset, voided } from "../../../sequence/world.js";
import { importFixture, WRITE } from "../harness/import-fixture.js";

// Reconcile's findings here are "absent" (issued, but not listed), "ended" (listed, but released, void or expired),
// "document" (issued for another document) and "ambiguous" (a bare counter that fits several numbers).

t.test("import rejects a list that has two different formatted numbers for the same counter value", async (t) => {
  const { file, run, define, imported } = await importFixture(t);
  await define("INV", "{PREFIX}{YYYY}-{SEQ:4}");
  const conflict = { code: 4, stderr: /same counter.*reset_rule/ };
  t.match(await run("import", "INV", file("Invoice\nINV2025-0001\nINV2026-0001"), ...WRITE), conflict);
  t.same(await imported("INV"), []);
  await run("import", "INV", file("Invoice\nINV2025-0001"), ...WRITE);
  t.match(await run("import", "INV", file("Invoice\nINV2026-0001"), ...WRITE), conflict);

  await define("S", "S/{SITE}/{SEQ:2}");
  await run("import", "S", file("Invoice\nS/A/01\nS/B/02"), ...WRITE);
  t.same(await imported("S"), ["S/A/01", "S/B/02"]);
});

t.test("reconcile doesn't confuse a void number with an identical one in another series", async (t) => {
  const { world, file, run, define } = await importFixture(t);
  await define("INV", "OLD-{SEQ:4}");
  for (let count = 0; count < 2; count++) world.number("INV");
  world.apply(voided("INV", 2));
  world.apply(configure("INV", { template: "NEW-{SEQ:4}" }));
  world.apply(reset("INV", 0));
  for (let count = 0; count < 2; count++) world.number("INV");
  world.apply(voided("INV", 1));
  t.match(await run("reconcile", "INV", file("Invoice\nOLD-0001\nNEW-0002")), { code: 0 });
  t.match(await run("reconcile", "INV", file("Invoice\nOLD-0001\nOLD-0002\nNEW-0002")), {
    code: 4,
    stdout: /1 released or void in Folio, but present in the list/,
  });
});

/** Runs `folio reconcile`, and returns each finding's kind and first number. */
async function findings(
  { file, runPlain }: Awaited<ReturnType<typeof importFixture>>,
  list: string,
): Promise<string[]> {
  const { stdout } = await runPlain("reconcile", "INV", file(list), "-o", "json");
  const found: Record<string, string>[] = JSON.parse(stdout).findings;
  return found.map((finding) => `${finding["kind"]} ${finding["first_full_number"]}`);
}

t.test("reconcile finds missing numbers that were issued before the sequence's reset rule changed", async (t) => {
  const fixture = await importFixture(t);
  await fixture.define("INV", "I{YYYY}-{SEQ}");
  fixture.world.apply(batch("INV", 3));
  fixture.world.configured("INV", { resetRule: "yearly" });
  t.same(await findings(fixture, "Invoice\nI2026-1\nI2026-3"), ["absent I2026-2"]);
});

t.test("reconcile knows which numbers were unused before a forced reset or a deletion", async (t) => {
  const fixture = await importFixture(t);
  const { world } = fixture;
  world.configured("INV", { template: "OLD-{SEQ}", step: 10 });
  world.apply(batch("INV", 2));
  world.apply(voided("INV", 11));
  world.apply(reserve("INV", 60_000, { count: 3 }));
  // A reservation's id is its position in the log: here, the first command of the latest entry.
  world.apply(confirm({ prefix: "INV", reservation: `${world.index}-0`, counter: 31 }));
  world.apply(reset("INV", 1, { force: true }));
  t.same(await findings(fixture, "Invoice\nOLD-1\nOLD-31"), []);
  t.same(await findings(fixture, "Invoice\nOLD-1\nOLD-11\nOLD-31\nOLD-41"), ["ended OLD-11", "ended OLD-41"]);
  t.equal(world.number("INV"), "OLD-11");
  t.same(
    await findings(fixture, "Invoice\nOLD-1\nOLD-11\nOLD-31"),
    [],
    "a number that was issued again is judged by its latest use",
  );

  world.apply({ kind: "delete", prefix: "INV", provenance: NOBODY, force: true, reason: "a test" });
  world.apply(batch("INV", 2));
  world.configured("INV", { template: "NEW-{SEQ}" });
  const list = "Invoice\nOLD-1\nOLD-11\nOLD-21\nOLD-31\nINV000001";
  t.same(
    await findings(fixture, list),
    ["absent INV000002", "ended OLD-21"],
    "earlier numbers are still known after a draw re-creates the sequence",
  );
});

t.test("reconcile doesn't match a single plain counter value to numbers in two different series", async (t) => {
  const fixture = await importFixture(t);
  const { world } = fixture;
  await fixture.define("INV", "OLD-{SEQ}");
  world.apply(batch("INV", 2));
  world.apply(voided("INV", 2));
  world.configured("INV", { template: "NEW-{SEQ}" });
  world.reset("INV", 0);
  world.apply(batch("INV", 2));
  t.same(await findings(fixture, "Counter\n1\n2"), ["ambiguous NEW-1"]);
});

t.test(
  "reconcile reports a list that still has the old formatted number or document for a reused counter value",
  async (t) => {
    const fixture = await importFixture(t);
    const { world } = fixture;
    world.configured("INV", { template: "OLD-{SEQ}", gapPolicy: "reuse" });
    for (const documentRef of ["a", "b"]) world.number("INV", { documentRef });
    world.apply(release({ prefix: "INV", counter: 1 }));
    t.equal(world.number("INV", { documentRef: "c" }), "OLD-1");
    world.apply(release({ prefix: "INV", counter: 2 }));
    world.configured("INV", { template: "NEW-{SEQ}" });
    t.equal(world.number("INV", { documentRef: "d" }), "NEW-2");
    world.configured("INV", { gapPolicy: "keep" });
    t.same(await findings(fixture, "Invoice,document_ref\nOLD-1,c\nNEW-2,d"), []);
    t.same(await findings(fixture, "Invoice,document_ref\nOLD-1,a\nOLD-2,b\nNEW-2,d"), [
      "ended OLD-2",
      "document OLD-1",
    ]);
  },
);

t.test("reconcile knows which counters were reused after a change of step", async (t) => {
  const fixture = await importFixture(t);
  const { world } = fixture;
  world.configured("INV", { template: "OLD-{SEQ}", gapPolicy: "reuse" });
  world.apply(reserve("INV", 1000, { count: 3 }));
  world.time += 2000;
  world.configured("INV", { template: "NEW-{SEQ}", step: 2 });
  world.apply(batch("INV", 4, { contiguous: false }));
  t.same(await findings(fixture, "Invoice\nNEW-1\nNEW-2\nNEW-3\nNEW-5"), []);
});

t.test("reconcile accepts a deleted sequence's numbers above the new one's maximum", async (t) => {
  const fixture = await importFixture(t);
  const { world } = fixture;
  world.configured("INV", { template: "I{YYYY}-{SEQ}", start: 2 });
  world.apply(batch("INV", 3));
  world.apply({ kind: "delete", prefix: "INV", provenance: NOBODY, force: true, reason: "a test" });
  for (const resetRule of ["never", "yearly"]) {
    world.configured("INV", { template: "I{YYYY}-{SEQ}", maximum: 1, resetRule });
    t.same(await findings(fixture, "Invoice\nI2026-2\nI2026-4"), ["absent I2026-3"], resetRule);
  }
});

t.test(
  "a Folio export reconciles cleanly even if the sequence's step and format changed between records",
  async (t) => {
    const fixture = await importFixture(t);
    const { world } = fixture;
    world.configured("INV", { template: "OLD-{SEQ}", step: 10 });
    world.apply(batch("INV", 3));
    world.apply(reserve("INV", 60_000, { count: 2 }));
    world.apply(confirm({ prefix: "INV", reservation: `${world.index}-0` }));
    world.configured("INV", { template: "NEW-{SEQ}", step: 1 });
    world.apply(batch("INV", 2));
    const { stdout } = await fixture.runPlain("export", "INV", "-o", "csv");
    t.same(await findings(fixture, stdout), []);
  },
);

t.test("correct-date prompts at a terminal if the date looks wrong, and only warns in a script", async (t) => {
  const { world, run, type, define, records } = await importFixture(t);
  await define("INV", "{YYYY}{MM}-{SEQ:2}");
  const correct = (date: string) => ["correct-date", "INV", "202611-01", date, "--reason", "typo"];
  world.number("INV");
  t.match(await type("n\n", ...correct("2026-03-01")), { code: 2, stderr: /would be 202603-01.*anyway\?/s });
  t.same(await records("INV", "dateCorrected"), []);
  t.match(await type("", ...correct("2026-11-02")), { code: 0 }, "a plausible date needs no confirmation");
  t.match(await type("y\n", ...correct("2026-03-01")), { code: 0 });
  t.match(await run(...correct("2026-04-01")), { code: 0, stdout: /now dated 2026-04-01.*Warning: .*202604-01/s });
});

t.test("doctor reports when a draw makes two sequences overlap, until the overlap is explicitly allowed", async (t) => {
  const { world, run, define } = await importFixture(t);
  await define("OLD", "INV{SEQ:6}");
  world.number("INV");
  t.match(
    (await run("doctor")).stdout,
    /INV and OLD: both could issue .* earlier formats.* folio config set OLD --allow-overlap/,
  );
  t.match(await run("config", "set", "OLD", "--allow-overlap"), { code: 0 });
  t.notMatch((await run("doctor")).stdout, /overlap/);
});
