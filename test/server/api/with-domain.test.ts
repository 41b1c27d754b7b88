import t, { type Test } from "tap";
import { ApiKeys, type KeySettings } from "../../../src/server/api/auth/api-keys.js";
import type { RestApp } from "../../../src/server/api/rest/types.js";
import { domainBackend } from "./harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "./harness/rest.js";

async function domainServer(t: Test) {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  return app;
}

function configure(app: RestApp, prefix: string, payload: object, headers: Record<string, string> = {}) {
  return call(app, { method: "POST", url: `/api/v1/config/${prefix}`, payload, headers: { ...ADMIN, ...headers } });
}

t.test(
  "drawing from an unknown prefix creates a sequence with default settings, and later draws continue it",
  async (t) => {
    const app = await domainServer(t);
    t.equal((await call(app, { url: "/api/v1/status/SG" })).status, 404);
    t.equal((await call(app, { url: "/api/v1/next/SG" })).body["full_number"], "SG000001");
    const batch = await call(app, { method: "POST", url: "/api/v1/batch/SG", payload: { count: 3 } });
    t.same(batch.body["full_numbers"], ["SG000002", "SG000003", "SG000004"]);
    t.match((await call(app, { url: "/api/v1/status/SG" })).body, { current_counter: 4, next_full_number: "SG000005" });
    t.same((await call(app, { url: "/api/v1/preview/SG?count=2" })).body["full_numbers"], ["SG000005", "SG000006"]);
    t.match((await call(app, { url: "/api/v1/config/SG" })).body, { prefix: "SG", version: 1, explicit: false });
  },
);

t.test("an invalid template is rejected with an error on the format_template field, and nothing changes", async (t) => {
  const app = await domainServer(t);
  const bad = [
    { format_template: "{PREFIX}-{YYYY}", reset_rule: "never" },
    { format_template: "%s%06d", reset_rule: "yearly" },
    { format_template: "{PREFIX}{YYYY}{SEQ:4}", reset_rule: "daily" },
  ];
  for (const change of bad) {
    const { status, body } = await configure(app, "INV", change);
    t.equal(status, 400, JSON.stringify(change));
    t.equal(body["code"], "VALIDATION_ERROR");
    t.equal(body.errors?.[0]?.field, "format_template", JSON.stringify(body));
  }
  t.equal((await call(app, { url: "/api/v1/config/INV" })).status, 404);
});

t.test("a definition round-trips with ETag, If-Match and 412", async (t) => {
  const app = await domainServer(t);
  const made = await configure(app, "INV", {
    format_template: "%s%d-%04d",
    reset_rule: "yearly",
    time_zone: "Asia/Singapore",
  });
  t.equal(made.status, 200);
  t.equal(made.headers["etag"], '"1"');
  t.match(made.body, {
    format_template: "%s%d-%04d",
    reset_rule: "yearly",
    time_zone: "Asia/Singapore",
    explicit: true,
  });
  t.equal((await call(app, { url: "/api/v1/next/INV" })).body["full_number"], "INV2026-0001");
  const changed = await configure(app, "INV", { description: "invoices" }, { "if-match": '"1"' });
  t.equal(changed.headers["etag"], '"2"');
  const late = await configure(app, "INV", { description: "bills" }, { "if-match": '"1"' });
  t.equal(late.status, 412);
  t.equal(late.body["code"], "PRECONDITION_FAILED");
  t.match((await call(app, { url: "/api/v1/sequences" })).body, {
    sequences: [{ prefix: "INV", version: 2 }],
    next: null,
  });
});

t.test("a draw from an inactive sequence returns 409, and a draw past the maximum returns EXHAUSTED", async (t) => {
  const app = await domainServer(t);
  await configure(app, "OFF", { is_active: false });
  t.match((await call(app, { url: "/api/v1/next/OFF" })).body, { status: 409, code: "CONFLICT" });
  await configure(app, "TINY", { maximum: 1 });
  t.equal((await call(app, { url: "/api/v1/next/TINY" })).status, 200);
  t.match((await call(app, { url: "/api/v1/next/TINY" })).body, { status: 409, code: "EXHAUSTED" });
});

t.test("an idempotency key replays the response and rejects a different request", async (t) => {
  const app = await domainServer(t);
  const headers = { "idempotency-key": "order-1" };
  const request = { method: "POST", url: "/api/v1/next", headers } as const;
  const first = await call(app, { ...request, payload: { prefix: "SG", document_ref: "A" } });
  const again = await call(app, { ...request, payload: { prefix: "SG", document_ref: "A" } });
  t.equal(first.status, 200);
  t.same(again.body, first.body);
  t.equal(again.headers["idempotency-replayed"], "true");
  const other = await call(app, { ...request, payload: { prefix: "SG", document_ref: "B" } });
  t.match(other.body, { status: 422, code: "IDEMPOTENCY_MISMATCH", errors: [{ field: "idempotency-key" }] });
});

