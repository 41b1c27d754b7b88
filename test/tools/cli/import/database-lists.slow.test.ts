import { execFile } from "node:child_process";
import { userInfo } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import t, { type Test } from "tap";
import { ServerProcess } from "../../../../bench/systems/server-process.js";
import { postgres, withoutPostgres } from "../../../support/postgres.js";
import { withoutFile, withoutUnixProgram } from "../../../support/probes.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { importFixture, WRITE } from "../harness/import-fixture.js";

// One table, exported by the real psql and mariadb in each of their usual forms.

const MARIADB_SERVER = "/usr/sbin/mariadbd";

const CREATE = `CREATE TABLE invoices (invoice_no text, customer text, issued_on date, total decimal(8, 2), order_id text);
INSERT INTO invoices VALUES
  ('A-1', 'Müller, Meier & Co.', '2026-11-02', 19.90, 'a-1'),
  ('A-2', NULL, '2026-11-03', 5, NULL),
  ('A-3', 'The "Shop" | Berlin', '2026-11-04', NULL, 'a-3'),
  ('A-4', 'Acme', '2026-11-05', 1200, NULL),
  ('A-5', '山田商店', '2026-11-06', 7.50, 'a-5'),
  ('A-6', 'Globex\nAccounts', '2026-11-07', 80, 'a-6'),
  (NULL, 'A draft', NULL, 1, 'a-7')`;
const SELECT = "SELECT * FROM invoices";
const IMPORTED = [
  "A-1 2026-11-02 a-1",
  "A-2 2026-11-03",
  "A-3 2026-11-04 a-3",
  "A-4 2026-11-05",
  "A-5 2026-11-06 a-5",
  "A-6 2026-11-07 a-6",
];

async function outputOf(program: string, ...parameters: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, parameters)).stdout;
}

async function checkExports(t: Test, exports: Readonly<Record<string, string>>): Promise<void> {
  for (const [form, text] of Object.entries(exports)) {
    await t.test(form, async (t) => {
      const { define, file, run, imported, post } = await importFixture(t);
      await define("A", "{PREFIX}-{SEQ}");
      t.match(await run("import", "A", file(text), ...WRITE), {
        code: 0,
        stdout: "the documents of 2 rows (none in the list",
      });
      t.strictSame(await imported("A"), IMPORTED);
      t.match(await run("reconcile", "A", file(text)), { code: 0, stdout: "6 issued: no differences." });
      t.match(await run("reconcile", "A", file(text.replace("a-3", "a-9"))), { code: 4 });
      t.match((await post("next", { prefix: "A", document_ref: "a-1", document_date: "2026-11-02" })).body, {
        counter: 1,
      });
    });
  }
}

t.test("psql's exports import with all their ids, and reconcile", { skip: withoutPostgres() }, async (t) => {
  const { host, port, user, database } = await postgres(t);
  const connection = [
    "--no-psqlrc",
    "-h",
    host,
    "-p",
    String(port),
    "-U",
    user,
    "-d",
    `dbname=${database} client_encoding=UTF8`,
  ];
  const psql = (sql: string, ...options: string[]) => outputOf("psql", ...connection, ...options, "-c", sql);
  await psql(CREATE);
  await checkExports(t, {
    default: await psql(SELECT),
    "with borders": await psql(SELECT, "--pset", "border=2"),
    CSV: await psql(SELECT, "--csv"),
    COPY: await psql("COPY invoices TO STDOUT"),
  });
});

const withoutMariadb = withoutFile(MARIADB_SERVER) || withoutUnixProgram("mariadb");

t.test("mariadb's exports import with all their ids, and reconcile", { skip: withoutMariadb }, async (t) => {
  const folder = temporaryFolder(t);
  const connection = ["--no-defaults", `--socket=${join(folder, "socket")}`];
  // Without accounts, the server runs in an empty folder. Only this user can reach its socket.
  const server = new ServerProcess(MARIADB_SERVER, [
    ...connection,
    `--datadir=${folder}`,
    `--user=${userInfo().username}`,
    "--skip-networking",
    "--skip-grant-tables",
    "--skip-innodb",
    "--default-storage-engine=Aria",
    "--character-set-server=utf8mb4",
  ]);
  t.teardown(() => server.stop("SIGKILL"));
  await server.waitForOutput("ready for connections");
  const mariadb = (sql: string, ...options: string[]) =>
    outputOf("mariadb", ...connection, "--default-character-set=utf8mb4", "-e", sql, ...options);
  await mariadb(`CREATE DATABASE erp; USE erp; ${CREATE}`);
  await checkExports(t, {
    "the default at a terminal": await mariadb(SELECT, "--table", "erp"),
    "batch, the default in a pipe": await mariadb(SELECT, "--batch", "erp"),
  });
});
