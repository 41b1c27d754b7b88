import type { Test } from "tap";
import t from "tap";
import type { Backend } from "../../../../src/server/api/backend.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { stopClock } from "../../../support/clock.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, startTestServer } from "../harness/rest.js";

// Tries the defaults that the OpenAPI document states. openapi-fields.test.ts has those of periods and batches.

const HOUR_MS = 3_600_000;
const YEARLY = { format_template: "{PREFIX}{YYYY}-{SEQ}", reset_rule: "yearly" };
const reason = "a test";

/** It is 20 November 2026, 08:30 UTC. `send` posts if it has a payload, and throws on an error. */
async function startServer(t: Test) {
  const world = new NumberingWorld();
  const domain = await domainBackend(t, world);
  stopClock(t, world.time);
  const consistencies: string[] = [];
  const backend: Backend = {
    ...domain,
    query: (query, fields, consistency) => {
      consistencies.push(consistency);
      return domain.query(query, fields, consistency);
    },
  };
  const { app } = await startTestServer(t, { backend, demo: { kill: () => undefined } });
  const send = async (path: string, payload?: object, headers = {}) => {
    const request = payload === undefined ? {} : { method: "POST" as const, payload };
    const { statusCode, body: text } = await app.inject({
      url: `/api/v1/${path}`,
      headers: { ...ADMIN, ...headers },
      ...request,
    });
    if (statusCode >= 300) throw new Error(`${path}: ${text}`);
    return path.startsWith("export/") ? text : JSON.parse(text);
  };
  return { world, consistencies, send };
}

t.test("a document is dated today in its sequence's time zone", async (t) => {
  const { send } = await startServer(t);
  await send("sequences/DAY", {
    format_template: "D{YYYY}{MM}{DD}-{SEQ}",
    reset_rule: "daily",
    time_zone: "Pacific/Honolulu",
  });
  const today = { period: "2026-11-19" };
  t.has(await send("next", { prefix: "DAY" }), today);
  t.has(await send("next/DAY"), today);
  t.has(await send("batch", { prefix: "DAY", count: 2 }), today);
  t.has(await send("reservations", { prefix: "DAY", ttl_seconds: 60 }), today);
  t.has(await send("preview/DAY"), today);
});

t.test("confirm, release and void look up a counter in its message_id's period, or the current one", async (t) => {
  const { send } = await startServer(t);
  await send("sequences/Y", YEARLY);
  for (const [action, fields] of Object.entries({ confirm: {}, release: { reason }, void: { reason } })) {
    const { counter, message_id } = await send("next/Y?document_date=2025-12-30");
    await send("next/Y");
    t.has(await send(action, { prefix: "Y", counter, message_id, ...fields }), { period: "2025" }, action);
    t.has(await send(action, { prefix: "Y", counter, ...fields }), { period: "2026" }, action);
  }
});

t.test("reserved numbers are listed as gaps, and settled together unless one is named", async (t) => {
  const { send } = await startServer(t);
  for (const action of ["confirm", "release"]) {
    const { reservation_id: id, counter } = await send("reservations", { prefix: "R", ttl_seconds: 60, count: 3 });
    t.has(await send("gaps/R"), { gaps: [{ state: "reserved", count: 3 }] });
    t.has(await send(`reservations/${id}/${action}`, { counter }), { count: 1 });
    t.has(await send(`reservations/${id}/${action}`, {}), { count: 2 });
  }
});

t.test("an explanation is about the number's latest draw, or without a number about the sequence", async (t) => {
  const { send } = await startServer(t);
  await send("sequences/E", { gap_policy: "reuse" });
  const { full_number } = await send("next/E");
  await send("release", { prefix: "E", full_number, reason });
  await send("next/E");
  await send("audit/E", { reason: "number", full_number });
  await send("audit/E", { reason: "sequence" });
  const [first, latest] = (await send(`numbers?full_number=${full_number}`)).numbers;
  t.same(first.explanations, []);
  t.match(latest.explanations, { length: 1, 0: { reason: "number" } });
});

t.test("an imported entry is one number, dated on its latest possible day", async (t) => {
  const { send } = await startServer(t);
  await send("sequences/I", YEARLY);
  const numbers = [{ full_number: "I2025-1" }, { full_number: "I2026-1" }];
  t.has(await send("import/I", { numbers, last_numbers: ["I2025-9", "I2026-9"], reason }), { taken_over: 2 });
  t.has((await send("audit/I?kind=takenOver")).records, [
    { document_date: "2025-12-31" },
    { document_date: "2026-11-20" },
  ]);
  t.has((await send("imports")).imports, [{ period: "2025" }, { period: "2026" }], "all periods are listed");
});

