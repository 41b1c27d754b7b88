import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { withoutPostgres } from "../../support/postgres.js";
import { MONTHS, type Office, openOffice, pageCommand } from "./office.js";

// Follows the runbook's export and `folio finish-restore`, with a large sequence beside a quiet one.
// FOLIO_RESTORE_NUMBERS=2100000 runs the first test at a size that no single `folio reconcile` can have, and prints each
// step's time and the command's peak memory.

const SMALL = 230;
const NUMBERS = Number(process.env["FOLIO_RESTORE_NUMBERS"] ?? SMALL);
const [OLD, EMPTY, LAST, CURRENT] = MONTHS.slice(-4) as [string, string, string, string];
const CLOSED_FOR_GOOD = MONTHS.slice(0, -4);
const EXPORT = pageCommand("disasters", /^folio table list /);
const FINISH = `${pageCommand("disasters", /^folio finish-restore billing.csv/)} -o table`;
const REHEARSAL = `${pageCommand("production", /^folio finish-restore .*--dry-run/)} -o table`;
const PRINT_USAGE = `process.on("exit", () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  console.error("usage: %d s of CPU time, %d MiB", Math.round((userCPUTime + systemCPUTime) / 1e6), maxRSS >> 10);
});`;
const PAUSED = { status: 503, text: /(?=.*NOT_EXECUTED).*Draws are paused/ };
const skip = withoutPostgres();

/** Two years of books. The archive lacks the last draws, an old number's void and a corrected date. */
async function keepBooks(t: Test, office: Office, numbers: number) {
  const { folio, bill, cancel, sql } = office;
  await folio("config set INV --template {PREFIX}-{SEQ:7} --reset-rule never");
  await folio("config set CN --template {PREFIX}{YYYY}-{SEQ:4} --reset-rule yearly --per-tenant --no-tenant-required");
  const months = MONTHS.filter((month) => month !== EMPTY);
  const firsts = new Map<string, string>();
  for (const month of months) {
    firsts.set(month, await bill("INV", month, Math.ceil(numbers / months.length)));
    const creditNote = await bill("acme:CN", month);
    if (month === MONTHS[0]) await cancel("acme:CN", creditNote);
  }
  for (const month of CLOSED_FOR_GOOD) await folio(`periods close INV ${month} --hard --reason audited`);
  await folio(`periods close INV ${OLD} --reason booked`);
  await folio(`periods close acme:CN ${MONTHS[0]} --hard --reason audited`);

  await office.stopArchiving();
  // Last month's list has a higher number than this month's first lost ones, and is imported before them.
  await bill("INV", CURRENT, 3);
  await bill("INV", LAST);
  await bill("INV", CURRENT);
  await bill("acme:CN", CURRENT, 2);
  const [voided = "", redated = ""] = [firsts.get(OLD), firsts.get(LAST)];
  await cancel("INV", voided);
  await folio(`correct-date INV ${redated} ${LAST}-15 --reason typo`);
  await sql(`SET LOCAL folio.allow = dated;
    UPDATE invoices SET dated = '${LAST}-15' WHERE prefix = 'INV' AND number = '${redated}'`);
  const lost = await sql(`SELECT id, prefix, number, dated::text FROM invoices
    WHERE final_at > '${office.archivedUntil()}' OR number = '${redated}'`);
  t.equal(lost.length, 8, "seven draws and a corrected date are lost");
  return { lost, voided };
}

async function checkBooks(t: Test, office: Office, { lost, voided }: Awaited<ReturnType<typeof keepBooks>>) {
  const { folio, bill } = office;
  for (const { id, prefix, number, dated } of lost) {
    const retry = await folio(`next ${prefix} --document-ref ${id}`);
    t.has(retry, { full_number: number, dated }, `${number} is back`);
  }
  t.has((await folio("gaps INV --state void")).gaps, [{ first_full_number: voided }], "the void is back");
  // The table's unique index rejects a number that repeats.
  for (const prefix of ["INV", "acme:CN"]) for (const month of [LAST, CURRENT]) await bill(prefix, month, 10);
}

