import t from "tap";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { startTestServer } from "../../../server/api/harness/rest.js";
import { startServerWithKeys } from "../../../server/api/harness/rest-with-keys.js";
import { folio } from "../harness/command-line.js";
import { person } from "../harness/terminal-user.js";

t.test("preview shows the numbers for a document's date", async (t) => {
  const { script, world } = await person(t);
  world.configured("CN", { template: "CN{YYYY}-{SEQ}", resetRule: "yearly" });
  world.number("CN");
  t.equal((await script("preview CN --count 1 -o table")).stdout, "CN2026-2\n");
  t.equal((await script("preview CN --count 1 --document-date 31.12.2025 -o table")).stdout, "CN2025-1\n");
});

t.test("preview and find show numbers without drawing any", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  t.equal((await folio("next INV --plain --document-ref order-7", env)).stdout, "INV000001\n");
  t.equal((await folio("preview INV --count 2 -o table", env)).stdout, "INV000002\nINV000003\n");
  const found = await folio("find INV --document-ref order-7", env);
  t.match(JSON.parse(found.stdout), { count: 1, full_numbers: ["INV000001"] });
  t.match((await folio("find INV --document-ref order-7 -o table", env)).stdout, /INV000001/);
  t.match(await folio("find INV --document-ref order-8", env), {
    stderr: /the document order-8 has no number from INV/,
  });
  t.equal((await folio("next INV --plain", env)).stdout, "INV000002\n");
  for (const line of ["preview INV --count 2 -o csv", "find INV --document-ref order-7 -o csv"]) {
    t.match((await folio(line, env)).stdout, /^\ufefffull_number\r\nINV00000\d\r\n/);
  }
  t.match((await folio("find INV000001 -o csv", env)).stdout, /\r\nINV000001,INV,1,,.*,order-7,/);
  t.match((await folio("void INV INV000002 --reason typo -o csv", env)).stdout, /\r\n.*INV000002/);
  t.match((await folio("gaps INV -o csv", env)).stdout, /\r\nINV000002,INV000002,2,2,1,.*,void,.*,typo,/);
  t.match((await folio("gaps INV -o table", env)).stdout, /INV000002 +│ INV000002 +│ 1 +│ void/);
  t.match((await folio("export INV -o csv", env)).stdout, /^\ufeffrecord,time,kind,/);
});

t.test("find takes a document's UUID, with or without a tenant", async (t) => {
  const { app, world } = await startServerWithKeys(t);
  const env = { FOLIO_SERVER: await app.listen({ host: "127.0.0.1", port: 0 }), FOLIO_API_KEY: "admin-key" };
  const id = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
  const missing = await folio(`find ${id}`, env);
  t.match(missing, { code: (await folio("find INV000009", env)).code, stderr: /no number or document matches/ });
  for (const prefix of ["INV", "acme:DN"]) {
    world.configured(prefix, {});
    world.number(prefix, { documentRef: id });
  }
  const found = async (line: string) => JSON.parse((await folio(line, env)).stdout).numbers;
  const [invoice, note] = [{ full_number: "INV000001" }, { prefix: "acme:DN", document_ref: id }];
  t.match(await found(`find ${id.toUpperCase()}`), [invoice, note]);
  t.match(await found(`find ${id} --in acme:DN`), [note]);
  t.match((await folio(`find ${id} --in INV -o table`, env)).stdout, /INV000001/);
});

t.test("gaps names the site and period of a skipped range, which has no full numbers", async (t) => {
  const { app, world } = await startServerWithKeys(t);
  const env = { FOLIO_SERVER: await app.listen({ host: "127.0.0.1", port: 0 }), FOLIO_API_KEY: "admin-key" };
  world.configured("DN", { template: "{PREFIX}-{SITE}-{YYYY}-{SEQ:4}", scope: "site", resetRule: "yearly" });
  for (const place of ["--site ULM --period 2025", "--site ULM --period 2026", "--site BONN --period 2026"]) {
    t.equal((await folio(`reset DN 50 ${place} --reason moved`, env)).code, 0);
  }
  const { stdout } = await folio("gaps DN -o table", env);
  for (const series of ["site ULM, 2025", "site ULM, 2026", "site BONN, 2026"]) {
    t.match(stdout, new RegExp(`│ 1 +│ 50 +│ 50 +│ skipped │ ${series} `));
  }
});

t.test("find says how to search for a counter, and does so with --by-counter", async (t) => {
  const { script, world } = await person(t);
  world.number("INV");
  t.match(await script("find 1"), { code: 3, stderr: "To search for the counter 1, add --by-counter" });
  t.match(await script("find 0001 --by-counter --in INV -o csv"), { code: 0, stdout: "\r\nINV2026-0001,INV,1," });
  t.match(await script("find 1 --by-counter --in CN"), { code: 3 });
  t.notMatch((await script("find INV2026-0002")).stderr, "--by-counter");
  t.match(await script("find INV2026-0001 --by-counter"), { code: 2, stderr: "needs a counter in digits" });
});
