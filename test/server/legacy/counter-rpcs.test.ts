import { credentials, Metadata, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import * as wire from "../../../src/generated/sequential_id/sequential_id.js";
import type { Command } from "../../../src/sequence/command.js";
import { domainBackend } from "../api/harness/domain-backend.js";
import { type Callback, errorOf, responseOf, startTestServer } from "../api/harness/grpc.js";

/** Starts a server on the real state machine, and returns a client of the legacy service and the proposed commands. */
async function legacyServer(t: Test) {
  const backend = await domainBackend(t);
  const commands: Command[] = [];
  const propose: typeof backend.propose = (command) => {
    commands.push(command);
    return backend.propose(command);
  };
  const { address } = await startTestServer(t, { backend: { ...backend, propose } });
  const client = new wire.SequentialIDServiceClient(address, credentials.createInsecure());
  t.teardown(() => client.close());
  return { client, commands };
}

const admin = new Metadata();
admin.set("x-api-key", "admin-key");
const DRAWN_AT = BigInt(Date.UTC(2026, 10, 20, 8, 30) / 1000);

t.test("the legacy RPCs draw single numbers and batches", async (t) => {
  const { client, commands } = await legacyServer(t);
  const request = wire.GetNextRequest.fromPartial({ prefix: "SG", clientId: "erp", generatedBy: "ada" });
  const next = await responseOf<wire.GetNextResponse>((done) => client.getNext(request, done));
  t.same(next, { fullNumber: "SG000001", counter: 1n, prefix: "SG", messageId: "1-0", generatedAt: DRAWN_AT });
  t.match(commands[0]?.provenance, { clientId: "erp", generatedBy: "ada" });
  const many = wire.GetNextBatchRequest.fromPartial({ prefix: "SG", count: 2, correlationId: "c-1" });
  const batch = await responseOf<wire.GetNextBatchResponse>((done) => client.getNextBatch(many, done));
  const ids = [
    { fullNumber: "SG000002", counter: 2n },
    { fullNumber: "SG000003", counter: 3n },
  ];
  t.same(batch, { ids, batchId: "2-0", count: 2, generatedAt: DRAWN_AT });
  const state = await responseOf<wire.GetStatusResponse>((done) => client.getStatus({ prefix: "SG" }, done));
  t.same(state, {
    currentCounter: 3n,
    nextCounter: 4n,
    prefix: "SG",
    redisHealthy: true,
    queueHealthy: true,
    dbHealthy: true,
    lastAuditCounter: 3n,
  });
});

t.test("the legacy admin_user field is recorded as the author of a counter reset", async (t) => {
  const { client, commands } = await legacyServer(t);
  await responseOf((done) => client.getNext(wire.GetNextRequest.fromPartial({ prefix: "SG" }), done));
  const request = { prefix: "SG", setTo: 50n, reason: "audit", adminUser: "ada", force: false };
  const reset = await responseOf<wire.ResetCounterResponse>((done) => client.resetCounter(request, admin, done));
  t.match(reset, { success: true, oldValue: 1n, newValue: 50n });
  t.match(commands[1]?.provenance, { generatedBy: "ada", requestId: reset.resetId });
  const back = await errorOf((done) => client.resetCounter({ ...request, setTo: 0n }, admin, done));
  t.match(back, { code: status.FAILED_PRECONDITION, details: /requires force/ });
  const forced = { ...request, setTo: 0n, force: true };
  t.match(await responseOf((done) => client.resetCounter(forced, admin, done)), { newValue: 0n });
});

t.test("a new reset rule continues from a reset", async (t) => {
  const { client } = await legacyServer(t);
  const sequence = { prefix: "RE", adminUser: "ada" };
  const update = (change: Partial<wire.UpdateConfigRequest>) =>
    responseOf((done) =>
      client.updateConfig(wire.UpdateConfigRequest.fromPartial({ ...sequence, ...change }), admin, done),
    );
  await update({ formatTemplate: "RE{YYYY}-{SEQ:4}", createIfNotExists: true });
  const reset = { ...sequence, setTo: 4710n, reason: "old", force: false };
  await responseOf((done) => client.resetCounter(reset, admin, done));
  t.match(await update({ resetRule: "yearly" }), { message: /stands at 4710/ });
  const next = await responseOf((done) => client.getNext(wire.GetNextRequest.fromPartial(sequence), done));
  t.has(next, { fullNumber: "RE2026-4711" });
});

t.test("a change gets the same warnings as over REST", async (t) => {
  const { client } = await legacyServer(t);
  const change = { prefix: "RE", formatTemplate: "RE-YYYY-{SEQ:4}", createIfNotExists: true };
  const request = wire.UpdateConfigRequest.fromPartial(change);
  t.match(await responseOf((done) => client.updateConfig(request, admin, done)), {
    message: /^RE was created; .*\{YYYY\}/,
  });
});

t.test("the legacy RPCs can create a definition and update individual fields", async (t) => {
  const { client, commands } = await legacyServer(t);
  const update = (change: Partial<wire.UpdateConfigRequest>) => (done: Callback<wire.UpdateConfigResponse>) =>
    client.updateConfig(
      wire.UpdateConfigRequest.fromPartial({ prefix: "PO", adminUser: "ada", ...change }),
      admin,
      done,
    );
  t.same(await responseOf((done) => client.getConfig({ prefix: "PO" }, done)), { exists: false, config: undefined });
  t.match(await errorOf(update({ paddingLength: 8 })), { code: status.NOT_FOUND, details: /create_if_not_exists/ });
  t.same(commands, []);
  const wanted = { paddingLength: 8, formatTemplate: "%s%08d", createIfNotExists: true };
  const made = await responseOf<wire.UpdateConfigResponse>(update(wanted));
  t.match(made, { success: true, message: "PO was created", oldConfig: undefined });
  t.match(commands[0]?.provenance, { generatedBy: "ada" });
  const changed = await responseOf<wire.UpdateConfigResponse>(update({ formatTemplate: "%s-%08d" }));
  const [old, present] = [changed.oldConfig, changed.newConfig];
  t.match(old, { paddingLength: 8, formatTemplate: "%s%08d", resetRule: "never", createdAt: DRAWN_AT });
  t.match(present, { paddingLength: 8, formatTemplate: "%s-%08d", resetRule: "never" });
  const found = await responseOf<wire.GetConfigResponse>((done) => client.getConfig({ prefix: "PO" }, done));
  t.same(found, { exists: true, config: present });
});

t.test(
  "the legacy RPCs require the same API keys as the current ones, and use legacy field names in errors",
  async (t) => {
    const { client, commands } = await legacyServer(t);
    const config = (change: object) => wire.UpdateConfigRequest.fromPartial({ prefix: "SG", ...change });
    const many = (count: number) => wire.GetNextBatchRequest.fromPartial({ prefix: "SG", count });
    const reset = { prefix: "SG", setTo: 1n, reason: "audit", adminUser: "", force: false };
    const wrong = [
      [await errorOf((done) => client.getNext(wire.GetNextRequest.fromPartial({}), done)), /^prefix /],
      [await errorOf((done) => client.getNextBatch(many(0), done)), /^count /],
      [await errorOf((done) => client.getNextBatch(many(10_001), done)), /^count .* 10000/],
      [await errorOf((done) => client.resetCounter({ ...reset, setTo: -1n }, admin, done)), /^set_to /],
      [await errorOf((done) => client.resetCounter({ ...reset, reason: "" }, admin, done)), /^reason /],
      [await errorOf((done) => client.updateConfig(config({ paddingLength: -1 }), admin, done)), /^padding_length /],
      [await errorOf((done) => client.updateConfig(config({ resetRule: "hourly" }), admin, done)), /^reset_rule /],
    ] as const;
    for (const [error, details] of wrong) t.match(error, { code: status.INVALID_ARGUMENT, details });
    t.match(await errorOf((done) => client.resetCounter(reset, done)), { code: status.UNAUTHENTICATED });
    t.match(await errorOf((done) => client.getStatus({ prefix: "NEW" }, done)), { code: status.NOT_FOUND });
    t.same(commands, []);
  },
);

t.test("the legacy HealthCheck reports the node's health", async (t) => {
  const { client } = await legacyServer(t);
  const { SERVING, SERVICE_UNKNOWN } = wire.HealthCheckResponse_ServingStatus;
  const check = (service: string) =>
    responseOf<wire.HealthCheckResponse>((done) => client.healthCheck({ service }, done));
  for (const service of ["", "sequential_id.SequentialIDService"]) {
    t.match(await check(service), { status: SERVING, details: { version: "1.2.3" } });
  }
  t.match(await check("redis"), { status: SERVICE_UNKNOWN });
});
