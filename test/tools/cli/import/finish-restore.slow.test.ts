// test/tools/cli/import/finish-restore.test.ts has the basic cases.

import t, { type Test } from "tap";
import { ENDED, HEADER, invoice, invoices, restoredOffice } from "../harness/restored-office.js";

const SHARED = { template: "{PREFIX}-{SEQ}", resetRule: "never", perTenant: true } as const;

/** The backup has the first five invoices. */
async function restored(t: Test) {
  const office = await restoredOffice(t);
  office.draw(invoices(1, 5));
  await office.restore();
  return office;
}

t.test("the preview shows the first and last new rows, and warns of counters that Folio can't know", async (t) => {
  const { stdout } = await (await restored(t)).finish(invoices(1, 20).reverse());
  t.same(stdout.match(/(?<=import INV2026-00)\d\d(?=: 2026-11-02, document d)/g), ["06", "07", "08", "18", "19", "20"]);
  t.match(stdout, /\nWarning: Folio can't know the sequences/);
});

t.test("a year, sequence, tenant or site that is in no list keeps draws paused", async (t) => {
  const { finish, draw, restore, world, isPaused, folio } = await restoredOffice(t);
  await folio("config set INV --any-date");
  world.configured("CN", SHARED);
  world.configured("POS", { template: "{SITE}-{SEQ}", resetRule: "never", scope: "site" });
  const lists = {
    lastYear: invoices(1, 2, { date: "2025-12-30" }).map((row) => row.replace(",d", ",old")),
    thisYear: invoices(1, 3),
    acme: ["CN-1,2026-11-02,a1,valid,CN,acme"],
    globex: ["CN-1,2026-11-02,g1,valid,CN,globex"],
  };
  draw(Object.values(lists).flat());
  for (const site of ["HQ", "MUC"]) world.number("POS", { scope: { site, partition: "", documentType: "" } });
  await restore();
  const incomplete = [...lists.lastYear, ...lists.acme, "CN-2,2026-11-02,a2,valid,CN,acme", "HQ-1,,,valid,POS,"];
  const { code, stdout, stderr } = await finish(incomplete, "--yes");
  t.equal(code, 4);
  t.match(stdout, "INV: 2 rows: 3 differences that no import repairs\n  3 in use, but in no list (3 of 2026):\n");
  t.match(stdout, /in no list \(1 of MUC\):\n {4}MUC-1/);
  t.match(stdout, /globex:CN: 0 rows: 1 difference.*\n.*\n {4}CN-1: document g1/);
  t.match(stdout, "Imported: 1.", "the rows that are there are still imported");
  t.match(
    stderr,
    /differ from Folio in INV, POS, globex:CN, .*stay paused.*drawn but never saved.*folio end-skipping/s,
  );
  t.match(await finish(incomplete, "--dry-run"), { code: 4 });
  t.match(await finish(incomplete, "--yes", "--except", "INV,POS", "--except", "acme:*,TEST"), {
    code: 4,
    stdout: "--except TEST matches no sequence",
    stderr: "differ from Folio in globex:CN,",
  });
  t.equal(await isPaused(), true);
  const result = await finish([...incomplete, invoice(4)], "--yes", "--except", "*,globex:*");
  t.match(result, { code: 0, stdout: /5 numbers weren't checked\. The pause has ended\.\n$/ });
  t.match(result.stdout, "Imported: 1.", "the rows of an excepted sequence are imported");
  t.match(await finish([], "--except", "acme:"), { code: 2, stderr: "expected sequences or patterns" });
});

t.test("numbers of a period that is closed for good need no list, unlike those of a soft close", async (t) => {
  const { finish, draw, restore, folio } = await restoredOffice(t);
  const [september, october] = [invoice(1, { date: "2026-09-30" }), invoice(2, { date: "2026-10-01" })];
  draw([september, october]);
  await folio("periods close INV 2026-09 --hard --reason audited");
  await folio("periods close INV 2026-10 --reason booked");
  await restore();
  t.match(await finish([], "--yes"), { code: 4, stdout: /1 in use, but in no list.*\n {4}INV2026-0002/ });
  t.match(await finish([invoice(1), october], "--dry-run"), { code: 0, stdout: "Warning: 1 with a different date" });
  const voided = september.replace("valid", "void");
  t.match(await finish([voided, october], "--dry-run"), { code: 0, stdout: "its period is closed for good" });
  t.match(await finish([october], "--yes"), ENDED);
});

t.test("a period that was only closed for good after the restore still needs its list", async (t) => {
  const { finish, draw, restore, folio } = await restoredOffice(t);
  const [september, october] = [invoice(1, { date: "2026-09-30" }), invoice(2, { date: "2026-10-01" })];
  draw([september, october]);
  await folio("periods close INV 2026-09 --hard --reason audited");
  await folio("periods close INV 2026-10 --reason booked");
  await restore();
  await folio("periods close INV 2026 --hard --reason redone");
  t.match(await finish([], "--yes"), { code: 4, stdout: /1 in use, but in no list.*\n {4}INV2026-0002/ });
  t.match(await finish([october], "--yes"), ENDED, "September was closed before");
  t.match(await finish([], "--dry-run"), { code: 0 }, "once the restore is finished, every close counts");
});

t.test("finish-restore resumes no sequence if the question didn't say so", async (t) => {
  const { atTerminal, file, isPaused } = await restored(t);
  // The preview rejects d5's new number, because it can't tell that the void frees that document.
  const list = file([...invoices(1, 4), invoice(5, { document: "", status: "void" }), invoice(6, { document: "d5" })]);
  t.match(await atTerminal(["finish-restore", list], "y\n"), {
    code: 4,
    stdout: "Imported: 1. Voided: 1.",
    stderr: /^Import 1 number and void 1\? .*the lists agree now.*run this again/s,
  });
  t.equal(await isPaused(), true);
  t.match(await atTerminal(["finish-restore", list], "y\n"), ENDED);
});

t.test("a status may have capitals", async (t) => {
  const rows = [invoice(1, { status: "VOID" }), ...invoices(2, 5, { status: "Valid" })];
  t.match(await (await restored(t)).finish(rows, "--dry-run"), { code: 0, stdout: "INV: 5 rows: 1 to void\n" });
});

t.test("on a cluster that isn't paused, only a dry run works, and any change is a difference", async (t) => {
  const { finish, draw, world, make } = await restoredOffice(t);
  draw(invoices(1, 3));
  const reader = ["--api-key", await make("auditor", "reader")];
  const { index } = world;
  t.match(await finish(invoices(1, 4), "--yes"), { code: 4, stdout: /^$/, stderr: "there is nothing to finish" });
  t.match(await finish(invoices(1, 3), "--dry-run", ...reader), { code: 0, stdout: /All lists agree with Folio\.\n$/ });
  t.match(await finish(invoices(1, 4), "--dry-run"), { code: 4, stderr: "they would import 1 number." });
  t.match(await finish(invoices(1, 2), "--dry-run"), { code: 4, stdout: "1 in use, but in no list" });
  t.match(await finish(invoices(1, 3), "--yes", ...reader), { code: 5 });
  t.equal(world.index, index);
});

t.test("with --as-of, a dry run accepts lists from any moment since then", async (t) => {
  const { finish, draw, world, folio } = await restoredOffice(t);
  draw(invoices(1, 2));
  const asOf = ["--as-of", new Date(world.time + 1000).toISOString()];
  world.time += 2000;
  draw(invoices(3, 4));
  await folio("void INV INV2026-0001 --reason cancelled");
  const later = [invoice(1, { status: "void" }), ...invoices(2, 3)];
  t.match(await finish(invoices(1, 2), "--dry-run"), { code: 4 });
  for (const rows of [invoices(1, 2), later]) t.match(await finish(rows, "--dry-run", ...asOf), { code: 0 });
  t.match(await finish([invoice(1)], "--dry-run", ...asOf), {
    code: 4,
    stdout: /no list.*\n {4}INV2026-0002.*\nNothing/,
  });
  t.match(await finish([...later, invoice(5)], "--dry-run", ...asOf), { code: 4, stdout: ": 1 to import\n" });
  t.match(await finish(later, "--yes", ...asOf), { code: 2, stderr: "--as-of needs --dry-run" });
});

t.test("--keep-paused imports, and leaves the pause to a later run", async (t) => {
  const { script, file, isPaused, world } = await restored(t);
  const run = async (...options: string[]) =>
    JSON.parse((await script(["finish-restore", file(invoices(1, 7)), ...options])).stdout);
  const sequences = [{ prefix: "INV", rows: 7, to_import: 2, imported: 2, agrees: true }];
  t.has(await run("--yes", "--keep-paused"), { agrees: true, written: true, skipping_ended: false, sequences });
  t.equal(await isPaused(), true);
  const { index } = world;
  t.has(await run("--yes"), { written: false, skipping_ended: true, sequences: [{ to_import: 0, imported: 0 }] });
  t.equal(world.index, index + 2, "the second run only resumes the sequence, and ends the pause");
});

t.test("a row that contradicts Folio or another row changes nothing", async (t) => {
  const { finish, world } = await restored(t);
  const { index } = world;
  const cases = {
    "1 issued for a different document:\n    INV2026-0005: x in the list, d5 in Folio": [
      invoice(5, { document: "x", status: "void" }),
    ],
    "1 listed for several documents": [invoice(5), invoice(6), invoice(6, { document: "x" })],
    "1 never issued:\n    R-17: does not match": [invoice(5), "R-17,2026-11-02,x,valid,INV,"],
    "Problem: the import is rejected: .*d1": [invoice(5), invoice(6, { document: "d1" })],
    "LOST: 1 row: 1 problem": [invoice(5), "L-1,2026-11-02,x,valid,LOST,"],
  };
  for (const [output, rows] of Object.entries(cases))
    t.match(
      await finish([...invoices(1, 4), ...rows], "--yes", "--keep-paused"),
      { code: 4, stdout: new RegExp(output) },
      output,
    );
  t.match((await finish([...invoices(1, 5), "R-17,,,valid,INV,"])).stderr, "two documents get one number");
  t.equal(world.index, index);
});

t.test("a released number is voided if its row is void, and is a difference if it is valid", async (t) => {
  const { finish, draw, restore, folio } = await restoredOffice(t);
  draw(invoices(1, 2));
  await folio("release INV INV2026-0001 --reason unused");
  await restore();
  t.match(await finish(invoices(1, 2), "--yes"), { code: 4, stdout: "1 released or void in Folio" });
  t.match(await finish([invoice(1, { status: "void" }), invoice(2)], "--yes"), ENDED);
  t.has((await folio("gaps INV")).gaps, [{ first_full_number: "INV2026-0001", state: "void" }]);
});

t.test("a lost tenant is created again, unless its id looks misspelt", async (t) => {
  const { finish, draw, restore, world } = await restoredOffice(t);
  world.configured("CN", SHARED);
  const acme = "CN-1,2026-11-02,a1,valid,CN,acme";
  draw([acme]);
  await restore();
  t.match(await finish([acme, "CN-2,2026-11-02,a2,valid,CN,Acme"], "--yes"), { code: 4, stdout: "letter case" });
  t.match(await finish([acme, "CN-1,2026-11-02,g1,valid,CN,globex"], "--yes"), ENDED);
  t.equal(world.number("globex:CN"), "CN-1002");
});

t.test("after a lost change of the format, each run imports the rows of the current one", async (t) => {
  const { finish, folio, world } = await restored(t);
  const rows = [...invoices(1, 6), "R2026-7,2026-11-03,d7,valid,INV,"];
  t.match(await finish(rows, "--yes"), { code: 4, stdout: /Imported: 1\..*1 never issued:\n {4}R2026-7/s });
  await folio("config set INV --template R{YYYY}-{SEQ}");
  t.match(await finish([...rows, invoice(8)], "--dry-run"), { code: 4, stdout: "INV2026-0008: has an earlier format" });
  t.match(await finish(rows, "--yes"), ENDED);
  t.equal(world.number("INV"), "R2026-1008");
});

t.test("a number that was imported without a date belongs to the year in its text", async (t) => {
  const { finish, file, script, restore, folio } = await restoredOffice(t);
  const old = file(Buffer.from("Number\nINV2024-0001\nINV2025-0001\n"), "old.csv");
  t.match(await script(["import", "INV", old, "--write", "--reason", "old"]), { code: 0 });
  await folio("periods close INV 2024 --hard --reason audited");
  await restore();
  t.match(await finish([], "--dry-run"), { code: 4, stdout: "1 in use, but in no list (1 of 2025)" });
});

t.test("a run that fails after any of its writes is finished by the next", async (t) => {
  const rows = [invoice(1, { status: "void" }), invoice(2, { date: "2026-11-03" }), ...invoices(3, 5)];
  rows.push(invoice(6, { status: "void" }));
  for (let writes = 0; writes < 5; writes++) {
    const { finish, backend, folio, isPaused, world } = await restored(t);
    const [{ propose }, limit] = [backend, world.index + writes];
    backend.propose = (...call) =>
      world.index < limit ? propose.apply(backend, call) : Promise.reject(new Error("down"));
    t.not((await finish(rows, "--yes")).code, 0);
    t.equal(await isPaused(), true);
    backend.propose = propose;
    t.match(await finish(rows, "--yes"), ENDED, `after ${writes} writes`);
    t.equal((await folio("gaps INV --state void")).gaps.length, 2);
  }
});

t.test(
  "a void without a date is only a warning if Folio has its number in a period that is closed for good",
  async (t) => {
    const { finish, draw, restore, folio } = await restoredOffice(t);
    draw([invoice(1, { date: "2026-09-30" }), invoice(2)]);
    await folio("periods close INV 2026-09 --hard --reason audited");
    await restore();
    const rows = ["INV2026-0001,,d1,void,INV,", invoice(2, { status: "void" })];
    t.match(await finish(rows, "--yes"), { code: 0, stdout: /Voided: 1\..*Warning: .*INV2026-0001.*closed for good/s });
  },
);

t.test(
  "if a void is rejected, finish-restore finds that it is still needed, and the sequence stays paused",
  async (t) => {
    const { finish, backend, paused } = await restored(t);
    const { propose } = backend;
    // As if another operator had deleted the sequence for a moment.
    backend.propose = (command, ...rest) =>
      propose.call(backend, command.kind === "void" ? { ...command, prefix: "GONE" } : command, ...rest);
    const rows = [invoice(1, { status: "void" }), ...invoices(2, 5)];
    t.match(await finish(rows, "--yes"), { code: 4, stdout: /Voided: 0\..*1 to void.*a void is rejected/s });
    t.same(await paused(), ["INV"]);
  },
);

t.test("finish-restore shows a date that still differs after its repair, and resumes the sequence", async (t) => {
  const { finish, backend, isPaused } = await restored(t);
  const { propose } = backend;
  // As if another operator had corrected the same date a moment later.
  backend.propose = (command, ...rest) =>
    propose.call(
      backend,
      command.kind === "correctDate" ? { ...command, documentDate: "2026-11-09" } : command,
      ...rest,
    );
  const rows = [invoice(1, { date: "2026-11-03" }), ...invoices(2, 5)];
  t.match(await finish(rows, "--yes"), {
    code: 0,
    stdout: /Redated: 0\..*2026-11-09 becomes 2026-11-03.*apart from the warnings/s,
  });
  t.equal(await isPaused(), false);
});

t.test("lists are read as editors save them", async (t) => {
  const { finish, script, file } = await restored(t);
  const text = `${[HEADER, ...invoices(1, 5), invoice(6, { document: "Müller" })].join("\n")}\n`;
  const saved = {
    semicolons: text.replaceAll(",", ";"),
    tabs: text.replaceAll(",", "\t"),
    capitals: text.replace(HEADER, "Full Number,DOCUMENT_DATE,Document_Ref,Status,Sequence,Tenant"),
    "UTF-16": Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"),
    "windows-1252": Buffer.from(text, "latin1"),
    NULL: text.replaceAll(",\n", ",NULL\n"),
    "\\N": text.replaceAll(",\n", ",\\N\n"),
    "German dates": text.replaceAll("2026-11-02", "02.11.2026"),
    "joined files": text.replace(invoice(3), `${HEADER}\n${invoice(3)}`),
  };
  const stdout = /INV: 6 rows: 1 to import\n {2}import INV2026-0006: 2026-11-02, document Müller /;
  for (const [name, content] of Object.entries(saved))
    t.match(await finish(Buffer.from(content), "--dry-run"), { code: 0, stdout }, name);
  const files = [file(invoices(1, 2), "a.csv"), file([], "b.csv"), file(invoices(3, 5), "c.csv")];
  t.match(await script(["finish-restore", ...files, "--yes", "-o", "table"]), ENDED, "several applications");
});

t.test("a damaged list is rejected with its line, before anything is compared", async (t) => {
  const { finish, world } = await restored(t);
  const { index } = world;
  const rejected = {
    'line 3: status is "cancelled"; expected valid or void': [invoice(7, { status: "cancelled" })],
    'line 3: status is "voided"': [invoice(7, { status: "voided" })],
    'line 3: status is "1"': [invoice(7, { status: "1" })],
    "line 3: status is empty": [invoice(7, { status: "" })],
    'line 3: tenant is "(null)"': [`${invoice(7)}(null)`],
    "line 3: sequence is empty": ["INV2026-0007,2026-11-02,d7,valid,,"],
    "line 3: full_number is empty": [",2026-11-02,d7,valid,INV,"],
    'line 3: "2026-02-30" is not a valid date': [invoice(7, { date: "2026-02-30" })],
    "line 3: the row has no document_ref. If the file is cut off": ["INV2026-0007,2026-11"],
    "with psql -X": ["Time: 0.8 ms"],
    "pass --date-order": ["INV2026-0007,01/02/2026,d7,valid,INV,"],
  };
  for (const [stderr, rows] of Object.entries(rejected))
    t.match(await finish([invoice(6), ...rows], "--yes"), { code: 2, stdout: /^$/, stderr }, stderr);
  t.match(await finish(Buffer.from(""), "--yes"), { code: 2, stderr: "billing.csv: the file is empty or cut off" });
  t.match(await finish(Buffer.from("Number,Date\n"), "--yes"), { code: 2, stderr: "has no column full_number" });
  t.equal(world.index, index);
});
