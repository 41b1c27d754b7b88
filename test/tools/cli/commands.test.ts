import t from "tap";
import { readStatus } from "../../../src/sequence/public/queries.js";
import type { MemberView } from "../../../src/server/api/backend.js";
import { batch, draw, NOBODY } from "../../sequence/world.js";
import { definition, drawn, LEADER, resetDone } from "../../server/api/harness/scripted-backend.js";
import { folio, restNode } from "./harness/command-line.js";

t.test("folio next draws a number and prints the server's response", async (t) => {
  const { backend, url } = await restNode(t);
  const { code, stdout, stderr } = await folio(
    `next SG --server ${url} --client-id erp --generated-by anna --correlation-id c-1 --site B1 --partition p ` +
      "--document-type invoice --document-date 2026-11-20 --document-ref order-1 --idempotency-key k-1",
  );
  t.equal(code, 0, stderr);
  t.match(JSON.parse(stdout), { full_number: "SG000001", counter: 1, prefix: "SG", message_id: "17-0" });
  t.match(backend.commands, [
    {
      kind: "draw",
      prefix: "SG",
      documentDate: "2026-11-20",
      documentRef: "order-1",
      idempotencyKey: "k-1",
      scope: { site: "B1", partition: "p", documentType: "invoice" },
      provenance: { clientId: "erp", generatedBy: "anna", correlationId: "c-1" },
    },
  ]);
});

t.test("folio next prints a table or just the number on request", async (t) => {
  const { url } = await restNode(t);
  const table = await folio("next SG -o table", { FOLIO_SERVER: url });
  t.match(table.stdout, /full_number +│ SG000001/);
  const plain = await folio("next SG --plain", { FOLIO_SERVER: `"${url}"\r` });
  t.equal(plain.stdout, "SG000001\n");
});

t.test("each draw gets its own idempotency key", async (t) => {
  const { backend, url } = await restNode(t);
  await folio("next SG", { FOLIO_SERVER: url });
  const [command] = backend.commands;
  t.match(command?.kind === "draw" && command.idempotencyKey, /^[0-9a-f-]{36}$/);
});

t.test("folio batch draws multiple numbers", async (t) => {
  const { backend, url } = await restNode(t);
  backend.result = async () => ({ ...drawn, count: 3, ranges: [{ first: 1, last: 3 }] });
  const plain = await folio("batch SG 3 --plain --contiguous", { FOLIO_SERVER: url });
  t.equal(plain.stdout, "SG000001\nSG000002\nSG000003\n", plain.stderr);
  t.match(backend.commands, [{ count: 3, batch: true, contiguous: true }]);
  const table = await folio("batch SG 3 -o table", { FOLIO_SERVER: url });
  t.match(table.stdout, /SG000001 +│ SG000003 +│ 1 +│ 3/);
});

t.test("a batch that is too large to list is returned as ranges", async (t) => {
  const { backend, url } = await restNode(t);
  backend.result = async () => ({ ...drawn, count: 20_000, ranges: [{ first: 1, last: 20_000 }] });
  const { code, stdout, stderr } = await folio("batch SG 20000", { FOLIO_SERVER: url });
  t.equal(code, 0, stderr);
  t.match(JSON.parse(stdout), { count: 20_000, ranges: [{ last_full_number: "SG020000" }] });
  const plain = await folio("batch SG 20000 --plain", { FOLIO_SERVER: url });
  t.equal(plain.code, 2);
  t.match(plain.stderr, /count must be an integer from 1 to 10000/);
});

t.test("folio status shows a sequence's current state", async (t) => {
  const { backend, url } = await restNode(t);
  backend.world.drawn(batch("SG", 12));
  const parameters = ["status", "SG", "--consistency", "local", "--site", "B1"];
  const { stdout, stderr } = await folio(parameters, { FOLIO_SERVER: url });
  t.match(JSON.parse(stdout), { current_counter: 12, next_full_number: "SG000013" }, stderr);
  t.has(backend.queries, [
    { consistency: "local", query: readStatus, fields: { prefix: "SG", scope: { site: "B1" } } },
  ]);
});

