import t from "tap";
import { invoice, invoices, restoredOffice } from "../harness/restored-office.js";

// The rows of `folio table list` that have no number yet.

const UUID = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
const waiting = (id: string, sequence = "INV", tenant = "", date = "") =>
  `,${date},${id},waiting,${sequence},${tenant}`;

t.test("finish-restore accepts the numbers that were drawn for waiting rows, and counts them", async (t) => {
  const { finish, draw, restore, folio, file } = await restoredOffice(t);
  draw([...invoices(1, 3), invoice(4, { document: UUID })]);
  await restore();
  const undrawable = [waiting("d8", "I N/V"), waiting("d9", "NEW", "acme"), waiting(""), waiting("x".repeat(300))];
  const rows = [invoice(1), waiting("d2"), invoice(3), waiting(UUID.toUpperCase()), invoice(5), ...undrawable];
  t.has(await folio(`finish-restore ${file(rows)} --dry-run`), {
    sequences: [{ prefix: "INV", rows: 3, drawn_for_waiting_rows: 2 }],
  });
  const stdout =
    /3 rows, and 6 waiting.*All lists agree with Folio\. 2 numbers were drawn for rows that still wait\. The pause has ended/s;
  t.match(await finish(rows, "--yes"), { code: 0, stdout });
  t.has(await folio("next INV --document-ref d2"), { full_number: "INV2026-0002" });
});

t.test("a waiting row only accounts for one number, of its own id, sequence and tenant", async (t) => {
  const { finish, draw, restore, folio, world } = await restoredOffice(t);
  draw(invoices(1, 2));
  await restore();
  for (const row of [waiting("d3"), waiting("d2", "CN"), waiting("d2", "INV", "acme")]) {
    t.match(await finish([invoice(1), row], "--yes"), { code: 4, stdout: "1 in use, but in no list" }, row);
  }
  const stolen = [invoice(1), invoice(2, { document: "d7" }), waiting("d2")];
  t.match(await finish(stolen, "--yes"), { code: 4, stdout: "issued for a different document" });
  t.match(await finish([invoice(1), invoice(2, { status: "waiting" })], "--yes"), { code: 2, stderr: "valid or void" });

  world.number("INV");
  await folio("batch INV 2 --document-ref d4");
  const rows = [...invoices(1, 2), waiting(""), waiting("d4")];
  t.match(await finish(rows, "--yes"), { code: 4, stdout: "2 in use, but in no list" });
});

t.test("import and reconcile treat a list as if it had no waiting rows", async (t) => {
  const { script, draw, file, folio } = await restoredOffice(t);
  await folio("config set T --template T-{SEQ} --per-tenant");
  for (const tenant of ["acme", "globex"]) await folio(`tenants add ${tenant}`);
  draw([...invoices(1, 2), "T-1,2026-11-02,t1,valid,T,acme", "T-1,2026-11-02,t2,valid,T,globex"]);
  // More of them than the reader's sample has rows.
  const backlog = Array.from({ length: 3000 }, (_, place) => waiting(`w${place}`, "CN", "new", "1999-01-01"));
  const others = [...backlog, waiting("d2", "INV", "", "2026-11-02"), waiting("t2", "T", "globex")];
  const cases = [
    { words: "reconcile INV --complete", rows: [invoice(1)], code: 4 },
    { words: "reconcile INV", rows: invoices(1, 2), code: 0 },
    { words: "reconcile INV --period 2026-11", rows: [], code: 4 },
    { words: "reconcile *:T --tenant-column tenant --complete", rows: ["T-1,2026-11-02,t1,valid,T,acme"], code: 4 },
    { words: "import INV", rows: [invoice(7, { date: "2025-03-01" })], code: 0 },
    { words: "import *:T --tenant-column tenant", rows: ["T-1,2026-11-02,t3,valid,T,initech"], code: 0 },
  ];
  for (const { words, rows, code } of cases) {
    const run = (list: readonly string[]) => script([...words.split(" "), file(list), "-o", "table"]);
    const plain = await run(rows);
    t.equal(plain.code, code, words, { plain });
    t.same(await run([...rows, ...others]), plain, words);
    t.has(await run([...others, ...rows]), { code }, words);
  }
});
