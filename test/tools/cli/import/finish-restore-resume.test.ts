import t, { type Test } from "tap";
import { COMPLETE_CONDITIONS } from "../../../../src/lib/restore-rule.js";
import type { Reach } from "../../../../src/sequence/machine/restore/reaches.js";
import { NOBODY, NOWHERE } from "../../../sequence/world.js";
import { ENDED, invoice, invoices, restoredOffice } from "../harness/restored-office.js";

const credit = (counter: number, document = `c${counter}`) => `CN-${counter},2026-11-02,${document},valid,CN,`;
const CREDITS = [credit(1), credit(2)];

/** The backup has INV's 1 to 3 and CN's 1 and 2, and the safety distance is 100. */
async function restored(t: Test, known: readonly Reach[] = []) {
  const office = await restoredOffice(t);
  await office.folio("config set CN --template CN-{SEQ} --reset-rule never");
  office.draw([...invoices(1, 3), ...CREDITS]);
  await office.restore({ distance: 100, known });
  return office;
}

t.test("finish-restore --complete continues right after the list, and other sequences skip the distance", async (t) => {
  const { finish, folio, world } = await restored(t);
  const result = await finish([...invoices(1, 5), ...CREDITS, credit(3)], "--complete", "INV", "--yes");
  t.match(result, ENDED);
  t.match(result.stdout, "  CN: each counter skips up to 100 numbers at its next draw\n");
  t.match(result.stdout, "  INV: each counter continues right after its last listed number");
  t.same([world.number("INV"), world.number("CN")], ["INV2026-0006", "CN-104"]);
  t.same((await folio("gaps INV")).gaps, []);
  const resumptions = async (prefix: string) => (await folio(`audit ${prefix} --kind sequenceResumed`)).records;
  t.match(await resumptions("INV"), [{ count: 0, reason: /declared complete$/ }]);
  t.match(await resumptions("CN"), [{ count: 100, reason: /^the lists agree$/ }]);
});

t.test("finish-restore previews each gap and the conditions for --complete, and changes nothing", async (t) => {
  const { finish, file, script, world } = await restored(t);
  const { index } = world;
  const rows = [...invoices(1, 5), ...CREDITS];
  for (const options of [[], ["--complete", "INV"]]) {
    const { code, stdout } = await finish(rows, "--dry-run", ...options);
    t.equal(code, 0);
    t.match(stdout, /CN[^\n]*: each counter skips up to 100 numbers/);
    t.match(stdout, "Folio can't check the conditions");
    for (const condition of COMPLETE_CONDITIONS) t.match(stdout, condition);
  }
  const stderr = "pass --yes to import 2 numbers, and then resume 2 sequences, 1 of them as complete";
  t.match(await finish(rows, "--complete", "INV"), { code: 2, stderr });
  const { stdout } = await script(["finish-restore", file(rows), "--complete", "INV", "--dry-run"]);
  t.has(JSON.parse(stdout), {
    to_resume: [
      { prefix: "CN", complete: false, gap: 100 },
      { prefix: "INV", complete: true, gap: 0 },
    ],
  });
  t.same(JSON.parse(stdout).resumed, []);
  t.equal(world.index, index);
});

t.test(
  "a sequence whose lists agree resumes while another stays paused, and its later draws are no difference",
  async (t) => {
    const { finish, folio, paused, isPaused, world, callRest } = await restored(t);
    const first = await finish([...invoices(1, 4), credit(1)], "--complete", "INV,CN", "--yes");
    t.match(first, { code: 4, stderr: "differ from Folio in CN, so that sequence stays paused" });
    t.same(await paused(), ["CN"]);
    t.has(await folio("status INV"), { paused: false, next_counter: 5, refusal: null });
    t.has(await folio("status CN"), { paused: true, next_counter: null, next_full_number: null });
    t.has((await callRest("GET", "/preview/CN")).body, { full_numbers: [], refusal_code: "NOT_EXECUTED" });
    const statuses = Object((await callRest("GET", "/sequences?with_status=true")).body).sequences;
    t.has(statuses, [{ status: { paused: true } }, { status: { paused: false } }]);

    const again = await callRest("POST", "/cluster/resume-sequence", {
      prefix: "INV",
      complete: true,
      reason: "again",
    });
    t.same(again.body, { was_paused: false }, "it claims no gap for a sequence that it didn't resume");
    t.equal(world.number("INV"), "INV2026-0005");
    const second = await finish([...invoices(1, 4), ...CREDITS], "--complete", "INV,CN", "--yes");
    t.match(second, ENDED, "the number that was drawn since the export is no difference");
    t.match(second.stdout, "Resumed already, so only their new rows and voids count: INV");
    t.same([world.number("INV"), world.number("CN"), await isPaused()], ["INV2026-0006", "CN-3", false]);
  },
);

