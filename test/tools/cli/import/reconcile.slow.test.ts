import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import t from "tap";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { startTestServer } from "../../../server/api/harness/rest.js";
import { workbook } from "../../lists/number-lists/workbook.js";
import { folio } from "../harness/command-line.js";

t.test("reconcile accepts a list that matches the issued numbers, and reports each difference", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  for (const document of ["order-1", "order-2", "order-3"]) {
    t.equal((await folio(`next INV --document-ref ${document}`, env)).code, 0);
  }
  t.equal((await folio("batch INV 5", env)).code, 0);
  const file = join(t.testdir(), "erp.csv");
  const reconcile = async (...rows: string[]) => {
    await writeFile(file, `Invoice no.;Order\r\n${rows.join("\r\n")}\r\n`);
    return folio(["reconcile", "INV", file, "-o", "json"], env);
  };
  const whole = ["1;order-1", "2;order-2", "3;order-3", "4;", "5;", "6;x", "7;", "8;"].map((row) => `INV00000${row}`);
  const agreeing = await reconcile(...whole);
  t.equal(agreeing.code, 0, agreeing.stderr);
  t.match(JSON.parse(agreeing.stdout), { prefix: "INV", listed: 8, handed_out: 8, findings: [] });

  const differing = await reconcile(...whole.slice(1, 4), "INV000003;order-9", "INV000009;order-10", "INV000007;");
  t.equal(differing.code, 4, differing.stderr);
  t.match(JSON.parse(differing.stdout), {
    listed: 5,
    handed_out: 8,
    findings: [
      { kind: "absent", first_full_number: "INV000001", count: 1, document_ref: "order-1", lines: [] },
      { kind: "absent", first_full_number: "INV000005", last_full_number: "INV000006", count: 2 },
      { kind: "absent", first_full_number: "INV000008", count: 1 },
      { kind: "unknown", first_full_number: "INV000009", lines: [6], listed_documents: ["order-10"] },
      { kind: "twice", first_full_number: "INV000003", lines: [3, 5], listed_documents: ["order-3", "order-9"] },
    ],
  });
  const workbookFile = join(dirname(file), "erp.xlsx");
  const rows = whole.map((row) => row.split(";"));
  await writeFile(workbookFile, workbook({ Invoices: [["Invoice no.", "Order"], ...rows] }));
  const excel = await folio(["reconcile", "INV", workbookFile, "-o", "json"], env);
  t.match(JSON.parse(excel.stdout), { listed: 8, findings: [] }, excel.stderr);

  const other = await reconcile("INV000001;order-2", ...whole.slice(1));
  t.match(JSON.parse(other.stdout).findings, [
    { kind: "document", first_full_number: "INV000001", listed_documents: ["order-2"], document_ref: "order-1" },
  ]);
  const table = await folio(["reconcile", "INV", file, "-o", "table"], env);
  t.match(table.stdout, /issued for a different document.*INV000001.*order-2.*order-1/);
  t.match(
    table.stdout,
    /8 numbers in the list, 8 issued: 1 issued for a different document\. Not compared: .*Folio has none/,
  );
});

t.test("reconcile expects a reserved number to appear in the list only after it is confirmed", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  const done = async (line: string) => {
    const { code, stdout, stderr } = await folio(line, env);
    t.equal(code, 0, stderr);
    return stdout;
  };
  const reservation = JSON.parse(await done("reserve INV --ttl 900 -o json")).reservation_id;
  await done(`confirm ${reservation} --document-ref order-1`);
  await done("reserve INV --ttl 900");
  await done("batch INV 3");
  await done("void INV --counter 3 --reason spoilt");
  await done("void INV --counter 4 --reason spoilt");
  const file = join(t.testdir(), "erp.csv");
  await writeFile(file, "Invoice no.\r\nINV000001\r\nINV000004\r\n");
  const { stdout, stderr } = await folio(["reconcile", "INV", file, "-o", "json"], env);
  t.match(
    JSON.parse(stdout).findings,
    [
      { kind: "absent", first_full_number: "INV000005", count: 1 },
      { kind: "ended", first_full_number: "INV000004", reason: "spoilt", lines: [3] },
    ],
    stderr,
  );
});

