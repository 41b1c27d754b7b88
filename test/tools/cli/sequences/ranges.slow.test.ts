import { join } from "node:path";
import t from "tap";
import { person } from "../harness/terminal-user.js";

t.test("add-range keeps start and maximum as the first range, and remove-range removes a used-up one", async (t) => {
  const { script, world } = await person(t);
  world.configured("FE", { template: "FE{SEQ}", start: 101, maximum: 102 });
  world.number("FE");
  const listed = "start,maximum,valid_from,valid_until\n101,102,,\n501,600,,2099-12-31\n";
  for (const attempt of ["first", "repeated"]) {
    const { stdout } = await script("config add-range FE 501 600 --valid-until 2099-12-31 -o csv");
    t.equal(stdout.replace(/[\r\ufeff]/g, ""), listed, attempt);
  }
  t.match(await script("config add-range FE 550 650"), { code: 2, stderr: /must not overlap/ });
  t.match(await script("config remove-range FE 101"), { code: 4, stderr: /range in use/ });
  t.same([world.number("FE"), world.number("FE")], ["FE102", "FE501"]);
  t.match(await script("config remove-range FE 101"), { code: 0 });
  t.match(await script("config remove-range FE 101"), { code: 3, stderr: /no range that starts at 101/ });
  t.match(await script("config remove-range FE 501"), { code: 4, stderr: /only range/ });
  t.match(await script(["config", "set", "FE", "--ranges", '[{"start":501,"maximum":510}]', "--yes"]), {
    stdout: /"maximum": ?510/,
  });
  t.match(await script("config set FE --ranges 1-5"), { code: 2, stderr: /expected a JSON list/ });
});

t.test("a range can be added to a tenant's copy before its first draw", async (t) => {
  const { script, world } = await person(t);
  world.configured("FE", { template: "FE{SEQ}", perTenant: true });
  t.match(await script("config add-range acme:FE 501 600"), { code: 0 });
  t.same([world.number("acme:FE"), world.number("globex:FE")], ["FE501", "FE1"]);
});

t.test("a range that has expired in the sequence's time zone is added with a warning", async (t) => {
  const { script, world } = await person(t);
  // It is still 20 November in UTC, and already the 21st in Auckland.
  world.time = Date.UTC(2026, 10, 20, 18);
  for (const [prefix, zone] of [
    ["NZ", "Pacific/Auckland"],
    ["UK", "UTC"],
  ]) {
    await script(`config set ${prefix} --template ${prefix}{SEQ} --start 501 --maximum 600 --time-zone ${zone}`);
  }
  const warning = "the range 1 to 100 of NZ has already expired: its last valid day was 2026-11-20 (Pacific/Auckland)";
  const added = await script("config add-range NZ 1 100 --valid-until 2026-11-20");
  t.match(added, { code: 0, stderr: `Warning: ${warning}\n` });
  t.match(JSON.parse(added.stdout), { warning, ranges: [{ start: 1 }, { start: 501 }] });
  t.has(await script("config add-range UK 1 100 --valid-until 2026-11-20"), {
    code: 0,
    stderr: "Warning: this change moves the next number of UK from UK501 to UK1\n",
  });
  t.has(await script("config add-range NZ 701 800 --valid-until 2099-12-31"), { code: 0, stderr: "" }, "it warns once");

  const ranges = [101, 201].map((start) => ({ start, maximum: start + 99, valid_until: "2020-12-31" }));
  const { stdout } = await script(["config", "set", "NEW", "--ranges", JSON.stringify(ranges)]);
  const both = /range 101 to 200 of NEW has already expired.*2 of the new ranges/;
  t.match(JSON.parse(stdout), { warning: both, message: both });
});

t.test("add-range doesn't warn that the sequence's original range has expired", async (t) => {
  const { script, world } = await person(t);
  world.configured("FE", { template: "FE{SEQ}", start: 101, maximum: 200, validUntil: "2020-12-31" });
  t.has(await script("config add-range FE 501 600 --valid-until 2099-12-31"), {
    code: 0,
    stderr: "Warning: this change moves the next number of FE from counter 101 to FE501\n",
  });
});

t.test("apply and every dry run warn before they drop a range", async (t) => {
  const { script } = await person(t);
  const ranges = '[{"start":1,"maximum":100}]';
  const file = join(t.testdir({ "old.yaml": `sequences:\n  acme:FE:\n    ranges: ${ranges}\n` }), "old.yaml");
  t.same((await script(["apply", file])).stderr, "");
  await script("config add-range acme:FE 501 600 --valid-from 2099-01-01");
  for (const words of [
    ["config", "set", "*:FE", "--ranges", ranges, "--dry-run"],
    ["config", "set", "acme:FE", "--ranges", ranges, "--dry-run"],
    ["apply", file, "--dry-run"],
    ["apply", file, "--yes"],
  ]) {
    t.match(await script([...words, "-o", "table"]), { code: 0, stderr: /removes the unused numbers 501 to 600/ });
  }
});

t.test("an import's preview and the signed report name the numbers between two ranges", async (t) => {
  const { script, world } = await person(t);
  const rows = [101, 102, 103, 501, 503].map((counter) => `FE${counter},2026-10-05\n`);
  const folder = t.testdir({ "old.csv": `Number,Date\n${rows.join("")}` });
  world.configured("FE", { template: "FE{SEQ}", start: 101, maximum: 103 });
  await script("config add-range FE 501 600");
  const words = ["import", "FE", join(folder, "old.csv"), "-o", "table"];
  t.match((await script(words)).stdout, /5 numbers, 1 missing.*\n {2}104 to 500 not granted\n {2}missing: no. 502\n/);
  await script([...words, "--write", "--reason", "old system"]);
  const closed = await script(["close", "FE", "2026-10", "--yes", "--folder", folder, "-o", "table"]);
  t.match(closed.stdout, /FE104 to FE500 \(397\).*not granted/);
  t.match(await script(["verify", join(folder, "FE-2026-10.json")]), { code: 0 });
});

t.test("a range below the counter gets a warning, even in a dry run, and a prompt at a terminal", async (t) => {
  const { script, atTerminal, world } = await person(t);
  await script(["config", "set", "CHQ", "--template", "CHQ{SEQ}", "--ranges", '[{"start":5001,"maximum":5001}]']);
  world.number("CHQ");
  const gaps = async () => JSON.parse((await script("gaps CHQ")).stdout).gaps.length;
  const warning = /the counter of CHQ has already passed 1001 to 1050: these numbers will never be drawn/;
  const set = 'config set CHQ --ranges [{"start":1001,"maximum":1050},{"start":5001,"maximum":5001}]';
  t.match(await script(`${set} --dry-run`), { code: 0, stderr: warning });
  for (const line of [set, "config add-range CHQ 1001 1050"])
    t.match(await atTerminal(line, "n\n"), { code: 2, stderr: warning }, line);
  t.equal(await gaps(), 0);
  t.match(await script("config add-range CHQ 1001 1050 --yes"), { code: 0, stderr: warning });
  t.match(await atTerminal("config add-range CHQ 2001 2050", "y\n"), { code: 0, stderr: /Add it anyway\?/ });
  t.equal(await gaps(), 2);
  t.has(await atTerminal("config add-range CHQ 6001 6050"), { code: 0, stderr: "" });
  t.match(await atTerminal("config add-range CHQ 3001 3050 --yes"), { code: 0, stderr: /already passed 3001/ });
  t.equal(await gaps(), 3);
});
