import t from "tap";
import { ENDED, invoice, invoices, restoredOffice } from "../harness/restored-office.js";

t.test("finish-restore imports, voids and redates only what differs, and ends the pause", async (t) => {
  const { finish, draw, restore, folio, world, isPaused } = await restoredOffice(t);
  draw(invoices(1, 5));
  await restore();
  const rows = [
    invoice(1),
    invoice(2, { status: "void" }),
    invoice(3, { date: "2026-10-30" }),
    ...invoices(4, 6),
    invoice(7, { status: "void" }),
    // The document of a voided number has drawn again.
    invoice(8, { document: "d2" }),
  ];
  const result = await finish(rows, "--yes");
  t.match(result, ENDED);
  t.match(result.stdout, "INV: 8 rows: 3 to import, 1 to void, 1 to redate\n");
  t.match(result.stdout, /redate INV2026-0003: 2026-11-02 becomes 2026-10-30, document d3 \(.*billing.csv:4\)/);
  t.match(result.stdout, "Imported: 3. Voided: 1. Redated: 1.");
  t.equal(await isPaused(), false);
  const { records } = await folio("audit INV --all");
  const changes = records.filter(({ reason }: { readonly reason?: string }) => reason === "lost in the restore");
  t.has(
    changes,
    ["voided", "takenOver", "takenOver", "takenOver", "voided", "dateCorrected"].map((kind) => ({ kind })),
  );
  t.has(await folio("next INV --document-ref d6"), { full_number: "INV2026-0006" });
  t.has(await folio("next INV --document-ref d2"), { full_number: "INV2026-0008" });
  t.equal(world.number("INV"), "INV2026-1009");
});

t.test("a wrong void column is shown, and nothing is written without a yes", async (t) => {
  const { finish, file, atTerminal, draw, restore, world } = await restoredOffice(t);
  draw(invoices(1, 109));
  await restore();
  const { index } = world;
  const wrong = invoices(1, 109, { status: "void" });
  const stdout = /INV: 109 rows: 109 to void\n {2}void INV2026-0001.*… 103 more to void ….*void INV2026-0109/s;
  t.match(await finish(wrong), {
    code: 2,
    stdout,
    stderr: "pass --yes to void 109 numbers, and then resume 1 sequence",
  });
  const stderr = /^Void 109 numbers, and then resume 1 sequence\? \[y\/N\] .*nothing was changed/;
  t.match(await atTerminal(["finish-restore", file(wrong)], "n\n"), { code: 2, stdout, stderr });
  t.match(await atTerminal(["finish-restore", file(wrong), "-o", "json"], "\n"), {
    code: 2,
    stdout: /^$/,
    stderr: stdout,
  });
  t.match(await finish(wrong, "--dry-run", "--yes"), { code: 0, stdout: /this would void 109 numbers\.\n$/ });
  t.match(await finish(invoices(1, 109)), { code: 2, stderr: "pass --yes to resume 1 sequence" });
  t.equal(world.index, index);
  t.match(await atTerminal(["finish-restore", file(invoices(1, 110))], "y\n"), ENDED);
});

t.test("finish-restore never redates a number to a date that stands for no date", async (t) => {
  const { finish, folio, restore } = await restoredOffice(t);
  await folio("config set N --template N-{SEQ} --reset-rule never");
  await folio("next N --document-ref d1");
  await restore();
  const rows = ["N-1,1970-01-01 00:00:01,d1,valid,N,", "N-2,1900-01-01,d2,valid,N,", "N-3,0000-00-00,d3,valid,N,"];
  t.match(await finish(rows.slice(0, 2), "--dry-run"), { code: 0, stdout: "N: 2 rows: 1 to import\n" });
  t.match(await finish(rows, "--yes"), ENDED);
  t.notMatch(JSON.stringify(await folio("audit N --all")), /1970-|1900-/);
});
