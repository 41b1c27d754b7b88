import { randomUUID } from "node:crypto";
import t, { type Test } from "tap";
import { confirm, draw, NOBODY, release } from "../../../sequence/world.js";
import { person } from "../harness/terminal-user.js";

// An attempt is a draw of `FolioTransactions`, whose id the application doesn't store. An application that numbers its
// invoices after the commit sends their stored ids, and never confirms.

const OCTOBER = "2026-10-15";

function attempt(documentDate = OCTOBER) {
  const provenance = { ...NOBODY, clientId: "billing", correlationId: "order-7" };
  return draw("I", { documentDate, documentRef: `attempt:${randomUUID()}`, provenance });
}

function stored(count: number) {
  return Array.from({ length: count }, () => draw("I", { documentDate: OCTOBER, documentRef: randomUUID() }));
}

async function accountant(t: Test) {
  const user = await person(t);
  user.world.configured("I", { template: "I-{SEQ}", gapPolicy: "reuse" });
  return { ...user, warnings: async () => (await user.script("close I 2026-10 --dry-run")).stderr };
}

t.test("close warns of attempts in a month without confirmations, and not of stored ids", async (t) => {
  const { world, script, warnings } = await accountant(t);
  world.entry(stored(250));
  t.notMatch(await warnings(), /confirmed/);

  world.entry([attempt(), attempt("2026-11-02"), attempt()]);
  const text = await warnings();
  t.match(text, "2 numbers of October 2026 were drawn in a transaction but never confirmed");
  t.same(text.match(/(?<=Unconfirmed: )[^,]+/g), ["I-251", "I-253"]);
  t.match(text, "drawn in a transaction, client billing, correlation id order-7");
  t.match(text, /search for the number itself in every system/);
  t.notMatch(text, /attempt:|look up that document/);

  const closed = await script(["close", "I", "2026-10", "--yes", "--folder", t.testdir()]);
  t.match(closed, { code: 0, stderr: "Unconfirmed: I-251" });
  t.equal(JSON.parse(closed.stdout).unconfirmed, null, "the signed figure doesn't count them");
});

t.test("stored ids don't crowd an attempt out of the warning, and get their own advice", async (t) => {
  const { world, warnings } = await accountant(t);
  world.entry([...stored(30), attempt(), attempt()]);
  world.apply(confirm({ prefix: "I", counter: 31, date: OCTOBER }));
  const text = await warnings();
  t.match(text, /31 numbers of October 2026 .*\n.*Unconfirmed: I-32,.*\n.*Unconfirmed: I-1,/);
  t.match(text, /Never void it while the document is a draft or is waiting for its number/);
});

t.test("close warns of an attempt whose date was corrected into the month", async (t) => {
  const { world, script, warnings } = await accountant(t);
  world.entry([attempt(), attempt("2026-11-02")]);
  world.apply(confirm({ prefix: "I", counter: 1, date: OCTOBER }));
  t.match(await script(`correct-date I I-2 ${OCTOBER} --reason typo`), { code: 0 });
  t.match(await warnings(), /1 number of October 2026 .*\n.*Unconfirmed: I-2,/);
});

t.test("the command that close suggests lists all attempts and nothing else", async (t) => {
  const { world, script, warnings } = await accountant(t);
  world.entry([...stored(2), ...Array.from({ length: 25 }, () => attempt())]);
  const [, command = ""] = /25 numbers .* run: folio ([^\n]+)/s.exec(await warnings()) ?? [];
  const { numbers } = JSON.parse((await script(command)).stdout);
  t.match([numbers.length, numbers[0]], [25, { first_full_number: "I-3", correlation_id: "order-7" }]);
});

t.test("close says once to reconcile first, and not as a sequence's warning", async (t) => {
  const { world, script } = await accountant(t);
  world.entry(stored(1));
  const folder = t.testdir();
  for (const line of ["I 2026-10 --dry-run", "* 2026-10 --dry-run", "I 2026-10 --yes", "* 2026-09 --yes --hard"]) {
    const { code, stdout, stderr } = await script(["close", ...line.split(" "), "--folder", folder]);
    t.same([code, stderr.match(/Reconcile first.*#reconcile-your-invoices/g)?.length], [0, 1], line);
    t.notMatch(stdout, "Reconcile first");
  }
});

t.test("`unconfirmed` tells a person that the numbers may be valid", async (t) => {
  const { world, script, atTerminal } = await accountant(t);
  const command = "unconfirmed I --before 2999-01-01T00:00:00Z";
  t.equal((await atTerminal(command)).stderr, "");
  world.entry(stored(1));
  t.match((await atTerminal(command)).stderr, /Never void it while.*valid numbers stay unconfirmed/s);
  t.equal((await script(`${command} -o csv`)).stderr, "");
});

t.test("`find` says which draw has a reused number", async (t) => {
  const { world, script, atTerminal } = await accountant(t);
  world.number("I", { documentRef: "first" });
  world.apply(release({ prefix: "I", counter: 1 }));
  world.number("I", { documentRef: "second" });
  const { stdout, stderr } = await atTerminal("find I-1");
  t.match(stdout, /STATE.*released.*issued/s);
  t.match(stderr, /^I-1 of I was released and drawn again. Only its latest draw counts: \S+, issued, document second/);
  t.match((await script("find I-1 -o csv")).stdout, /,state\r\n.*,released\r\n.*,issued\r\n$/);
});
