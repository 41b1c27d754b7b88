import { Metadata, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import {
  GetNextRequest,
  GetStatusRequest,
  ResetCounterRequest,
} from "../../../../src/generated/sequentialid/sequential_id.js";
import { InvariantViolation } from "../../../../src/lib/assert.js";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import type { RefusalCode } from "../../../../src/sequence/result.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { RateLimiter } from "../../../../src/server/api/auth/rate-limit.js";
import { type Callback, detailsOf, errorOf, responseOf, startTestServer, type TestServer } from "../harness/grpc.js";
import { drawn } from "../harness/scripted-backend.js";

const draw = GetNextRequest.fromPartial({ prefix: "SG" });
const next =
  ({ client }: TestServer, metadata = new Metadata()) =>
  (done: Callback<unknown>): unknown =>
    client.getNext(draw, metadata, done);

function keyed(key: string): Metadata {
  const metadata = new Metadata();
  metadata.set("x-api-key", key);
  return metadata;
}

t.test("a business rule rejection is returned with its gRPC status, error code, message and field", async (t) => {
  const server = await startTestServer(t);
  const cases: readonly [RefusalCode, status][] = [
    ["VALIDATION_ERROR", status.INVALID_ARGUMENT],
    ["NOT_FOUND", status.NOT_FOUND],
    ["CONFLICT", status.FAILED_PRECONDITION],
    ["EXHAUSTED", status.FAILED_PRECONDITION],
    ["PRECONDITION_FAILED", status.ABORTED],
    ["IDEMPOTENCY_MISMATCH", status.FAILED_PRECONDITION],
    ["NOT_EXECUTED", status.UNAVAILABLE],
  ];
  for (const [code, expected] of cases) {
    server.backend.result = async () => ({ kind: "refused", code, detail: "it is so — ✓", field: "documentRef" });
    const error = await errorOf(next(server));
    t.equal(error.code, expected, code);
    t.equal(error.details, "it is so — ✓");
    const details = detailsOf(error);
    t.equal(details.reason, code);
    t.equal(details.domain, "folio");
    t.equal(details.metadata.get("field"), "document_ref");
    t.match(details.metadata.get("request_id"), /^[0-9a-f]{12}-/);
    t.equal(details.retryAfterMs, code === "NOT_EXECUTED" ? 1000 : undefined);
  }
});

t.test("an error has the same cause as over REST, or none", async (t) => {
  const server = await startTestServer(t);
  const refused = { kind: "refused", code: "CONFLICT", detail: "Blah", field: "" } as const;
  server.backend.result = async () => ({ ...refused, cause: "listedButReleased" });
  t.equal(detailsOf(await errorOf(next(server))).metadata.get("cause"), "listedButReleased");
  server.backend.result = async () => refused;
  t.notOk(detailsOf(await errorOf(next(server))).metadata.has("cause"));
});

t.test("an error uses the field name from the RPC's request message", async (t) => {
  const server = await startTestServer(t);
  // Each row has three names: the internal field for which the backend rejects UpdateConfig, the name that the caller
  // must see instead, and the internal field for which it rejects ResetCounter. `resetNames` lists the names that the
  // caller of ResetCounter must see, in the same order.
  const cases: readonly [string, string, string][] = [
    ["template", "config.format", "newValue"],
    ["maximum", "config.max_value", "expectedVersion"],
    ["expectedVersion", "config.version", "period"],
  ];
  const resetNames = ["new_value", "expected_version", "scope.period"];
  for (const [index, [configField, expected, resetField]] of cases.entries()) {
    server.backend.result = async ({ kind }) => {
      const field = kind === "reset" ? resetField : configField;
      return { kind: "refused", code: "PRECONDITION_FAILED", detail: "no", field };
    };
    const request = { config: { prefix: "SG" }, clientId: "", correlationId: "", allowOverlap: false };
    const update = await errorOf((done) => server.client.updateConfig(request, keyed("admin-key"), done));
    t.equal(update.code, status.ABORTED);
    t.equal(detailsOf(update).metadata.get("field"), expected);
    const message = ResetCounterRequest.fromPartial({ prefix: "SG", reason: "r" });
    const reset = await errorOf((done) => server.client.resetCounter(message, keyed("admin-key"), done));
    t.equal(detailsOf(reset).metadata.get("field"), resetNames[index]);
  }
});

t.test("NOT_EXECUTED and OUTCOME_UNKNOWN map to different gRPC status codes", async (t) => {
  const server = await startTestServer(t);
  server.backend.result = () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "there is no leader", 2500));
  const refused = await errorOf(next(server));
  t.equal(refused.code, status.UNAVAILABLE);
  t.equal(detailsOf(refused).reason, "NOT_EXECUTED");
  t.equal(detailsOf(refused).retryAfterMs, 3000);
  server.backend.result = () => Promise.reject(new OperatingFailure("OUTCOME_UNKNOWN", "the deadline passed"));
  const unknown = await errorOf(next(server));
  t.equal(unknown.code, status.DEADLINE_EXCEEDED);
  t.equal(detailsOf(unknown).reason, "OUTCOME_UNKNOWN");
  t.same(server.log, [], "neither outcome is logged as an error");
});

