import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

const [ONE, TWO] = ["0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10", "92f0c6a5-8e31-4d7b-b5a9-2c4e6d1f7038"];

t.test("find, import and reconcile ignore the letter case of a document's UUID", async (t) => {
  const { file, run, define } = await importFixture(t);
  const list = (...rows: string[]) => file(["full_number,document_ref", ...rows].join("\n"));
  await define("A", "{PREFIX}-{SEQ}");
  for (const id of [ONE, TWO]) await run("next", "A", "--document-ref", id.toUpperCase());

  t.match(await run("find", "A", "--document-ref", ONE), { code: 0, stdout: /A-1/ });
  t.match(await run("find", "A-1"), { stdout: ONE.toUpperCase() }, "the id is shown as it was sent");
  const books = list(`A-1,${ONE}`, `A-1,${ONE.toUpperCase()}`, `A-2,${TWO}`);
  t.match(await run("reconcile", "A", books), { code: 0 });
  t.match(await run("import", "A", books, ...WRITE), { code: 0 });
  const swapped = await run("reconcile", "A", list(`A-1,${TWO.toUpperCase()}`, `A-2,${TWO}`));
  t.match(swapped, { code: 4, stdout: TWO.toUpperCase() });

  await define("B", "{PREFIX}-{SEQ}");
  const twice = await run("import", "B", list(`B-1,${ONE}`, `B-2,${TWO}`, `B-3,${ONE.toUpperCase()}`), ...WRITE);
  t.match(twice.stdout + twice.stderr, /has several numbers that aren't consecutive \(B-1, B-3\)/);
  t.match(await run("import", "B", list(`B-1,${ONE}`, `B-2,${ONE.toUpperCase()}`), ...WRITE), { code: 0 });
  t.match(await run("find", "B", "--document-ref", ONE), { stdout: /B-1.*B-2/s });
});
