import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ADMIN_KEY, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { FORMAT } from "../../../docs/afterwards/books.js";
import { openClient } from "../../../support/client.js";
import { folio } from "../harness/command-line.js";
import { commitMany, tableTests, waitingIds } from "./harness.js";

const test = tableTests("a sequence only draws if its latest number was drawn for that row, or imported");

const STOP = /Folio drew the table's number \S+ \(id \S+\) for another document.*wrong cluster.*--switched-at/;
const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000];
const switchedAt = (agoMs: number) => ["--switched-at", new Date(Date.now() - agoMs).toISOString()];

test("staging's cluster gives no number to production's table", async (t, books) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const staging = openClient(t, { addresses: [cluster.grpc(1)], apiKey: ADMIN_KEY });
  await staging.updateConfig("INV", FORMAT);
  for (let count = 1; count <= 12; count++) await staging.next("INV", { documentRef: `trial-${count}` });
  await commitMany(books, 8);
  await books.numberOnce();
  const id = await books.commit();
  const onStaging = (...options: string[]) =>
    folio(["number-rows", "invoices", ...options], { ...books.env, FOLIO_SERVER: cluster.rest(1) });

  t.match(await onStaging("--dry-run"), { code: 4, stdout: STOP });
  t.notMatch((await onStaging("--dry-run", "-o", "table")).stdout, "import them");
  t.match(await onStaging("--once"), { code: 4, stderr: STOP });
  t.match(await onStaging("--once", ...switchedAt(HOUR_MS)), { code: 4, stderr: STOP }, "an old switch is harmless");
  t.has(await staging.status("INV"), { currentCounter: 12 });
  t.same(await waitingIds(books), [id]);
  t.has(await books.numberOnce(), { code: 0 });
  t.match(await books.invoice(id), { number: /-0009$/ });
});

for (const [place, finalAt] of ["now() AT TIME ZONE 'UTC' - interval '1 hour'", "NULL"].entries()) {
  test(`--switched-at exempts a row with another id whose final_at is ${finalAt}`, async (t, books) => {
    const prefix = `OWN${place}`;
    await books.folio.updateConfig(prefix, FORMAT);
    const { fullNumber } = await books.folio.next(prefix, { documentRef: "order-17" });
    await books.db.query(`INSERT INTO invoices (prefix, final_at, number) VALUES ($1, ${finalAt}, $2)`, [
      prefix,
      fullNumber,
    ]);
    await books.commit(prefix);
    const run = (...options: string[]) => books.command("number-rows", "invoices", ...options);
    t.match(await run("--once"), { code: 4, stderr: STOP });
    if (finalAt !== "NULL") t.has(await run("--once", ...switchedAt(HOUR_MS + 10 * MINUTE_MS)), { code: 4 });
    t.has(await run("--dry-run", ...switchedAt(MINUTE_MS)), { code: 0 });
    t.has(await run("--once", ...switchedAt(MINUTE_MS)), { code: 0 });
    await books.commit(prefix);
    t.has(await run("--once"), { code: 0 }, "once a row has drawn with its own id, the flag isn't needed");
  });
}

test("--switched-at exempts no number that Folio lacks, and takes only an exact, past time", async (t, books) => {
  await books.db.query("INSERT INTO invoices (prefix, final_at, number) VALUES ('INV', '2020-01-01', 'R-1')");
  await books.commit();
  const run = (...options: string[]) => books.command("number-rows", "invoices", "--once", ...options);
  t.match(await run(...switchedAt(MINUTE_MS)), { code: 4, stderr: "doesn't know the table's number R-1" });
  t.match(await run(...switchedAt(-HOUR_MS)), { code: 2, stderr: "in the future" });
  for (const time of ["yesterday", "2020-01-01", "2020-01-01T08:00:00", "2020-13-01T08:00:00Z"]) {
    t.match(await run("--switched-at", time), { code: 2, stderr: "Expected a time with its zone" }, time);
  }
});

test("a number that was imported with another id stops nothing", async (t, books) => {
  await books.folio.updateConfig("OLD", { template: "OLD-{SEQ:1}" });
  const list = join(books.folder, "old.csv");
  writeFileSync(list, "full_number,document_ref\nOLD-1,order-1\n");
  t.has(await books.command("import", "OLD", list, "--write", "--reason", "old numbers"), { code: 0 });
  await books.db.query("INSERT INTO invoices (prefix, final_at, number) VALUES ('OLD', now(), 'OLD-1')");
  await books.commit("OLD");
  t.has(await books.numberOnce(), { code: 0 });
});

test("number-rows keeps numbering if Folio has normalised a row's id", async (t, books) => {
  await books.db.query("ALTER TABLE invoices ALTER id TYPE text");
  const uuid = "0B9C6F1E-7A52-4D3B-9E41-5C8F2A7D6B10";
  await books.folio.next("INV", { documentRef: uuid.toLowerCase() });
  for (const id of [uuid, " cafe\u0301\u00a017 ", "last-1"]) {
    await books.db.query("INSERT INTO invoices (id, prefix, final_at) VALUES ($1, 'INV', now())", [id]);
    t.has(await books.numberOnce(), { code: 0 }, id);
  }
});
