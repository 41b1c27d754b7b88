import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

t.test("incorrect dates are detected by reconcile and corrected by re-importing the list", async (t) => {
  const { file, run, define, post, records } = await importFixture(t);
  const corrections = async (prefix: string) =>
    (await records(prefix, "dateCorrected")).map(
      (one) => `${one["first_full_number"]} ${one["old_document_date"]} ${one["document_date"]} ${one["reason"]}`,
    );

  await t.test("dates imported from the wrong column are corrected by a second import", async (t) => {
    await define("INV", "{PREFIX}{YYYY}-{SEQ}", { reset_rule: "yearly" });
    // "Kelt" is Hungarian for the invoice date.
    const list = file(`Invoice,Order,Kelt,Paid
INV2025-1,a,2025-03-02,2025-04-01
INV2025-2,b,2025-03-14,2025-03-14
INV2025-3,c,2025-03-20,2025-05-06`);
    await run("import", "INV", list, "--date-column", "Paid", ...WRITE);
    const right = ["INV", list, "--date-column", "Kelt"];
    t.match(await run("reconcile", ...right), {
      code: 4,
      stdout: /2025-03-02 in the list, 2025-04-01 in Folio.*2 with a different date/s,
    });
    t.match(await run("reconcile", "INV", list, "--no-dates"), { code: 0 });
    t.match(
      (await run("import", ...right)).stdout,
      /date of INV2025-1: 2025-04-01 becomes 2025-03-02\n.*corrects 2 dates/s,
    );
    t.same(await corrections("INV"), []);
    t.match(await run("import", ...right, ...WRITE), {
      code: 0,
      stdout: /3 already existed\. Corrected: 2 dates\./,
    });
    t.notMatch((await run("import", ...right, ...WRITE)).stdout, /Corrected/);
    t.same((await corrections("INV")).sort(), [
      "INV2025-1 2025-04-01 2025-03-02 old",
      "INV2025-3 2025-05-06 2025-03-20 old",
    ]);
    t.match(await run("reconcile", ...right), { code: 0 });
    const march = file("Invoice\nINV2025-2", "march.csv");
    t.match((await run("reconcile", "INV", march, "--period", "2025-03")).stdout, /2 missing from the list/);
  });

  await t.test(
    "date validation handles undated numbers, ranges, and numbers that Folio drew or reserved",
    async (t) => {
      await define("R", "{PREFIX}-{SEQ}");
      await run("import", "R", file("From,To\nR-1,R-2"), ...WRITE);
      await run("import", "R", file("From,To,Date\nR-1,R-2,2026-03-02"), ...WRITE);
      t.equal((await corrections("R")).length, 2);
      await run("next", "R", "--document-date", "2026-11-30");
      const id = /R~[\d-]+/.exec(
        (await run("reserve", "R", "--ttl", "900", "--document-date", "2026-11-30")).stdout,
      )?.[0];
      t.match(await run("confirm", String(id)), { code: 0 });
      const { stdout } = await run(
        "reconcile",
        "R",
        file("No,Date\nR-1,2026-03-02\nR-2,2026-03-02\nR-3,2026-12-02\nR-4,2026-11-30"),
      );
      t.match(stdout, /R-3.*2026-12-02 in the list, 2026-11-30 in Folio.*4 issued: 1 with a different date\.\n$/s);
    },
  );

  await t.test("a re-import leaves dates in a closed month unchanged and corrects the others", async (t) => {
    await define("C", "{PREFIX}-{SEQ}");
    await run("import", "C", file("No,Date\nC-1,2026-01-05\nC-2,2026-02-05"), ...WRITE);
    t.match(await post("periods/C/close", { period: "2026-01", mode: "hard", reason: "done" }), { status: 200 });
    t.match(await run("import", "C", file("No,Date\nC-1,2026-03-05\nC-2,2026-03-06"), ...WRITE), {
      code: 4,
      stderr: /1 of 2 dates couldn't be corrected\. C-1: /,
    });
    t.same(await corrections("C"), ["C-2 2026-02-05 2026-03-06 old"]);
  });
});

t.test("a date that stands for no date is left out, and its line is named", async (t) => {
  const { file, run, define, imported } = await importFixture(t);
  await define("N", "{PREFIX}-{SEQ}");
  const none = ["1900-01-01 00:00:00.000", "1970-01-01 00:00:01", "12/31/1969 19:00", "1753-01-01", "9999-12-31"];
  const rows = [...none, "0000-00-00"].map((date, index) => `N-${index + 2},${date}`);
  // The column's name says nothing, and most of its cells have no real date.
  const list = file(["No,Kelt", "N-1,2026-03-02", ...rows].join("\n"));
  t.match(await run("import", "N", list, ...WRITE), { code: 0, stdout: /the date is missing.*: lines 3, 4, 5/ });
  t.same(await imported("N"), ["N-1 2026-03-02", "N-2..N-7"]);
  const undated = file(["No,Date", "N-1,1900-01-01", ...rows].join("\n"));
  t.match(await run("reconcile", "N", undated), { code: 0, stdout: "are ignored: lines 2" });

  await define("Y", "{PREFIX}{YYYY}-{SEQ}", { reset_rule: "yearly" });
  t.match(await run("import", "Y", file("Counter,Date\n1,2026-03-02\n2,1970-01-01"), "--skip-others", ...WRITE), {
    code: 2,
    stderr: 'line 3: "1970-01-01" stands for a missing date',
  });
  t.same(await imported("Y"), []);
});