t.test("folio config shows, changes and lists definitions", async (t) => {
  const { backend, url } = await restNode(t);
  backend.world.configured("SG", { template: "%s%06d" });
  backend.result = async () => ({ kind: "configured", definition: { ...definition, version: 2 }, created: false });
  const env = { FOLIO_SERVER: url, FOLIO_API_KEY: "admin-key" };
  t.match(JSON.parse((await folio("config get SG", env)).stdout), { prefix: "SG", version: 1 });
  const listed = await folio("config list -o table", env);
  t.match(listed.stdout, /SG +│ %s%06d +│ never/);
  t.notMatch(listed.stdout, /more:/);
  backend.world.configured("TAX", {});
  t.match((await folio("config list -o table --limit 1", env)).stdout, /\nmore: --after SG\n$/);
  const set = await folio(
    "config set SG --template {PREFIX}{YYYY}-{SEQ:4} --padding 4 --separator - --start 5 --step 2 --maximum 9999 " +
      "--reset-rule yearly --time-zone UTC --fiscal-year-start 4 --scope site --no-active --description test " +
      "--if-version 1 --client-id erp",
    env,
  );
  t.match(JSON.parse(set.stdout), { version: 2 }, set.stderr);
  t.match(backend.commands, [
    {
      kind: "configure",
      prefix: "SG",
      expectedVersion: 1,
      provenance: { clientId: "erp" },
      change: {
        template: "{PREFIX}{YYYY}-{SEQ:4}",
        padding: 4,
        separator: "-",
        start: 5,
        step: 2,
        maximum: 9999,
        resetRule: "yearly",
        timeZone: "UTC",
        fiscalYearStart: 4,
        scope: "site",
        isActive: false,
        description: "test",
      },
    },
  ]);
  const nothing = await folio("config set SG", env);
  t.equal(nothing.code, 2);
  t.match(nothing.stderr, /nothing to change/);
});

t.test("folio reset changes a counter's value", async (t) => {
  const { backend, url } = await restNode(t);
  backend.result = async () => resetDone;
  const line =
    "reset SG 50 --reason moved --force --expected-version 1 --period 2026 --site B1 --partition p " +
    "--document-type t --client-id erp";
  const { code, stdout, stderr } = await folio(line, { FOLIO_SERVER: url, FOLIO_API_KEY: "admin-key" });
  t.equal(code, 0, stderr);
  t.match(JSON.parse(stdout), { success: true, old_value: 1, new_value: 50 });
  t.match(backend.commands, [
    {
      kind: "reset",
      newValue: 50,
      reason: "moved",
      force: true,
      expectedVersion: 1,
      period: "2026",
      scope: { site: "B1", partition: "p", documentType: "t" },
    },
  ]);
});

t.test("folio audit shows one page of records, the active filters, and how to get the next page", async (t) => {
  const { backend, url } = await restNode(t);
  const provenance = { ...NOBODY, clientId: "erp", generatedBy: "anna", correlationId: "c" };
  for (let count = 0; count < 2; count++) backend.world.number("SG", { provenance });
  backend.world.number("SG", { provenance: { ...NOBODY, generatedBy: "\u001b[31m\u202ered" } });
  backend.world.entry(Array.from({ length: 1000 }, () => draw("SG")));
  const env = { FOLIO_SERVER: url };
  const page = await folio(
    "audit SG -o table --limit 1 --kind drawn --client-id erp --generated-by anna --correlation-id c " +
      "--from 2026-01-01T00:00:00Z --to 2027-01-01T00:00:00Z",
    env,
  );
  t.match(page.stdout, /Z │ drawn +│ SG +│ SG000001/, page.stderr);
  t.match(page.stdout, /more: --after 1-0/);
  t.match(backend.queries[0]?.fields, {
    prefix: "SG",
    limit: 1,
    filter: {
      kinds: ["drawn"],
      clientId: "erp",
      generatedBy: "anna",
      correlationId: "c",
      from: 1767225600000,
    },
  });
  const all = await folio("audit SG --all -o table", env);
  t.match(all.stdout, /1-0[\s\S]*4-999/);
  t.notMatch(all.stdout, /more:/);
  t.notOk(all.stdout.includes("\u001b"), "terminal escape sequences in stored text aren't printed");
  t.match(all.stdout, "\\u202ered", "a right-to-left override is escaped");
});

