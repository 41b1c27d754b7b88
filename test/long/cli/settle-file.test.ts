import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import type { Backend } from "../../../src/api/backend.js";
import { Problem } from "../../../src/api/schema/problem.js";
import { domainBackend } from "../../api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../../api/harness/rest.js";
import { folio } from "../../cli/harness/command-line.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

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
  const run = (line: string, rows: readonly string[]) => {
    writeFileSync(path, `${rows.join("\n")}\n`);
    return folio([...line.split(" "), "--file", path, "--server", server], { FOLIO_API_KEY: "admin-key" });
  };
  const states = async () => {
    const lookUp = (counter: number) => call(app, { url: `/api/v1/numbers?prefix=INV&full_number=INV-${counter}` });
    const found = await Promise.all([1, 2, 3, 4, 5].map(lookUp));
    return found.map(({ body }) => Object(body["numbers"]).at(-1).state).join(" ");
  };
  const settle = (action: string, counter: number) =>
    post(`/${action}`, { prefix: "INV", counter, ...(action !== "confirm" && { reason: "by hand" }) });
  return { app, server, post, run, states, settle };
}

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
    query: async (query, consistency) => {
      const answer = await real.query(query, consistency);
      if ("fullNumber" in query && query.fullNumber === "INV-2") {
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
    query: (query, consistency) =>
      confirms === 1000
        ? Promise.reject(new Problem("RATE_LIMIT_EXCEEDED", "too many"))
        : real.query(query, consistency),
  }));
  await post("/batch/INV", { count: 1000 });
  const outcome = await run("confirm INV --number-column first --last-column last --write", [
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
