import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import type { PostgresqlAddress } from "../../../bench/systems/postgresql-server.js";
import { ADMIN_KEY, DEFAULT_CREATION, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { instantBetween } from "../../server/recovery/archive/archived-node.js";
import { openClient } from "../../support/client.js";
import { yearsAgo } from "../../support/clock.js";
import { environmentOf, postgresWithStandby } from "../../support/postgres.js";
import { folio as commandLine } from "../../tools/cli/harness/command-line.js";
import { blocksOf, exampleOf } from "../page.js";
import { type Books, FORMAT, type Recipe } from "./books.js";

// Follows "Reconcile your invoices" in docs/documents.md, with the page's own commands.

const YEAR = String(yearsAgo(1));
const DATE = `${YEAR}-12-31`;
const [EXPORT = "", RECONCILE = ""] = blocksOf("docs/documents.md", "text").join("").split("\n");

/** Exports one sequence, or else all of them. */
export async function exportList({ folder }: Books, database: PostgresqlAddress, file: string, prefix = "") {
  const filters = prefix === "" ? "" : ` --sequence ${prefix} --period ${YEAR}-12`;
  const line = EXPORT.replace(/^folio | > shop.csv/g, "").replace(" --sequence INV --period 2026-12", filters);
  const { code, stdout, stderr } = await commandLine(line, environmentOf(database));
  if (code !== 0) throw new Error(stderr);
  writeFileSync(join(folder, file), stdout);
}

/** The page's command for December. @param target replaces INV */
async function reconcile(books: Books, target: string, files = "shop.csv billing.csv", asOf = new Date()) {
  const line = RECONCILE.replace("INV", target)
    .replace("shop.csv billing.csv", files)
    .replace("2026-12", `${YEAR}-12`)
    .replace(/(?<=--as-of )\S+/, asOf.toISOString());
  const words = line.split(" ").map((word) => (word.endsWith(".csv") ? join(books.folder, word) : word));
  return books.command(...words.slice(1));
}

async function cancel({ folio, db }: Recipe, prefix: string, id: string): Promise<void> {
  const { rows } = await db.query("UPDATE invoices SET voided_at = now() WHERE id = $1 RETURNING number", [id]);
  await folio.void({ prefix, fullNumber: rows[0].number }, { reason: "cancelled" });
}

/** The shop and billing share the series BOOK. The shop's standby is promoted without its last commits. */
async function loseCommits(t: Test, books: Books) {
  await books.folio.updateConfig("BOOK", FORMAT);
  const servers = await postgresWithStandby(t);
  const shop = await books.load(t);
  Object.assign(shop.db.options, servers.primary);
  await shop.db.query(exampleOf("number-afterwards.sql"));
  const insert = "INSERT INTO invoices (prefix, dated, final_at) VALUES ('BOOK', $1, $2) RETURNING id";
  const save = async (finalAt: Date | null = new Date()): Promise<string> =>
    (await shop.db.query(insert, [DATE, finalAt])).rows[0].id;
  const numberBoth = async () => {
    await books.commit("BOOK", DATE);
    for (const server of [servers.primary, books.server]) await books.numberOnce(environmentOf(server));
  };

  const [cancelledEarly, cancelledLate] = [await save(), await save(), await save()];
  await numberBoth();
  await cancel(shop, "BOOK", cancelledEarly);
  const [draft, cancelledWaiting] = [await save(null), await save(), await save()];
  await servers.cutReplication();

  await shop.db.query("UPDATE invoices SET final_at = now() WHERE id = $1", [draft]);
  await save();
  await numberBoth();
  await numberBoth();
  const unsent = await save();
  await books.numberOnce(environmentOf(servers.primary));
  for (const id of [cancelledLate, cancelledWaiting]) await cancel(shop, "BOOK", id);
  const before = (await shop.db.query("SELECT id, number, dated, voided_at IS NULL AS valid FROM invoices")).rows;
  await servers.failOver();
  const promoted = await books.load(t);
  Object.assign(promoted.db.options, servers.standby);
  return { shop: promoted, database: servers.standby, before, unsent };
}

export async function survivesFailover(t: Test, books: Books): Promise<void> {
  const { shop, database, before, unsent } = await loseCommits(t, books);
  const voidNumbers = async () => (await books.folio.gaps("BOOK")).gaps;
  const compare = async (files?: string) => {
    await books.numberOnce(environmentOf(database));
    await exportList(books, database, "shop.csv", "BOOK");
    await exportList(books, books.server, "billing.csv", "BOOK");
    return reconcile(books, "BOOK", files);
  };

  const restore = "UPDATE invoices SET number = $2, voided_at = now() WHERE id = $1 AND number IS NULL";
  for (const { documentRef, firstFullNumber } of await voidNumbers())
    await shop.db.query(restore, [documentRef, firstFullNumber]);

  t.equal(numbersOf(await compare("shop.csv"), "absent").length, 6, "one list lacks billing's three invoices too");
  const first = await compare();
  t.equal(first.code, 4);
  t.equal(numbersOf(first, "absent").length, 3, "a draft and two lost invoices are missing from the lists");
  t.equal(numbersOf(first, "ended").length, 1, "a lost cancellation is void in Folio, but present");

  for (const { documentRef } of await voidNumbers()) {
    await shop.db.query("UPDATE invoices SET voided_at = now() WHERE id = $1", [documentRef]);
  }
  for (const fullNumber of numbersOf(first, "absent")) {
    const found = JSON.parse((await books.command("find", fullNumber)).stdout);
    const [{ document_ref: id, document_date: dated }] = found.numbers;
    const finalised = await shop.db.query("UPDATE invoices SET final_at = now() WHERE id = $1", [id]);
    const enter = "INSERT INTO invoices (id, prefix, dated, final_at) VALUES ($1, 'BOOK', $2, now())";
    if (id === unsent) await books.command("void", "BOOK", fullNumber, "--reason", "lost in a failover");
    else if (finalised.rowCount === 0) await shop.db.query(enter, [id, dated]);
  }

  t.has(await compare(), { code: 0 }, "the lists agree, so no valid number is void");
  const after = await shop.db.query("SELECT id, number, dated, voided_at IS NULL AS valid FROM invoices ORDER BY id");
  const expected = before.filter(({ id }) => id !== unsent).sort((one, other) => (one.id < other.id ? -1 : 1));
  t.same(after.rows, expected, "every other invoice is as it was before the failover");
  t.equal((await voidNumbers()).length, 4, "only the three cancelled invoices and the unsent one are void");
}

/** The database loses three invoices, and gets another after the export. Only the lost ones are voided. */
export async function voidsLostInvoices(t: Test, books: Books): Promise<void> {
  await books.folio.updateConfig("LOST", FORMAT);
  for (let count = 0; count < 4; count++) await books.commit("LOST", DATE);
  await books.numberOnce();
  await books.db.query(`ALTER TABLE invoices DISABLE TRIGGER USER;
    DELETE FROM invoices WHERE prefix = 'LOST' AND number NOT LIKE '%-0001';
    ALTER TABLE invoices ENABLE TRIGGER USER`);
  const asOf = new Date(await instantBetween());
  await exportList(books, books.server, "shop.csv", "LOST");
  await books.commit("LOST", DATE);
  await books.numberOnce();
  const findings = await reconcile(books, "LOST -o csv", "shop.csv", asOf);
  t.equal(findings.code, 4);
  const file = join(books.folder, "findings.csv");
  writeFileSync(file, findings.stdout);
  t.has(await books.command("void", "LOST", "--file", file, "--reason", "lost", "--write"), { code: 0 });
  const voided = (await books.folio.gaps("LOST")).gaps.flatMap(({ firstCounter, lastCounter }) => [
    firstCounter,
    lastCounter,
  ]);
  t.same([...new Set(voided)], [2, 3, 4]);
}

/** A month without invoices agrees, and a company whose only invoice was deleted doesn't. */
export async function seesWhatIsMissing(t: Test, books: Books): Promise<void> {
  await books.folio.updateConfig("FEW", { ...FORMAT, perTenant: true });
  for (const tenant of ["acme", "globex"]) await books.folio.addTenant(tenant);
  const compare = async () => {
    await exportList(books, books.server, "shop.csv", "*:FEW");
    return reconcile(books, "*:FEW --tenant-column tenant", "shop.csv");
  };
  await books.commit("acme:FEW", `${YEAR}-11-30`);
  await books.numberOnce();
  t.has(await compare(), { code: 0 }, "December has no invoices");
  for (const prefix of ["acme:FEW", "globex:FEW"]) await books.commit(prefix, DATE);
  await books.numberOnce();
  t.has(await compare(), { code: 0 });
  await books.db.query(`ALTER TABLE invoices DISABLE TRIGGER USER; DELETE FROM invoices WHERE prefix = 'globex:FEW';
    ALTER TABLE invoices ENABLE TRIGGER USER`);
  t.match(await compare(), { code: 4, stdout: `FEW${YEAR}-0001` });
}

/** The numbers for which `folio reconcile` has this kind of finding. */
function numbersOf({ stdout }: { readonly stdout: string }, wanted: string): readonly string[] {
  const counterOf = (fullNumber: string) => Number(fullNumber.split("-")[1]);
  const findings: { kind: string; first_full_number: string; count: number }[] = JSON.parse(stdout).findings;
  return findings
    .filter(({ kind }) => kind === wanted)
    .flatMap(({ first_full_number, count }) =>
      Array.from({ length: count }, (_, n) => counterOf(first_full_number) + n),
    )
    .map((counter) => `BOOK${YEAR}-${String(counter).padStart(4, "0")}`);
}

/** The table's list can be compared, and imported into a cluster that has lost its numbers. */
export async function exportsList(t: Test, books: Books, recipe: Recipe): Promise<void> {
  const emptied = await inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION });
  const restored = openClient(t, { addresses: [emptied.grpc(1)], apiKey: ADMIN_KEY });
  const cases = [
    { sequence: "OWN", prefixes: ["OWN"], target: "OWN" },
    { sequence: "EACH", prefixes: ["acme:EACH", "globex:EACH"], target: "*:EACH --tenant-column tenant" },
  ];
  for (const { sequence, prefixes, target } of cases) {
    for (const folio of [books.folio, restored]) {
      await folio.updateConfig(sequence, { ...FORMAT, perTenant: prefixes.length > 1 });
    }
    if (prefixes.length > 1) for (const tenant of ["acme", "globex"]) await books.folio.addTenant(tenant);
    const [prefix = ""] = prefixes;
    const [valid, cancelled] = [await books.commit(prefix, DATE), await books.commit(prefix, DATE)];
    for (const each of prefixes) await books.commit(each, DATE);
    await books.db.query("INSERT INTO invoices (prefix) VALUES ($1)", [prefix]);
    await books.numberOnce();
    await cancel(recipe, prefix, cancelled);
    await exportList(books, books.server, "shop.csv", target.split(" ")[0]);
    t.has(await reconcile(books, target, "shop.csv"), { code: 0 }, `${target} agrees, with a void invoice`);

    const filters = ["--void", "status=void"];
    const words = ["import", ...target.split(" "), join(books.folder, "shop.csv"), ...filters];
    const env = { FOLIO_SERVER: emptied.rest(1), FOLIO_API_KEY: ADMIN_KEY };
    t.has(await commandLine([...words, "--write", "--reason", "lost in the restore"], env), { code: 0 });
    const { number } = (await books.invoice(valid)) ?? {};
    t.has(await restored.next(prefix, { documentRef: valid }), { fullNumber: number, dated: DATE, replayed: true });
    t.has((await restored.gaps(prefix)).gaps, [{ state: "void" }]);
  }
}
