import { connect } from "node:net";
import t from "tap";
import { InvariantViolation } from "../../../../src/lib/assert.js";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import type { RefusalCode } from "../../../../src/sequence/result.js";
import { PROBLEM_CODES, Problem, toProblem } from "../../../../src/server/api/schema/problem.js";
import { call, startTestServer } from "../harness/rest.js";

const NEXT = { method: "POST", url: "/api/v1/next", payload: { prefix: "SG" } } as const;

t.test("every business rule rejection maps to the correct HTTP status", async (t) => {
  const { app, backend } = await startTestServer(t);
  const statuses: Readonly<Record<RefusalCode, number>> = {
    VALIDATION_ERROR: 400,
    NOT_FOUND: 404,
    CONFLICT: 409,
    EXHAUSTED: 409,
    PRECONDITION_FAILED: 412,
    IDEMPOTENCY_MISMATCH: 422,
    NOT_EXECUTED: 503,
    OUTCOME_UNKNOWN: 504,
    UNAUTHENTICATED: 401,
    FORBIDDEN: 403,
  };
  for (const [code, expected] of Object.entries(statuses)) {
    backend.result = async () => ({ kind: "refused", code: code as RefusalCode, detail: `because ${code}`, field: "" });
    const { status, body, headers } = await call(app, NEXT);
    t.equal(status, expected, code);
    t.match(headers["content-type"], /problem\+json/);
    t.match(body, { code, status: expected, detail: `because ${code}`, title: String });
    t.equal(headers["retry-after"], code === "NOT_EXECUTED" ? "1" : undefined);
  }
});

t.test("NOT_EXECUTED returns 503 with Retry-After, and OUTCOME_UNKNOWN returns 504 without it", async (t) => {
  const { app, backend } = await startTestServer(t);
  backend.result = () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "no leader is known", 2500));
  const refused = await call(app, NEXT);
  t.equal(refused.status, 503);
  t.equal(refused.headers["retry-after"], "3");
  t.match(refused.body, { code: "NOT_EXECUTED", detail: "no leader is known" });
  backend.result = () => Promise.reject(new OperatingFailure("OUTCOME_UNKNOWN", "no answer within 10 s"));
  const unknown = await call(app, NEXT);
  t.equal(unknown.status, 504);
  t.notOk("retry-after" in unknown.headers);
  t.match(unknown.body, { code: "OUTCOME_UNKNOWN" });
});

t.test("an unexpected error is logged in full and returned as a 500 without details", async (t) => {
  const { app, backend, log, violations } = await startTestServer(t);
  backend.result = () => Promise.reject(new Error("secret detail"));
  const { status, body, text, headers } = await call(app, NEXT);
  t.equal(status, 500);
  t.equal(body["code"], "INTERNAL_ERROR");
  t.notMatch(text, /secret/);
  const line = log.find((entry) => entry["msg"] === "request failed");
  t.equal(line?.["request_id"], headers["x-request-id"]);
  t.match(JSON.stringify(line), /secret detail/);
  t.same(violations, []);
});

t.test("an invariant violation terminates the process", async (t) => {
  const { app, backend, violations } = await startTestServer(t);
  backend.result = () => Promise.reject(new InvariantViolation("impossible"));
  t.equal((await call(app, NEXT)).status, 500);
  t.equal(violations.length, 1);
});

t.test("an unexpected result type raises an invariant violation", async (t) => {
  const { app, backend, violations } = await startTestServer(t);
  backend.result = async () => ({ kind: "seeded" });
  t.equal((await call(app, NEXT)).status, 500);
  t.equal(violations.length, 1);
});

t.test("an unknown route returns 404 with a problem details body", async (t) => {
  const { app } = await startTestServer(t);
  for (const url of ["/api/v1/nothing", "/api/v1/next/a/b", `/${"x".repeat(5000)}`]) {
    const { status, body, headers } = await call(app, { url });
    t.equal(status, 404);
    t.match(headers["content-type"], /problem\+json/);
    t.equal(body["code"], "NOT_FOUND");
    t.ok(String(body["detail"]).length < 300);
  }
});

t.test("non-HTTP input gets a problem details response, and the connection is closed", async (t) => {
  const { app } = await startTestServer(t);
  await app.listen({ host: "127.0.0.1", port: 0 });
  const socket = connect({ host: "127.0.0.1", port: portOf(app) });
  socket.write("this is not HTTP\r\n\r\n");
  let text = "";
  for await (const chunk of socket) text += String(chunk);
  t.match(text, /^HTTP\/1\.1 400 Bad Request\r\n/);
  t.match(text, /application\/problem\+json/);
  t.match(text, /"code":"VALIDATION_ERROR"/);
});

t.test("an in-flight request gets its response before the app closes", async (t) => {
  const { app, backend } = await startTestServer(t);
  let arrived = (): void => {};
  const proposed = new Promise<void>((resolve) => {
    arrived = resolve;
  });
  let release = (): void => {};
  const draw = backend.result;
  backend.result = (command) =>
    new Promise((resolve) => {
      release = () => resolve(draw(command));
      arrived();
    });
  await app.listen({ host: "127.0.0.1", port: 0 });
  const answer = fetch(`http://127.0.0.1:${portOf(app)}/api/v1/next/SG`);
  await proposed;
  const closed = app.close();
  release();
  t.equal((await answer).status, 200);
  await closed;
});

t.test("error codes and their HTTP and gRPC statuses match the contract", async (t) => {
  const statuses = Object.fromEntries(
    PROBLEM_CODES.map((code) => [code, [new Problem(code, "").status, new Problem(code, "").grpcStatus]]),
  );
  t.match(statuses, {
    VALIDATION_ERROR: [400, "INVALID_ARGUMENT"],
    UNAUTHENTICATED: [401, "UNAUTHENTICATED"],
    FORBIDDEN: [403, "PERMISSION_DENIED"],
    NOT_FOUND: [404, "NOT_FOUND"],
    CONFLICT: [409, "FAILED_PRECONDITION"],
    EXHAUSTED: [409, "FAILED_PRECONDITION"],
    PRECONDITION_FAILED: [412, "ABORTED"],
    PAYLOAD_TOO_LARGE: [413, "RESOURCE_EXHAUSTED"],
    IDEMPOTENCY_MISMATCH: [422, "FAILED_PRECONDITION"],
    RATE_LIMIT_EXCEEDED: [429, "RESOURCE_EXHAUSTED"],
    INTERNAL_ERROR: [500, "INTERNAL"],
    NOT_EXECUTED: [503, "UNAVAILABLE"],
    OUTCOME_UNKNOWN: [504, "DEADLINE_EXCEEDED"],
  });
  const failedCommand = { code: "INTERNAL_ERROR", message: "see the audit trail" } as const;
  t.match(toProblem(new OperatingFailure(failedCommand.code, failedCommand.message)), failedCommand);
  t.notMatch(toProblem(new Error("secret")).message, /secret/);
});

function portOf(app: { readonly server: { address(): string | { readonly port: number } | null } }): number {
  const address = app.server.address();
  if (address === null || typeof address === "string") throw new Error("expected the app to listen on a TCP port");
  return address.port;
}
