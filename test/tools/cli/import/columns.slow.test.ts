import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

t.test("import asks the user about ambiguous columns", async (t) => {
  const { world, file, run, type, define, imported } = await importFixture(t);
  const DASHED = "{PREFIX}-{SEQ}";

  await t.test(
    "two numeric columns trigger a prompt in a terminal, and an error naming the required option in a script",
    async (t) => {
      await define("N", "{SEQ}");
      const list = file("Inv #,Quote Number\n12,10\n13,11");
      const stderr = /Inv # \(12, 13\) and Quote Number \(10, 11\)\. Choose with --number-column/;
      t.match(await run("import", "N", list, ...WRITE), { code: 2, stderr });
      for (const typed of ["\n", "3\n", "yes\n"])
        t.match(await type(typed, "import", "N", list, ...WRITE), { code: 2, stderr });
      t.same(await imported("N"), []);
      t.match(await type("1\n", "import", "N", list, ...WRITE), {
        code: 0,
        stderr: /Which column contains the numbers\?\n {2}1\) Inv # \(12, 13\)\n.*add --number-column "Inv #"/s,
      });
      t.same(await imported("N"), ["12..13"]);
    },
  );

  await t.test("column detection looks at every row", async (t) => {
    await define("L", "{SEQ}");
    const orders = Array.from({ length: 300 }, (_, row) => `,${5000 + row}`).join("\n");
    t.match((await run("import", "L", file(`Folio,Pedido\n${orders}\n7,6000`))).stderr, /Folio \(7\) and Pedido/);
    t.match(
      (await run("import", "L", file(`Invoice no.,Order\n${orders}`))).stderr,
      /Invoice no\. \(empty\) and Order/,
    );
    await run("import", "L", file(`Invoice no.,Order\n${orders}\n7,6000`), ...WRITE);
    t.same(await imported("L"), ["7 6000"]);
  });

  await t.test("the import preview shows which column was chosen for each field, and the alternatives", async (t) => {
    await define("P", DASHED);
    const { stdout } = await run(
      "import",
      "P",
      file("ID,Invoice #,Date Issued,Date Paid\n9,P-1,2026-03-02,2026-04-01"),
    );
    t.same(stdout.split("\n").slice(0, 4), [
      "numbers: column Invoice # (P-1)",
      "dates: column Date Issued (2026-03-02); use --date-column to select Date Paid",
      "documents: no column; use --document-column to select ID",
      "series: read from each full number",
    ]);
    t.match(
      (await run("import", "P", file("Invoice\nP-1"))).stdout,
      /^no dates: all numbers are assigned to \w+ 20\d\d$/m,
    );
    const partly = await run("import", "P", file("Invoice,Date\nP-1,2026-03-02\nP-2,soon"));
    t.match(partly.stdout, /^the date is missing or outside the number's period: lines 3 are assigned to/m);
  });

  await t.test("ambiguous dates trigger a prompt", async (t) => {
    await define("D", DASHED);
    const due = "Invoice,Due Date\nD-1,2026-04-01";
    t.match(await run("import", "D", file(due), ...WRITE), { code: 2, stderr: /Due Date.*--date-column.*--no-dates/ });
    t.match(await type("2\n", "import", "D", file(due), ...WRITE), { code: 0, stderr: /add --no-dates/ });
    const serial = await run("import", "D", file("Invoice,Date\nD-2,45992"), ...WRITE);
    t.match(serial, { code: 2, stderr: /format the column as a date.*--no-dates/ });
    const swappable = file("Invoice,Date\nD-2,01/02/2026");
    t.match(await run("import", "D", swappable, ...WRITE), { code: 2, stderr: /--date-order dmy/ });
    await type("2\n", "import", "D", swappable, ...WRITE);
    await run("import", "D", file("Invoice,Date,Due Date\nD-3,01/02/2026,15/02/2026"), ...WRITE);
    t.same(await imported("D"), ["D-1", "D-2 2026-01-02", "D-3 2026-02-01"]);
  });

  await t.test("a number listed with two dates is reported as a conflict", async (t) => {
    await define("C", DASHED);
    const list = file("Type,Invoice,Date\nPayment,C-1,2026-04-01\nInvoice,C-1,2026-03-02\nInvoice,C-1,");
    t.match(await run("import", "C", list, ...WRITE), {
      code: 2,
      stderr: /C-1 has several dates, on lines 2, 3, 4.*--skip/,
    });
    await run("import", "C", list, "--skip", "Type=Payment", ...WRITE);
    t.same(await imported("C"), ["C-1 2026-03-02"]);
  });

  await t.test(
    "an import after a restore keeps document references, and prompts if their column is ambiguous",
    async (t) => {
      await define("BAK", DASHED);
      world.number("BAK", { documentRef: "b1" });
      // As after a restore: the counter skips to 13, and lost draws may have issued the numbers in between.
      world.reset("BAK", 13, { mayBeIssued: true });
      await run("import", "BAK", file("Invoice,Document\nBAK-4,b4"), ...WRITE);
      t.equal(world.number("BAK", { documentRef: "b4" }), "BAK-4");
      const ids = file("Invoice,ID\nBAK-5,5005");
      t.match(await run("import", "BAK", ids, ...WRITE), {
        code: 2,
        stderr: /ID \(5005\).*--document-column.*--no-documents/,
      });
      await type("1\n", "import", "BAK", ids, ...WRITE);
      t.equal(world.number("BAK", { documentRef: "5005" }), "BAK-5");
    },
  );

  await t.test("a series column is detected from its values", async (t) => {
    await define("A", DASHED);
    const counters = ["--counter-column", "Folio", ...WRITE];
    const { stdout } = await run("import", "A", file("Serie Factura,Folio\nA,1\nNC,900"), ...counters);
    t.match(stdout, /^series: column Serie Factura \(A\)$/m);
    const others = file("Sorozat,Folio\nF,2\nNC,901");
    t.match(await run("import", "A", others, ...counters), { code: 2, stderr: /--only Sorozat=F/ });
    await type("1\n", "import", "A", others, ...counters);
    await run("import", "A", file("Pénznem,Folio\nEUR,3\nHUF,4\nEUR,5"), ...counters);
    t.same(await imported("A"), ["A-1", "A-2", "A-3..A-5"]);
  });
});

t.test(
  "an import prompts for the document column if the sequence requires documents and has no draws yet",
  async (t) => {
    const fixture = await importFixture(t);
    await fixture.define("DR", "DR-{SEQ:4}", { document_required: true });
    const list = fixture.file("invoice_id,number,customer_id\n101,DR-0001,c-17\n102,DR-0002,c-18\n");
    t.match(await fixture.run("import", "DR", list, ...WRITE), {
      code: 2,
      stderr: /several columns could contain the documents: invoice_id .* and customer_id/,
    });
    t.strictSame(await fixture.imported("DR"), []);
    await fixture.run("import", "DR", list, "--document-column", "invoice_id", ...WRITE);
    t.strictSame(await fixture.imported("DR"), ["DR-0001 101", "DR-0002 102"]);
  },
);
