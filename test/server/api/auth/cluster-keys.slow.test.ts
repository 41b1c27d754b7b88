import { createHash } from "node:crypto";
import t from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { decodeKeyRing } from "../../../../src/sequence/machine/codec/rows.js";
import { type KeyHolder, KeyRing, keyIdOf, NO_LIMITS } from "../../../../src/sequence/state/api-keys.js";
import { fetch } from "../../../cluster/harness/wait.js";
import { draw, NOBODY } from "../../../sequence/world.js";
import { call } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

t.test("each role can make the calls it is allowed to, and permission errors name the missing role", async (t) => {
  const { callRest: request, make, app } = await startServerWithKeys(t);
  t.equal((await call(app, { url: "/api/v1/next/SG" })).status, 200, "draws need no key until one is created");
  const calls = [
    ["reader", "GET", "/status/SG", undefined],
    ["drawer", "POST", "/next", { prefix: "SG" }],
    ["operator", "POST", "/config/SG", { description: "orders" }],
    ["administrator", "GET", "/keys", undefined],
  ] as const;
  const roles = calls.map(([role]) => role);
  for (const role of roles) {
    const key = await make(`the-${role}`, role);
    for (const [needed, method, url, payload] of calls) {
      const { status, body } = await request(method, url, payload, key);
      if (roles.indexOf(role) >= roles.indexOf(needed)) t.equal(status, 200, `${role}: ${url}`);
      else
        t.match(body, {
          code: "FORBIDDEN",
          detail: `this request requires the ${needed} role, but the-${role} has the ${role} role`,
        });
    }
  }
  t.match(
    (await call(app, { url: "/api/v1/next/SG" })).body,
    { code: "UNAUTHENTICATED" },
    "draws need a key once one exists",
  );
});

t.test("a retry doesn't draw a second number after its API key is rotated and renamed", async (t) => {
  const { world, app, callRest: request, make } = await startServerWithKeys(t);
  const first = await make("erp", "drawer");
  const drawn = (key: string) => {
    const headers = { "x-api-key": key, "idempotency-key": "order-1" };
    return call(app, { method: "POST", url: "/api/v1/next", headers, payload: { prefix: "SG" } });
  };
  t.match(await drawn(first), { status: 200, body: { full_number: "SG000001" } });
  const rotated = await request("POST", "/keys/erp/rotate", { overlap_seconds: 60 });
  const second = String(rotated.body["key"]);
  t.not(second, first);
  t.match(await request("POST", "/keys/erp", { new_name: "erp-emea" }), {
    body: { name: "erp-emea", role: "drawer" },
  });
  for (const key of [first, second]) t.match(await drawn(key), { body: { full_number: "SG000001" } });
  world.time += 60_000;
  t.match(await drawn(first), { status: 401 }, "the old key expires after its grace period");
  t.match(await drawn(second), { status: 200 });
  t.match(
    (await request("POST", "/keys", { name: "erp", role: "reader" })).body,
    { code: "CONFLICT" },
    "the previous name can't be reused",
  );
  const listed = await request("GET", "/keys");
  t.match(listed.body["callers"], [{ name: "erp-emea", former_names: ["erp"], role: "drawer", prefixes: [] }]);
  // Flush the state, and read the row that stores all API keys. It must have the key's digest, but not the key.
  world.machine.writeBack();
  const row = Buffer.from(world.state.get("m1/callers") ?? []).toString("latin1");
  t.match(row, createHash("sha256").update(second).digest("hex"));
  for (const text of [row, listed.text]) t.notMatch(text, second);
});

t.test("a write is rejected on every node if its API key was revoked earlier in the Raft log", async (t) => {
  const { world, app, callRest: request, make } = await startServerWithKeys(t);
  const key = await make("erp", "drawer");
  const keyId = keyIdOf(createHash("sha256").update(key).digest("hex"));
  const applyWithKey = () =>
    world.apply(draw("SG", { provenance: { ...draw("SG").provenance, principal: "erp", keyId } }));
  t.match(applyWithKey(), { kind: "drawn" });
  t.match(await request("DELETE", "/keys/erp"), { status: 200 });
  t.match(applyWithKey(), { kind: "refused", code: "UNAUTHENTICATED", detail: /has expired or was revoked/ });
  const { status } = await call(app, { url: "/api/v1/next/SG" });
  t.equal(status, 401, "keys stay mandatory after the last one is revoked");
  const again = await make("erp", "reader");
  t.match(await request("GET", "/status/SG", undefined, again), { status: 200 }, "a revoked caller can get a new key");
});