t.test("finish-restore resumes nothing if a sequence has numbers but no list, or with --keep-paused", async (t) => {
  const { finish, paused } = await restored(t);
  const stderr = /all paused sequences stay paused\. No list has a row of CN/;
  t.match(await finish(invoices(1, 4), "--yes"), { code: 4, stderr });
  t.match(await finish([...invoices(1, 4), ...CREDITS], "--yes", "--keep-paused"), { code: 0 });
  t.same(await paused(), ["CN", "INV"]);
});

t.test("finish-restore stops before any change if a pattern of --complete would have no effect", async (t) => {
  const { finish, world } = await restored(t);
  const { index } = world;
  const rows = [...invoices(1, 4), ...CREDITS];
  t.match(await finish(rows, "--complete", "INVV", "--yes"), {
    code: 2,
    stderr: "--complete INVV matches no sequence",
  });
  t.match(await finish(rows, "--complete", "CN", "--except", "CN", "--yes"), { code: 2, stderr: "--except names too" });
  t.equal(world.index, index);
  t.match(await finish(rows, "--complete", "*", "--except", "CN", "--yes"), { code: 0 });
  t.same([world.number("INV"), world.number("CN")], ["INV2026-0005", "CN-103"], "an excepted sequence isn't complete");
});

t.test(
  "a hole among the lost numbers keeps a complete sequence paused, and is accepted up to the distance",
  async (t) => {
    const { finish, paused, world } = await restored(t);
    const rows = (last: number) => [...invoices(1, 3), invoice(last), ...CREDITS];
    t.match(await finish(rows(5), "--complete", "INV", "--yes"), { code: 4, stdout: "past 1 number that is neither" });
    t.match(await finish(rows(105), "--yes"), { code: 4, stdout: "past 101 numbers that are neither" });
    t.same(await paused(), ["INV"]);
    t.match(await finish(rows(104), "--yes"), ENDED);
    t.equal(world.number("INV"), "INV2026-0205");
  },
);

t.test("a sequence can't be complete while its lists lack a number that the archive has", async (t) => {
  const series = { prefix: "INV", period: "2026", scopeKey: "" };
  const reach = { ...series, highest: 6, issued: 6, slots: 6, hasDrawn: true, formats: [], definition: undefined };
  const { finish, paused, callRest, world } = await restored(t, [reach]);
  const lacking = "INV 2026 had reached 6 in the archive";
  for (const option of ["--dry-run", "--yes"]) {
    t.match(await finish([...invoices(1, 5), ...CREDITS], "--complete", "INV", option), { code: 4, stdout: lacking });
  }
  const resumed = await callRest("POST", "/cluster/resume-sequence", { prefix: "INV", complete: true, reason: "sure" });
  t.match(resumed, { status: 409, body: { detail: lacking } });
  t.same(await paused(), ["INV"]);
  t.match(await finish([...invoices(1, 6), ...CREDITS], "--complete", "INV", "--yes"), ENDED);
  t.equal(world.number("INV"), "INV2026-0007");
});