t.test("a restore brings back all that a large and a quiet sequence lost", { skip }, async (t) => {
  const office = await openOffice(t);
  const timed = async <Result>(step: string, run: () => Promise<Result>) => {
    const [start, usage] = [performance.now(), process.cpuUsage()];
    const result = await run();
    const { user, system } = process.cpuUsage(usage);
    const [seconds, cpuSeconds] = [(performance.now() - start) / 1000, (user + system) / 1e6].map(Math.round);
    if (NUMBERS > SMALL) process.stderr.write(`${step}: ${seconds} s, and ${cpuSeconds} s of the node's CPU time\n`);
    return result;
  };
  const books = await timed("drawing", () => keepBooks(t, office, NUMBERS));
  await timed("restore", () => office.restore("auto"));
  t.has(await timed("export", () => office.shell(EXPORT)), { code: 0 });

  writeFileSync(join(office.folder, "usage.cjs"), PRINT_USAGE);
  const { code, output } = await timed("finish-restore", () =>
    office.shell(`${FINISH} --yes --keep-paused`, { NODE_OPTIONS: "--require ./usage.cjs" }),
  );
  if (NUMBERS > SMALL) process.stderr.write(output);
  t.equal(code, 0, "the lists agree", { output });
  t.match(output, /^INV: .*: 5 to import, 1 to void, 1 to redate$.*^acme:CN: .*: 2 to import$/ms);
  t.match(output, "Imported: 7. Voided: 1. Redated: 1.");
  t.match(await office.tryToDraw("INV"), PAUSED);

  const again = await timed("again", () => office.shell(`${FINISH} --yes`));
  t.match(again, { code: 0, output: "The pause has ended" });
  t.notMatch(again.output, "Imported:", "a second run only resumes the sequences");
  await checkBooks(t, office, books);
});

t.test(
  "a list without last year or a sequence keeps it paused, and a complete one leaves no gap",
  { skip },
  async (t) => {
    const office = await openOffice(t);
    const books = await keepBooks(t, office, SMALL);
    await office.restore("100");
    const finishAfter = (line: string) => office.shell(`${line}; ${FINISH} --yes --complete INV,acme:CN`);
    t.match(await finishAfter(EXPORT.replace(" > ", " --sequence INV > ")), {
      code: 4,
      output: /acme:CN/,
    });
    t.match(await office.tryToDraw("INV"), PAUSED, "a forgotten list keeps every sequence paused");
    const lastYear = OLD.slice(0, 4);
    t.match(await finishAfter(`${EXPORT}; sed -i.old /^CN${lastYear}/d billing.csv`), {
      code: 4,
      output: new RegExp(`in no list \\(\\d+ of ${lastYear}\\)`),
    });
    t.match(await office.tryToDraw("acme:CN"), PAUSED);
    t.has(await finishAfter(EXPORT), { code: 0 });
    await checkBooks(t, office, books);
    for (const prefix of ["INV", "acme:CN"]) t.same((await office.folio(`gaps ${prefix} --state skipped`)).gaps, []);
  },
);

t.test("a rehearsal finds a wrong list, and leaves production alone", { skip }, async (t) => {
  const office = await openOffice(t);
  await keepBooks(t, office, SMALL);
  const trail = await office.trail();
  const rehearse = (edit: string) =>
    office.shell(`${EXPORT}; sed -i.old '${edit}' billing.csv; ${REHEARSAL}`, {
      exported: new Date().toISOString(),
    });
  t.match(await rehearse(""), { code: 0, output: "The listed numbers agree with Folio" });
  t.match(await rehearse("s/,valid,/,void,/"), {
    code: 4,
    output: /^INV: 235 rows: 34 to void, 200 warnings$/m,
  });
  t.match(await rehearse(`s/,${LAST}-15,/,${LAST}-16,/`), { code: 4, output: /to redate/ });
  t.match(await office.shell(`${FINISH} --yes`), { code: 4, output: "there is nothing to finish" });
  t.same(await office.trail(), trail, "production's trail is unchanged");
});