t.test("a reset that would repeat numbers needs force", async (t) => {
  const app = await domainServer(t);
  await call(app, { method: "POST", url: "/api/v1/batch/SG", payload: { count: 5, expand: false } });
  const reset = (payload: object) => call(app, { method: "POST", url: "/api/v1/reset/SG", headers: ADMIN, payload });
  t.match((await reset({ new_value: 2, reason: "test" })).body, { status: 409, code: "CONFLICT" });
  t.match((await reset({ new_value: 9, reason: "test" })).body, { success: true, old_value: 5, new_value: 9 });
  t.equal((await call(app, { url: "/api/v1/next/SG" })).body["full_number"], "SG000010");
  t.equal((await reset({ set_to: 0, reason: "test", force: true })).status, 200);
  t.equal((await call(app, { url: "/api/v1/next/SG" })).body["full_number"], "SG000001");
});

t.test("a rejection uses the API's field name in both the error details and the message", async (t) => {
  const app = await domainServer(t);
  await configure(app, "SG", { maximum: 10 });
  const reset = (payload: object) => call(app, { method: "POST", url: "/api/v1/reset/SG", headers: ADMIN, payload });
  for (const name of ["new_value", "set_to"]) {
    const { status, body } = await reset({ [name]: 11, reason: "test" });
    t.equal(status, 400);
    t.match(body, {
      detail: `${name} must be an integer from 0 to 10`,
      errors: [{ field: name, message: body["detail"] }],
    });
  }
  await call(app, { method: "POST", url: "/api/v1/batch/SG", payload: { count: 5 } });
  t.match(await reset({ set_to: 2, reason: "test" }), { status: 409, body: { errors: [{ field: "set_to" }] } });
  const wide = await configure(app, "SG", { format_template: "%s%04d", padding_length: 9 });
  t.match(wide, {
    status: 400,
    body: { detail: /^padding_length 9 conflicts with the template/, errors: [{ field: "padding_length" }] },
  });
});

t.test("weekly and quarterly counters can be reset by period name", async (t) => {
  const app = await domainServer(t);
  await configure(app, "W", { format_template: "{IYYY}-{WW}-{SEQ}", reset_rule: "weekly" });
  await configure(app, "Q", { format_template: "{YYYY}Q{Q}-{SEQ}", reset_rule: "quarterly" });
  const reset = (prefix: string, period: string) => {
    const payload = { prefix, period, new_value: 40, reason: "taken over" };
    return call(app, { method: "POST", url: "/api/v1/reset", payload, headers: ADMIN });
  };
  t.equal((await reset("W", "2026-W53")).status, 200);
  t.equal((await reset("Q", "2026-Q4")).status, 200);
  t.equal((await call(app, { url: "/api/v1/next/W?document_date=2027-01-01" })).body["full_number"], "2026-53-41");
  t.equal((await call(app, { url: "/api/v1/next/Q" })).body["full_number"], "2026Q4-41");
  t.match((await reset("Q", "2026-Q5")).body.errors, [{ field: "period" }]);
  t.match((await reset("Q", "2026")).body.errors, [{ field: "period" }]);
});

t.test("a retry doesn't draw a second number after API keys are enabled, named and rotated", async (t) => {
  const backend = await domainBackend(t);
  const retry = async (clients: KeySettings["clients"], key: string) => {
    const { app } = await startTestServer(t, { backend, access: new ApiKeys({ clients, admins: [] }) });
    const headers = { "x-api-key": key, "idempotency-key": "order-1" };
    const answer = await call(app, { method: "POST", url: "/api/v1/next", payload: { prefix: "SG" }, headers });
    return answer.body["full_number"];
  };
  const [first, second] = ["first", "second"].map((key) => ({ name: "erp", key }));
  if (first === undefined || second === undefined) throw new Error("expected two keys");
  t.equal(await retry([], ""), "SG000001");
  t.equal(await retry(["first"], "first"), "SG000001", "the retry is recognized after keys are enabled");
  t.equal(await retry([first], "first"), "SG000001", "the retry is recognized after the key is named");
  t.equal(await retry([first, second], "second"), "SG000001", "the retry is recognized with the rotated key");
  t.equal(
    await retry([first, second, "other"], "other"),
    "SG000001",
    "any caller can retry a draw that was made without a key",
  );
});

t.test("a named caller's retry is recognized with any of its API keys", async (t) => {
  const backend = await domainBackend(t);
  const clients = ["first", "second"].map((key) => ({ name: "erp", key }));
  const draw = async (keys: KeySettings["clients"], key: string) => {
    const { app } = await startTestServer(t, { backend, access: new ApiKeys({ clients: keys, admins: [] }) });
    const headers = { "x-api-key": key, "idempotency-key": "order-1" };
    const answer = await call(app, { method: "POST", url: "/api/v1/next", payload: { prefix: "SG" }, headers });
    return answer.body["full_number"];
  };
  t.equal(await draw(clients.slice(0, 1), "first"), "SG000001");
  t.equal(await draw(clients.slice(1), "second"), "SG000001", "the retry is recognized after the first key is removed");
  t.equal(await draw([...clients, "other"], "other"), "SG000002");
});