t.test("once API keys are mandatory, no later key change makes them optional again on any node", async (t) => {
  const { world, app, callRest: request, make } = await startServerWithKeys(t);
  const drawn = async () => (await call(app, { url: "/api/v1/next/SG" })).status;
  await make("boss", "administrator");
  t.equal(await drawn(), 200, "an administrator's key doesn't make keys mandatory");
  t.match(world.apply(draw("SG")), { kind: "drawn" });
  await make("erp", "drawer");
  await request("POST", "/keys/erp", { role: "administrator" });
  t.equal(await drawn(), 401, "keys stay mandatory after the drawer becomes an administrator");
  await request("DELETE", "/keys/erp");
  await make("erp", "administrator");
  t.equal(await drawn(), 401, "keys stay mandatory after the key is revoked and created again");
  const behind = world.apply(draw("SG"));
  t.match(
    behind,
    { kind: "refused", code: "UNAUTHENTICATED" },
    "apply rejects an anonymous draw that a lagging node accepted",
  );
  world.machine.writeBack();
  const stored = world.state.get("m1/callers");
  t.equal(decodeKeyRing(stored).isClosed, true, "the stored state records that keys are mandatory");
});

t.test("callers with no remaining API keys are evicted, oldest first, to make room for new callers", async (t) => {
  const { world, callRest: request, make } = await startServerWithKeys(t);
  // Fill the list to its limit of 1000 callers. Only callers 7 and 8 have no keys left.
  const holders = Array.from({ length: 1000 }, (_, place): KeyHolder => {
    const digest = createHash("sha256").update(String(place)).digest("hex");
    const keys = place === 7 || place === 8 ? [] : [{ digest, madeAt: 1 }];
    const more = { limits: NO_LIMITS, formerNames: [], changedAt: 1, changedBy: "boss" };
    return { name: `caller-${place}`, role: "drawer", keys, ...more };
  });
  world.machine.tables.putKeyRing(new KeyRing(holders, true));
  await make("erp", "drawer");
  const names = world.machine.tables.keyRing().holders.map(({ name }) => name);
  t.equal(names.length, 1000);
  t.notOk(names.includes("caller-7"));
  await make("caller-8", "drawer");
  t.match(await request("POST", "/keys", { name: "shop", role: "drawer" }), {
    status: 409,
    body: { detail: /revoke unused keys/ },
  });
});

t.test("an API key restricted to specific sequences can't modify other sequences", async (t) => {
  const { callRest: request, make } = await startServerWithKeys(t);
  const key = await make("shop", "drawer", { prefixes: ["INV"] });
  t.match(await request("POST", "/next", { prefix: "INV" }, key), { status: 200 });
  const refused = await request("POST", "/next", { prefix: "INV2" }, key);
  t.match(refused, { status: 403, body: { detail: "the API key shop is restricted to INV, and can't change INV2" } });
  await request("POST", "/keys/shop", { prefixes: [] });
  t.match(await request("POST", "/next", { prefix: "INV2" }, key), { status: 200 });
});