t.test("an unexpected error is logged in full and returned without details", async (t) => {
  const server = await startTestServer(t);
  server.backend.result = () => Promise.reject(new Error("secret path /var/lib"));
  const error = await errorOf(next(server));
  t.equal(error.code, status.INTERNAL);
  t.equal(detailsOf(error).reason, "INTERNAL_ERROR");
  t.notMatch(error.details, /secret/);
  t.match(server.log, [{ rpc: "GetNext", code: "INTERNAL_ERROR", err: { message: "secret path /var/lib" } }]);
  t.equal(server.log[0]?.["request_id"], detailsOf(error).metadata.get("request_id"));
  server.backend.result = () => {
    throw new Error("thrown, not rejected");
  };
  t.equal((await errorOf(next(server))).code, status.INTERNAL);
});

t.test("an invariant violation terminates the process", async (t) => {
  const server = await startTestServer(t);
  server.backend.result = () => Promise.reject(new InvariantViolation("two leaders in one term"));
  t.equal((await errorOf(next(server))).code, status.INTERNAL);
  t.match(server.violations, [{ message: "two leaders in one term" }]);
});

t.test("an error message is still sent if it contains a lone surrogate or has to be truncated", async (t) => {
  const server = await startTestServer(t);
  server.backend.result = async () => ({ kind: "refused", code: "CONFLICT", detail: "bad \ud800 text", field: "" });
  const error = await errorOf(next(server));
  t.equal(error.details, "bad \ufffd text");
  server.backend.result = async () => ({ kind: "refused", code: "CONFLICT", detail: "x".repeat(100_000), field: "" });
  t.equal((await errorOf(next(server))).details.length, 1000);
});

t.test("GetStatus returns NOT_FOUND for an unknown prefix", async (t) => {
  const { client } = await startTestServer(t);
  const error = await errorOf((done) => client.getStatus(GetStatusRequest.fromPartial({ prefix: "NEW" }), done));
  t.equal(error.code, status.NOT_FOUND);
  t.equal(detailsOf(error).reason, "NOT_FOUND");
  t.match(error.details, /NEW/);
  t.equal(detailsOf(error).metadata.get("field"), "prefix");
});

t.test("an error message uses the RPC's field name", async (t) => {
  const server = await startTestServer(t);
  const cases = [
    ["start", "config.initial_value"],
    ["maximum", "config.max_value"],
  ] as const;
  for (const [field, name] of cases) {
    const detail = `${field} does not fit: numbers start at 9 and end at 5`;
    server.backend.result = async () => ({ kind: "refused", code: "VALIDATION_ERROR", detail, field });
    const request = { config: { prefix: "SG" }, clientId: "", correlationId: "", allowOverlap: false };
    const error = await errorOf((done) => server.client.updateConfig(request, keyed("admin-key"), done));
    t.equal(error.details, `${name} does not fit: numbers start at 9 and end at 5`);
    t.equal(detailsOf(error).metadata.get("field"), name);
  }
  const detail = "newValue must be an integer from 0 to 10";
  server.backend.result = async () => ({ kind: "refused", code: "VALIDATION_ERROR", detail, field: "newValue" });
  const message = ResetCounterRequest.fromPartial({ prefix: "SG", reason: "r" });
  const reset = await errorOf((done) => server.client.resetCounter(message, keyed("admin-key"), done));
  t.equal(reset.details, "new_value must be an integer from 0 to 10");
});

t.test("with client keys configured, RPCs require a key but health checks don't", async (t) => {
  const access = new ApiKeys({ clients: ["client-key"], admins: ["admin-key"] });
  const server = await startTestServer(t, { access });
  const missing = await errorOf(next(server));
  t.equal(missing.code, status.UNAUTHENTICATED);
  t.equal(detailsOf(missing).reason, "UNAUTHENTICATED");
  t.equal((await errorOf(next(server, keyed("wrong")))).code, status.UNAUTHENTICATED);
  t.equal(server.backend.commands.length, 0);
  await responseOf((done) => server.client.getNext(draw, keyed("client-key"), done));
  await responseOf((done) => server.client.getNext(draw, keyed("admin-key"), done));
  const principals = server.backend.commands.map((command) => command.provenance.principal);
  t.match(principals, [/^key:/, /^key:/]);
  t.not(principals[0], principals[1]);
  await responseOf((done) => server.client.health({}, done));
});

