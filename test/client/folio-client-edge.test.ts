import { status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import type { FolioClient } from "../../src/client/folio-client.js";
import { OperatingFailure } from "../../src/lib/errors.js";
import { batch } from "../sequence/world.js";
import { startTestServer, type TestServer } from "../server/api/harness/grpc.js";
import { definition, drawn, resetDone } from "../server/api/harness/scripted-backend.js";
import { failureOf, openClient } from "../support/client.js";

/** Tests the client against the real gRPC server, so both sides must agree on errors and fields. */
async function clientOf(t: Test): Promise<TestServer & { readonly folio: FolioClient }> {
  const edge = await startTestServer(t);
  const folio = openClient(t, {
    addresses: [edge.address],
    apiKey: "admin-key",
    retry: { attemptsMax: 3, backoffFirstMs: 1, backoffMaxMs: 1 },
  });
  return { ...edge, folio };
}

t.test("a draw sends all of its options and its request id", async (t) => {
  const { folio, backend } = await clientOf(t);
  const number = await folio.next("SG", {
    requestId: "r-1",
    clientId: "erp",
    correlationId: "c-1",
    generatedBy: "anna",
    site: "B1",
    partition: "p",
    documentType: "invoice",
    documentDate: "2026-11-20",
    documentRef: "order-1",
    idempotencyKey: "k-1",
  });
  t.match(number, { fullNumber: "SG000001", counter: 1, generatedAt: "2026-11-20T08:30:00.000Z" });
  t.match(backend.commands, [
    {
      idempotencyKey: "k-1",
      scope: { site: "B1", partition: "p", documentType: "invoice" },
      documentDate: "2026-11-20",
      documentRef: "order-1",
      provenance: { requestId: "r-1", clientId: "erp", correlationId: "c-1", generatedBy: "anna" },
    },
  ]);
});

t.test("a batch returns its ranges and is contiguous by default", async (t) => {
  const { folio, backend } = await clientOf(t);
  backend.result = async () => ({ ...drawn, count: 2, ranges: [{ first: 4, last: 5 }] });
  t.match(await folio.nextBatch("SG", 2), {
    fullNumbers: ["SG000004", "SG000005"],
    firstCounter: 4,
    lastCounter: 5,
    ranges: [{ firstCounter: 4, lastCounter: 5, firstFullNumber: "SG000004" }],
  });
  await folio.nextBatch("SG", 2, { contiguous: false });
  t.match(backend.commands, [{ contiguous: true }, { contiguous: false }]);
});

t.test("status returns the next number, or indicates that none is left", async (t) => {
  const { folio, backend } = await clientOf(t);
  const { world } = backend;
  world.configured("SG", { template: "%s%06d" });
  world.drawn(batch("SG", 12));
  t.match(await folio.status("SG"), {
    currentCounter: 12,
    nextCounter: 13,
    nextFullNumber: "SG000013",
    lastGenerated: "2026-11-20T08:00:00.000Z",
    servedBy: 2,
    leaderId: 3,
    lag: 1,
    config: { template: "%s%06d", maximum: Number.MAX_SAFE_INTEGER, version: 1 },
  });
  world.configured("SG", { maximum: 12 });
  const exhausted = await folio.status("SG", { consistency: "local" });
  t.equal(exhausted.nextCounter, undefined);
  t.equal(exhausted.nextFullNumber, undefined);
  world.configured("SITE", { template: "{PREFIX}{SITE}-{SEQ}", start: 13 });
  const nowhere = await folio.status("SITE");
  t.equal(nowhere.nextFullNumber, undefined, "there is no next number to show if the format needs a site");
  t.equal(nowhere.nextCounter, 13);
  world.configured("ZERO", { template: "{PREFIX}{SITE}-{SEQ}", scope: "site", start: 0 });
  const fresh = await folio.status("ZERO");
  t.match(
    fresh,
    { currentCounter: -1, nextCounter: 0 },
    "a per-site sequence that starts at 0 isn't reported as exhausted",
  );
});

t.test("a prefix that was never used has no definition and no status", async (t) => {
  const { folio } = await clientOf(t);
  t.equal(await folio.getConfig("NEW"), undefined);
  t.equal((await failureOf(t, folio.status("NEW"))).code, "NOT_FOUND");
});

t.test("a definition can be read, updated conditionally, and read again", async (t) => {
  const { folio, backend } = await clientOf(t);
  backend.world.configured("SG", {});
  backend.result = async () => ({ kind: "configured", definition: { ...definition, version: 2 }, created: false });
  const config = await folio.getConfig("SG");
  t.equal(config?.version, 1);
  const changed = await folio.updateConfig("SG", { padding: 8, start: 0, isActive: false }, { expectedVersion: 1 });
  t.equal(changed.version, 2);
  t.match(backend.commands, [{ kind: "configure", expectedVersion: 1 }]);
  t.same(backend.commands[0]?.kind === "configure" && backend.commands[0].change, {
    padding: 8,
    start: 0,
    isActive: false,
  });
});

t.test("a reset returns the old and new values", async (t) => {
  const { folio, backend } = await clientOf(t);
  backend.result = async () => resetDone;
  t.match(await folio.reset("SG", 50, { reason: "moved", period: "2026" }), { oldValue: 1, newValue: 50 });
  t.match(backend.commands, [{ newValue: 50, reason: "moved", period: "2026", force: false }]);
});

t.test("health reports on the specific node that was queried", async (t) => {
  const { folio, backend } = await clientOf(t);
  t.match(await folio.health(), { serving: true, details: { node_id: "2" } });
  backend.view = { ...backend.view, ready: false, reason: "stopping" };
  t.match(await folio.health(), { serving: false, message: "stopping" });
});

t.test("errors keep their code, field, message and request id across the wire", async (t) => {
  const { folio, backend } = await clientOf(t);
  const invalid = await failureOf(t, folio.next("a b", { requestId: "r-2" }));
  t.match(invalid, { code: "VALIDATION_ERROR", field: "prefix", requestId: "r-2" });
  t.match(invalid.message, /^prefix must be 1 to 50 of/);
  t.match(invalid.cause, { code: status.INVALID_ARGUMENT });
  backend.result = () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "there is no leader", 2000));
  t.match(await failureOf(t, folio.reset("SG", 1, { reason: "r" })), {
    code: "NOT_EXECUTED",
    message: "there is no leader",
    retryAfterMs: 2000,
  });
  t.equal(backend.commands.length, 3);
});