t.test("list endpoints return 100 entries per page by default", async (t) => {
  const { send } = await startServer(t);
  await send("sequences/P", { per_tenant: true, tenant_required: false });
  for (let tenant = 0; tenant <= 100; tenant++) {
    await send("reservations", { prefix: `t${tenant}:P`, ttl_seconds: 60 });
  }
  for (const [path, list] of Object.entries({
    sequences: "sequences",
    "sequences/activity": "sequences",
    tenants: "tenants",
    audit: "records",
    events: "events",
    "gaps/*:P": "gaps",
    validate: "series",
    checkpoints: "checkpoints",
  })) {
    t.equal((await send(path))[list].length, 100, path);
  }
  await send("batch/MANY", { count: 101 });
  t.equal((await send("sequence/audit?prefix=MANY")).length, 100);
});

t.test("reads are linearizable, start at the oldest record, and export NDJSON", async (t) => {
  const { consistencies, send } = await startServer(t);
  await send("config/L", { description: "kept" });
  t.has(await send("config/L", { padding_length: 3 }), { description: "kept" });
  for (const path of ["status/L", "sequences/L", "config/L"]) {
    consistencies.length = 0;
    t.has(await send(path), { version: 2 });
    t.same(consistencies, ["linearizable"], path);
  }
  const versions = [{ version: 1 }, { version: 2 }];
  t.has(await send("audit?prefix=L"), { records: versions });
  t.has(await send("events?prefix=L"), { events: versions });
  t.equal(await send("export/L"), await send("export/L?format=ndjson"));
  consistencies.length = 0;
  t.same((await send("events?after=latest")).events, []);
  t.equal(consistencies.length, 1, "a poll doesn't wait and read again");
});

t.test("a new caller has no limits, and its rotated key lasts one day", async (t) => {
  const { world, send } = await startServer(t);
  const { next } = await send("events?after=latest");
  t.hasStrict(await send("keys", { name: "erp", role: "drawer" }), { calls_per_minute: 0 });
  await send("keys/erp", { sites: ["HQ"] });
  await send("keys/erp/rotate", {});
  const [{ role, prefixes, keys }] = (await send("keys")).callers;
  t.same([role, prefixes, Date.parse(keys[0].ends_at)], ["drawer", [], world.time + 24 * HOUR_MS]);
  t.same((await send(`events?after=${next}`)).events, [], "records about the cluster are left out");
  t.equal((await send(`events?after=${next}&kind=cluster`)).events.length, 3);
});

t.test("the legacy /sequence routes default to the sequence INVOICE and a count of 1", async (t) => {
  const { send } = await startServer(t);
  const site = { siteId: "a", partitionId: "p", invoiceType: "t" };
  t.match(await send("sequence/next", site), { sequenceCount: 1, requestId: /^REQ-/ });
  t.has(await send(`sequence/next?${new URLSearchParams(site)}`), { sequenceCount: 1 });
  await send("sequence/release", { ...site, sequenceNumber: 1, reason });
  t.has(await send("status/INVOICE"), { current_counter: 2, released: 1 });
  for (const path of ["health", "gaps", "validate", "audit", "audit/1"]) {
    t.same(await send(`sequence/${path}`), await send(`sequence/${path}?prefix=INVOICE`), path);
  }
  t.has(await send("sequence/stats"), { currentCounter: 2 });
  await send("sequence/reset", {});
  t.has(await send("status/INVOICE"), { current_counter: 0 });
});

t.test("without a site, the legacy /sequence routes read and reset all counters", async (t) => {
  const { send } = await startServer(t);
  await send("sequences/S", { scope: "site", format_template: "S{SITE}-{SEQ}" });
  for (const site of ["a", "b"]) await send(`next/S?site=${site}`);
  t.has(await send("sequence/health?prefix=S"), { currentCounter: 2 });
  await send("sequence/reset?prefix=S", {});
  t.has(await send("sequence/health?prefix=S"), { currentCounter: 0 });
});

t.test("the demo endpoints default to the documented numbers of callers and draws", async (t) => {
  const { send } = await startServer(t);
  t.match((await send("demo/concurrent", {})).summary, /^4 callers drew 100 numbers/);
  t.equal((await send("demo/load-test", {})).steps[0], "10 callers ask for 1000 numbers.");
});

t.test("an idempotency key expires after 24 hours", async (t) => {
  const { world, send } = await startServer(t);
  const draw = () => send("next", { prefix: "K" }, { "idempotency-key": "once" });
  await draw();
  world.time += 23 * HOUR_MS;
  t.has(await draw(), { counter: 1 });
  world.time += 2 * HOUR_MS;
  t.has(await draw(), { counter: 2 });
});
