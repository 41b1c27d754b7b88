import t, { type Test } from "tap";
import { person } from "../harness/terminal-user.js";

const TOO_WIDE = /next counter 260121, which has 6 digits, but the format of A has 4/;
const FORGETS = /forgets all of the series' documents.*new series/;

/** The sequence A, whose invoices a, b and c have the numbers 260001 to 260003. */
async function threeInvoices(t: Test) {
  const user = await person(t);
  user.world.configured("A", { template: "{YY}{SEQ:4}", resetRule: "yearly" });
  const draw = async (document: string) =>
    (await user.script(`next A --plain --document-ref ${document}`)).stdout.trim();
  for (const document of ["a", "b", "c"]) await draw(document);
  return { ...user, draw };
}

t.test("a terminal asks before a reset outgrows the width, and a script needs --yes", async (t) => {
  const { script, atTerminal } = await threeInvoices(t);
  const counter = async () => JSON.parse((await script("status A")).stdout).current_counter;
  const line = "reset A 260120 --reason old";
  t.match(await atTerminal(line, "n\n"), { code: 2, stderr: TOO_WIDE });
  t.match(await script(line), { code: 2, stderr: TOO_WIDE });
  t.equal(await counter(), 3);
  for (const run of [
    () => atTerminal(line, "y\n"),
    () => atTerminal(`${line} --yes`),
    () => atTerminal(`${line} --force`, "y\n"),
    () => script(`${line} --yes`),
  ]) {
    t.match(await run(), { code: 0, stderr: TOO_WIDE });
    t.equal(await counter(), 260120);
    t.has(await atTerminal("reset A 3 --reason typo"), { code: 0, stderr: "" });
  }
  const forced = await atTerminal("reset A 20000 --reason old --force");
  t.match(forced, { code: 0, stderr: /has 5 digits/ }, "--force skips the question if the digits have one reading");
});

t.test("the width is judged for the counter that is reset", async (t) => {
  const { world, script, atTerminal } = await threeInvoices(t);
  world.configured("FREE", { template: "F{SEQ}" });
  world.configured("FULL", { template: "M{SEQ:2}", maximum: 99 });
  world.configured("S", { template: "{SITE}-{SEQ:2}", scope: "site", perTenant: true });
  for (const move of ["A 10000", "S 500 --site big"]) await script(`reset ${move} --reason grown --yes`);
  for (const move of ["INV 9998", "A 20000", "FREE 260120", "FULL 99", "S 600 --site big", "INV 9998 --force"])
    t.has(await atTerminal(`reset ${move} --reason old`), { code: 0, stderr: "" }, move);
  for (const move of ["INV 9999", "A 260120", "A 20000 --period 2025", "S 600 --site small", "acme:S 600 --site big"])
    t.match(await atTerminal(`reset ${move} --reason old`), { code: 2, stderr: /Reset it anyway/ }, move);
});

async function afterMistypedReset(t: Test) {
  const user = await threeInvoices(t);
  await user.script("reset A 260120 --reason old --yes");
  await user.script(`void A ${await user.draw("d")} --reason typo`);
  return user;
}

t.test("a forced reset says that it forgets all of the series' documents, which it does", async (t) => {
  const { script, atTerminal, draw } = await afterMistypedReset(t);
  t.match(await atTerminal("reset A 120 --reason typo"), { code: 4, stderr: FORGETS });
  t.match(await atTerminal("reset A 120 --reason typo --force"), { code: 0, stderr: FORGETS });
  t.equal(await draw("a"), "260121");
  for (const line of ["void A 260002 --reason cancelled", "confirm A 260003"]) t.has(await script(line), { code: 4 });
  t.match(await script("reset A 0 --reason again --force"), { code: 0, stderr: FORGETS }, "a script");
});

t.test("a new series undoes a mistyped reset, and keeps the documents", async (t) => {
  const { script, draw } = await afterMistypedReset(t);
  await script("config set A --template {YY}-{SEQ:4}");
  t.has(await script("reset A 120 --reason typo"), { code: 0, stderr: "" });
  t.same([await draw("a"), await draw("e")], ["260001", "26-0121"]);
  t.has(await script("void A 260002 --reason cancelled"), { code: 0 });
});

t.test("a forced deletion warns that the numbers can repeat, if there are any", async (t) => {
  const { script } = await threeInvoices(t);
  t.match(await script("config delete A --force --reason typo"), { code: 0, stderr: /can repeat the numbers/ });
  t.has(await script("config delete INV --force --reason typo"), { code: 0, stderr: "" });
});

t.test("a reset that is run again with its key changes nothing", async (t) => {
  const { script, draw } = await threeInvoices(t);
  const line = "reset A 0 --force --reason test";
  for (const [document, number] of Object.entries({ d: "260001", e: "260002" })) {
    t.match(await script(`${line} --reset-key k`), { code: 0, stdout: /from 3 to 0/ });
    t.equal(await draw(document), number);
  }
});