t.test("CSV output contains the whole audit trail unless a limit is given", async (t) => {
  const { backend, url } = await restNode(t);
  // More records than fit on one page.
  backend.world.entry(Array.from({ length: 1001 }, () => draw("SG", { provenance: { ...NOBODY, clientId: "=1+1" } })));
  const all = await folio("audit SG -o csv", { FOLIO_SERVER: url });
  const [header = "", first = "", ...rest] = all.stdout.split("\r\n");
  t.match(header, /^\ufefftime,kind,prefix,first_full_number,/, all.stderr);
  t.match(first, /^2026-11-20T08:00:00.000Z,drawn,SG,SG000001,SG000001,1,.*,'=1\+1,/);
  t.match(rest.slice(999), [/,SG001001,/, /^$/]);
  const page = await folio("audit SG -o csv --limit 1", { FOLIO_SERVER: url });
  t.equal(page.stdout, `${header}\r\n${first}\r\n`);
  t.equal(page.stderr, "more: --after 1-0\n");
});

t.test(
  "folio audit without a prefix covers all sequences, and can sort newest first or filter by document",
  async (t) => {
    const { backend, url } = await restNode(t);
    backend.world.number("SG", { documentRef: "order-1" });
    const page = await folio("audit -o table --newest-first --document-ref order-1", { FOLIO_SERVER: url });
    t.match(page.stdout, /│ drawn +│ SG/, page.stderr);
    t.match(backend.queries[0]?.fields, { newestFirst: true, filter: { documentRef: "order-1" } });
    t.notOk("prefix" in Object(backend.queries[0]?.fields));
  },
);

t.test("folio members shows each member's role, term, log indices and replication lag", async (t) => {
  const { backend, url } = await restNode(t);
  const away: MemberView = {
    ...LEADER,
    id: 1,
    role: "unknown",
    reachable: false,
    term: undefined,
    lastIndex: undefined,
    commitIndex: undefined,
    appliedIndex: undefined,
    matchIndex: 44,
    lag: 7,
  };
  backend.view = { ...backend.view, nodes: [away, LEADER] };
  const table = await folio("members -o table", { FOLIO_SERVER: url });
  t.match(table.stdout, /cluster cluster-1: healthy, leader 3, term 4, level \d+/, table.stderr);
  t.match(table.stdout, /│ 3 +│ leader +│ voter +│ yes +│ 4 +│ 51 +│ 50 +│ 50 +│ 51 +│ 0 .*│ 0\.1\.0 +│ \d+ /);
  t.match(table.stdout, /│ 1 +│ unknown +│ voter +│ no +│ +│ +│ +│ +│ 44 +│ 7 /);
  const json = await folio("members", { FOLIO_SERVER: url });
  t.match(JSON.parse(json.stdout), {
    leader_id: 3,
    nodes: [
      { id: 1, lag: 7 },
      { id: 3, lag: 0 },
    ],
  });
  backend.view = { ...backend.view, ready: false, reason: "no leader is known", leaderId: undefined, healthy: false };
  const lost = await folio("members -o table", { FOLIO_SERVER: url });
  t.match(lost.stdout, /not healthy, leader unknown/);
  t.match(lost.stdout, /node 2 is not ready: no leader is known/);
});
