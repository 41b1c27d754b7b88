import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { person } from "./harness/terminal-user.js";

type Admin = Awaited<ReturnType<typeof person>>;

/** Expects that a script's command changes nothing and says why, and that it succeeds with --yes. */
async function needsYes(t: Test, { script, world }: Admin, words: readonly string[], warning: RegExp): Promise<void> {
  const before = world.index;
  const stopped = await script(words);
  t.match(stopped, { code: 2, stderr: /nothing was changed: pass --yes/ }, words.join(" "));
  t.match(stopped.stderr, warning);
  t.equal(world.index, before, "nothing was proposed");
  t.match(await script([...words, "--yes"]), { code: 0 });
  t.ok(world.index > before, "the change was made with --yes");
}

t.test("a script needs --yes to reset a counter to digits with two readings, or to too many digits", async (t) => {
  const admin = await person(t);
  admin.world.configured("Y", { template: "{YY}{SEQ:4}", resetRule: "yearly" });
  await needsYes(t, admin, ["reset", "Y", "260120", "--reason", "old system"], /260120/);
  await needsYes(t, admin, ["reset", "INV", "123456", "--reason", "old system"], /digits/);
  admin.world.configured("PLAIN", { template: "P{SEQ:4}" });
  t.match(await admin.script("reset PLAIN 120 --reason old"), { code: 0, stderr: /^$/ }, "an ordinary reset");
});

t.test("a script needs --yes to lower a start, with config set and with apply", async (t) => {
  const admin = await person(t);
  admin.world.configured("ST", { template: "ST-{SEQ:4}", start: 4711 });
  await needsYes(t, admin, ["config", "set", "ST", "--start", "1"], /4711/);

  admin.world.configured("ST", { start: 4711 });
  const file = join(t.testdir(), "sequences.yaml");
  writeFileSync(file, "sequences:\n  ST:\n    start: 1\n");
  t.match(await admin.script(["apply", file, "--dry-run"]), { code: 0 }, "a dry run needs no consent");
  await needsYes(t, admin, ["apply", file], /4711/);
  t.match(await admin.script("config set ST --start 5000"), { code: 0 }, "raising it needs none either");
});

t.test("a script needs --yes to add a range below the counter", async (t) => {
  const admin = await person(t);
  await admin.callRest("POST", "/sequences/FE", { ranges: [{ start: 501, maximum: 600 }] });
  await admin.script("next FE");
  await needsYes(t, admin, ["config", "add-range", "FE", "101", "200"], /101 to 200/);
});

t.test("a script needs --yes to start a deleted tenant's sequence again", async (t) => {
  const admin = await person(t);
  admin.world.configured("SALE", { template: "SALE-{SEQ:4}", perTenant: true });
  await admin.script("tenants add acme");
  await admin.script("next acme:SALE");
  t.match(await admin.script("config delete acme:SALE --force --reason left"), { code: 0 });
  await needsYes(t, admin, ["tenants", "add", "acme"], /acme:SALE/);
});
