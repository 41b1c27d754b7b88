import t, { type Test } from "tap";
import type { Api } from "../../../../src/tools/api-calls/calls.js";
import { connect } from "../../../../src/tools/cli/base/connection.js";
import { monthExport } from "../../../../src/tools/cli/import/list-options.js";
import { ApplicationLists } from "../../../../src/tools/lists/restoring/application-lists.js";
import { findRestore } from "../../../../src/tools/lists/restoring/open-months.js";
import { type Repair, repair } from "../../../../src/tools/lists/restoring/repairs.js";
import { PART_ROWS, reviewSequence } from "../../../../src/tools/lists/restoring/review.js";
import { Spool } from "../../../../src/tools/lists/restoring/spool.js";
import { invoice, invoices, restoredOffice } from "../../cli/harness/restored-office.js";

// A sequence of more than 100 000 rows is compared in parts. These tests lower that limit.

const FEW = 4;

async function office(t: Test) {
  const user = await restoredOffice(t);
  const server = user.app.listeningOrigin;
  const connection = connect({ server, apiKey: "admin-key", output: "json" });
  const read = { records: 0 };
  const call = async (name: "listRecords", ...rest: [never]) => {
    const body = await connection.call(name, ...rest);
    if (name === "listRecords") read.records += body.records.length;
    return body;
  };
  const client = { call } as unknown as Api;
  const review = async (rows: readonly string[], partRows: number) => {
    const [lists, spool] = [new ApplicationLists({}), new Spool<Repair>()];
    await lists.add(user.file(rows), "list");
    read.records = 0;
    const restoreId = await findRestore(client);
    const options = { lists, spool, partRows, restoreId, isExcepted: false, isPaused: true };
    const found = await reviewSequence(client, "INV", { ...options, exportMonth: monthExport(connection, "INV") });
    const { repairs, differences, closedRows } = found;
    const kinds = [...differences.kinds, ...found.harmless.kinds].map(({ kind, count }) => [kind, count]);
    const summary = { ...repairs.counts, ...Object.fromEntries(kinds), closedRows, problems: differences.problems };
    return { ...found, summary };
  };
  return { ...user, client, read, review };
}

t.test("a list in parts has the same repairs and differences as a whole one", async (t) => {
  const { draw, folio, restore, review, client } = await office(t);
  draw(invoices(1, 20));
  await folio("batch INV 6 --document-ref bundle --document-date 2026-11-02");
  const { reservation_id: id } = await folio("reserve INV --ttl 600 --document-date 2026-11-02");
  await folio(`confirm ${id} --document-ref d27`);
  await folio("correct-date INV INV2026-0008 2026-10-08 --reason typo");
  await folio("void INV INV2026-0009 --reason spoilt");
  await restore();
  const rows = [
    invoice(1, { status: "void" }),
    invoice(2, { date: "2026-10-02" }),
    invoice(3, { document: "other" }),
    // Two rows of one number must meet, although they are in different months.
    invoice(4),
    invoice(4, { date: "2026-09-04" }),
    invoice(8, { date: "2026-10-08" }),
    ...invoices(9, 20),
    ...invoices(21, 25, { document: "bundle" }),
    ...invoices(27, 45).reverse(),
  ];
  const expected = { import: 18, void: 1, redate: 1, absent: 4, document: 1, twice: 1, ended: 1 };
  for (const partRows of [PART_ROWS, FEW, 1])
    t.same(
      (await review(rows, partRows)).summary,
      { ...expected, closedRows: 0, problems: [] },
      `parts of ${partRows}`,
    );

  const { sequence } = await review(rows, FEW);
  t.same(sequence && (await repair(client, sequence, { reason: "lost" })), { problems: [], warnings: [] });
  t.has((await review(rows, FEW)).summary, { ...expected, import: 0, void: 0, redate: 0 });
  const imported = (await folio("audit INV --kind takenOver --all")).records;
  t.has(
    imported,
    invoices(28, 45).map((row) => ({ first_full_number: row.split(",")[0] })),
    "in ascending order",
  );
});

t.test("the numbers that are in no list are all counted, although only the first are named", async (t) => {
  const { draw, restore, review } = await office(t);
  draw(invoices(1, 130));
  await restore();
  const { differences } = await review([], PART_ROWS);
  t.same(differences.absentSeries, [{ period: "2026", scopeKey: "", count: 130 }]);
  t.same(
    differences.kinds.map(({ count, examples }) => [count, examples.length]),
    [[130, 100]],
  );
});

t.test("a long sequence's months that are closed for good aren't read", async (t) => {
  const { draw, folio, restore, review, read } = await office(t);
  const closed = invoices(1, 50, { date: "2026-09-30" });
  // October stays open. Its only number was drawn before the last ones of September.
  const [october, late] = [invoice(51, { date: "2026-10-01" }), invoice(52, { date: "2026-09-01" })];
  draw([...closed, october, late]);
  const { reservation_id: id } = await folio("reserve INV --ttl 600 --document-date 2026-11-02");
  await folio(`confirm ${id} --document-ref d53`);
  draw(invoices(54, 60));
  await folio("periods close INV 2026-09 --hard --reason audited");
  await restore();
  const open = [october, ...invoices(53, 62)];
  const agreeing = { import: 2, void: 0, redate: 0, closedRows: 51, problems: [] };
  t.same((await review([...closed, late, ...open], FEW)).summary, agreeing);
  t.ok(read.records < 30, `${read.records} records were read`);
  t.same(
    (await review([...closed, late, ...open.slice(1)], FEW)).summary,
    { ...agreeing, absent: 1 },
    "October is missing",
  );
  t.same(
    (await review([invoice(1), ...closed.slice(1), late, ...open], FEW)).summary,
    { ...agreeing, closedRows: 50, date: 1 },
    "a closed number with an open date isn't taken for a lost one",
  );
});

t.test("a long sequence's lost rows aren't passed over if their month was closed after the restore", async (t) => {
  const { draw, folio, restore, review } = await office(t);
  const rows = invoices(1, 8, { date: "2026-10-01" });
  draw(rows.slice(0, 6));
  await restore();
  await folio("periods close INV 2026-10 --hard --reason redone");
  t.match((await review(rows, FEW)).summary, { import: 2, closedRows: 0, problems: [/import is rejected.*closed/] });
});
