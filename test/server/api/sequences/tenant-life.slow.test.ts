import { pino } from "pino";
import { Registry } from "prom-client";
import t, { type Test } from "tap";
import { tenantFindings } from "../../../../src/sequence/tenant-typos.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { budgetKey } from "../../../../src/server/api/auth/rate-limit-key.js";
import { DrawMetrics } from "../../../../src/server/api/observability/draw-metrics.js";
import { MeasuredBackend } from "../../../../src/server/api/observability/measured-backend.js";
import { watchTenants } from "../../../../src/server/node/tasks/warnings.js";
import { until } from "../../../cluster/harness/wait.js";
import { configure, draw, importing, NOBODY, NumberingWorld, reset } from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

const SHARED = { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", perTenant: true };
const WHY = { reason: "the old system" };

/** Starts a server with the per-tenant definitions INV and CN, and no tenants yet. */
async function withShared(t: Test, more: object = {}) {
  const node = await startServerWithKeys(t);
  const { callRest, world } = node;
  for (const prefix of ["INV", "CN"]) world.configured(prefix, { ...SHARED, ...more });
  const get = async (url: string, key?: string) => (await callRest("GET", url, undefined, key)).body;
  const post = async (url: string, body: object = {}, key?: string) => (await callRest("POST", url, body, key)).body;
  return {
    ...node,
    get,
    post,
    next: (prefix: string, more: object = {}) => post("/next", { prefix, ...more }),
    tenants: async (query = "", key?: string) =>
      ((await get(`/tenants?${query}`, key))["tenants"] as { tenant: string }[]).map(({ tenant }) => tenant),
  };
}

function suspend(tenant: string) {
  return { kind: "changeTenant", provenance: NOBODY, tenant, suspended: true, reason: "unpaid" } as const;
}

t.test("an import for a new tenant fails with a hint about per_tenant if the definition isn't shared", async (t) => {
  const { post } = await withShared(t, { perTenant: false });
  t.match(await post("/import/a:INV", { numbers: [{ full_number: "INV2026-0001" }], ...WHY }), {
    code: "NOT_FOUND",
    detail: /no definition of INV with per_tenant/,
  });
});

t.test("every read of a sequence that a tenant doesn't have yet says how to create it", async (t) => {
  const { get } = await withShared(t);
  for (const url of ["/status/a:INV", "/audit/a:INV", "/export/a:INV", "/checkpoints?prefix=a:INV"]) {
    t.match(await get(url), { code: "NOT_FOUND", detail: /never used: .* folio tenants add a$/ }, url);
  }
});

t.test("a tenant can import, reset and close before its first draw", async (t) => {
  const { post, next, make } = await withShared(t);
  const key = await make("portal", "operator", { prefixes: ["a:*"] });
  const numbers = [{ full_number: "INV2026-0001", count: 2 }, { full_number: "INV2026-0005" }];
  t.match(await post("/import/a:INV", { numbers, ...WHY }, key), { taken_over: 3 });
  t.match(await post("/import/a:INV", { numbers, ...WHY }, key), { taken_over: 0, repeated: 3 });
  t.match(await post("/import/b:INV", { numbers, ...WHY }, key), { code: "FORBIDDEN" });
  t.match(await next("a:INV"), { full_number: "INV2026-0006" });
  t.match(await post("/reset/b:INV", { new_value: 40, ...WHY }), { old_value: 0 });
  t.match(await next("b:INV"), { full_number: "INV2026-0041" });
  t.match(await post("/periods/c:INV/close", { period: "2025", mode: "hard", ...WHY }), { mode: "hard" });
  t.match(await next("c:INV", { document_date: "2025-12-31" }), { detail: /permanently closed/ });
});

t.test("previews, dry runs and rejected commands don't create a tenant's sequence", async (t) => {
  const { get, post, tenants } = await withShared(t, { maximum: 100 });
  const list = (count: number) => ({ numbers: [{ full_number: "INV2026-0001", count }], ...WHY });
  t.match(await get("/preview/new:INV?count=1"), { full_numbers: ["INV2026-0001"] });
  t.match(await post("/import/new:INV", { ...list(3), dry_run: true }), { taken_over: 3 });
  t.match(await get("/sequences/new:INV?or_shared=true"), { prefix: "new:INV", version: 0, per_tenant: false });
  t.match(await get("/status/new:INV?or_shared=true"), { next_full_number: "INV2026-0001", version: 0 });
  t.match(await get("/periods/new:INV/report?period=2026-10&or_shared=true"), { series: [], mode: "open" });
  for (const url of ["/sequences/new:INV", "/status/new:INV", "/periods/new:INV/report?period=2026-10"]) {
    t.match(await get(url), { code: "NOT_FOUND" }, url);
  }
  t.match(await get("/status/new:OTHER?or_shared=true"), { code: "NOT_FOUND" });
  t.match(await post("/import/new:INV", list(101)), { code: "VALIDATION_ERROR" });
  t.match(await post("/reset/new:INV", { new_value: 101, ...WHY }), { code: "VALIDATION_ERROR" });
  t.match(await post("/reset/new:INV", { new_value: 1, expected_version: 1, ...WHY }), { status: 412 });
  t.match(await post("/periods/new:INV/close", { period: "2026-13", mode: "soft", ...WHY }), { status: 400 });
  t.same(await tenants(), []);
});

t.test("an import for a new tenant is rejected if the format changed after its numbers were parsed", async (t) => {
  const { world } = await withShared(t);
  // An import whose numbers were parsed with version 1 of the shared definition, before the tenant had its copy.
  const parsed = (prefix: string) => importing(prefix, 1, { expectedVersion: 1, sharedVersion: 1 });
  t.match(world.apply(parsed("same:INV")), { kind: "takenOver" });
  world.configured("own:INV", { template: "OWN{YYYY}-{SEQ:4}" });
  t.match(world.refused(parsed("own:INV")), { code: "PRECONDITION_FAILED" });
  world.configured("INV", { template: "NEW{YYYY}-{SEQ:4}" });
  t.match(world.refused(parsed("late:INV")), { code: "PRECONDITION_FAILED" });
});

t.test("a sequence that an import or a reset created after a restore still skips the safety distance", async (t) => {
  const { world, post, next } = await withShared(t);
  // Start skipping as a restore does, with a safety distance of 1000.
  const skip = { since: world.index + 1, distance: 1000, lost: [] };
  world.apply({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, reason: "restored" });
  await post("/import/a:INV", { numbers: [{ full_number: "INV2026-0007" }], ...WHY });
  await post("/reset/b:INV", { new_value: 7, ...WHY });
  for (const prefix of ["a:INV", "b:INV"]) t.match(await next(prefix), { full_number: "INV2026-1008" }, prefix);
  // The reset that a restore itself makes (`mayBeIssued`) doesn't create a tenant's copy.
  t.match(world.refused(reset("c:INV", 7, { mayBeIssued: true })), { code: "NOT_FOUND" });
});

t.test("adding a tenant copies every shared definition, and is safe to rerun", async (t) => {
  const { post, next, world, callRest } = await withShared(t);
  world.configured("PLAIN", {});
  world.configured("TWIN", { ...SHARED, template: "INV{YYYY}-{SEQ:4}" });
  await next("acme:INV");
  t.match(await post("/tenants/acme"), { created: ["acme:CN", "acme:TWIN"], existing: ["acme:INV"], restarted: [] });
  t.match(await post("/tenants/acme"), { created: [] });
  t.match(await next("acme:INV"), { full_number: "INV2026-0002" });
  await callRest("DELETE", "/sequences/acme:INV?force=true&reason=left");
  t.match(await post("/tenants/acme", { restart_deleted: true }), { created: ["acme:INV"], restarted: ["acme:INV"] });
  t.match(await post("/tenants/a:b"), { errors: [{ field: "tenant" }] });
  // Adding a tenant uses `onlyCopy`, which creates a sequence only from a shared definition.
  t.match(world.refused(configure("acme:PLAIN", {}, { onlyCopy: true })), { code: "NOT_FOUND" });
  const { callRest: empty } = await startServerWithKeys(t);
  t.match((await empty("POST", "/tenants/acme", {})).body, {
    code: "NOT_FOUND",
    detail: /define a sequence with per_tenant/,
  });
});

t.test("an operator can add a tenant unless its key is restricted, but can't suspend one", async (t) => {
  const { post, make, tenants } = await withShared(t);
  for (const [name, limits] of Object.entries({
    own: { prefixes: ["a:*"] },
    all: { prefixes: ["*:*"] },
    site: { sites: ["HQ"] },
  })) {
    t.match(await post("/tenants/a", {}, await make(name, "operator", limits)), { code: "FORBIDDEN" }, name);
  }
  t.match(await post("/tenants/a", {}, await make("till", "drawer")), { code: "FORBIDDEN" });
  t.same(await tenants(), []);
  const key = await make("billing", "operator");
  t.match(await post("/tenants/a", {}, key), { created: ["a:CN", "a:INV"] });
  for (const action of ["suspend", "resume"])
    t.match(await post(`/tenants/a/${action}`, WHY, key), { code: "FORBIDDEN" });
});

t.test("adding a tenant recreates a deleted sequence only with restart_deleted, whoever asks", async (t) => {
  const { post, get, make, next, callRest, world } = await withShared(t);
  const key = await make("billing", "operator");
  await next("a:INV");
  await callRest("DELETE", "/sequences/a:INV?force=true&reason=left");
  const refusal = { code: "CONFLICT", detail: /a:INV was deleted/, errors: [{ field: "restart_deleted" }] };
  t.match(await post("/tenants/a", {}, key), refusal);
  t.match(await post("/tenants/a", {}), refusal, "an administrator must ask for it too");
  t.match(await post("/tenants/a", { restart_deleted: false }), refusal);
  t.match(await get("/sequences/a:CN"), { code: "NOT_FOUND" }, "nothing is created");
  // The command that adding a tenant proposes. `keepsDeleted` forbids it to recreate a deleted sequence.
  const command = configure(
    "a:INV",
    {},
    { ifAbsent: true, onlyCopy: true, keepsDeleted: true, provenance: { ...NOBODY, principal: "billing" } },
  );
  t.match(world.refused(command), { code: "CONFLICT" }, "apply checks it too");
  t.match(await post("/tenants/a", { restart_deleted: true }, key), { restarted: ["a:INV"] });
  t.match(await post("/tenants/a", {}, key), { existing: ["a:CN", "a:INV"] });
});

t.test("suspending an id without sequences returns a warning", async (t) => {
  const { post, next } = await withShared(t);
  await next("acme:INV");
  t.match(await post("/tenants/acne/suspend", WHY), { changed: true, warning: /acne has no sequences/ });
  t.strictSame(await post("/tenants/acme/suspend", WHY), { tenant: "acme", suspended: true, changed: true });
});

t.test("over gRPC, a tenant's key lists only its own tenant, and can't add one or read a wider pattern", async (t) => {
  const { next, make, backend, access } = await withShared(t);
  for (const prefix of ["a:INV", "b:INV"]) await next(prefix);
  const { address } = await startGrpcTestServer(t, { backend, access });
  const client = openClient(t, {
    addresses: [address],
    apiKey: await make("portal", "operator", { prefixes: ["a:*"] }),
  });
  t.same((await client.tenants()).tenants, [{ tenant: "a", suspended: false, sequences: 1 }]);
  await t.rejects(client.addTenant("a"), { code: "FORBIDDEN" });
  await t.rejects(client.gaps("*:INV"), { code: "FORBIDDEN" });
  await t.rejects(client.unconfirmed("*:INV", { drawnBefore: "2999-01-01T00:00:00Z" }), { code: "FORBIDDEN" });
});

t.test("a suspended tenant gets no new number, but its retries and reads work", async (t) => {
  const { get, post, next, world } = await withShared(t, { gapPolicy: "reuse" });
  await next("acme:INV", { document_ref: "first" });
  await next("acme:INV");
  await post("/release", { prefix: "acme:INV", full_number: "INV2026-0002", ...WHY });
  const late = await post("/reservations", { prefix: "acme:INV", ttl_seconds: 60, binding: "late" });
  t.match(await post("/tenants/acme/suspend", { reason: "unpaid" }), { suspended: true, changed: true });
  t.match(await post("/tenants/acme/suspend", { reason: "unpaid" }), { changed: false });

  const suspended = { code: "CONFLICT", detail: /the tenant acme is suspended/ };
  for (const prefix of ["acme:INV", "acme:CN", "acme:OWN"]) {
    t.match(await next(prefix), suspended, prefix);
    t.match(await post("/batch", { prefix, count: 2 }), suspended, prefix);
    t.match(await post("/reservations", { prefix, ttl_seconds: 60 }), suspended, prefix);
  }
  t.match(await post(`/reservations/${late["reservation_id"]}/confirm`), suspended);
  t.match(await next("acme:INV", { document_ref: "first" }), { full_number: "INV2026-0001" });
  t.match(await get("/status/acme:INV"), { total_generated: 2, next_full_number: null });
  t.match(await next("Acme:INV"), { full_number: "INV2026-0001" });

  await world.restart();
  const restored = new NumberingWorld();
  t.teardown(() => restored.state.close());
  await restored.install(world);
  for (const one of [world, restored]) t.match(one.refused(draw("acme:INV")), suspended);

  await post("/tenants/acme/resume", { reason: "paid" });
  t.match(await next("acme:INV"), { full_number: "INV2026-0002" });
  t.match((await get("/audit?kind=tenantChanged"))["records"], [
    { action: "suspend", name: "acme", reason: "unpaid" },
    { action: "resume", name: "acme", reason: "paid" },
  ]);
});

t.test("a suspended tenant's own key can't import, but an unrestricted operator can", async (t) => {
  const { post, make } = await withShared(t);
  const tenantKey = await make("portal", "operator", { prefixes: ["acme:*", "other:*"] });
  const list = (text: string) => ({ numbers: [{ full_number: text }], ...WHY });
  const suspended = { code: "CONFLICT", detail: /the tenant acme is suspended/ };
  await post("/tenants/acme/suspend", WHY);
  t.match(await post("/import/acme:INV", { ...list("INV2026-0001"), dry_run: true }, tenantKey), suspended);
  t.match(await post("/import/acme:INV", list("INV2026-0001"), tenantKey), suspended);
  t.match(await post("/import/other:INV", list("INV2026-0001"), tenantKey), { taken_over: 1 });
  t.match(await post("/import/acme:INV", list("INV2026-0001"), await make("staff", "operator")), { taken_over: 1 });
  t.match(await post("/import/acme:INV", list("INV2026-0002"), tenantKey), suspended);
  await post("/tenants/acme/resume", WHY);
  t.match(await post("/import/acme:INV", list("INV2026-0002"), tenantKey), { taken_over: 1 });
});

t.test("with tenant_required, only tenants that were added can draw", async (t) => {
  const { post, next, callRest, get } = await withShared(t, { tenantRequired: true });
  t.match(await next("acme:INV"), { code: "NOT_FOUND", detail: /folio tenants add acme/ });
  t.match(await next("INV"), { code: "VALIDATION_ERROR", detail: /INV requires a tenant/ });
  t.match(await next("acme:inv"), { code: "NOT_FOUND", detail: /Did you mean acme:INV\?/ });
  await post("/tenants/acme");
  t.match(await next("acme:INV"), { full_number: "INV2026-0001" });
  t.match(await get("/sequences/acme:INV"), { tenant_required: false });
  await callRest("DELETE", "/sequences/acme:INV?force=true&reason=left");
  t.match(await post("/periods/acme:INV/close", { period: "2026-10", mode: "soft", ...WHY }), { code: "NOT_FOUND" });
  t.match(await next("acme:INV"), { code: "NOT_FOUND", detail: /was deleted/ });
  t.match(await post("/import/acme:INV", { numbers: [{ full_number: "INV2026-0001" }], ...WHY }), { taken_over: 1 });
  t.match(await next("acme:INV"), { full_number: "INV2026-0002" });
  t.match(await post("/sequences/INV", { per_tenant: false }), { errors: [{ field: "per_tenant" }] });
  t.match(await post("/sequences/acme:INV", { tenant_required: true }), { errors: [{ field: "tenant_required" }] });
});

t.test("with tenant_required, a preview gets the same rejection as a draw", async (t) => {
  const { post, next, callRest, get } = await withShared(t, { tenantRequired: true });
  for (const tenant of ["acme", "gone"]) await post(`/tenants/${tenant}`);
  await callRest("DELETE", "/sequences/gone:INV?reason=left");
  for (const prefix of ["INV", "new:INV", "gone:INV"]) {
    const { code, detail, errors } = await next(prefix);
    t.has(await get(`/preview/${prefix}`), { code, detail, errors }, prefix);
  }
  t.match(await get("/preview/acme:INV?count=1"), { full_numbers: ["INV2026-0001"] });
  t.has(await get("/status/INV"), { next_full_number: null });
  const list = { numbers: [{ full_number: "INV2026-0001" }], dry_run: true, ...WHY };
  t.match(await post("/import/new:INV", list), { taken_over: 1 });
});

t.test("reading a definition with or_shared says whether the tenant's sequence was deleted", async (t) => {
  const { post, callRest, get } = await withShared(t);
  const wasDeleted = async (prefix: string) => (await get(`/config/${prefix}?or_shared=true`))["was_deleted"];
  await post("/tenants/gone");
  await callRest("DELETE", "/sequences/gone:INV?reason=left");
  t.same([await wasDeleted("gone:INV"), await wasDeleted("new:INV")], [true, undefined]);
  await post("/tenants/gone", { restart_deleted: true });
  t.equal(await wasDeleted("gone:INV"), undefined);
});

t.test(
  "a period report for a tenant's deleted sequence returns 404, and doesn't fall back to the shared definition",
  async (t) => {
    const { post, callRest, get } = await withShared(t);
    await post("/tenants/gone");
    await callRest("DELETE", "/sequences/gone:INV?reason=left");
    t.match(await get("/periods/gone:INV/report?period=2026-10&or_shared=true"), { code: "NOT_FOUND" });
  },
);

t.test("tenants are listed in pages, and a restricted key sees only its own", async (t) => {
  const { world, get, tenants, make } = await withShared(t);
  for (const prefix of ["a:INV", "a:CN", "a2:INV", "B:INV", "c:CN"]) world.apply(draw(prefix));
  for (const tenant of ["a", "b"]) world.apply(suspend(tenant));
  t.same(await tenants(), ["B", "a2", "a", "b", "c"]);
  t.same(await get("/tenants?after=a2&limit=2"), {
    tenants: [
      { tenant: "a", suspended: true, sequences: 2 },
      { tenant: "b", suspended: true, sequences: 0 },
    ],
    next: "b",
  });
  t.same(await tenants("search=b"), ["B", "b"]);
  const some = await make("some", "reader", { prefixes: ["c:*", "a:CN", "a2:CN", "INV"] });
  t.match((await get("/tenants", some))["tenants"], [{ tenant: "a", sequences: 1 }, { tenant: "c" }]);
  t.same(await tenants("after=a", some), ["c"]);
  t.same(await tenants("", await make("plain", "reader", { prefixes: ["*"] })), []);
  const invoices = await make("invoices", "reader", { prefixes: ["*:INV"] });
  t.same(await tenants("search=2", invoices), ["a2"]);
  t.same(await tenants("", invoices), ["B", "a2", "a"]);
  t.same(await tenants("", await make("own", "reader", { prefixes: ["b:INV"] })), ["b"]);
});

t.test(
  "the list of tenants counts each tenant's sequences, even if they don't fit into one read of the state",
  async (t) => {
    const { world, get } = await withShared(t);
    const sizes = { a: 700, b: 700, c: 1200, d: 1 };
    for (const [tenant, length] of Object.entries(sizes)) {
      world.entry(Array.from({ length }, (_, index) => draw(`${tenant}:S${index}`)));
    }
    world.apply(suspend("bb"));
    const { tenants, next } = await get("/tenants");
    const counts = (tenants as Record<string, unknown>[]).map(({ tenant, sequences }) => `${tenant} ${sequences}`);
    // A tenant's count stops at 1000.
    t.same([counts, next], [["a 700", "b 700", "bb 0", "c 1000", "d 1"], null]);
    t.match(await get("/numbers?document_ref=x&prefix=c:*"), { detail: /at most 1000 sequences/ });
  },
);

t.test(
  "a document is found in all of a tenant's sequences, and other calls say that they take no pattern",
  async (t) => {
    const { get, next, make } = await withShared(t);
    for (const prefix of ["acme:INV", "acme:CN", "rival:INV"]) await next(prefix, { document_ref: "d" });
    const key = await make("portal", "reader", { prefixes: ["acme:*"] });
    t.match((await get("/numbers?document_ref=d&prefix=acme:*", key))["sequences"], [
      { prefix: "acme:CN", full_numbers: ["CN2026-0001"] },
      { prefix: "acme:INV", full_numbers: ["INV2026-0001"] },
    ]);
    t.match(await get("/numbers?document_ref=other&prefix=acme:*", key), { code: "NOT_FOUND" });
    for (const url of ["/summary/acme:*", "/checkpoints?prefix=acme:*"]) {
      t.match(
        await get(url, key),
        { code: "VALIDATION_ERROR", detail: /a single sequence.*doesn't take a pattern/ },
        url,
      );
    }
  },
);

t.test("tokens of two tenants have separate rate limits, even with the same subject", async (t) => {
  const access = new ApiKeys({ clients: [], admins: [] });
  const budget = (...tenants: string[]) =>
    budgetKey(access.authorise(undefined, "drawer", { principal: "token:app", role: "drawer", tenants }), "127.0.0.1");
  t.not(budget("acme"), budget("globex"));
  t.equal(budget("acme", "globex"), budget("globex", "acme"));
});

t.test(
  "tenant ids are reported once each if they differ only in letter case or look like a missing value",
  async (t) => {
    const ids = ["ORG_AB", "org_ab", "undefined", "org_null", "annull", "nan", "other"];
    t.match(tenantFindings(ids), [
      { kind: "letterCase", tenant: "org_ab", other: "ORG_AB" },
      { kind: "placeholder", tenant: "undefined" },
      { kind: "placeholder", tenant: "org_null" },
    ]);
    t.match(tenantFindings(ids, ["ORG_AB"]), [{ tenant: "ORG_AB", other: "org_ab" }]);
  },
);

t.test(
  "adding a tenant over REST or gRPC warns if its id exists in another letter case or looks like a missing value",
  async (t) => {
    const { post, backend, access } = await withShared(t);
    for (const id of ["acme", "acme", "acme-2"]) t.equal((await post(`/tenants/${id}`))["warning"], undefined);
    t.match(await post("/tenants/Acme"), {
      created: ["Acme:CN", "Acme:INV"],
      warning: /^the tenants acme and Acme differ only in letter case.*suspend the wrong tenant$/,
    });
    t.match(await post("/tenants/None"), { warning: /looks like a missing id/ });
    const { address } = await startGrpcTestServer(t, { backend, access });
    const client = openClient(t, { addresses: [address], apiKey: "admin-key" });
    t.match(await client.addTenant("ACME"), { warning: /ACME differ only in letter case/ });
    t.equal((await client.addTenant("globex")).warning, undefined);
  },
);

t.test(
  "the log warns when a draw, an import or a reset recreates a deleted sequence or uses a suspicious tenant id",
  async (t) => {
    const { world, backend, callRest } = await withShared(t);
    const lines: string[] = [];
    const logger = pino({}, { write: (line) => void lines.push(JSON.parse(line).msg) });
    const { onDrawn, onCopied } = watchTenants(backend, logger);
    const watched = new MeasuredBackend(backend, new DrawMetrics(new Registry()), undefined, {
      onDrawn: [onDrawn],
      onCopied,
    });
    for (const prefix of ["org_ab:INV", "gone:INV", "left:INV"]) world.apply(draw(prefix));
    for (const prefix of ["gone:INV", "left:INV"])
      await callRest("DELETE", `/sequences/${prefix}?force=true&reason=left`);
    for (const prefix of ["fine:INV", "org_ab:CN", "gone:INV", "gone:INV", "undefined:INV", "FINE:INV"]) {
      await watched.propose(draw(prefix));
    }
    await until(() => lines.length >= 3);
    t.match(lines.splice(0), [
      /deleted sequence gone:INV again/,
      /undefined looks like a missing/,
      /fine and FINE differ/,
    ]);

    for (const command of [
      reset("FINE:INV", 5),
      reset("null:INV", 5, { expectedVersion: 7 }),
      reset("left:INV", 5),
      importing("Org_ab:INV", 1, { expectedVersion: 1, sharedVersion: 1 }),
    ]) {
      await watched.propose(command);
    }
    await until(() => lines.length >= 2);
    t.match(lines, [/deleted sequence left:INV again/, /org_ab and Org_ab differ.*set tenant_required$/]);

    for (const prefix of ["INV", "CN"]) world.configured(prefix, { tenantRequired: true });
    await watched.propose(reset("Fine:INV", 5));
    await until(() => lines.length >= 3);
    t.match(lines[2], /Fine differ.*suspend the wrong tenant$/, "it doesn't advise a setting that is set");
  },
);
