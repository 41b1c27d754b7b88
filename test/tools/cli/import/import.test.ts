import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { MESSAGES } from "../../../../src/sequence/messages.js";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../../../server/api/harness/rest.js";
import { folio } from "../harness/command-line.js";
import { importFixture } from "../harness/import-fixture.js";

/**
 * Starts a node with the yearly sequence INV. `importing` runs `folio import` on these rows from a previous system.
 */
async function startImportNode(t: Test) {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const server = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const env = { FOLIO_SERVER: server, FOLIO_API_KEY: "admin-key" };
  const payload = { format_template: "{PREFIX}{YYYY}-{SEQ:4}", reset_rule: "yearly" };
  t.equal((await call(app, { method: "POST", url: "/api/v1/config/INV", payload, headers: ADMIN })).status, 200);
  const file = join(t.testdir(), "old.csv");
  const importing = async (rows: readonly string[], ...options: string[]) => {
    await writeFile(file, `Invoice no.;Order\r\n${rows.join("\r\n")}\r\n`);
    return folio(["import", "INV", file, ...options], env);
  };
  const next = async (day: string) => {
    const body = { prefix: "INV", document_date: day };
    return (await call(app, { method: "POST", url: "/api/v1/next", payload: body, headers: ADMIN })).body[
      "full_number"
    ];
  };
  return { app, importing, next, env };
}

const WRITE = ["--write", "--reason", "from the old system"];

t.test(
  "import previews a list before importing it, and numbering in each period continues after the imported numbers",
  async (t) => {
    const { app, importing, next, env } = await startImportNode(t);
    const rows = ["INV2025-0001;A", "INV2025-0002;B", "INV2025-0002;B", "INV2025-0004;", "INV2024-0017;C", ";sum"];
    const shown = await importing(rows, "-o", "table");
    t.equal(shown.code, 0, shown.stderr);
    t.match(shown.stdout, /^numbers: column Invoice no\. \(INV2025-0001, INV2025-0002, INV2025-0004\)\n/);
    t.match(shown.stdout, /^documents: column Order \(A, B, C\)$/m);
    t.match(shown.stdout, /^dates: no column$/m);
    t.match(
      shown.stdout,
      /^no dates: all numbers are assigned to December 2024, December 2025\n.*returns its imported number\. Pass --no-documents/m,
    );
    t.match(shown.stdout, /^1 number of 2024: INV2024-0017 to INV2024-0017\n3 numbers of 2025, 1 twice, 1 missing: /m);
    t.match(
      shown.stdout,
      /Nothing was written: --write imports 4 numbers\. Left out: 1 row \(no number: line 7\);.*\n$/,
    );
    t.match((await call(app, { url: "/api/v1/audit/INV?kind=takenOver" })).body["records"], []);

    t.match(await importing(rows, ...WRITE, "--close", "soft", "-o", "table"), {
      code: 0,
      stdout: /4 numbers were imported\. Closed: 2024, 2025\. Left out: .*\n$/,
    });
    t.match(JSON.parse((await importing(rows, ...WRITE, "-o", "json")).stdout), {
      written: true,
      taken_over: 0,
      repeated: 4,
    });
    t.equal(await next("2025-12-31"), "INV2025-0005");
    t.equal(await next("2024-12-31"), "INV2024-0018");
    const { records } = (await call(app, { url: "/api/v1/audit/INV?kind=takenOver" })).body;
    t.match(records, [
      { full_number: undefined, first_full_number: "INV2024-0017", document_ref: "C", reason: "from the old system" },
      { first_full_number: "INV2025-0001", document_ref: "A", principal: /./ },
      { first_full_number: "INV2025-0002", document_ref: "B" },
      { first_full_number: "INV2025-0004", skipped: { first_counter: 3, last_counter: 3 } },
    ]);
    const reconciled = await folio(["reconcile", "INV", join(t.testdirName, "old.csv"), "-o", "json"], env);
    const absent = ["INV2025-0005", "INV2024-0018"].map((number) => ({ kind: "absent", first_full_number: number }));
    t.match(JSON.parse(reconciled.stdout).findings, absent);
  },
);

