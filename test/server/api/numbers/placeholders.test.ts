import t from "tap";
import { FolioClient } from "../../../../src/client/folio-client.js";
import type { Draw, Reserve } from "../../../../src/sequence/command.js";
import { EMPTY_SCOPE } from "../../../../src/sequence/definition/template/template.js";
import { hasPlaceholder, placeholderRefusal } from "../../../../src/server/api/numbers/placeholders.js";
import { TestFolio } from "../../../../src/server/node/embedded/testing.js";
import { inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { fetch } from "../../../cluster/harness/wait.js";
import { confirm, draw, NumberingWorld, reserve } from "../../../sequence/world.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { domainBackend } from "../harness/domain-backend.js";

const ZERO_UUID = "00000000-0000-0000-0000-000000000000";
const at = (site: string) => ({ scope: { ...EMPTY_SCOPE, site } });

t.test("an id is a placeholder if it looks like a missing value and has no digit of its own", async (t) => {
  const missing = ["undefined", "invoice-undefined", "[object Object]", "None", "invoice-<nil>", "invoice-", "{{id}}"];
  for (const id of [...missing, ZERO_UUID, `invoice-${ZERO_UUID}`, "0".repeat(32)]) {
    t.ok(hasPlaceholder(draw("INV", { documentRef: id })), id);
    t.ok(hasPlaceholder(draw("INV", { idempotencyKey: id })), `${id} as a key`);
  }
  for (const id of ["", "order-17-null", "order-0-null", "nullable", "annual-fee", "0", `1${ZERO_UUID.slice(1)}`]) {
    t.notOk(hasPlaceholder(draw("INV", { documentRef: id })), id);
  }
});

t.test("an id that ends in undefined or [object Object] is a placeholder despite its digits", async (t) => {
  for (const id of ["credit-1-undefined", "2026/undefined ", "order-17-[object Object]"]) {
    t.ok(hasPlaceholder(draw("INV", { documentRef: id })), id);
  }
  t.notOk(hasPlaceholder(draw("INV", { documentRef: "undefined-17" })));
});

t.test("a bare prefix is a placeholder only if it is the sequence's own, or a word such as invoice", async (t) => {
  const isRejected = (prefix: string) => (id: string) => hasPlaceholder(draw(prefix, { documentRef: id }));
  const bare = ["RE-", "re_", "Order # ", "creditNote:", "credit-note-", "-"];
  t.same(bare.filter(isRejected("RE")), bare);
  t.same(["RE-", "acme:RE-", "acme-"].filter(isRejected("acme:RE")), ["RE-", "acme:RE-"]);
  t.same(["B2B-", "B2B-1-"].filter(isRejected("B2B")), ["B2B-"]);
  t.same(["RE-", "invoice", "invoice-7-", "BiqJrhvxcoy_", "Qksygerdu_", "ymoTphq-"].filter(isRejected("PO")), []);
});

t.test("a tenant, site, partition or type is a placeholder if JavaScript prints a missing value so", async (t) => {
  for (const name of ["undefined", "null", " null ", "[object Object]"]) {
    t.ok(hasPlaceholder(draw(`${name}:INV`)), `the tenant ${name}`);
    for (const field of ["site", "partition", "documentType"]) {
      t.ok(hasPlaceholder(draw("INV", { scope: { ...EMPTY_SCOPE, [field]: name } })), `the ${field} ${name}`);
    }
  }
  t.notOk(hasPlaceholder(draw("NA:INV", at("NA"))), "NA is a real tenant and site");
});

t.test("a placeholder that an earlier version accepted keeps its number and its counter", async (t) => {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  world.configured("INV", { perTenant: true });
  world.configured("CN", { perTenant: true });
  world.configured("S", { scope: "site", template: "{SITE}{YYYY}-{SEQ}", resetRule: "yearly" });
  const fieldOf = async (command: Draw | Reserve) => (await placeholderRefusal(backend, command))?.field;
  const cases: readonly (readonly [Draw | Reserve, string])[] = [
    [draw("INV", { documentRef: "invoice-undefined" }), "documentRef"],
    [draw("INV", { idempotencyKey: "undefined" }), "idempotencyKey"],
    [reserve("INV", 60_000, { idempotencyKey: "null" }), "idempotencyKey"],
    [draw("null:INV"), "prefix"],
    [draw("S", at("undefined")), "site"],
  ];
  world.apply(draw("S", { ...at("BER"), documentDate: "2025-12-31" }));
  for (const [command, field] of cases) {
    t.equal(await fieldOf(command), field, `a new ${field}`);
    t.not(world.apply(command).kind, "refused", "apply accepts it, as before");
    t.equal(await fieldOf(command), undefined, `a ${field} in use`);
  }
  t.equal(await fieldOf(draw("CN", { documentRef: "invoice-undefined" })), "documentRef", "in another sequence");
  t.equal(await fieldOf(draw("S", at("null"))), "site", "another site");
  t.equal(await fieldOf(draw("undefined:INV")), "prefix", "another tenant");
  t.equal(await fieldOf(draw("null:CN")), undefined, "the tenant's other sequence");
  t.equal(await fieldOf(draw("INV", at("null"))), undefined, "a site that selects no counter");
  world.time = Date.UTC(2027, 0, 2);
  t.equal(await fieldOf(draw("S", at("undefined"))), undefined, "the site's next year");
});

t.test("a draw with an id or site like undefined is rejected, unless a reset created that site", async (t) => {
  t.capture(console, "warn", () => undefined);
  const cluster = await inProcessCluster(t, { nodes: 1, env: { ADMIN_API_KEYS: "admin-key" } });
  const admin = (line: string) => folio(`${line} --server ${cluster.rest(1)} --api-key admin-key`);
  const client = new FolioClient({ addresses: [cluster.grpc(1)] });
  t.teardown(() => client.close());
  t.match(await admin("config set S --scope site --template {SITE}-{SEQ}"), { code: 0 });
  const applied = async () => (await client.status("S", { site: "BER" })).appliedIndex;
  const before = await applied();

  const response = await fetch(`http://${cluster.rest(1).replace("http://", "")}/api/v1/next`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ prefix: "S", site: "BER", document_ref: "[object Object]" }),
  });
  t.equal(response.status, 400);
  t.match(await response.json(), { detail: /^document_ref is "\[object Object\]", which looks like a missing value/ });
  const rejected = (field: string) => ({ code: "VALIDATION_ERROR", field });
  await t.rejects(client.next("S", { site: "BER", documentRef: "invoice-undefined" }), rejected("document_ref"));
  await t.rejects(client.next("S", { site: "null" }), rejected("site"));
  await t.rejects(client.reserve("S", { site: "null", ttlSeconds: 60 }), rejected("site"));
  t.equal(await applied(), before);

  t.match(await admin("reset S 0 --site null --reason real"), { code: 0 });
  t.match(await client.next("S", { site: "null" }), { fullNumber: "null-1" });
});