t.test("administrator RPCs require an administrator key", async (t) => {
  const access = new ApiKeys({ clients: ["client-key"], admins: ["admin-key"] });
  const server = await startTestServer(t, { access });
  const update = { config: { prefix: "SG" }, clientId: "", correlationId: "", allowOverlap: false };
  const reset = ResetCounterRequest.fromPartial({ prefix: "SG", reason: "r" });
  for (const [key, code] of [
    ["client-key", status.PERMISSION_DENIED],
    ["wrong", status.UNAUTHENTICATED],
  ] as const) {
    t.equal((await errorOf((done) => server.client.updateConfig(update, keyed(key), done))).code, code);
    t.equal((await errorOf((done) => server.client.resetCounter(reset, keyed(key), done))).code, code);
  }
  t.equal(server.backend.commands.length, 0);
});

t.test("without administrator keys, all administrator calls are rejected", async (t) => {
  const server = await startTestServer(t, { access: new ApiKeys({ clients: [], admins: [] }) });
  const reset = ResetCounterRequest.fromPartial({ prefix: "SG", reason: "r" });
  const error = await errorOf((done) => server.client.resetCounter(reset, keyed("anything"), done));
  t.equal(error.code, status.PERMISSION_DENIED);
  t.equal(detailsOf(error).reason, "FORBIDDEN");
});

t.test("a rate-limited call gets a retry delay, and health checks are exempt from rate limiting", async (t) => {
  const limiter = new RateLimiter({ limit: 2, windowMs: 60_000, now: () => 5000 });
  const server = await startTestServer(t, { limiter });
  for (let count = 0; count < 5; count += 1) await responseOf((done) => server.client.health({}, done));
  await responseOf((done) => server.client.getNext(draw, done));
  await responseOf((done) => server.client.getNext(draw, done));
  const error = await errorOf(next(server));
  t.equal(error.code, status.RESOURCE_EXHAUSTED);
  t.equal(detailsOf(error).reason, "RATE_LIMIT_EXCEEDED");
  t.equal(detailsOf(error).retryAfterMs, 55_000);
  t.equal(server.backend.commands.length, 2);
});

async function deadlineOf(t: Test, remainingMs: number): Promise<number | undefined> {
  const { client, backend } = await startTestServer(t);
  await responseOf((done) => client.getNext(draw, new Metadata(), { deadline: Date.now() + remainingMs }, done));
  return backend.proposeOptions[0]?.deadlineMs;
}

t.test("a Raft proposal times out before the client's deadline, leaving time to send the response", async (t) => {
  const { client, backend } = await startTestServer(t);
  await responseOf((done) => client.getNext(draw, done));
  t.same(
    backend.proposeOptions.map((options) => options?.deadlineMs),
    [undefined],
    "a call without a deadline sets no proposal timeout",
  );
  const long = await deadlineOf(t, 60_000);
  t.ok(long !== undefined && long > 50_000 && long <= 59_900, String(long));
});

t.test("a client disconnect isn't logged as an error", async (t) => {
  const server = await startTestServer(t);
  const { promise, resolve } = gate();
  const request = gate();
  server.backend.result = async () => {
    request.resolve();
    await promise;
    throw new Error("too late to matter");
  };
  let cancel = (): void => {};
  const failed = errorOf((done) => {
    const call = server.client.getNext(draw, done);
    cancel = () => call.cancel();
  });
  await request.promise;
  cancel();
  t.match(await failed, { code: status.CANCELLED });
  // The server knows of the cancellation once a later call on the same connection is answered.
  server.backend.view = { ...server.backend.view };
  await responseOf((done) => server.client.health({}, done));
  resolve();
  await responseOf((done) => server.client.health({}, done));
  t.same(server.log, []);
});

function gate(): { readonly promise: Promise<void>; readonly resolve: () => void } {
  let resolve = (): void => {};
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}

t.test("many concurrent calls all get a response", async (t) => {
  const { client, backend } = await startTestServer(t);
  let counter = 0;
  backend.result = async () => {
    counter += 1;
    return { ...drawn, ranges: [{ first: counter, last: counter }] };
  };
  const responses = await Promise.all(
    Array.from({ length: 200 }, () => responseOf<{ counter: bigint }>((done) => client.getNext(draw, done))),
  );
  t.equal(new Set(responses.map((response) => response.counter)).size, 200);
});