t.test("a configuration update or counter reset isn't retried if its outcome is unknown", async (t) => {
  const { folio, backend } = await clientOf(t);
  backend.result = () => Promise.reject(new OperatingFailure("OUTCOME_UNKNOWN", "the deadline passed"));
  t.equal((await failureOf(t, folio.reset("SG", 1, { reason: "r" }))).code, "OUTCOME_UNKNOWN");
  t.equal((await failureOf(t, folio.updateConfig("SG", { padding: 3 }))).code, "OUTCOME_UNKNOWN");
  t.equal(backend.commands.length, 2);
});

t.test("an import that may have been applied is never reported as not executed", async (t) => {
  const { folio, backend } = await clientOf(t);
  backend.world.configured("INV", {});
  const outcomes = ["OUTCOME_UNKNOWN", "NOT_EXECUTED", "NOT_EXECUTED"] as const;
  backend.result = () =>
    Promise.reject(new OperatingFailure(outcomes[backend.commands.length - 1] ?? "NOT_EXECUTED", "no leader"));
  const failure = await failureOf(t, folio.importNumbers("INV", [{ fullNumber: "INV000001" }], { reason: "old" }));
  t.equal(backend.commands.length, outcomes.length);
  t.equal(failure.code, "OUTCOME_UNKNOWN");
});