t.test("a reservation can't be confirmed for a placeholder, and stays open for the real id", async (t) => {
  t.capture(console, "warn", () => undefined);
  const folio = new TestFolio();
  const { reservationId } = await folio.reserve("INV", { ttlSeconds: 60 });
  await t.rejects(folio.confirm(reservationId, { documentRef: "invoice-undefined" }), {
    code: "VALIDATION_ERROR",
    field: "document_ref",
  });
  t.match(await folio.confirm(reservationId, { documentRef: "invoice-7" }), { replayed: false });
});

t.test("a confirmation for a placeholder that an earlier version accepted can be retried", async (t) => {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const reservation = Object(world.apply(reserve("INV", 60_000))).messageId;
  const command = confirm({ prefix: "INV", reservation, documentRef: "invoice-undefined" });
  t.equal((await placeholderRefusal(backend, command))?.field, "documentRef");
  t.equal(world.apply(command).kind, "confirmed");
  t.equal(await placeholderRefusal(backend, command), undefined);
});

t.test("a real tenant whose id is null can draw after the steps that its rejection names", async (t) => {
  t.capture(console, "warn", () => undefined);
  const cluster = await inProcessCluster(t, { nodes: 1, env: { ADMIN_API_KEYS: "admin-key" } });
  const admin = (line: string) => folio(`${line} --server ${cluster.rest(1)} --api-key admin-key`);
  t.match(await admin("config set INV --per-tenant --template INV-{SEQ}"), { code: 0 });
  t.match(await admin("next null:INV"), { stderr: /run folio tenants add, and start its counter with a reset/ });
  t.match(await admin("tenants add null"), { code: 0 });
  t.match(await admin("reset null:INV 0 --reason real"), { code: 0 });
  t.match(await admin("next null:INV"), { code: 0, stdout: /INV-1\b/ });
});

t.test("TestFolio rejects a placeholder too, so that an application's tests find the bug", async (t) => {
  t.capture(console, "warn", () => undefined);
  const folio = new TestFolio();
  await t.rejects(folio.next("INV", { documentRef: "invoice-undefined" }), {
    code: "VALIDATION_ERROR",
    field: "document_ref",
  });
  t.match(await folio.next("INV", { documentRef: "order-17-null" }), { counter: 1 });
});
