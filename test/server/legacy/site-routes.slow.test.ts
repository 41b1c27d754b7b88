import t, { type Test } from "tap";
import { listGaps } from "../../../src/sequence/public/queries.js";
import { DAY_MS, draw, NOWHERE, NumberingWorld, seed } from "../../sequence/world.js";
import { domainBackend } from "../api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../api/harness/rest.js";

/**
 * These routes imitate an older multi-site numbering service, whose draws name a site, a partition and an invoice type.
 */
const SITE_1 = "siteId=site-1&partitionId=partition-a&invoiceType=on-cycle";

async function startServer(t: Test, options: Parameters<typeof startTestServer>[1] = {}) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app, log } = await startTestServer(t, { backend, ...options });
  const get = async (path: string) => await call(app, { url: `/api/v1/sequence${path}` });
  const post = async (path: string, payload?: object, headers = {}) =>
    await call(app, { method: "POST", url: `/api/v1/sequence${path}`, headers, ...(payload && { payload }) });
  return { world, log, get, post };
}

t.test("responses include every field that the legacy service's dashboard reads", async (t) => {
  const { get, post } = await startServer(t, { demo: { kill: () => undefined } });
  // A server on which nothing has been drawn yet.
  t.match((await get("/stats")).body, { currentCounter: 0, totalGenerated: 0, availableGaps: 0, averageLatencyMs: 0 });
  t.match((await get("/health")).body, { healthy: true, status: "UP", currentCounter: 0 });
  const next = await get(`/next?${SITE_1}`);
  t.equal(next.status, 200);
  t.match(next.body, {
    success: true,
    sequenceNumbers: [1],
    gapFilled: false,
    globalCounter: 1,
    siteId: "site-1",
    partitionId: "partition-a",
    invoiceType: "on-cycle",
    nodeId: /^node-\d+$/,
    processingTimeMs: Number,
    timestamp: /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d$/,
    requestId: /^REQ-\d+-\d+$/,
    strategy: "global-sequential",
  });
  t.match(next.text, /^\{\n {2}"/, "the JSON is indented");
  await get("/next?siteId=site-2&partitionId=partition-b&invoiceType=off-cycle&count=3");
  const stats = (await get("/stats")).body;
  t.match(stats, { currentCounter: 4, totalGenerated: 2, nextAvailableGap: -1, currentStrategy: "global-sequential" });
  t.same(stats["sequencesBySitePartition"], { "site-1:partition-a": 1, "site-2:partition-b": 3 });
  t.match((await post("/reset")).body, { success: true, message: /./ });
  t.match((await get("/stats")).body, { currentCounter: 0, totalGenerated: 0 });
  t.match((await get("/validate")).body, { valid: true, duplicates: [] });
  t.match((await get(`/next?${SITE_1}`)).body, { sequenceNumbers: [1] }, "numbering restarts at 1 after a reset");
  t.match((await get("/validate")).body, { valid: false, duplicates: [1], summary: "no gaps, 1 duplicates" });
  t.equal(
    (JSON.parse((await get("/audit?limit=1000")).text) as unknown[]).length,
    5,
    "the audit trail keeps the records from before the reset",
  );
});

t.test("a released number is reused before new ones are drawn, as the legacy README specifies", async (t) => {
  const { get, post } = await startServer(t);
  const request = { siteId: "site-1", partitionId: "partition-a", invoiceType: "on-cycle", metadata: { any: 1 } };
  t.match((await post("/next", { ...request, count: 3, requestId: "r-1" })).body, {
    sequenceNumbers: [1, 2, 3],
    requestId: "r-1",
  });
  const release = { sequenceNumber: 2, siteId: "site-1", partitionId: "partition-a", reason: "suppressed-bill" };
  t.match((await post("/release", release)).body, { success: true, sequenceNumber: 2, message: /./, timestamp: /./ });
  t.match((await get("/gaps")).body, { gaps: [2], count: 1, nextGap: 2 });
  t.match((await get("/validate")).body, { valid: false, gaps: [2], duplicates: [] });
  t.match((await post("/next", request)).body, { sequenceNumbers: [2], gapFilled: true, globalCounter: 3 });
  const released = { operationType: "RELEASE", siteId: "site-1", partitionId: "partition-a" };
  t.match((await get("/audit?limit=2")).body, [{ operationType: "RECOVER" }, released]);
  t.match((await get("/audit/2")).body, [
    { operationType: "RECOVER", status: "RECOVERED", gapFilled: true },
    { ...released, reason: "suppressed-bill", status: "RELEASED" },
    { operationType: "GENERATE", siteId: "site-1", sitePartitionKey: "site-1:partition-a" },
  ]);
  t.match(await post("/release", { ...release, sequenceNumber: 77 }), { status: 400, body: { success: false } });
});

t.test("only the site that holds a number can release it, and a repeated release changes nothing", async (t) => {
  const { world, get, post } = await startServer(t);
  const at = (siteId: string) => ({ siteId, partitionId: "partition-a", invoiceType: "on-cycle" });
  const drawFor = async (siteId: string) => (await post("/next", at(siteId))).body["sequenceNumbers"];
  const release = (siteId: string, sequenceNumber = 2) =>
    post("/release", { ...at(siteId), sequenceNumber, reason: "suppressed-bill" });
  t.same([await drawFor("site-3"), await drawFor("site-1")], [[1], [2]]);
  t.match(await release("site-9"), { status: 400, body: { success: false, error: /site-1/ } });
  const otherPartition = { ...at("site-1"), partitionId: "partition-b", sequenceNumber: 2, reason: "suppressed-bill" };
  t.match(await post("/release", otherPartition), { status: 400, body: { success: false } });
  t.match(await release("site-1"), { status: 200, body: { success: true, replayed: false } });
  t.match(
    await release("site-1"),
    { status: 200, body: { success: true, replayed: true } },
    "a repeated release is replayed",
  );
  t.same(await drawFor("site-2"), [2]);
  const again = await release("site-1");
  t.match(
    again,
    { status: 200, body: { success: true, replayed: true, message: /already released/ } },
    "a retried release is replayed after another site has drawn the number",
  );
  t.equal(again.headers["idempotency-replayed"], "true");
  t.same(await drawFor("site-3"), [3], "number 2 still belongs to site-2");
  t.match(await release("site-2"), { body: { success: true, replayed: false } });
  t.match(await release("site-9", 77), { status: 400, body: { success: false, error: /never drawn/ } });
  // Site 2 reserves number 2 and lets the reservation expire, which releases it. Its own late release must then count
  // as a repeat, and not take the number away from site 1.
  t.match((await get(`/next?${SUPPRESSED}`)).body, { sequenceNumbers: [2] });
  world.time += 30 * 60_000;
  t.same(await drawFor("site-1"), [2]);
  const late = { siteId: "site-2", partitionId: "partition-b", sequenceNumber: 2, reason: "suppressed-bill" };
  t.match((await post("/release", late)).body, { success: true, replayed: true });
  t.same(await drawFor("site-1"), [4]);
});

t.test(
  "an idempotency key makes draws and releases safe to retry, even after the site has drawn the same number again",
  async (t) => {
    const { post } = await startServer(t);
    const at = { siteId: "site-1", partitionId: "partition-a", invoiceType: "on-cycle" };
    const release = { ...at, sequenceNumber: 1, reason: "suppressed-bill" };
    const withKey = (key: string) => ({ "idempotency-key": key });
    t.match((await post("/next", at, withKey("a"))).body, { sequenceNumbers: [1], replayed: false });
    t.match(await post("/next", at, withKey('"a"')), {
      headers: { "idempotency-replayed": "true" },
      body: { sequenceNumbers: [1], replayed: true },
    });
    t.match((await post("/release", release, withKey("b"))).body, { success: true, replayed: false });
    t.match((await post("/next", at)).body, { sequenceNumbers: [1] });
    t.match((await post("/release", release, withKey("b"))).body, { success: true, replayed: true });
    t.match((await post("/next", at)).body, { sequenceNumbers: [2] }, "the retried release didn't free number 1");
    const other = { status: 400, body: { success: false, error: /use a new key/ } };
    t.match(await post("/release", { ...release, sequenceNumber: 2 }, withKey("b")), other);
    t.match(await post("/next", at, withKey("b")), other);
    const suppressed = { ...at, invoiceType: "suppressed" };
    t.match((await post("/next", suppressed, withKey("c"))).body, { sequenceNumbers: [3], replayed: false });
    t.match((await post("/next", suppressed, withKey("c"))).body, { sequenceNumbers: [3], replayed: true });
    t.match(await post("/next", at, withKey("c")), other);
  },
);

/** The invoice type "suppressed" is for a bill that may never be sent, so its number is only reserved. */
const SUPPRESSED = "siteId=site-2&partitionId=partition-b&invoiceType=suppressed";

t.test(
  "a number with the legacy suppressed status is released automatically after suppressed_seconds (30 minutes by default)",
  async (t) => {
    const { world, get } = await startServer(t);
    t.match((await get(`/next?${SUPPRESSED}`)).body, { success: true, sequenceNumbers: [1] });
    t.match((await get(`/next?${SITE_1}`)).body, { sequenceNumbers: [2] });
    world.time += 30 * 60_000;
    t.match((await get(`/next?${SITE_1}`)).body, { sequenceNumbers: [1], gapFilled: true });
    world.configured("INVOICE", { suppressedSeconds: 60 });
    t.match((await get(`/next?${SUPPRESSED}`)).body, { sequenceNumbers: [3] });
    world.time += 59_000;
    t.match((await get(`/next?${SITE_1}`)).body, { sequenceNumbers: [4] });
    world.time += 1000;
    t.match((await get(`/next?${SITE_1}`)).body, { sequenceNumbers: [3], gapFilled: true });
    world.configured("INVOICE", { suppressedSeconds: 0 });
    t.match((await get(`/next?${SUPPRESSED}`)).body, { sequenceNumbers: [5] });
    world.time += 366 * DAY_MS;
    t.match(
      (await get(`/next?${SITE_1}`)).body,
      { sequenceNumbers: [6] },
      "with suppressed_seconds 0, the number is never released",
    );
  },
);

t.test("legacy routes pick the right counter when a sequence is scoped by site, partition or type", async (t) => {
  const { world, get, post } = await startServer(t);
  const places = {
    site: ["{SITE}", "siteId", "site-1", "site-2"],
    partition: ["{PARTITION}", "partitionId", "a", "b"],
    document_type: ["{TYPE}", "invoiceType", "on-cycle", "off-cycle"],
  } as const;
  for (const [scope, [token, field, one, other]] of Object.entries(places)) {
    const prefix = `BY.${scope}`;
    world.configured(prefix, { template: `${token}-{SEQ:4}`, scope, gapPolicy: "reuse" });
    const request = { prefix, siteId: "s", partitionId: "p", invoiceType: "t", reason: "suppressed-bill" };
    t.match((await post("/next", { ...request, [field]: one, count: 3 })).body, { sequenceNumbers: [1, 2, 3] });
    t.match((await post("/next", { ...request, [field]: other, count: 2 })).body, { sequenceNumbers: [1, 2] });
    const released = await post("/release", { ...request, [field]: other, sequenceNumber: 2 });
    t.match(released.body, { success: true }, scope);
    const inOther = `?prefix=${prefix}&${field}=${other}`;
    const inOne = `?prefix=${prefix}&${field}=${one}`;
    t.match((await get(`/stats${inOne}`)).body, { currentCounter: 3, availableGaps: 0 });
    t.match((await get(`/stats${inOther}`)).body, { currentCounter: 2, availableGaps: 1, nextAvailableGap: 2 });
    t.match(
      (await get(`/stats?prefix=${prefix}`)).body,
      { currentCounter: 5, availableGaps: 1 },
      "without a filter, the statistics cover all counters",
    );
    t.match((await get(`/health${inOther}`)).body, { currentCounter: 2, availableGaps: 1 });
    t.same((await get(`/gaps${inOne}`)).body["gaps"], []);
    const operations = async (query: string) =>
      (JSON.parse((await get(`/audit/2${query}`)).text) as { operationType: string }[]).map((one) => one.operationType);
    t.same(await operations(inOne), ["GENERATE"]);
    t.same(await operations(inOther), ["RELEASE", "GENERATE"]);
    t.equal(
      (await operations(`?prefix=${prefix}`)).length,
      3,
      "without a filter, the records of all counters are listed",
    );
    t.match((await post(`/reset?prefix=${prefix}`, undefined, ADMIN)).body, { success: true });
    t.match((await post("/next", { ...request, [field]: other })).body, { sequenceNumbers: [1] });
  }
});

t.test(
  "resetting all of a sequence's counters fails if it has over 1000, and otherwise finds even the newest one",
  async (t) => {
    const { world, post } = await startServer(t);
    const at = (site: string) => ({ scope: { ...NOWHERE, site } });
    for (const prefix of ["WIDE", "LONG"])
      world.configured(prefix, { template: `${prefix}-{SITE}-{SEQ:1}`, scope: "site" });

    for (let site = 0; site <= 1000; site++) world.number("WIDE", at(`S${site}`));
    t.match(await post("/reset?prefix=WIDE", undefined, ADMIN), { status: 400, body: { error: /siteId.*1000/ } });
    t.equal(world.number("WIDE", at("S0")), "WIDE-S0-2");
    t.match(await post("/reset?prefix=WIDE&siteId=S1", undefined, ADMIN), { status: 200 });

    // The route finds a sequence's counters by reading its journal, 50 000 records at a time. The site LATE first
    // appears after 51 000 records, so the reset only finds it if it keeps reading.
    for (let entry = 0; entry < 51; entry++) world.entry(Array.from({ length: 1000 }, () => draw("LONG", at("EARLY"))));
    world.number("LONG", at("LATE"));
    t.match(await post("/reset?prefix=LONG", undefined, ADMIN), { status: 200 });
    t.equal(world.number("LONG", at("LATE")), "LONG-LATE-1");
  },
);

t.test("a misspelled field is rejected by name, while other unknown fields are ignored", async (t) => {
  const { log, get, post } = await startServer(t);
  const at = { siteId: "site-1", partitionId: "partition-a", invoiceType: "on-cycle" };
  const refused = (message: RegExp) => ({ status: 400, body: { status: 400, message } });
  t.match(await get(`/next?${SITE_1}&site=HQ`), refused(/did you mean siteId/));
  t.match(await get(`/stats?perfix=INV`), refused(/did you mean prefix/));
  t.match(await post("/next", { ...at, quantity: 3 }), refused(/did you mean count/));
  t.match(await post("/next", { ...at, document_ref: "invoice-1" }), refused(/POST \/api\/v1\/next/));
  t.match(await post("/next", { ...at, idempotencyKey: "k" }), refused(/header Idempotency-Key/));
  t.match(await post("/release", { ...at, number: 1, sequenceNumber: 1, reason: "x" }), refused(/sequenceNumber/));
  t.match(await post("/reset", { prefix: "INV" }, ADMIN), refused(/in the query/));
  const legacyFields = { requestTime: "2026-12-20T08:00:00", metadata: { any: 1 } };
  for (const number of [1, 2]) {
    t.match(await post("/next", { ...at, ...legacyFields, colour: "red" }), {
      status: 200,
      body: { sequenceNumbers: [number] },
    });
  }
  t.match(
    log.filter(({ field }) => field !== undefined),
    [{ field: "colour" }],
  );
});

t.test("a request id is not an idempotency key: reusing it draws new numbers", async (t) => {
  const { post } = await startServer(t);
  const at = { siteId: "site-1", partitionId: "partition-a", invoiceType: "on-cycle", requestId: "till" };
  t.match((await post("/next", at)).body, { sequenceNumbers: [1], replayed: false, requestId: "till" });
  t.match((await post("/next", at)).body, { sequenceNumbers: [2], replayed: false });
});

t.test("the legacy statistics reflect actual draws and releases", async (t) => {
  const { world, get, post } = await startServer(t);
  world.time = Date.now() - 90_000;
  const at = { siteId: "site-1", partitionId: "partition-a", invoiceType: "on-cycle" };
  const release = (sequenceNumber: number) => post("/release", { ...at, sequenceNumber, reason: "suppressed-bill" });
  await post("/next", { ...at, count: 4 });
  for (const number of [2, 3]) await release(number);
  world.time += 60_000;
  await post("/next", at);
  for (let calls = 0; calls < 5; calls++) await post("/next", at);
  await release(1);
  const { body } = await get("/stats");
  t.match(body, { totalReleased: 3, totalGapsCreated: 3, totalGapsRecovered: 2, availableGaps: 1 });
  t.match(body, { longestGapDuration: 60, requestsPerSecond: 6 / 60 });
  t.ok(Number(body["uptime"]) > 0);
  t.ok(Number(body["peakLatencyMs"]) >= Number(body["averageLatencyMs"]));
  t.equal(Math.round(Number(body["gapRecoveryRate"])), 67);
});

t.test("without an operator key, only the demo sequence can be reset", async (t) => {
  const { get, post } = await startServer(t, { demo: { kill: () => undefined } });
  for (let draws = 0; draws < 3; draws++) await get(`/next?${SITE_1}&prefix=INV`);
  for (const query of ["?prefix=INV", "?prefix=INV&prefix=INVOICE", "?prefix=invoice"]) {
    t.match(await post(`/reset${query}`), { status: 401 }, query);
  }
  t.match((await get(`/next?${SITE_1}&prefix=INV`)).body, { sequenceNumbers: [4] });
  t.match(await post("/reset?prefix=INVOICE"), { status: 200 });
  t.match(await post("/reset?prefix=INV", undefined, ADMIN), { status: 200, body: { success: true } });
});

t.test("legacy draws don't auto-create a sequence when sequences must be defined in advance", async (t) => {
  const { world, get } = await startServer(t);
  world.apply(seed({ autoCreate: false }));
  const refused = { status: 400, body: { success: false, error: /there is no sequence INVOICE/ } };
  t.match(await get(`/next?${SITE_1}`), refused);
  t.match(await get(`/next?${SUPPRESSED}`), refused);
  world.configured("INVOICE", { gapPolicy: "reuse" });
  t.match((await get(`/next?${SITE_1}`)).body, { sequenceNumbers: [1] });
});

t.test("errors use the legacy service's format", async (t) => {
  const { get, post } = await startServer(t);
  const missing = await get("/next?siteId=site-1");
  t.match(missing, { status: 400, body: { status: 400, error: "Bad Request", path: "/api/v1/sequence/next" } });
  t.match(await get(`/next?${SITE_1}&count=101`), { status: 400, body: { message: /^count must be/ } });
  t.match(await post("/next", { siteId: " ", partitionId: "b", invoiceType: "c" }), { status: 400 });
  t.equal((await post("/reset")).status, 401, "a reset requires an administrator's key");
  t.equal((await post("/reset", undefined, ADMIN)).status, 200);
  t.equal((await post("/reset", undefined, { ...ADMIN, "content-type": "application/json" })).status, 200);
});

t.test("the gaps include one that lies behind more counters than a page of the query reads", async (t) => {
  const { world, get, post } = await startServer(t);
  const prefix = "TILLS";
  world.configured(prefix, { template: "{PREFIX}-{SITE}-{SEQ}", scope: "site" });
  world.entry(Array.from({ length: 5100 }, (_, index) => draw(prefix, { scope: { ...NOWHERE, site: `T${index}` } })));
  const request = { prefix, siteId: "Z", partitionId: "partition-a", invoiceType: "on-cycle" };
  await post("/next", { ...request, count: 3 });
  t.match((await post("/release", { ...request, sequenceNumber: 2, reason: "suppressed" })).body, { success: true });
  await world.flush();
  const firstPage = await world.query(listGaps, { prefix, after: undefined, limit: 1000, states: ["released"] });
  t.match(firstPage, { gaps: [] });
  t.same((await get(`/gaps?prefix=${prefix}`)).body["gaps"], [2]);
});
