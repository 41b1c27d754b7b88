import t from "tap";
import { configure, reset, voided } from "../../sequence/world.js";
import { listDesk, WRITE } from "../harness/import-fixture.js";

t.test("a list with two full numbers for one counter is rejected, and full numbers are never rewritten", async (t) => {
  const { file, run, define, imported } = await listDesk(t);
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
  const { world, file, run, define } = await listDesk(t);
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
    stdout: /1 released or void, but in the list/,
  });
});

t.test("correct-date prompts at a terminal if the date looks wrong, and only warns in a script", async (t) => {
  const { world, run, type, define, records } = await listDesk(t);
  await define("INV", "{YYYY}{MM}-{SEQ:2}");
  const correct = (date: string) => ["correct-date", "INV", "202611-01", date, "--reason", "typo"];
  world.number("INV");
  t.match(await type("n\n", ...correct("2026-03-01")), { code: 2, stderr: /would be 202603-01.*anyway\?/s });
  t.same(await records("INV", "dateCorrected"), []);
  t.match(await type("", ...correct("2026-11-02")), { code: 0 }, "no question without a warning");
  t.match(await type("y\n", ...correct("2026-03-01")), { code: 0 });
  t.match(await run(...correct("2026-04-01")), { code: 0, stdout: /now dated 2026-04-01.*Warning: .*202604-01/s });
});

t.test("doctor reports an overlap that a draw created, until it is accepted", async (t) => {
  const { world, run, define } = await listDesk(t);
  await define("OLD", "INV{SEQ:6}");
  world.number("INV");
  t.match((await run("doctor")).stdout, /INV and OLD: both could issue .* folio config set OLD --allow-overlap/);
  t.match(await run("config", "set", "OLD", "--allow-overlap"), { code: 0 });
  t.notMatch((await run("doctor")).stdout, /overlap/);
});