t.test("a wrong date, and a void in a period that is closed for good, keep nothing paused", async (t) => {
  const { finish, folio, draw, restore, world } = await restoredOffice(t);
  const old = { date: "2025-12-30", document: "old" };
  draw([invoice(1, old), ...invoices(1, 2)]);
  await folio("periods close INV 2025 --hard --reason final");
  await restore();
  const misdated = "INV2026-0002,2024-05-05,d2,valid,INV,";
  const result = await finish(
    [invoice(1, { ...old, status: "void" }), invoice(1), misdated],
    "--complete",
    "INV",
    "--yes",
  );
  t.match(result, { code: 0, stdout: /INV: 3 rows: 2 warnings\n.*apart from the warnings\. The pause has ended/s });
  t.match(result.stdout, /Warning: 1 [^\n]*:\n +INV2025-0001[^\n]*closed for good/);
  t.match(result.stdout, /Warning: 1 [^\n]*:\n +INV2026-0002[^\n]*outside the number's period/);
  t.equal(world.number("INV"), "INV2026-0003");
});

t.test("a date that the cluster rejects during finish-restore keeps nothing paused", async (t) => {
  const { finish, folio, draw, restore } = await restoredOffice(t);
  await folio("config set INV --chronological");
  draw([invoice(1, { date: "2026-11-01" }), invoice(2, { date: "2026-11-02" })]);
  await restore();
  const result = await finish([invoice(1, { date: "2026-11-10" }), invoice(2, { date: "2026-11-02" })], "--yes");
  t.match(result, { code: 0, stdout: /The pause has ended/ });
});

t.test("end-skipping resumes every sequence with the distance, and records that in its trail", async (t) => {
  const { folio, world } = await restored(t);
  t.has(await folio("end-skipping --reason explained"), { was_skipping: true });
  t.has((await folio("audit CN --kind sequenceResumed")).records, [{ count: 100, reason: "explained" }]);
  t.same([world.number("INV"), world.number("CN"), world.number("NEW")], ["INV2026-0104", "CN-103", "NEW000001"]);
});

t.test("a cluster that 0.24.0 has left paused is finished as a whole, and --complete is rejected", async (t) => {
  const { finish, draw, world, isPaused, folio } = await restoredOffice(t);
  draw(invoices(1, 3));
  const skip = { since: world.index + 1, distance: 100, lost: [] };
  world.apply({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, reason: "restored" });
  t.has(await folio("status INV"), { paused: true, next_counter: null });
  const stderr = "an earlier version restored this cluster";
  t.match(await finish(invoices(1, 4), "--complete", "INV", "--yes"), { code: 2, stderr });
  t.match(await finish(invoices(1, 4), "--yes"), ENDED);
  t.equal(await isPaused(), false);
});

t.test("a forgotten list's lost numbers are imported even if their sequence has resumed", async (t) => {
  const { finish, draw, restore, folio, world, paused } = await restoredOffice(t);
  await folio("config set POS --template P/{SITE}/{SEQ} --reset-rule never --scope site");
  const sale = (site: string, counter: number, status = "valid") =>
    `P/${site}/${counter},2026-11-02,${site}${counter},${status},POS,`;
  const drawAt = (site: string, documentRef = "") =>
    world.number("POS", { scope: { ...NOWHERE, site }, documentRef, documentDate: "2026-11-02" });
  draw(invoices(1, 2));
  for (const documentRef of ["BER1", "BER2"]) drawAt("BER", documentRef);
  await restore({ distance: 100 });
  const first = [invoice(1), sale("BER", 1), sale("BER", 2)];
  t.match(await finish(first, "--yes"), { code: 4, stdout: "If a list is missing, don't resume any sequence yet" });
  t.same(await paused(), ["INV"]);

  // Both lists are out of date by now, which must change nothing.
  await folio("correct-date POS P/BER/1 2026-11-05 --reason typo");
  await folio("void POS P/BER/2 --reason cancelled");
  t.equal(drawAt("ROM", "new"), "P/ROM/1");
  const both = [...first, invoice(2), sale("PAR", 1), sale("PAR", 2, "void")];
  const twice = await finish([...both, sale("ROM", 1).replace(",ROM1", ",lost")], "--dry-run");
  t.match(twice, { code: 4, stderr: /differ from Folio in POS, which had resumed already/ });
  const second = await finish(both, "--yes");
  t.match(second, ENDED);
  t.match(second.stdout, "Imported: 2. Voided: 0. Redated: 0.");
  t.equal(drawAt("PAR"), "P/PAR/3");
});

t.test("a paused sequence that may have lost its first numbers can only be deleted with force", async (t) => {
  const { restore, callRest, folio } = await restoredOffice(t);
  await restore({ distance: 100 });
  await folio("config set TYPO --template T-{SEQ}");
  t.match(await callRest("DELETE", "/sequences/INV?reason=unused"), {
    status: 409,
    body: { detail: "requires force" },
  });
  t.match(await callRest("DELETE", "/sequences/TYPO?reason=unused"), { status: 200 });
  t.match(await callRest("DELETE", "/sequences/INV?reason=unused&force=true"), { status: 200 });
});

t.test("end-skipping resumes more sequences than fit on one page", async (t) => {
  const { restore, folio, world } = await restoredOffice(t);
  world.configured("CN", { template: "CN-{SEQ}", resetRule: "never", perTenant: true });
  for (let tenant = 1000; tenant <= 2000; tenant++) world.number(`t${tenant}:CN`);
  await restore({ distance: 100 });
  await folio("end-skipping --reason explained");
  t.has(await folio("audit t2000:CN --kind sequenceResumed"), { records: [{ count: 100 }] });
});