t.test("an API key restricted to specific sequences can't read other sequences", async (t) => {
  const { callRest: request, make } = await startServerWithKeys(t);
  for (const prefix of ["INV", "SG"]) await request("POST", "/next", { prefix });
  const key = await make("shop", "operator", { prefixes: ["INV"] });
  const read = (url: string) => request("GET", url, undefined, key);
  for (const url of [
    "/status/",
    "/config/",
    "/audit/",
    "/events?prefix=",
    "/gaps/",
    "/validate?prefix=",
    "/preview/",
  ]) {
    t.match(await read(`${url}INV`), { status: 200 }, url);
    t.match(await read(`${url}SG`), { status: 403, body: { detail: /restricted to INV, and can't read SG/ } }, url);
  }
  for (const url of ["/audit", "/audit?kind=cluster", "/events", "/checkpoints", "/numbers?number=SG000001"]) {
    t.match(
      await read(url),
      { status: 403, body: { detail: "the API key shop is restricted to INV: set prefix to one of these" } },
      url,
    );
  }
  t.match(await read("/audit?prefix=INV&prefix=SG"), { status: 403 });
  t.match(await read("/audit?prefix=INV"), { status: 200, body: { records: [{ prefix: "INV" }] } });
  t.match((await read("/sequences?with_status=true")).body["sequences"], [{ prefix: "INV" }]);
  t.same(((await read("/sequences")).body["sequences"] as readonly object[]).length, 1);
  t.same(((await read("/sequences/activity")).body["sequences"] as readonly object[]).length, 1);
  t.match(await read("/cluster"), { status: 200 });
  await request("POST", "/keys/shop", { prefixes: [] });
  t.match(await read("/status/SG"), { status: 200 });
});

t.test(
  "an API key restricted to the legacy service's default sequence can omit the prefix when reading it",
  async (t) => {
    const { callRest: request, make } = await startServerWithKeys(t);
    const invoices = await make("sites", "drawer", { prefixes: ["INVOICE"] });
    const shop = await make("shop", "drawer", { prefixes: ["INV"] });
    const draw = { siteId: "A", partitionId: "1", invoiceType: "B2B" };
    t.match(await request("POST", "/sequence/next", draw, invoices), { status: 200 });
    for (const what of ["stats", "health", "gaps", "validate", "audit", "audit/1"]) {
      t.match(await request("GET", `/sequence/${what}`, undefined, invoices), { status: 200 }, what);
      t.match(await request("GET", `/sequence/${what}`, undefined, shop), { status: 403 }, what);
      t.match(await request("GET", `/sequence/${what}?prefix=INV2`, undefined, invoices), { status: 403 }, what);
    }
  },
);

t.test("an API key restricted to specific sites can't modify other sites' numbers", async (t) => {
  const { callRest: request, make } = await startServerWithKeys(t);
  const config = { format_template: "{SITE}-{SEQ:4}", scope: "site" };
  t.match(await request("POST", "/config/POS", config), { status: 200 });
  const key = await make("shop", "drawer", { sites: ["Café"] });
  const drawn = await request("POST", "/next", { prefix: "POS", site: "Cafe\u0301 " }, key);
  t.match(drawn, { status: 200 }, "site names are normalized before they are compared");
  const other = { prefix: "POS", site: "HQ" };
  t.match(await request("POST", "/next", other, key), { status: 403, body: { errors: [{ field: "site" }] } });
  t.match(await request("POST", "/next", { prefix: "SG" }, key), { status: 403 }, "a draw without a site is forbidden");
  const reserved = await request("POST", "/reservations", { ...other, ttl_seconds: 60 });
  const path = `/reservations/${reserved.body["reservation_id"]}/confirm`;
  t.match(await request("POST", path, {}, key), { status: 403 }, "confirming another site's reservation is forbidden");
  t.match(await request("POST", path, {}), { status: 200 });
  const theirs = await request("POST", "/next", other);
  const voided = { prefix: "POS", full_number: theirs.body["full_number"], reason: "spoilt" };
  t.match(await request("POST", "/void", voided, key), { status: 403 }, "voiding another site's number is forbidden");
  const ownSiteVoid = await request("POST", "/void", { ...voided, full_number: drawn.body["full_number"] }, key);
  t.match(ownSiteVoid, { status: 200 });
});

t.test("a key restriction that can't be enforced is rejected", async (t) => {
  const { callRest: request, make } = await startServerWithKeys(t);
  await make("boss", "administrator", { calls_per_minute: 100 });
  await make("shop", "drawer", { prefixes: ["INV"], sites: ["HQ"] });
  for (const [url, payload, field] of [
    ["/keys", { name: "x", role: "administrator", prefixes: ["INV"] }, "prefixes"],
    ["/keys", { name: "x", role: "administrator", sites: ["HQ"] }, "sites"],
    ["/keys", { name: "x", role: "reader", sites: ["HQ"] }, "sites"],
    ["/keys/boss", { prefixes: ["INV"] }, "prefixes"],
    ["/keys/shop", { role: "administrator" }, "prefixes"],
    ["/keys/shop", { role: "reader" }, "sites"],
  ] as const) {
    const answer = await request("POST", url, payload);
    t.match(answer, { status: 400, body: { errors: [{ field }] } }, JSON.stringify(payload));
  }
  // A key can become an administrator's if the same request removes its restrictions.
  const free = { role: "administrator", prefixes: [], sites: [] };
  t.match(await request("POST", "/keys/shop", free), { status: 200 });
});

t.test(
  "a restricted administrator key from an older version is treated as an operator key for its sequences",
  async (t) => {
    const { world, callRest: request, make } = await startServerWithKeys(t);
    const key = await make("boss", "administrator");
    const digest = createHash("sha256").update(key).digest("hex");
    // Level 3 still allows restricting an administrator's key. From level 4 on, that is rejected.
    world.level = 3;
    t.match(await request("POST", "/keys/boss", { prefixes: ["INV"] }), { status: 200 });
    world.level = NEWEST_LEVEL;
    const made = { name: "more", role: "administrator" };
    for (const [method, url, payload] of [
      ["GET", "/cluster/backup", undefined],
      ["GET", "/keys", undefined],
      ["POST", "/keys", made],
    ] as const) {
      const refused = {
        status: 403,
        body: { detail: /the API key boss is restricted to .*only has the operator role/ },
      };
      t.match(await request(method, url, payload, key), refused, url);
    }
    t.match(await request("POST", "/config/INV", { description: "invoices" }, key), { status: 200 });
    t.match(await request("POST", "/config/ZETA", { description: "others" }, key), { status: 403 });
    // Apply rejects such a command too.
    const provenance = { ...NOBODY, principal: "boss", keyId: keyIdOf(digest) };
    const more = { digest: "1".repeat(64), overlapMs: 0 };
    const applyWithKey = () => world.apply({ kind: "changeKey", action: "make", ...made, ...more, provenance });
    t.match(applyWithKey(), { kind: "refused", code: "FORBIDDEN", detail: /can't change the cluster itself/ });
    t.match(await request("POST", "/keys/boss/rotate", {}), { status: 200 });
    t.match(await request("DELETE", "/keys/boss"), { status: 200 });
  },
);

t.test("a per-key rate limit is preserved when the key's other restrictions are updated", async (t) => {
  const { callRest: request, make } = await startServerWithKeys(t);
  const key = await make("batch", "drawer", { calls_per_minute: 2 });
  t.match(await request("POST", "/keys/batch", { prefixes: ["SG"] }), { body: { calls_per_minute: 2 } });
  const statuses = await Promise.all(Array.from({ length: 5 }, () => request("POST", "/next", { prefix: "SG" }, key)));
  t.match(
    statuses.map(({ status }) => status),
    [200, 200, 429, 429, 429],
  );
  t.match(statuses[4]?.body, {
    code: "RATE_LIMIT_EXCEEDED",
    detail: /the API key batch is limited to 2 requests per minute/,
  });
  t.match(await request("GET", "/status/SG"), { status: 200 }, "other callers aren't limited");
});

t.test("an event stream closes when its API key is no longer valid", async (t) => {
  const { callRest: request, make, app } = await startServerWithKeys(t);
  const key = await make("erp", "reader");
  await request("POST", "/next", { prefix: "SG" });
  const url = await app.listen({ host: "127.0.0.1", port: 0 });
  const headers = { accept: "text/event-stream", "x-api-key": key };
  const response = await fetch(`${url}/api/v1/events?prefix=SG`, { headers });
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let told = "";
  while (!told.includes('"kind":"drawn"')) told += (await reader?.read())?.value ?? "";
  await request("DELETE", "/keys/erp");
  t.match(await request("POST", "/reset/SG", { new_value: 7, reason: "not for erp" }), { status: 200 });
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) told += part.value;
  t.notMatch(told, "reset");
});

t.test("errors for invalid key management requests name the offending field", async (t) => {
  const { callRest: request, make } = await startServerWithKeys(t);
  for (const [payload, field] of [
    [{ name: "anonymous", role: "reader" }, "name"],
    [{ name: "e r p", role: "reader" }, "name"],
    [{ name: "erp", role: "king" }, "role"],
    [{ name: "erp", role: "reader", prefixes: ["a b"] }, "prefixes"],
  ] as const) {
    const { status, body } = await request("POST", "/keys", payload);
    t.equal(status, 400);
    t.match(body.errors?.[0]?.field, field);
  }
  t.match(await request("POST", "/keys/nobody/rotate", {}), {
    status: 404,
    body: { detail: /no API key named nobody.*API_KEYS/ },
  });
  await make("erp", "reader");
  t.match(await request("POST", "/keys", { name: "erp", role: "reader" }), {
    status: 409,
    body: { detail: /rotate it/ },
  });
});

t.test("the audit trail can be filtered for key changes and clock resets", async (t) => {
  const { world, callRest: request, make } = await startServerWithKeys(t);
  await request("GET", "/next/SG");
  await make("erp", "drawer", { prefixes: ["SG"], generated_by: "mia" });
  await request("POST", "/keys/erp/rotate", {});
  // Cluster-level records are only indexed from level 3 on. The trail must also find this one, which has no index row.
  world.level = 2;
  world.aheadMs = 60_000;
  await request("POST", "/cluster/clock", { reason: "all clocks were ahead" });
  world.level = NEWEST_LEVEL;
  for (let entry = 0; entry < 100; entry++) world.apply(draw("SG", { provenance: { ...NOBODY, principal: "erp" } }));
  await request("POST", "/keys/erp", { new_name: "erp-emea", role: "reader" });
  await request("POST", "/keys/erp-emea", { role: "no role" });
  await request("DELETE", "/keys/erp-emea");
  const told = [
    { kind: "keyChanged", action: "make", name: "erp", change: { role: "drawer", prefixes: ["SG"] }, prefix: "" },
    { kind: "keyChanged", action: "rotate", name: "erp" },
    {
      kind: "clockSetBack",
      change: { previous_time: "2026-11-20T08:30:00.000Z", time: "2026-11-20T08:29:00.000Z" },
      reason: "all clocks were ahead",
    },
    { kind: "keyChanged", action: "change", name: "erp", change: { new_name: "erp-emea", role: "reader" } },
    { kind: "keyChanged", action: "end", name: "erp-emea" },
  ];
  const records = async (query: string) => {
    const { status, body } = await request("GET", query);
    t.equal(status, 200, JSON.stringify(body));
    return (body["records"] ?? body["events"]) as readonly Record<string, unknown>[];
  };
  const shown = await records("/audit?kind=cluster");
  t.match(shown, told);
  t.equal(shown.length, told.length);
  t.match(shown[0], { principal: /^key:/, generated_by: "mia" });
  t.match(await records("/audit?kind=cluster&order=desc&limit=2"), told.toReversed().slice(0, 2));
  t.match(
    await records("/events?kind=keyChanged"),
    told.filter(({ kind }) => kind === "keyChanged"),
  );
  await world.restart();
  t.match(await records("/audit?kind=cluster"), told, "the records survive a restart");
  t.equal(
    // The rows that index cluster-level records. Only the four key changes have one.
    (await world.scan("m1/a//", "m1/a/0")).length,
    4,
    "at level 2, setting the clock back stores no additional row",
  );
  t.same(await records("/audit/SG?kind=cluster"), []);
  const reader = await make("auditor", "reader");
  for (const url of [
    "/audit?kind=cluster",
    "/audit?kind=keyChanged",
    "/events?kind=cluster",
    "/audit/SG?kind=cluster",
  ]) {
    t.match(await request("GET", url, undefined, reader), { status: 403, body: { detail: /administrator key/ } }, url);
  }
  t.match(await request("GET", "/audit?kind=drawn", undefined, reader), { status: 200 });
  const others = await records("/audit?limit=1000");
  t.equal(others.length, 101, "without the filter, only the sequences' records are listed");
  t.same([...new Set(others.map(({ prefix }) => prefix))], ["SG"]);
});
