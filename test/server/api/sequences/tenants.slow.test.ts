import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { pino } from "pino";
import { Registry } from "prom-client";
import t, { type Test } from "tap";
import { typosAmong } from "../../../../src/sequence/prefix-typos.js";
import { fileStem, intersect, selects } from "../../../../src/sequence/tenants.js";
import { DrawMetrics } from "../../../../src/server/api/observability/draw-metrics.js";
import { watchDraws } from "../../../../src/server/node/tasks/warnings.js";
import { holds } from "../../../sequence/holds.js";
import { draw, NOBODY, NumberingWorld } from "../../../sequence/world.js";
import { person } from "../../../tools/cli/harness/terminal-user.js";
import { domainBackend } from "../harness/domain-backend.js";

const TEMPLATE = { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", perTenant: true };

/** Starts a server with the per-tenant definition INV. The tenants acme and globex have drawn one number each. */
async function withTenants(t: Test) {
  const node = await person(t);
  const { callRest, world } = node;
  world.configured("INV", TEMPLATE);
  const next = async (prefix: string, key?: string) => (await callRest("POST", "/next", { prefix }, key)).body;
  for (const prefix of ["acme:INV", "globex:INV"]) await next(prefix);
  const list = async (query: string, key?: string) => {
    const { sequences } = (await callRest("GET", `/sequences?${query}`, undefined, key)).body;
    return (sequences as { prefix: string }[]).map(({ prefix }) => prefix);
  };
  return { ...node, next, list };
}

t.test("each tenant gets its own copy of the shared definition and counts from 1", async (t) => {
  const { next, callRest, world } = await withTenants(t);
  t.match(await next("acme:INV"), { full_number: "INV2026-0002", prefix: "acme:INV" });
  for (const tenant of ["Acme", "42", "org_2aB", "0b8f6c1e-6a3d-4f0e-9c57-1d2e3f4a5b6c", "x".repeat(64)]) {
    t.match(await next(`${tenant}:INV`), { full_number: "INV2026-0001" }, tenant);
  }
  for (const prefix of [`${"x".repeat(65)}:INV`, ":INV", "acme:", "a:b:INV", "acme:*", "a/b:INV"]) {
    t.match(await next(prefix), { code: "VALIDATION_ERROR" }, prefix);
  }
  t.match((await callRest("GET", "/sequences/acme:INV")).body, { reset_rule: "yearly", per_tenant: false, version: 1 });

  await callRest("POST", "/sequences/early:INV", { start: 500 });
  t.match(
    await next("early:INV"),
    { full_number: "INV2026-0500" },
    "a change before the first draw starts from the copy",
  );
  world.configured("INV", { template: "{PREFIX}/{YYYY}/{SEQ:4}" });
  t.match(
    [await next("acme:INV"), await next("late:INV")],
    [{ full_number: "INV2026-0003" }, { full_number: "INV/2026/0001" }],
  );
  t.match((await callRest("POST", "/sequences/acme:INV", { per_tenant: true })).body, {
    errors: [{ field: "per_tenant" }],
  });

  const { reservation_id: id } = (await callRest("POST", "/reservations", { prefix: "new:INV", ttl_seconds: 60 })).body;
  t.match(await callRest("POST", `/reservations/${String(id).replace("new", "acme")}/confirm`, {}), { status: 404 });
  t.match(await callRest("POST", `/reservations/${id}/confirm`, {}), { status: 200 });
});

t.test("without AUTO_CREATE, a draw creates a tenant's sequence only if a per_tenant definition exists", async (t) => {
  const world = new NumberingWorld();
  const settings = { autoCreate: false, idempotencyRetentionMs: 60_000, idempotencyKeysMax: 10 };
  world.apply({ kind: "seedSettings", provenance: NOBODY, ...settings, timeZone: "", zoneTransitions: [] });
  world.configured("INV", TEMPLATE);
  t.match(world.apply(draw("acme:INV")), { kind: "drawn", created: true });
  t.match(world.refused(draw("acme:OTHER")), { code: "NOT_FOUND" });
});

t.test(
  "a tenant's sequence isn't auto-created if its name matches a non-tenant definition or differs from a definition only in case",
  async (t) => {
    const { next, world } = await withTenants(t);
    world.configured("CRN", { template: "C-{SEQ:4}" });
    t.match(await next("acme:CRN"), { code: "NOT_FOUND", detail: /set per_tenant and tenant_required on CRN/ });
    t.match(await next("acme:inv"), { code: "NOT_FOUND", detail: /case-sensitive/ });
    t.match(await next("acme:OWN"), { full_number: "OWN000001" });
    t.match(await next("acme:own"), { code: "NOT_FOUND", detail: /acme:OWN/ });
    t.match(await next("globex:own"), { full_number: "own000001" });
  },
);

t.test("overlap and typo checks are scoped to a single tenant", async (t) => {
  const { callRest, next } = await withTenants(t);
  const define = (prefix: string, template: string, more = {}) =>
    callRest("POST", `/sequences/${prefix}`, { format_template: template, ...more });
  t.match(await define("acme:A", "INV{YYYY}-{SEQ:4}"), { status: 409, body: { detail: /acme:A and acme:INV/ } });
  t.match(
    await define("fresh:A", "INV{YYYY}-{SEQ:4}"),
    { status: 409, body: { detail: /fresh:INV/ } },
    "an overlap with a copy that doesn't exist yet is rejected",
  );
  for (const prefix of ["acme:A", "globex:B", "C"])
    t.match(await define(prefix, "RE-{SEQ:4}"), { status: 200 }, prefix);
  await next("acme:A");
  await define("acme:A", "NEW-{SEQ:4}");
  t.match(
    await define("acme:D", "RE-{SEQ:4}"),
    { status: 409 },
    "an overlap with a previously used format is rejected",
  );

  await define("TWIN", "INV{YYYY}-{SEQ:4}", { per_tenant: true, allow_overlap: true });
  await next("acme:TWIN");
  t.same((await callRest("GET", "/overlaps")).body["overlaps"], [], "copies inherit allow_overlap");
  await define("acme:E", "X{SEQ:6}");
  await next("acme:X");
  t.match((await callRest("GET", "/overlaps")).body["overlaps"], { length: 1, 0: { prefixes: ["acme:E", "acme:X"] } });

  t.same((await callRest("GET", "/overlaps?prefix=globex:*")).body["overlaps"], []);

  // INVOICF looks like a typo of the same tenant's INVOICE. Another tenant's INVOICG doesn't count.
  const inUse = ["a:INVOICE", "a:INVOICF", "b:INVOICG", "aa:INVOICE"].map((prefix, createdAt) => ({
    prefix,
    createdAt,
    explicit: createdAt === 0,
  }));
  t.same(typosAmong(inUse, inUse), [{ prefix: "a:INVOICF", meant: "a:INVOICE" }]);
});

t.test(
  "a per_tenant format is checked for overlaps with a tenant's sequences even before that tenant first uses it",
  async (t) => {
    const { callRest, next } = await withTenants(t);
    const define = (prefix: string, template: string, more: object = { per_tenant: true, tenant_required: false }) =>
      callRest("POST", `/sequences/${prefix}`, { format_template: template, ...more });
    const conflict = (other: string) => ({ status: 409, body: { detail: new RegExp(` and ${other} could`) } });
    t.match(await define("INV", "NEW{YYYY}-{SEQ:4}"), { status: 200 });
    t.match(
      await define("CRN", "INV{YYYY}-{SEQ:4}"),
      conflict("acme:INV"),
      "existing copies keep the old format, so it still overlaps",
    );
    for (const prefix of ["acme:INV", "globex:INV"]) await define(prefix, "NEW{YYYY}-{SEQ:4}", {});
    t.match(
      await define("CRN", "INV{YYYY}-{SEQ:4}"),
      conflict("an earlier format of acme:INV"),
      "a format that the copies have issued numbers in still overlaps",
    );

    await define("acme:OWN", "RE-{SEQ:4}", {});
    t.match(
      await define("CRN", "RE-{SEQ:4}", {}),
      { status: 200 },
      "without per_tenant, the format isn't compared with tenants' sequences",
    );
    t.match(await define("CRN", "RE-{SEQ:4}"), conflict("acme:OWN"), "turning on per_tenant triggers the check");
    await define("acme:CRN", "C-{SEQ:4}", {});
    t.match(await define("CRN", "RE-{SEQ:4}"), { status: 200 }, "a tenant that has its own CRN is not checked");
    t.match(await next("globex:CRN"), { full_number: "RE-0001" });
  },
);

t.test("lists, searches, the audit trail and events accept prefix patterns", async (t) => {
  const { callRest, next, list, make } = await withTenants(t);
  for (const prefix of ["acme:OWN", "acme2:INV", "zeta"]) await next(prefix);
  t.same(await list(""), ["INV", "zeta", "acme2:INV", "acme:INV", "acme:OWN", "globex:INV"]);
  t.same(await list("prefix=*"), ["INV", "zeta"]);
  t.same(await list("prefix=acme:*"), ["acme:INV", "acme:OWN"]);
  t.same(await list("starts_with=acme:"), ["acme:INV", "acme:OWN"]);
  t.same(await list("prefix=*:INV&after=acme2:INV&limit=2"), ["acme:INV", "globex:INV"]);
  t.same(await list("prefix=acme:*&starts_with=globex:"), []);

  const key = await make("portal", "drawer", { prefixes: ["acme:*", "zeta"] });
  t.same(await list("", key), ["zeta", "acme:INV", "acme:OWN"]);
  t.same(await list("prefix=*:INV", key), ["acme:INV"]);
  t.same(await list("after=zeta&limit=1", key), ["acme:INV"]);
  t.match(await next("acme:NEW", key), { full_number: "NEW000001" });
  t.match(await next("acme2:INV", key), { code: "FORBIDDEN" });

  const owners = async (url: string, field: string) => {
    const rows = (await callRest("GET", url)).body[field] as { prefix: string }[];
    return [...new Set(rows.map(({ prefix }) => prefix))];
  };
  const search = "/numbers?full_number=INV2026-0001";
  t.match((await callRest("GET", search)).body["numbers"], [
    { tenant: "acme2" },
    { tenant: "acme" },
    { tenant: "globex" },
  ]);
  t.same(await owners(`${search}&prefix=acme:*`, "numbers"), ["acme:INV"]);
  t.same(await owners("/audit?prefix=acme:*", "records"), ["acme:INV", "acme:OWN", "acme:NEW"]);
  t.same(await owners("/events?prefix=*:OWN", "events"), ["acme:OWN"]);
  t.same(await owners("/events?prefix=*", "events"), ["INV", "zeta"]);
  t.same(await owners("/validate?prefix=globex:*", "series"), ["globex:INV"]);
  const { next: after } = (await callRest("GET", "/validate?limit=1")).body;
  t.same(await owners(`/validate?limit=1&after=${after}`, "series"), ["acme2:INV"]);
  t.same(await owners("/validate?limit=1&after=acme2:INV~2026~", "series"), ["acme:INV"]);
});

t.test("a tenant's key only sees that tenant's warnings", async (t) => {
  const { callRest, make, world } = await withTenants(t);
  for (const tenant of ["acme", "globex"]) world.configured(`${tenant}:INV`, { maximum: 1 });
  const key = await make("portal", "reader", { prefixes: ["acme:*"] });
  t.has((await callRest("GET", "/warnings", undefined, key)).body["warnings"], [{ prefix: "acme:INV" }]);
});

t.test("the intersection of two patterns matches exactly the prefixes that both match", async (t) => {
  const pattern = fc.constantFrom("*", "*:*", "a:*", "b:*", "*:X", "*:Y", "X", "Y", "a:X", "b:X", "a:Y");
  const prefix = fc.constantFrom("X", "Y", "Z", "a:X", "a:Y", "b:X", "c:Z");
  const isSelected = (one: string, name: string) => new RegExp(`^${one.replaceAll("*", "[^:]+")}$`).test(name);
  const property = fc.property(pattern, pattern, prefix, (a, b, name) => {
    const both = intersect(a, b);
    return (
      selects(a, name) === isSelected(a, name) &&
      (both !== undefined && selects(both, name)) === (selects(a, name) && selects(b, name))
    );
  });
  holds(t, property);
});

t.test("metrics are labelled by sequence name, not by tenant", async (t) => {
  const registry = new Registry();
  const metrics = new DrawMetrics(registry);
  for (const prefix of ["acme:INV", "globex:INV"]) {
    metrics.record({ prefix, explicit: true, status: "success", count: 1, durationSeconds: 0 });
  }
  const { onAnswered } = watchDraws({ registry }, await domainBackend(t), pino({ enabled: false }));
  // The first two document ids are placeholders: what a caller sends by mistake when its real id is missing.
  onAnswered?.(draw("acme:INV", { documentRef: "invoice-undefined" }));
  onAnswered?.(draw("acme:INV", { documentRef: "00000000-0000-0000-0000-000000000000" }));
  onAnswered?.(draw("acme:INV", { documentRef: "00000001-0000-0000-0000-000000000000" }));
  const text = await registry.metrics();
  t.match(text, 'placeholder_document_ids_total{prefix="INV"} 2');
  t.match(text, 'prefix="INV",status="success"} 2');
  t.notMatch(text, /acme|globex/);
});

t.test("file names for tenant sequences are valid and distinct on Windows", async (t) => {
  t.same(["INV", "acme:INV", "Acme:INV", "CON", "nul.x:INV"].map(fileStem), [
    "INV",
    "acme@INV",
    "+Acme@INV",
    "_CON",
    "_nul.x@INV",
  ]);
});

function outcomes({ stdout }: { readonly stdout: string }): string[] {
  return JSON.parse(stdout).sequences.map(({ prefix, outcome }: Record<string, string>) => `${prefix} ${outcome}`);
}

t.test(
  "`config set` with a prefix pattern previews its changes, continues after a failure, and is safe to rerun",
  async (t) => {
    const { script, atTerminal, next, callRest } = await withTenants(t);
    await next("acme:INV");
    const set = "config set *:INV --maximum 1";
    t.same(outcomes(await script(`${set} --dry-run`)), ["acme:INV failed", "globex:INV planned"]);
    t.match(await script(set), { code: 2, stderr: /pass --yes/ });
    t.match(await atTerminal(set, "n\n"), { code: 2, stdout: /globex:INV.*maximum/ });
    t.same(outcomes(await script("config set globex:INV --maximum 1 --dry-run")), ["globex:INV planned"]);
    t.match((await callRest("GET", "/sequences/globex:INV")).body, { version: 1 });

    const done = await script(`${set} --yes`);
    t.match(done, { code: 4, stderr: /acme:INV: .*maximum.*2 sequences: 1 done, 1 failed.*Fix what failed/s });
    t.same(outcomes(done), ["acme:INV failed", "globex:INV done"]);
    t.same(outcomes(await script(`${set} --yes`)), ["acme:INV failed", "globex:INV skipped"]);
    t.match(await script("config set nobody:* --active --yes"), { code: 3, stderr: /no sequence matches/ });
    t.match(JSON.parse((await script("config list globex:*")).stdout).sequences, { length: 1, 0: { maximum: 1 } });
  },
);

t.test("close and export write one file for each tenant, and are safe to rerun", async (t) => {
  const { script, next, world } = await withTenants(t);
  await next("Acme:INV");
  const folder = t.testdir();
  const close = ["close", "*:INV", "2026-11", "--folder", folder, "--yes"];
  t.same(outcomes(await script(close)), ["Acme:INV done", "acme:INV done", "globex:INV done"]);
  t.match(world.refused(draw("acme:INV")), { detail: /is closed/ });
  t.match(world.apply(draw("INV")), { kind: "drawn" }, "the sequence without a tenant stays open");
  for (const extension of ["txt", "json"]) rmSync(join(folder, `globex@INV-2026-11.${extension}`));
  t.same(outcomes(await script(close)), ["Acme:INV skipped", "acme:INV skipped", "globex:INV done"]);
  t.equal(readdirSync(folder).length, 6);
  t.match(await script(["verify", join(folder, "acme@INV-2026-11.json")]), { code: 0 });

  const exports = join(folder, "exports");
  t.same(outcomes(await script(["export", "acme:*", exports, "--period", "2026"])), ["acme:INV done"]);
  t.same(outcomes(await script(["export", "*:*", exports, "--period", "2026"])), [
    "Acme:INV done",
    "acme:INV skipped",
    "globex:INV done",
  ]);
  t.same(readdirSync(exports).sort(), ["+Acme@INV-2026.ndjson", "acme@INV-2026.ndjson", "globex@INV-2026.ndjson"]);
  t.match(await script("export *:*"), { code: 2, stderr: /requires an output folder/ });
});

t.test(
  "reconcile recognizes the original format that a tenant's sequence inherited from the shared definition",
  async (t) => {
    const { script, world } = await withTenants(t);
    world.configured("acme:INV", { template: "NEW{YYYY}-{SEQ:4}" });
    world.apply(draw("acme:INV"));
    const list = join(t.testdir({ "list.csv": "Number\nINV2026-0001\nNEW2026-0002\n" }), "list.csv");
    t.match(await script(["reconcile", "acme:INV", list]), { code: 0 });
  },
);