t.test("a list that can't be imported is rejected with the reason, and nothing is written", async (t) => {
  const { app, importing } = await startImportNode(t);
  const refused = async (rows: readonly string[], reason: RegExp, ...options: string[]) => {
    t.match(await importing(rows, ...WRITE, ...options), { code: 2, stderr: reason }, String(reason));
  };
  await refused(["INV2025-0001;A", "INV2025-0001;B"], /several documents.*--no-documents/);
  await refused(
    ["INV2025-0001;A", "INV2025-0002;B", "INV2025-0003;A"],
    /A has several numbers.*INV2025-0001, INV2025-0003/,
    "--document-column=Order",
  );
  await refused(["INV2025-0001;A", "CN2025-0001;B"], /1 number doesn't belong to the sequence.*--skip-others/);
  t.match(await importing(["INV2025-0001;A"], "--write"), { code: 2, stderr: /--reason/ });
  t.match((await call(app, { url: "/api/v1/audit/INV?kind=takenOver" })).body["records"], []);
  t.match(await importing(["INV2025-0001;A", "CN2025-0001;B"], ...WRITE, "--skip-others"), { code: 0 });
});

t.test("an import's advice follows the cause of a rejection, whatever its wording", async (t) => {
  const { importAfterDraw } = MESSAGES;
  t.teardown(() => Object.assign(MESSAGES, { importAfterDraw }));
  // These words belong to another cause, which has other advice.
  const misleading = "void it so that";
  Object.assign(MESSAGES, { importAfterDraw: misleading });
  const { app, importing, next } = await startImportNode(t);
  await next("2025-01-01");
  t.match(await importing(["INV2025-0001;A", "INV2025-0002;B"]), { code: 4, stderr: /so that\. folio reconcile INV/ });
  const payload = { reason: "old", numbers: [{ full_number: "INV2025-0002" }] };
  const { body } = await call(app, { method: "POST", url: "/api/v1/import/INV", payload, headers: ADMIN });
  t.match(body, { code: "CONFLICT", cause: "importAfterDraw" });
  t.match((await call(app, { url: "/api/v1/nowhere" })).body, { code: "NOT_FOUND", cause: "noRoute" });
});

t.test("a dry run fails whenever the real import would, and asks for a key if it has none", async (t) => {
  const { importing, next, env } = await startImportNode(t);
  t.equal(await next("2025-01-01"), "INV2025-0001");
  const rows = ["INV2025-0001;A", "INV2025-0002;B"];
  const refusal = {
    code: 4,
    stderr: /INV has already drawn INV2025-0001(?!.*delete).*folio reconcile INV FILE.*folio correct-date/,
  };
  t.match(await importing(rows), refusal);
  t.match(await importing(rows, ...WRITE), refusal);
  t.match(
    await folio(["import", "INV", join(t.testdirName, "old.csv"), "-o", "table"], { ...env, FOLIO_API_KEY: "" }),
    {
      code: 0,
      stdout: /Nothing was written.*If FOLIO_API_KEY holds an operator's key/,
    },
  );
  const many = Array.from(
    { length: 1100 },
    (_, place) => `INV2026-${String(place + 1).padStart(4, "0")};order-${place}`,
  );
  t.match(JSON.parse((await importing(many, "-o", "json")).stdout), {
    written: false,
    dry_run: { taken_over: 1100, repeated: 0 },
    series: [{ missing: 0 }],
  });
});

t.test("import errors identify the invalid number", async (t) => {
  const { app, next } = await startImportNode(t);
  const importNumbers = (numbers: readonly object[], headers: Record<string, string> = ADMIN) =>
    call(app, { method: "POST", url: "/api/v1/import/INV", payload: { numbers, reason: "old" }, headers });
  t.equal((await importNumbers([{ full_number: "INV2025-0001" }], {})).status, 401);
  t.match((await importNumbers([{ full_number: "INV2025-0001" }, { full_number: "X" }])).body, {
    status: 400,
    errors: [{ field: "numbers/1/full_number" }],
  });
  t.match((await importNumbers([{ full_number: "INV2025-0001", document_date: "2024-01-01" }])).body, {
    errors: [{ field: "numbers/0/document_date" }],
  });
  t.match((await importNumbers([{ full_number: "INV2025-0002" }, { full_number: "INV2025-0001" }])).body, {
    status: 409,
    errors: [{ field: "numbers/1/full_number" }],
  });
  t.match((await importNumbers([{ full_number: "INV2025-0003", count: 5 }])).body, { taken_over: 5, repeated: 0 });
  t.equal(await next("2025-06-01"), "INV2025-0008");
});

t.test("a number with a wrong check digit is a near miss, so its counter isn't drawn again", async (t) => {
  const { file, run, define, imported } = await importFixture(t);
  await define("CK", "CK-{SEQ:4}{CHECK:luhn}");
  const stderr = /would issue numbers again .* CK-00034 \(line \d: CK-00035\)/;
  // In the first line of a list without a header, it mustn't be taken for one.
  for (const rows of ["No\nCK-00018\nCK-00026\nCK-00035", "CK-00035\nCK-00018\nCK-00026"]) {
    t.match(await run("import", "CK", file(rows), "--skip-others", ...WRITE), { code: 2, stderr });
  }
  t.same(await imported("CK"), []);
  const list = file("No\nCK-00018\nCK-00026\nCK-00035");
  t.match(await run("import", "CK", list, "--skip-others", "--no-near-miss-check", ...WRITE), { code: 0 });
  t.match(await run("reconcile", "CK", list, "--skip-others"), { code: 4, stdout: "looks like CK-00034" });
});

t.test("a wrong check digit also stops a list that has passed its counter, which may be the typo", async (t) => {
  const { file, run, define, imported } = await importFixture(t);
  await define("CK", "CK-{SEQ:4}{CHECK:luhn}");
  const list = (last: string) => file(`No\nCK-00018\nCK-00026\n${last}`);
  // Both are meant to be CK-00034.
  for (const typo of ["CK-00014", "ck 00014"]) {
    t.match(await run("import", "CK", list(typo), "--skip-others", ...WRITE), { code: 2, stderr: "mistyped counter" });
  }
  t.same(await imported("CK"), []);
  t.match(await run("import", "CK", list("ck 00018"), "--skip-others", ...WRITE), { code: 0 });
  t.match(await run("reconcile", "CK", list("CK-00014")), { code: 4, stdout: "check digits are wrong" });
});

t.test("the commands that only write with --write accept --dry-run, but not both", async (t) => {
  const { file, run, define, world } = await importFixture(t);
  await define("N", "{PREFIX}-{SEQ}");
  await define("M", "{PREFIX}-{SEQ}");
  await run("next", "N");
  const { index } = world;
  const drawn = file("No\nN-1", "drawn.csv");
  const verbs = [["confirm"], ["release"], ["void", "--reason", "typo"]];
  const settling = verbs.map((verb) => [...verb, "N", "--file", drawn]);
  for (const words of [["import", "M", file("No\nM-1")], ...settling]) {
    const preview = await run(...words, "--dry-run");
    t.match(preview, { code: 0, stdout: "--write" }, words.slice(0, 2).join(" "));
    t.equal(preview.stdout, (await run(...words)).stdout);
    t.match(await run(...words, "--dry-run", "--write"), { code: 2, stderr: /--dry-run.*--write/ });
  }
  t.match(await run("void", "N", "N-1", "--reason", "typo", "--dry-run"), { code: 2, stderr: "needs --file" });
  t.equal(world.index, index);
});
