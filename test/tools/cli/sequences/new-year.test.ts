import t, { type Test } from "tap";
import { commandBlocksOf } from "../../../docs/page.js";
import { person } from "../harness/terminal-user.js";

// Mistakes that are easy to make around New Year. Each test follows the advice that it gets.

const DECEMBER = Date.UTC(2026, 11, 30, 12);
const JANUARY = Date.UTC(2027, 0, 2, 12);

/** An administrator on 2 January 2027. `succeed` runs a command that must work, and returns its JSON. */
async function office(t: Test) {
  const user = await person(t);
  const succeed = async (line: string | readonly string[]) => {
    const { code, stdout, stderr } = await user.script(line);
    t.equal(code, 0, `${line} ${stderr}`);
    return JSON.parse(stdout);
  };
  const next = async (words: string): Promise<string> => (await succeed(`next ${words}`)).full_number;
  return { ...user, succeed, next };
}

t.test("the manual's steps for going live in January repeat none of last year's numbers", async (t) => {
  const steps = commandBlocksOf("docs/taking-over.md")
    .flat()
    .filter(({ line }) => /\bRE\b/.test(line))
    .map(({ line }) => line.replace(/^.*folio-numbers /, "").match(/'[^']*'|\S+/g) ?? [])
    .map((words) => words.map((word) => word.replaceAll("'", "")));
  const { world, succeed, next, script } = await office(t);
  world.time = JANUARY;
  for (const words of steps) await succeed(words);
  t.equal(await next("RE --document-date 2026-12-31"), "RE2026-4711");
  t.equal(await next("RE"), "RE2027-0001");

  await succeed("config set VF --template VF{YYYY}-{SEQ:4} --reset-rule yearly --valid-from 2027-01-01");
  t.match(await script("next VF --document-date 2026-12-31"), { code: 4, stderr: /only valid from 2027-01-01/ });
  t.equal(await next("VF"), "VF2027-0001");
});

t.test("a reset to a number of last year names the option that it needs", async (t) => {
  const { world, succeed, next, script } = await office(t);
  world.time = JANUARY;
  const line = "reset INV INV2026-4710 --reason old";
  const { code, stderr } = await script(line);
  t.equal(code, 2);
  await succeed(`${line} ${/--period \d+/.exec(stderr)}`);
  t.equal(await next("INV --document-date 2026-12-31"), "INV2026-4711");
  t.equal(await next("INV"), "INV2027-0001");
});

t.test("a format with a typed year gets a warning that names {YYYY}", async (t) => {
  const { world, succeed, next } = await office(t);
  world.time = JANUARY;
  const warningOf = async (prefix: string, template: string): Promise<string> =>
    (await succeed(`config set ${prefix} --template ${template}`)).notice ?? "";
  t.match(await warningOf("OD", "OD-2026-{SEQ:4}"), /the fixed year 2026 .*\{YYYY\}.*"OD-2026-0001"/);
  t.equal(await warningOf("OD", "OD-{YYYY}-{SEQ:4}"), "");
  t.equal(await next("OD"), "OD-2027-0001");

  t.match(await warningOf("A", "A{SEQ:4}/2027"), /the fixed year 2027/);
  for (const [prefix, template, why] of [
    ["B", "B-2025-{SEQ:4}", "an earlier year"],
    ["C", "C-120270-{SEQ:4}", "part of a longer number"],
    ["D", "D-2027-{YY}-{SEQ:4}", "the format has a year too"],
    ["E2027", "{PREFIX}-{SEQ:4}", "a sequence for one year"],
  ] as const) {
    t.equal(await warningOf(prefix, template), "", why);
  }
  await warningOf("F", "F-2026-{SEQ:4}");
  await next("F");
  t.equal(await warningOf("F", "F-2027-{SEQ:4}"), "", "it is too late for {YYYY}");
});

t.test("a rejected reset offers the yearly rule if that would restart the counter", async (t) => {
  const { world, succeed, next, script } = await office(t);
  world.time = DECEMBER;
  const formats = { CS: "CS{YYYY}/{SEQ:4}", LATE: "L{YYYY}/{SEQ:4}", PLAIN: "P/{SEQ:4}" };
  for (const [prefix, template] of Object.entries(formats)) {
    await succeed(`config set ${prefix} --template ${template}`);
    await succeed(`batch ${prefix} 5`);
  }
  world.time = JANUARY;
  await next("LATE");
  for (const move of ["LATE 0", "PLAIN 0", "CS 3"]) {
    const { code, stderr } = await script(`reset ${move} --reason restart`);
    t.same([code, /requires force/.test(stderr), /yearly/.test(stderr)], [4, true, false], move);
  }
  const { code, stderr } = await script("reset CS 0 --reason restart");
  t.match({ code, stderr }, { code: 4, stderr: /requires force/ });
  await succeed(/folio (config set .* yearly)/.exec(stderr)?.[1] ?? "no advice");
  t.equal(await next("CS"), "CS2027/0001");
  t.equal(await next("CS --document-date 2026-12-31"), "CS2026/0006");
});

t.test("a date that is a day outside the limit names the sequence's day and time zone", async (t) => {
  const { world, succeed, next, script } = await office(t);
  // It is already 3 January in Auckland.
  world.time = JANUARY;
  await succeed("config set INV --days-ahead 0 --days-back 0");
  for (const [line, limit] of [
    ["next INV --document-date 2027-01-03", "days_ahead"],
    ["batch INV 2 --document-date 2027-01-03", "days_ahead"],
    ["reserve INV --ttl 60 --document-date 2027-01-03", "days_ahead"],
    ["next INV --document-date 2027-01-01", "days_back"],
  ] as const) {
    const { code, stderr } = await script(line);
    t.match({ code, stderr }, { code: 2, stderr: `time zone UTC, where today is 2027-01-02` }, line);
    t.match(stderr, `time_zone or ${limit}`);
    t.notMatch(stderr, "any_date");
  }
  await succeed("config set INV --time-zone Pacific/Auckland");
  t.equal(await next("INV --document-date 2027-01-03"), "INV2027-0001");

  t.match(await script("next INV --document-date 2027-01-08"), { code: 2, stderr: /raise days_ahead/ });
  await succeed("config set INV --days-ahead 5");
  t.equal(await next("INV --document-date 2027-01-08"), "INV2027-0002");
});