t.test("reconcile reports no false differences for a list with extra or missing details", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  for (const [place, day] of ["2026-01-30", "2026-02-02", "2026-02-27", "2026-03-01"].entries()) {
    const { code } = await folio(`next INV --document-ref order-${place + 1} --document-date ${day}`, env);
    t.equal(code, 0);
  }
  const file = join(t.testdir(), "ledger.csv");
  const reconcile = async (rows: readonly string[], ...options: string[]) => {
    await writeFile(file, rows.join("\n"));
    const { code, stdout, stderr } = await folio(["reconcile", "INV", file, ...options], env);
    t.equal(stderr, "");
    return { code, stdout };
  };
  const february = [
    "Invoice no.,Date,Reference,Item",
    "INV000002,2026-02-02,bank 17,mug",
    "INV000002,2026-02-02,bank 18,cup",
    "CN000001,2026-02-03,bank 19,mug",
    "INV000003,2026-02-27,,cup",
  ];
  const shown = await reconcile(february, "-o", "table");
  t.equal(shown.code, 4);
  t.match(shown.stdout, /^numbers: column Invoice no\. \(INV000002, CN000001, INV000003\)/);
  t.match(shown.stdout, /--period 2026-02 to ignore other months/);
  t.match(shown.stdout, /use --skip-others to ignore them/);
  t.match(shown.stdout, /Column Reference was not compared/);
  t.match(shown.stdout, /2 missing from the list, 1 never issued\. Not compared: the documents of 2 rows/);
  const narrowed = ["--period", "2026-02", "--skip-others"];
  const agreeing = await reconcile(february, ...narrowed, "-o", "json");
  t.match(JSON.parse(agreeing.stdout), { listed: 2, handed_out: 2, others_left_out: 1, findings: [] });
  t.equal(agreeing.code, 0);
  const named = await reconcile(february, ...narrowed, "--document-column", "Reference", "-o", "json");
  t.match(JSON.parse(named.stdout).findings, [
    { kind: "twice", lines: [2, 3] },
    { kind: "document", listed_documents: ["bank 17", "bank 18"], document_ref: "order-2" },
  ]);
  const orders = [
    "Invoice no.,Order",
    "INV000001,order-1",
    "INV000002,order-1",
    "INV000003,order-3",
    "INV000004,order-4",
  ];
  t.match(JSON.parse((await reconcile(orders, "-o", "json")).stdout).findings, [{ kind: "document" }]);
  t.same(JSON.parse((await reconcile(orders, "--no-documents", "-o", "json")).stdout).findings, []);
});

t.test("reconcile can print a table with a finding for every row of a huge list", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  t.equal((await folio("next INV", env)).code, 0);
  const file = join(t.testdir(), "erp.csv");
  const rows = Array.from(
    { length: 130_000 },
    (_, row) => `INV${String(Math.max(1, row - 999)).padStart(6, "0")};d-${row}`,
  );
  await writeFile(file, `Invoice no.;Order\n${rows.join("\n")}\n`);
  const { code, stdout, stderr } = await folio(["reconcile", "INV", file, "-o", "table"], env);
  t.equal(code, 4, stderr);
  const lines = stdout.split("\n");
  t.match(lines.at(-2), /^129000 numbers in the list, 1 issued: 128999 never issued, 1 listed for several documents\./);
  const [line = "", ...others] = lines.filter((one) => /^│.*INV000001/.test(one));
  t.match(
    line,
    /│ 2, 3, 4, .*, 11, … +│ d-0, d-1, .*, d-9, … +│/,
    "the cells are truncated for a number that appears in many rows",
  );
  t.ok(line.length < 300);
  t.same(others, []);
});

t.test("the command that reconcile suggests for a wrong date works", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  await folio("next INV --document-ref order-1", env);
  const { stdout: records } = await folio("audit INV -o json", env);
  const drawnAt = Date.parse(/"time": ?"([^"]+)"/.exec(records)?.[1] ?? "");
  const dayBefore = new Date(drawnAt - 86_400_000).toISOString().slice(0, 10);
  const file = join(t.testdir(), "erp.csv");
  const reconcile = async (text: string) => {
    await writeFile(file, text);
    return folio(["reconcile", "INV", file, "-o", "table"], env);
  };
  const withDocuments = await reconcile(`Invoice no.;Date;Order\nINV000001;${dayBefore};order-1\n`);
  t.match(withDocuments.stdout, /folio correct-date.*`folio import` with --write/s);
  const list = `Invoice no.;Date\nINV000001;${dayBefore}\n`;
  const { stdout } = await reconcile(list);
  t.notMatch(stdout, "import", "no import is suggested, because it would reject a drawn number without its document");
  const command = /^ {2}folio (correct-date .*)$/m.exec(stdout)?.[1] ?? "";
  t.equal((await folio(command, { ...env, FOLIO_API_KEY: "admin-key" })).code, 0, command);
  t.equal((await reconcile(list)).code, 0);
});

t.test("reconcile doesn't take an attempt's id for another document", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  await folio("config set INV --template {PREFIX}{YYYY}-{SEQ:1} --reset-rule yearly --any-date", {
    ...env,
    FOLIO_API_KEY: "admin-key",
  });
  const [first, second] = [1, 2].map((last) => `attempt:0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b1${last}`);
  for (const id of [first, second, "order-3"])
    await folio(`next INV --document-ref ${id} --document-date 2025-03-02`, env);
  await folio("confirm INV INV2025-1", env);
  const file = join(t.testdir(), "erp.csv");
  const reconcile = async (output: string, ...rows: string[]) => {
    await writeFile(file, ["full_number,document_ref,document_date", ...rows, ""].join("\n"));
    return folio(["reconcile", "INV", file, "-o", output], env);
  };
  const rest = ["INV2025-2,order-2,2025-03-02", "INV2025-3,order-3,2025-03-02"];
  const agreeing = await reconcile("json", "INV2025-1,order-1,2025-03-02", ...rest);
  t.match([agreeing.code, JSON.parse(agreeing.stdout)], [0, { listed: 3, findings: [] }], agreeing.stderr);

  const swapped = await reconcile("json", `INV2025-1,${second},2025-03-02`, ...rest);
  t.match(JSON.parse(swapped.stdout).findings, [{ kind: "document", document_ref: first }], "two attempts' ids differ");

  const redated = await reconcile("table", "INV2025-1,order-1,2024-12-30", ...rest);
  const advice = redated.stdout + redated.stderr;
  t.match(advice, "folio void INV INV2025-1");
  t.notMatch(advice, /--document-ref|reused an id/, "the application can't draw for that id again, or have reused it");
});
