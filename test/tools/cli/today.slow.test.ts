import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { stopClock } from "../../support/clock.js";
import { person } from "./harness/terminal-user.js";

/** It is 00:30 on 31 December in Pago Pago, and 01:30 on 1 January in Kiritimati. */
const NOW = Date.UTC(2040, 11, 31, 11, 30);
const HOUR_MS = 3_600_000;
const [WEST, EAST] = ["Pacific/Pago_Pago", "Pacific/Kiritimati"];

/** Fakes the clock and time zone of the machine that runs `folio`. The in-memory node keeps its own clock. */
function callFrom(t: Test, now: number, zone: string): void {
  const { TZ: realZone } = process.env;
  stopClock(t, now);
  process.env["TZ"] = zone;
  t.teardown(() => {
    if (realZone === undefined) Reflect.deleteProperty(process.env, "TZ");
    else process.env["TZ"] = realZone;
  });
}

/**
 * Starts a node with two daily sequences: a:W in the time zone WEST, and a:E in EAST. Each has drawn three numbers: 26
 * hours, 2 hours and one minute before NOW.
 */
async function nodeWithDailySequences(t: Test) {
  const { world, callRest, script } = await person(t);
  world.time = NOW - 26 * HOUR_MS;
  for (const [name, zone] of Object.entries({ W: WEST, E: EAST })) {
    const format = { format_template: `${name}{YYYY}{MM}{DD}-{SEQ}`, reset_rule: "daily" };
    await callRest("POST", `/config/a:${name}`, { ...format, time_zone: zone });
  }
  for (const ageMs of [26 * HOUR_MS, 2 * HOUR_MS, 60_000]) {
    world.time = NOW - ageMs;
    for (const prefix of ["a:W", "a:E"]) world.number(prefix);
  }
  world.time = NOW;
  const folder = t.testdir();
  const run = async (line: string, ...more: readonly string[]) => {
    const { code, stdout, stderr } = await script([...line.split(" "), ...more]);
    t.equal(code, 0, `${line}: ${stderr}`);
    return stdout;
  };
  const json = async (line: string, ...more: readonly string[]) => JSON.parse(await run(line, ...more));
  const closings = async (prefix: string) => (await json(`periods list ${prefix}`)).closings;
  const list = (text: string) => {
    writeFileSync(join(folder, "list.csv"), text);
    return join(folder, "list.csv");
  };
  return { script, run, json, closings, list, folder };
}

const drawnIn = (text: string) => [...new Set(text.match(/[WE]\d{8}-\d/g))];

