import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import type { Backend } from "../../../../src/server/api/backend.js";
import { Problem } from "../../../../src/server/api/schema/problem.js";
import { WAIT_MS } from "../../../cluster/harness/wait.js";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../../../server/api/harness/rest.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { workbook } from "../../lists/number-lists/workbook.js";
import { folio } from "../harness/command-line.js";

/** A node whose sequence INV has issued INV-1 to INV-5 for the documents order-1 to order-5. */
async function startNode(t: Test, override: (real: Backend) => Partial<Backend> = () => ({})) {
  const real = await domainBackend(t);
  const { app } = await startTestServer(t, { backend: { ...real, ...override(real) } });
  const server = await app.listen({ host: "127.0.0.1", port: 0 });
  const post = async (url: string, payload: object) =>
    (await call(app, { method: "POST", url: `/api/v1${url}`, headers: ADMIN, payload })).body;
  await post("/sequences/INV", { format_template: "INV-{SEQ}", gap_policy: "reuse" });
  const documents = [1, 2, 3, 4, 5].map((id) => ({ document_ref: `order-${id}` }));
  await post("/documents", { prefix: "INV", documents });
  const path = join(temporaryFolder(t), "run.csv");
  const command = (line: string, ...words: string[]) =>
    folio([...line.split(" "), ...words, "--server", server], { FOLIO_API_KEY: "admin-key" });
  const save = (rows: readonly string[] | Buffer) => {
    writeFileSync(path, Buffer.isBuffer(rows) ? rows : `${rows.join("\n")}\n`);
    return path;
  };
  const run = (line: string, rows: readonly string[] | Buffer) => command(line, "--file", save(rows));
  const states = async () => {
    const lookUp = (counter: number) => call(app, { url: `/api/v1/numbers?prefix=INV&full_number=INV-${counter}` });
    const found = await Promise.all([1, 2, 3, 4, 5].map(lookUp));
    return found.map(({ body }) => Object(body["numbers"]).at(-1).state).join(" ");
  };
  const settle = (action: string, counter: number) =>
    post(`/${action}`, { prefix: "INV", counter, ...(action !== "confirm" && { reason: "by hand" }) });
  return { app, server, post, command, save, run, states, settle };
}

const UNCONFIRMED = "unconfirmed INV --before 2999-01-01T00:00:00Z -o csv";
const UNCHANGED = "issued issued issued issued issued";

t.test("a file is only previewed until --write, and confirmed numbers are counted separately", async (t) => {
  const { app, run, states, settle } = await startNode(t);
  await settle("confirm", 1);
  await settle("void", 3);
  const rows = [
    "Invoice;Date;document_ref;Status",
    "INV-1;01/02/2026;order-1;cancelled",
    "INV-2;02/01/2026;order-2;cancelled",
    "INV-2;02/01/2026;order-2;cancelled",
    "INV-3;03/02/2026;order-3;cancelled",
    "INV-4;04/02/2026;order-4;paid",
  ];
  const line = "void INV --only Status=cancelled --reason prices --generated-by ann";
  const preview = await run(`${line} -o table`, rows);
  t.match(preview, {
    code: 0,
    stdout: /2 numbers would be voided, including 1 that was confirmed\. 1 number was already/,
  });
  t.match(preview.stdout, /add --write to void them\. Left out: 1 row \(excluded by a filter: line 6\)/);
  t.equal(await states(), "confirmed issued void issued issued");
  t.has(JSON.parse((await run(`${line} --write`, rows)).stdout), {
    written: true,
    changes: 2,
    confirmed_among_changes: 1,
    already: 1,
    numbers: [
      { full_number: "INV-1", old_state: "confirmed", outcome: "changed" },
      { full_number: "INV-2", lines: [3, 4], outcome: "changed" },
      { full_number: "INV-3", outcome: "already" },
    ],
  });
  t.equal(await states(), "void void void issued issued");
  const { body } = await call(app, { url: "/api/v1/audit/INV?order=desc&limit=1" });
  t.has(body, { records: [{ kind: "voided", reason: "prices", generated_by: "ann" }] });
  t.match(await run(`${line} --write -o csv`, rows), { code: 0, stdout: /INV-1,.*,order-1,void,already,/ });
  const all = await run("confirm INV -o table", rows);
  t.match(all.stdout, /4 rows have Status cancelled: select rows with --only or --skip/);
  t.notMatch(all.stdout, /--void/);
});

