import t from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { findPeriod, readDefinition } from "../../../../src/sequence/public/queries.js";
import { until } from "../../../cluster/harness/wait.js";
import { batch, configure, draw, NOBODY, release, reserve, reset } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";
import { LEADER } from "../harness/scripted-backend.js";

t.test("status is linearizable by default, and names the node that served it", async (t) => {
  const { app, backend } = await startTestServer(t);
  const { world } = backend;
  world.configured("SG", { template: "{PREFIX}{YY}{SEQ:4}", resetRule: "yearly" });
  world.drawn(batch("SG", 39));
  world.apply(reserve("SG", 60_000, { count: 2 }));
  world.apply(release({ prefix: "SG", period: "2026", counter: 7 }));
  const { status, body } = await call(app, { url: "/api/v1/status/SG?site=s" });
  t.equal(status, 200);
  t.same(body, {
    prefix: "SG",
    current_counter: 41,
    next_counter: 42,
    next_full_number: "SG260042",
    refusal: null,
    refusal_code: null,
    period: "2026",
    total_generated: 41,
    released: 1,
    reserved: 2,
    remaining: null,
    is_active: true,
    last_generated: "2026-11-20T08:00:00.000Z",
    version: 1,
    cluster_healthy: true,
    served_by: 2,
    leader_id: 3,
    applied_index: 49,
    lag: 1,
    redis_healthy: true,
    queue_healthy: true,
    database_healthy: true,
    last_audit_counter: 41,
    paused: false,
  });
  await call(app, { url: "/api/v1/status/SG?consistency=local" });
  t.match(backend.queries, [
    { consistency: "linearizable", fields: { prefix: "SG", scope: { site: "s", partition: "" } } },
    { consistency: "local" },
  ]);
});

t.test(
  "an exhausted sequence that was never drawn from reports null for its next number and last draw time",
  async (t) => {
    const { app, backend } = await startTestServer(t);
    backend.world.configured("SG", { maximum: 5 });
    backend.world.reset("SG", 5);
    const { body } = await call(app, { url: "/api/v1/status/SG" });
    t.match(body, { next_counter: null, next_full_number: null, last_generated: null });
  },
);

t.test("an unknown prefix returns 404 on the status, config, preview and audit routes", async (t) => {
  const { app } = await startTestServer(t);
  for (const path of ["status", "config", "preview", "audit"]) {
    const { status, body } = await call(app, { url: `/api/v1/${path}/NEVER` });
    t.equal(status, 404, path);
    const detail = "the prefix NEVER was never used";
    t.match(body, { code: "NOT_FOUND", detail, errors: [{ field: "prefix", message: detail }] }, path);
  }
});

t.test("a preview doesn't consume a number", async (t) => {
  const { app, backend } = await startTestServer(t);
  backend.world.configured("SG", {});
  const { body } = await call(app, { url: "/api/v1/preview/SG?count=2&document_type=credit" });
  t.same(body, {
    prefix: "SG",
    period: "",
    count: 2,
    full_numbers: ["SG000001", "SG000002"],
    refusal: null,
    refusal_code: null,
  });
  t.match(backend.queries[0]?.fields, { count: 2, scope: { documentType: "credit" } });
  t.same(backend.commands, []);
});

t.test("the list of sequences is paginated", async (t) => {
  const { app, backend } = await startTestServer(t);
  for (let place = 100; place <= 200; place++) backend.world.configured(`S${place}X`, {});
  const first = await call(app, { url: "/api/v1/sequences" });
  t.equal(first.body["next"], "S199X");
  t.equal((first.body["sequences"] as unknown[]).length, 100);
  const short = await call(app, { url: "/api/v1/sequences?after=S150X&limit=1" });
  t.match(short.body, { sequences: [{ prefix: "S151X" }], next: "S151X" });
  const last = await call(app, { url: "/api/v1/sequences?after=S200X&limit=5" });
  t.same(last.body, { sequences: [], next: null });
});

t.test("each kind of audit record includes its own fields, named as in the API contract", async (t) => {
  const { app, backend } = await startTestServer(t);
  const provenance = { ...NOBODY, clientId: "c", generatedBy: "g", correlationId: "k", requestId: "r" };
  const commands = [
    batch("SG", 2, { provenance }),
    reset("SG", 9, { provenance, reason: "x" }),
    configure("SG", { padding: 4, timeZone: "UTC", zoneTransitions: [{ from: 0, offsetSeconds: 0 }] }, { provenance }),
    draw("SG"),
  ];
  for (const command of commands) {
    backend.world.apply(command);
    backend.world.time++;
  }
  const { status, body } = await call(app, { url: "/api/v1/audit/SG?limit=3" });
  t.equal(status, 200);
  t.equal(body["next"], "3-0");
  const whoAnswered = {
    principal: "anonymous",
    client_id: "c",
    generated_by: "g",
    correlation_id: "k",
    request_id: "r",
  };
  t.same(body["records"], [
    {
      message_id: "1-0",
      kind: "drawn",
      prefix: "SG",
      time: "2026-11-20T08:00:00.000Z",
      ...whoAnswered,
      period: "",
      epoch: 0,
      scope_key: "",
      document_ref: "",
      document_date: "",
      idempotency_key: "",
      ranges: [{ first_counter: 1, last_counter: 2 }],
      first_full_number: "SG000001",
      last_full_number: "SG000002",
      count: 2,
    },
    {
      message_id: "2-0",
      kind: "reset",
      prefix: "SG",
      time: "2026-11-20T08:00:00.001Z",
      ...whoAnswered,
      period: "",
      epoch: 0,
      scope_key: "",
      old_value: 2,
      new_value: 9,
      reason: "x",
      force: false,
      skipped: { first_counter: 3, last_counter: 9 },
    },
    {
      message_id: "3-0",
      kind: "configured",
      prefix: "SG",
      time: "2026-11-20T08:00:00.002Z",
      ...whoAnswered,
      version: 2,
      change: { padding_length: 4, time_zone: "UTC" },
    },
  ]);
});

