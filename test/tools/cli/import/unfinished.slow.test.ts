import t, { type Test } from "tap";
import { FolioRestClient } from "../../../../src/client/rest/client.js";
import { byName } from "../../../../src/tools/cli/base/connection.js";
import { readOpenEnds } from "../../../../src/tools/doctor/unfinished-imports.js";
import { stopClock } from "../../../support/clock.js";
import { WRITE } from "../harness/import-fixture.js";
import { CUT_OFF } from "../harness/interrupted-import.js";
import { tenantOffice } from "../harness/tenant-office.js";

const TABLE = ["-o", "table"];
const numberAt = (counter: number, year = 2026) => `INV${year}-${String(counter).padStart(4, "0")}`;

/** Extracts the arguments of the `folio give-up-import` command that some output suggests. */
function printedCommand(text: string): string[] {
  const [, command = ""] = /folio (give-up-import .*)$/m.exec(text) ?? [];
  return command.match(/"[^"]*"|\S+/g)?.map((word) => word.replaceAll('"', "")) ?? [];
}

/** An import of acme's numbers that stops after its first row. */
async function interrupted(t: Test, lines: readonly string[], settings: object = {}) {
  const office = await tenantOffice(t, settings);
  const words = ["import", "acme:INV", office.list(...lines), ...WRITE];
  // "takeOver" is the log command that imports numbers. Failing it with CUT_OFF ends the import without a retry.
  office.failCommands((command) => (command.kind === "takeOver" && command.first > 1 ? CUT_OFF : undefined));
  t.not((await office.script(words)).code, 0);
  office.failCommands();
  const next = async (fields: object = {}) =>
    (await office.callRest("POST", "/next", { prefix: "acme:INV", ...fields })).body["full_number"];
  return { ...office, words, next };
}

t.test("if an unfinished import's last number is a typo, commands suggest a working give-up-import", async (t) => {
  const rows = [1, 2, 3].map((counter) => `${numberAt(counter)},2026-03-0${counter}`);
  const typo = "INV2026-9999999";
  const settings = { profile: "france", chronological: true };
  const { script, list, next, app } = await interrupted(t, ["Number,Date", ...rows, `${typo},2026-03-04`], settings);
  const corrected = list("Number,Date", ...rows);
  const printed: string[] = [];
  for (const words of [
    ["status", "acme:INV"],
    ["import", "acme:INV", corrected],
    ["import", "acme:INV", corrected, ...WRITE],
    ["reconcile", "acme:INV", corrected],
  ]) {
    const { code, stdout } = await script([...words, ...TABLE]);
    t.match(
      { code, stdout },
      { code: 0, stdout: /up to INV2026-9999999 is unfinished.*run that import again/ },
      `${words[0]}`,
    );
    printed.push(stdout);
    t.match((await script([...words, "-o", "json"])).stdout, typo, `${words[0]} -o json`);
  }
  const client = byName(new FolioRestClient({ servers: [app.listeningOrigin], apiKey: "admin-key" }));
  // `readOpenEnds` is doctor's check for unfinished imports.
  printed.push(...(await readOpenEnds(client)).map(({ remedy }) => remedy));
  const command = ["give-up-import", "acme:INV", typo, "--reason", "TEXT"];
  t.same(printed.map(printedCommand), Array(5).fill(command));
  t.match(await script([...command, ...TABLE]), {
    code: 0,
    stdout: `acme:INV no longer skips to ${typo}.\n`,
    stderr: /next number is INV2026-0004, and your previous system may have used it/,
  });
  t.match(await script(command), { code: 3, stderr: /no unfinished import of acme:INV ends at/ });
  t.same(await readOpenEnds(client), []);
  t.equal(await next(), "INV2026-0004");
});

t.test("the suggested give-up-import works for a mistyped year, even if the number needs quotes", async (t) => {
  // The API dates the numbers of 2027 by the machine's clock, which must be close to the state machine's.
  stopClock(t, Date.UTC(2026, 10, 20));
  const template = { format_template: "INV {YYYY} {SEQ}" };
  const { script, next } = await interrupted(t, ["Number", "INV 2026 1", "INV 2026 5", "INV 2027 4001"], template);
  const { stdout } = await script(["status", "acme:INV", ...TABLE]);
  t.match(await script(printedCommand(stdout.trim().split("\n").at(-1) ?? "")), {
    code: 0,
    stderr: /next number is INV 2027 1,/,
  });
  t.equal(await next({ document_date: "2027-01-02" }), "INV 2027 1");
  t.equal(await next(), "INV 2026 6", "the other year keeps its end");
});

t.test("close warns about a period's unfinished import, even after a draw has skipped past its list", async (t) => {
  const { script, atTerminal, folder, next } = await interrupted(t, ["Number", numberAt(1, 2025), numberAt(500, 2025)]);
  const close = (period: string) => atTerminal(["close", "acme:INV", period, "--hard", "--folder", folder], "no\n");
  const warning = /up to INV2025-0500 is unfinished.*\n.*can never be imported[\s\S]*nothing was closed/;
  t.match((await close("2025")).stderr, warning);
  t.notMatch((await close("2024")).stderr, /unfinished/);
  t.match((await script(["close", "*:INV", "2025", "--dry-run"])).stderr, /INV2025-0500 is unfinished/);
  await next({ document_date: "2025-12-31" });
  const { stderr } = await close("2025");
  t.match(stderr, warning);
  t.notMatch(stderr, /give-up-import/, "that command would be rejected now");
  t.match((await script(["periods", "close", "acme:INV", "2025", "--reason", "done"])).stderr, /is unfinished/);
});

t.test("a rerun doesn't ask for a document column, even if a draw has used a document id since", async (t) => {
  const header = "Invoice no.,Date,Delivery note";
  const rows = [1, 3, 5].map((counter) => `${numberAt(counter)},2026-03-15,${7000 + counter}`);
  const { script, words, list, next } = await interrupted(t, [header, ...rows]);
  await next({ document_ref: "order-1" });
  const other = ["import", "acme:INV", list(header, `${numberAt(1, 2025)},2025-03-15,17`)];
  t.match(await script(other), { code: 2, stderr: /--document-column/ }, "another list gets the question");
  list(header, ...rows);
  const { code, stdout } = await script(words);
  t.equal(code, 0);
  t.match(JSON.parse(stdout), { taken_over: 2, unfinished_imports: [] });
});

t.test("after a restore, import and reconcile report a document that drew again before the import", async (t) => {
  const { script, list, callRest, world } = await tenantOffice(t);
  const next = async (document: string) =>
    (await callRest("POST", "/next", { prefix: "acme:INV", document_ref: document })).body["full_number"];
  await next("a");
  // As after a restore: the counter skips to 100, and lost draws may have issued the numbers in between.
  world.reset("acme:INV", 100, { mayBeIssued: true });
  t.equal(await next("b"), numberAt(101));
  const file = list("Number,document_ref", ...["a", "b", "c"].map((name, index) => `${numberAt(index + 1)},${name}`));
  const run = (name: string, ...more: string[]) => script([name, "acme:INV", file, ...more, ...TABLE]);
  const both = /b has INV2026-0002 in the list, but drew INV2026-0101/;
  t.match(await run("reconcile"), { code: 4, stdout: both });
  for (const more of [[], WRITE]) {
    t.match(await run("import", ...more), {
      code: 0,
      stdout: /b drew INV2026-0101 .* INV2026-0002 is imported without it/,
    });
  }
  t.match((await run("reconcile")).stdout, both);
  t.same([await next("b"), await next("c")], [numberAt(101), numberAt(3)]);
});
