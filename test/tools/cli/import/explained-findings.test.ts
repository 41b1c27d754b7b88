import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

t.test("a JSON object's second array stops an import until the arrays are chosen", async (t) => {
  const { file, run, define } = await importFixture(t);
  await define("N", "N-{SEQ:4}");
  const list = file('{"has_more":true,"invoices":[{"number":"N-0001"}],"cancelled":["N-0002"]}');
  t.match(await run("import", "N", list, ...WRITE), { code: 2, stderr: "--sheet invoices --sheet cancelled" });
  const both = ["N", list, "--sheet", "invoices", "--sheet", "cancelled"];
  t.match(await run("import", ...both, ...WRITE), { code: 0, stdout: "ignored fields: has_more = true" });
  t.match(await run("reconcile", ...both), { code: 0, stdout: "has_more = true" });
  t.match(await run("next", "N"), { stdout: "N-0003" });
});

t.test("reconcile names a column of predecessors, and numbers issued after --as-of", async (t) => {
  const { file, run, define } = await importFixture(t);
  await define("N", "N-{SEQ}");
  const ids = [1, 2, 3].map((digit) => `0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b1${digit}`);
  for (const id of ids) await run("next", "N", "--document-ref", id);
  const list = file(`Number,previous_invoice\nN-1,\nN-2,${ids[0]}\nN-3,${ids[1]}`);
  t.match(await run("reconcile", "N", list), { code: 4, stdout: /Column previous_invoice .* --no-documents/ });
  t.match(await run("reconcile", "N", list, "--no-documents"), { code: 0 });
  const early = await run("reconcile", "N", file("Number\nN-1\nN-2\nN-9"), "--as-of", "2020-01-01");
  t.match(early, { code: 4, stdout: "1 never issued, 2 issued later" });
});