t.test("audit filters are passed to the backend query", async (t) => {
  const { app, backend } = await startTestServer(t);
  backend.world.number("SG");
  const filters = "after=5-0&limit=10&kind=reset&from=2026-01-01T00:00:00Z&to=2026-01-02T01:00:00%2B01:00&client_id=c";
  const { body } = await call(app, { url: `/api/v1/audit/SG?${filters}` });
  t.same(body, { records: [], next: null });
  t.same(backend.queries[0]?.fields, {
    prefix: "SG",
    after: "5-0",
    limit: 10,
    filter: { kinds: ["reset"], from: Date.UTC(2026, 0, 1), to: Date.UTC(2026, 0, 2), clientId: "c" },
  });
});

t.test("the audit trail can be listed across all sequences, newest first, or for one document", async (t) => {
  const { app, backend } = await startTestServer(t);
  for (const prefix of ["A", "B"]) backend.world.number(prefix, { documentRef: "order 7" });
  const { status, body } = await call(app, { url: "/api/v1/audit?order=desc&document_ref=order%207&after=9-0" });
  t.match({ status, body }, { status: 200, body: { records: [{ prefix: "B" }, { prefix: "A" }], next: null } });
  t.same(backend.queries[0]?.fields, {
    newestFirst: true,
    after: "9-0",
    limit: 100,
    filter: { documentRef: "order 7" },
  });
  const wrong = await call(app, { url: "/api/v1/audit?order=newest" });
  t.match(wrong, { status: 400, body: { errors: [{ field: "order" }] } });
});

t.test("the cluster status reflects the view of the responding node", async (t) => {
  const { app, backend } = await startTestServer(t);
  const member = { ...LEADER, lag: undefined };
  backend.view = { ...backend.view, leaderId: undefined, nodes: [member] };
  const { status, body } = await call(app, { url: "/api/v1/cluster" });
  t.equal(status, 200);
  t.match(body, {
    cluster_id: "cluster-1",
    node_id: 2,
    leader_id: null,
    term: 4,
    commit_index: 50,
    applied_index: 49,
    level: NEWEST_LEVEL,
    nodes: [
      {
        id: 3,
        version: "0.1.0",
        newest_level: NEWEST_LEVEL,
        role: "leader",
        address: "127.0.0.1:7072",
        match_index: 51,
        lag: null,
      },
    ],
  });
});

t.test("sequences can be searched by the start of their prefix", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  for (const prefix of ["IN", "INV", "INV-B", "INVOICE", "IO", "ORDER"]) {
    const answer = await call(app, { method: "POST", headers: ADMIN, url: `/api/v1/config/${prefix}`, payload: {} });
    t.equal(answer.status, 200);
  }
  const found = async (query: string) => {
    const { body } = await call(app, { url: `/api/v1/sequences?${query}` });
    return (body["sequences"] as { prefix: string }[]).map(({ prefix }) => prefix);
  };
  t.same(await found("starts_with=INV"), ["INV", "INV-B", "INVOICE"]);
  t.same(await found("starts_with=INV&after=INV"), ["INV-B", "INVOICE"]);
  t.same(await found("starts_with=INV&after=A"), ["INV", "INV-B", "INVOICE"]);
  t.same(await found("starts_with=INV&after=ORDER"), []);
  t.same(await found("starts_with=X"), []);
  t.equal((await call(app, { url: "/api/v1/sequences?starts_with=%20%2F" })).status, 400);
});

t.test("a long-running journal read is signalled to abort when the caller disconnects", async (t) => {
  const { app, backend } = await startTestServer(t);
  const origin = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  let leave = () => {};
  let ended = Promise.resolve();
  backend.world.configured("SG", {});
  backend.beforeQuery = async (query, options) => {
    if (query === readDefinition || query === findPeriod) return;
    leave();
    ended = until(() => options?.isAborted?.() === true);
    await ended;
    throw new OperatingFailure("NOT_EXECUTED", "The client disconnected.");
  };
  for (const path of [
    "audit/SG",
    "gaps/SG",
    "validate?prefix=SG",
    "export/SG",
    "summary/SG",
    "numbers?full_number=SG000001",
    "sequence/gaps?prefix=SG",
    "sequence/validate?prefix=SG",
    "sequence/audit?prefix=SG",
    "sequence/audit/1?prefix=SG",
  ]) {
    const caller = new AbortController();
    leave = () => caller.abort();
    await t.rejects(fetch(`${origin}/api/v1/${path}`, { signal: caller.signal, headers: ADMIN }), path);
    await ended;
  }
});