for (const [caller, now, zone] of [
  ["clock is a year ahead", NOW + 365 * 24 * HOUR_MS, WEST],
  ["zone is 25 hours ahead", NOW, EAST],
] as const) {
  await t.test(`reads use the sequence's day when the caller's ${caller}`, async (t) => {
    callFrom(t, now, zone);
    const { run, json, list, folder } = await nodeWithDailySequences(t);
    const drawn = async (line: string, ...more: readonly string[]) => drawnIn(await run(line, ...more));
    t.same(await drawn("preview a:W --count 1 --document-date tomorrow"), ["W20410101-1"]);
    t.same(await drawn("audit a:W --from today"), ["W20401231-1"]);
    t.same(await drawn("audit a:W --to yesterday --from", "yesterday 22:00"), ["W20401230-1"]);
    t.same(await drawn("audit a:* --from yesterday --to yesterday"), ["W20401230-1", "E20401231-1"]);
    t.same((await drawn("audit --from yesterday --to yesterday")).sort(), ["E20401230-1", "W20401229-1"], "in UTC");
    for (const range of ["--from today --to today", "--period today", "--document-period today"])
      t.same(await drawn(`export a:W ${range}`), ["W20401231-1"], range);
    t.same(await drawn("summary a:W --period yesterday"), ["W20401230-1"]);
    t.same(await drawn("unconfirmed a:W --before 1h --since 3h"), ["W20401230-1"]);
    t.has(await json("report a:W yesterday"), { period: "2040-12-30", total: 1 });
    t.has(await json("reconcile a:W --period today", list("W20401231-1\n")), { findings: [], handed_out: 1 });
    const beforeToday = list("W20401229-1\nW20401230-1\n");
    t.has(await json("reconcile a:W --period 2040 --as-of yesterday", beforeToday), { findings: [], handed_out: 2 });
    await run("export a:* --period today", join(folder, "all"));
    t.match(readdirSync(join(folder, "all")).sort(), [/E-2041-01-01\.ndjson$/, /W-2040-12-31\.ndjson$/]);
  });

  await t.test(`changes use the sequence's day when the caller's ${caller}`, async (t) => {
    callFrom(t, now, zone);
    const { run, json, closings, list, folder } = await nodeWithDailySequences(t);
    t.same(drawnIn(await run("next a:W --document-date today")), ["W20401231-2"]);
    t.same(drawnIn(await run("batch a:W 1 --document-date yesterday")), ["W20401230-2"]);
    t.same(drawnIn(await run("reserve a:W --ttl 60 --document-date today")), ["W20401231-3"]);
    t.same(drawnIn(await run("void a:W --counter 2 --period yesterday --reason x")), ["W20401230-2"]);
    await run("reset a:W 7 --period today --reason x");
    t.same(drawnIn(await run("next a:W")), ["W20401231-8"]);

    t.match(await run("close a:* yesterday --dry-run"), /2040-12-31\. Numbers: 1.*2040-12-30\. Numbers: 2/s);
    await run("close a:* yesterday --hard --yes --folder", folder);
    t.same(await closings("a:E"), [{ first_day: "2040-12-31", last_day: "2040-12-31", mode: "hard" }]);
    t.has(await json("close a:W today --yes --folder", folder), { period: "2040-12-31" });
    await run("periods close a:W tomorrow --reason x");
    await run("periods open a:W today --reason x");
    t.same(await closings("a:W"), [
      { first_day: "2040-12-30", last_day: "2040-12-30", mode: "hard" },
      { first_day: "2041-01-01", last_day: "2041-01-01", mode: "soft" },
    ]);

    await run("import INV --close hard --write --reason x", list("INV2039-0001\nINV2040-0001\n"));
    t.same(await closings("INV"), [{ first_day: "2039-01-01", last_day: "2039-12-31", mode: "hard" }]);
  });
}

t.test("an explicit date is read in the caller's time zone, and the command prints that zone", async (t) => {
  callFrom(t, NOW, EAST);
  const { script } = await nodeWithDailySequences(t);
  for (const command of ["audit", "export"]) {
    const { stdout, stderr } = await script(`${command} a:W --from 2041-01-01 --to 2041-01-01`);
    t.same([drawnIn(stdout), stderr], [["W20401231-1"], `Dates and times are in this machine's time zone, ${EAST}.\n`]);
    t.has(await script(`${command} a:W --from 2040-12-31T00:00:00Z --to today`), { code: 0, stderr: "" });
  }
});

t.test("corrections, validity dates and unconfirmed numbers take the same dates as a draw", async (t) => {
  const { script, run, json } = await nodeWithDailySequences(t);
  await run(`config set F --template F{SEQ} --maximum 10 --time-zone ${EAST}`);
  await run("next F");
  t.has(await json("correct-date F F1 yesterday --reason typo"), { document_date: "2040-12-31" });
  t.has(await json("correct-date F F1 30.12.2040 --reason typo"), { document_date: "2040-12-30" });
  t.match(await script("correct-date F F1 03/04/2040 --reason typo"), { code: 2, stderr: /ambiguous/ });

  t.has(await json("config set F --valid-until tomorrow"), { valid_until: "2041-01-02" });
  t.has(await json("config set F --valid-until", ""), { valid_until: "" });
  t.match(await script(`config set F --valid-until today --time-zone ${WEST}`), { code: 2, stderr: /must be dates/ });
  const { ranges } = await json("config add-range F 21 30 --valid-from today --valid-until 30.06.2041");
  t.has(ranges.at(-1), { valid_from: "2041-01-01", valid_until: "2041-06-30" });

  const { numbers } = await json("unconfirmed a:W --since yesterday --before today");
  t.match(numbers, [{ first_full_number: "W20401230-1" }]);
});