t.test("one number that can't be changed stops the whole file", async (t) => {
  const { run, states, settle } = await startNode(t);
  await settle("confirm", 2);
  const rows = ["number,document_ref", "INV-1,order-1", "INV-2,order-2", "INV-3,order-4", "INV-9,order-9"];
  const { code, stdout } = await run("release INV --reason unused --write -o table", rows);
  t.equal(code, 4);
  t.match(stdout, /INV-2\W+3\W+is confirmed\W+INV-3\W+4\W+belongs to the document order-3, but the list names order-4/);
  t.match(stdout, /INV-9\W+5\W+was never drawn\W+.*3 numbers can't be released\. Nothing was changed/);
  t.equal(await states(), "issued confirmed issued issued issued");
  t.match(await run("confirm INV --write --no-documents", rows.slice(0, 4)), { code: 0 });
  t.equal(await states(), "confirmed confirmed confirmed issued issued");
});

t.test("a reused number is never taken from its new document", async (t) => {
  const { post, run, states } = await startNode(t);
  const rows = ["number,document_ref", "INV-1,order-1", "INV-2,order-2"];
  t.match(await run("release INV --reason unused --write", rows), { code: 0 });
  await post("/next", { prefix: "INV", document_ref: "order-6" });
  t.match(await run("release INV --reason unused --write", rows), {
    code: 0,
    stderr: /2 numbers were already released/,
  });
  t.match(await run("void INV --reason unused --write", rows), { code: 4, stdout: /belongs to the document order-6/ });
  for (const action of ["release", "void"]) {
    const outcome = await run(`${action} INV --reason unused --write`, ["number", "INV-1"]);
    t.match(outcome, { code: 4, stdout: /was drawn more than once/ });
  }
  t.equal(await states(), "issued released issued issued issued");
});

t.test("a number that is reused between the check and the change is rejected, and named", async (t) => {
  let meanwhile: (() => Promise<unknown>) | undefined;
  const { post, run, states, settle } = await startNode(t, (real) => ({
    query: async (query, fields, consistency) => {
      const answer = await real.query(query, fields, consistency);
      if (Object(fields).fullNumber === "INV-2") {
        const work = meanwhile;
        meanwhile = undefined;
        await work?.();
      }
      return answer;
    },
  }));
  meanwhile = () => settle("release", 2).then(() => post("/next", { prefix: "INV", document_ref: "order-6" }));
  const { code, stdout } = await run("void INV --reason spoilt --write", ["number", "INV-1", "INV-2", "INV-3"]);
  t.equal(code, 4);
  t.match(JSON.parse(stdout).numbers, [
    { outcome: "changed" },
    { outcome: "problem", problem: /^INV-2 belongs to the draw/ },
    { outcome: "changed" },
  ]);
  t.equal(await states(), "void issued void issued issued");
});

t.test("a long file takes several calls, and a run that fails halfway says how to go on", async (t) => {
  let confirms = 0;
  const { post, run } = await startNode(t, (real) => ({
    propose: (command) => {
      if (command.kind === "confirm") confirms++;
      return real.propose(command);
    },
    query: (query, fields, consistency) =>
      confirms === 1000
        ? Promise.reject(new Problem("RATE_LIMIT_EXCEEDED", "too many"))
        : real.query(query, fields, consistency),
  }));
  await post("/batch/INV", { count: 1000 });
  const outcome = await run(`confirm INV --number-column first --last-column last --write --deadline ${WAIT_MS}`, [
    "first,last",
    "INV-1,INV-1001",
  ]);
  t.match(outcome, { code: 6, stderr: /some numbers may be confirmed: run the command again to continue/ });
  t.equal(confirms, 1000);
});

t.test("rows of other sequences, and options that don't fit, change nothing", async (t) => {
  const { server, run, states } = await startNode(t);
  const rows = ["number", "INV-1", "INV-2", "CN-3"];
  t.match(await run("confirm INV --write", rows), { code: 2, stderr: /line 4: CN-3: .*--skip-others/ });
  const lines = {
    "release INV --write --skip-others": /requires --reason/,
    "confirm INV INV-1": /--file/,
    "confirm INV~3-0": /--file/,
    "confirm INV --counter 1": /--file/,
    "confirm INV --site HQ": /--file/,
    "confirm INV --document-ref a": /--file/,
    "void INV --reason a --void Status=cancelled": /unknown option/,
  };
  for (const [line, stderr] of Object.entries(lines)) t.match(await run(line, rows), { code: 2, stderr }, line);
  for (const option of ["--write", "--only a=b", "--no-documents"]) {
    t.match(await folio(`confirm INV INV-1 ${option} --server ${server}`), { code: 2, stderr: /needs --file/ }, option);
  }
  t.equal(await states(), UNCHANGED);
  t.match(await run("confirm INV --write --skip-others", rows), { code: 0, stderr: /Left out: 1 row/ });
  t.equal(await states(), "confirmed confirmed issued issued issued");
});

t.test("the output of folio unconfirmed can be voided as it is", async (t) => {
  const { server, post, run, states, settle } = await startNode(t);
  await settle("confirm", 2);
  await post("/batch/INV", { count: 3, document_ref: "order-6" });
  const { stdout } = await folio(`unconfirmed INV --before 2999-01-01T00:00:00Z -o csv --server ${server}`);
  t.has(JSON.parse((await run("void INV --reason lost --write", [stdout])).stdout), { changes: 7, problems: 0 });
  t.equal(await states(), "void confirmed void void void");
});

t.test("repeating a release leaves a number that the same document has drawn again", async (t) => {
  const { post, command, run, states } = await startNode(t);
  const saved = [(await command(UNCONFIRMED)).stdout];
  const release = "release INV --reason unused --write";
  await run(release, saved);
  await post("/next", { prefix: "INV", document_ref: "order-1" });
  for (const line of [release, `${release} --no-documents`]) {
    t.match(await run(line, saved), { code: 0, stderr: /5 numbers were already released/ });
  }
  for (const line of ["void INV --reason unused --write", "confirm INV --write"]) {
    t.match(await run(line, saved), { code: 4, stdout: /belongs to the draw \d+-\d+, but the list names \d+-\d+/ });
  }
  // A spreadsheet turns the id 2-1 into a date.
  for (const rows of [
    ["number,document_ref", "INV-1,order-1"],
    ["number,document_ref,message_id", "INV-1,order-1,01-Feb"],
    ["number,document_ref,message_id", "INV-1,order-1,1798912345678-0"],
  ]) {
    t.match(await run(release, rows), { code: 4, stderr: /column named message_id.*folio find NUMBER --in INV/ });
  }
  t.equal(await states(), "issued released released released released");
  const { message_id: id } = JSON.parse((await command("find INV-1 --in INV")).stdout).numbers.at(-1);
  t.match(await run(release, ["number,document_ref,message_id", `INV-1,order-2,${id}`]), { code: 4 });
  t.match(await run(release, ["number,message_id", `INV-1,${id}`]), { code: 0 });
  t.equal(await states(), "released released released released released");
});

t.test("a message_id may be that of a later record, and another program's is ignored", async (t) => {
  const { command, run, states, settle } = await startNode(t);
  await settle("release", 1);
  await settle("confirm", 2);
  const line = "void INV --reason unused --write";
  t.match(await run(line, [(await command("gaps INV -o csv")).stdout]), { code: 0 });
  t.match(await run(`${line} --only kind=confirmed`, [(await command("audit INV -o csv")).stdout]), { code: 0 });
  t.match(await run(line, ["number,document_ref,Message ID", "INV-3,order-3,<a1@example.com>"]), { code: 0 });
  t.match(await run(line, ["number,Message ID", "INV-4,999-0"]), { code: 0 });
  // The id of an entry in a Redis stream.
  const own = ["number,message_id", "INV-5,1798912345678-0"];
  for (const more of ["", " --no-documents"]) t.match(await run(`confirm INV${more}`, own), { code: 0 });
  t.match(await run("confirm INV --write", own), { code: 0 });
  t.equal(await states(), "void void void void confirmed");
});

t.test("another number's message_id doesn't stop a void", async (t) => {
  const { command, run, states } = await startNode(t);
  const { message_id: id } = JSON.parse((await command("find INV-2 --in INV")).stdout).numbers.at(-1);
  t.match(await run("void INV --reason unused --write", ["number,message_id", `INV-1,${id}`]), { code: 0 });
  t.match(await states(), /^void (?!void)/);
});

t.test("an application's ids aren't compared with attempts, and a reused number needs its draw", async (t) => {
  const { post, run, settle } = await startNode(t);
  const attempts = [1, 2, 3].map(() => `attempt:${randomUUID()}`);
  const draw = (index: number) => post("/next", { prefix: "INV", document_ref: attempts[index] });
  await draw(0);
  await draw(1);
  await settle("release", 7);
  const { message_id: id } = await draw(2);
  const line = "void INV --reason wrong";
  const rows = ["number,document_ref,message_id", "INV-6,invoice-6,", "INV-7,invoice-7,"];
  const blocked = await run(line, rows);
  t.has(JSON.parse(blocked.stdout).numbers, [{ outcome: "would_change" }, { outcome: "problem" }]);
  t.match(blocked.stderr, "column named message_id");
  t.match(await run("confirm INV --write", rows), { code: 0 });
  t.match(await run(line, rows.with(2, `INV-7,${attempts[1]},`)), { code: 4 });
  t.match(await run(line, rows.with(2, `INV-7,${attempts[2]},`)), { code: 0 });
  t.match(await run(`${line} --write`, rows.with(2, `INV-7,invoice-7,${id}`)), {
    code: 0,
    stderr: /2 numbers were voided/,
  });

  await settle("release", 1);
  await post("/next", { prefix: "INV", document_ref: `attempt:${randomUUID()}` });
  const stale = ["number,document_ref", "INV-1,order-1"];
  t.match(await run("confirm INV", stale), { code: 4 }, "an earlier document can't confirm an attempt's number");
});

t.test("a hidden row that would change stops the file", async (t) => {
  const { run, states } = await startNode(t);
  const rows = [
    ["Invoice", "Run"],
    ["INV-1", "a"],
    ["INV-2", "b"],
    ["INV-3", "a"],
    ["INV-3", "a"],
  ];
  const hiddenRows = [3, 5];
  const filtered = workbook({ All: rows }, { hiddenRows });
  const line = "void INV --reason wrong --write";
  for (const file of [filtered, workbook({ All: rows }, { hiddenRows, program: "LibreOffice" })]) {
    for (const action of [line, "release INV --reason wrong --write", "confirm INV --write"]) {
      t.match(await run(`${action} -o table`, file), {
        code: 4,
        stdout: /INV-2\W+3\W+is in a hidden row.*1 number can't.*--only/s,
      });
    }
  }
  t.equal(await states(), UNCHANGED);
  t.match(await run(`${line} --only Run=a`, filtered), { code: 0 });
  t.equal(await states(), "void issued void issued issued");
  t.match(await run(line, workbook({ All: rows }, { program: "LibreOffice" })), { code: 0 });
  t.match(await run(line, filtered), { code: 0 }, "a hidden row that needs no change stops nothing");

  const sheets = workbook({ New: [["Invoice"], ["INV-4"]], Old: [["Invoice"], ["INV-5"]] }, { hidden: ["Old"] });
  t.match(await run(line, sheets), { code: 4, stderr: /--sheet/ });
  t.match(await run(`${line} --sheet Old`, sheets), { code: 0 });
  t.equal(await states(), "void void void issued void");
});

t.test("the preview lists each sheet's ranges, which show a footer that looks like a number", async (t) => {
  const { post, run, settle } = await startNode(t);
  await settle("void", 4);
  const sheet = (...counters: number[]) => [["Invoice"], ...counters.map((counter) => [`INV-${counter}`])];
  const sheets = workbook({ "To void": sheet(2, 2), All: sheet(5, 4, 3, 2, 1) });
  const { stdout } = await run("void INV --reason wrong -o table", sheets);
  t.match(stdout, "to be voided from To void: INV-2\nto be voided from All: INV-1 to INV-3, INV-5\n");
  await post("/sequences/N", { format_template: "{SEQ}", start: 2, step: 2 });
  await post("/batch/N", { count: 4 });
  const footer = await run("void N --reason wrong", [
    "Invoice,Customer,Amount",
    "6,Ann,10.00",
    "8,Bo,20.00",
    "2,Total,30.00",
  ]);
  t.match(footer.stderr, "to be voided: 2, 6 to 8\n");
  t.same(JSON.parse(footer.stdout).ranges[1], { source: "", first_full_number: "6", last_full_number: "8", count: 2 });
});

t.test("a file waits for a rate limit, unless that would exceed --deadline", async (t) => {
  const limited = new Set<unknown>();
  const { post, command, save, run, states } = await startNode(t, (real) => ({
    query: (query, fields, consistency) =>
      limited.delete(Object(fields).fullNumber)
        ? Promise.reject(
            new Problem("RATE_LIMIT_EXCEEDED", "too many", {
              retryAfterMs: Object(fields).fullNumber === "INV-3" ? 60_000 : 1,
            }),
          )
        : real.query(query, fields, consistency),
  }));
  limited.add("INV-2").add("INV-3").add("N-6");
  await post("/sequences/N", { format_template: "N-{SEQ}" });
  const waited = { code: 0, stderr: /waiting 1 s for the rate limit/ };
  t.match(await run("confirm INV --write", ["number", "INV-1", "INV-2"]), waited);
  t.match(await run("confirm INV --write --deadline 30000", ["number", "INV-3"]), { code: 6 });
  t.equal(await states(), "confirmed confirmed issued issued issued");
  t.match(
    await command("import N --write --reason old --void Status=void", save(["number,Status", "N-6,void"])),
    waited,
  );
});

t.test("a list without rows leaves nothing to do, but a file without content is an error", async (t) => {
  const { command, run, settle } = await startNode(t);
  for (const counter of [1, 2, 3, 4, 5]) await settle("confirm", counter);
  const csv = (await command(UNCONFIRMED)).stdout;
  const json = (await command(`${UNCONFIRMED} -o json`)).stdout;
  const line = "void INV --reason lost --write";
  for (const [words, text] of [
    [line, csv],
    [`${line} --sheet numbers`, json],
    [line, "[]"],
    [`${line} --number-column first_full_number`, csv],
  ] as const) {
    t.match(await run(words, [text]), { code: 0, stdout: /"changes": 0/, stderr: /nothing to do/ }, text);
  }
  for (const rows of [[], ["Bad Gateway"], ["CN-3,Invoice"], ["number", "Total"]])
    t.match(await run(line, rows), { code: 2 });
});

t.test("the advice for a column of other references works, and the help offers no pattern", async (t) => {
  const { run, states } = await startNode(t);
  const rows = ["Invoice,Order", "INV-1,PO-71", "INV-2,PO-72"];
  t.match(await run("confirm INV --write", rows), { code: 4, stderr: /If column Order .* --no-documents/ });
  await run("confirm INV --write --no-documents", rows);
  t.equal(await states(), "confirmed confirmed issued issued issued");
  t.notMatch((await folio("void --help")).stdout, "*:INV");
});

t.test("ids keep their spelling in each of Folio's own CSV files", async (t) => {
  const { post, command, save, run, settle } = await startNode(t);
  for (const id of ["-Nq3xTb7", "'=kept", "a;@b"]) await post("/next", { prefix: "INV", document_ref: id });
  const listings = [UNCONFIRMED, "audit INV -o csv", "find INV-6 -o csv"];
  const files: string[] = [];
  for (const listing of listings) files.push((await command(listing)).stdout);
  files.push((await run("confirm INV -o csv", ["number", "INV-6"])).stdout);
  for (const file of files.slice(0, 2)) t.match(await command("reconcile INV", save([file])), { code: 0 });
  await settle("release", 6);
  for (const listing of ["gaps INV -o csv", "report INV 2026 -o csv"]) files.push((await command(listing)).stdout);
  for (const file of files) {
    t.match(file, "'-Nq3xTb7");
    t.match(await run("void INV --reason wrong", [file]), { code: 0 }, file.slice(0, 60));
  }
  t.match(
    await run("void INV --reason wrong", ["number,document_ref", "INV-6,'-Nq3xTb7"]),
    { code: 4 },
    "other files are exact",
  );
});

t.test("a document keeps its number when an export is imported elsewhere", async (t) => {
  const source = await startNode(t);
  const ids = ["-Nq3xTb7", "'=kept"];
  const retry = (node: typeof source, id: unknown) => node.post("/next", { prefix: "N", document_ref: id });
  await source.post("/sequences/N", { format_template: "N-{SEQ}" });
  for (const id of ids) await retry(source, id);
  const exported = async (format: string) => [
    (await source.app.inject({ url: `/api/v1/export/N?format=${format}` })).body,
  ];
  const importInto = async (...files: (readonly string[])[]) => {
    const node = await startNode(t);
    await node.post("/sequences/N", { format_template: "N-{SEQ}" });
    for (const file of files)
      t.match(await node.command("import N --write --reason move", node.save(file)), { code: 0 });
    return node;
  };
  const csv = await exported("csv");
  const fromCsv = await importInto(csv);
  t.has(await retry(fromCsv, ids[0]), { full_number: "N-1" });
  t.match(await fromCsv.run("confirm N --write", csv), { code: 0 }, "the message ids are the other cluster's");
  const fromJson = await importInto(await exported("ndjson"), csv);
  t.has(
    [await retry(fromJson, ids[0]), await retry(fromJson, ids[1])],
    [{ full_number: "N-1" }, { full_number: "N-2" }],
  );
  // Version 0.18.0 stored the apostrophe, and its import must remain repeatable.
  const earlier = await importInto(["number,document_ref", "N-1,'-Nq3xTb7"], csv);
  t.has(await retry(earlier, "'-Nq3xTb7"), { full_number: "N-1" });
});
