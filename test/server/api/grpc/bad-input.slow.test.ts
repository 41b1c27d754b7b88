import { connect } from "node:http2";
import { Metadata, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { seeded } from "../../../../bench/lib/random.js";
import {
  ConfigInfo,
  GetNextBatchRequest,
  GetNextRequest,
  GetStatusRequest,
  ResetCounterRequest,
  UpdateConfigRequest,
} from "../../../../src/generated/sequentialid/sequential_id.js";
import {
  type Callback,
  detailsOf,
  errorOf,
  responseOf,
  sendBytes,
  startTestServer,
  type TestServer,
} from "../harness/grpc.js";

const admin = new Metadata();
admin.set("x-api-key", "admin-key");

const GET_NEXT = "/sequentialid.SequentialIDService/GetNext";

/** Asserts that the call fails with INVALID_ARGUMENT for this field, and that no command reaches the backend. */
async function refused(
  t: Test,
  { backend }: TestServer,
  start: (callback: Callback<unknown>) => unknown,
  field: string,
): Promise<void> {
  const error = await errorOf(start);
  t.equal(error.code, status.INVALID_ARGUMENT, error.details);
  const details = detailsOf(error);
  t.equal(details.reason, "VALIDATION_ERROR");
  t.equal(details.domain, "folio");
  t.equal(details.metadata.get("field"), field);
  t.match(details.metadata.get("request_id"), /^[\x21-\x7e]+$/, "the error has a request id");
  if (field !== "") t.match(error.details, new RegExp(`^${field} (is missing; it )?must be `));
  t.equal(backend.commands.length, 0);
}

t.test("an invalid prefix is rejected", async (t) => {
  const server = await startTestServer(t);
  const prefixes = ["", ".a", "a b", "a/b", "a\tb", "a\n", "ä", "A".repeat(51), "a\u0000", "../x", "__proto__\u0007"];
  for (const prefix of prefixes) {
    await refused(t, server, (done) => server.client.getNext(GetNextRequest.fromPartial({ prefix }), done), "prefix");
  }
  const longest = GetNextRequest.fromPartial({ prefix: "A".repeat(50) });
  await responseOf((done) => server.client.getNext(longest, done));
  const odd = GetNextRequest.fromPartial({ prefix: "__proto__" });
  await responseOf((done) => server.client.getNext(odd, done));
});

t.test("every text field of a draw has a length limit", async (t) => {
  const server = await startTestServer(t);
  const cases: readonly [keyof GetNextRequest, string, string][] = [
    ["clientId", "client_id", "x".repeat(201)],
    ["correlationId", "correlation_id", "line\nbreak"],
    ["idempotencyKey", "idempotency_key", "x".repeat(256)],
    ["idempotencyKey", "idempotency_key", "schlüssel"],
    ["generatedBy", "generated_by", "\u0007"],
    ["site", "site", "x".repeat(201)],
    ["partition", "partition", "x".repeat(201)],
    ["documentType", "document_type", "\u2028"],
    ["documentDate", "document_date", "20.11.2026"],
    ["documentDate", "document_date", "2026-02-30"],
    ["documentRef", "document_ref", "x".repeat(201)],
  ];
  for (const [name, field, value] of cases) {
    const request = { ...GetNextRequest.fromPartial({ prefix: "SG" }), [name]: value };
    await refused(t, server, (done) => server.client.getNext(request, done), field);
  }
});

t.test("count must be between 1 and 1 000 000", async (t) => {
  const server = await startTestServer(t);
  for (const count of [0, -1, 1_000_001, 2 ** 31 - 1, -(2 ** 31)]) {
    const request = GetNextBatchRequest.fromPartial({ prefix: "SG", count });
    await refused(t, server, (done) => server.client.getNextBatch(request, done), "count");
  }
});

t.test("an int64 outside 0 to 2^53-1 is rejected with the field name instead of losing precision", async (t) => {
  const server = await startTestServer(t);
  for (const newValue of [-1n, 2n ** 53n, 2n ** 63n - 1n, -(2n ** 63n)]) {
    const request = ResetCounterRequest.fromPartial({ prefix: "SG", newValue, reason: "r" });
    await refused(t, server, (done) => server.client.resetCounter(request, admin, done), "new_value");
  }
  const config = { prefix: "SG" };
  const cases: readonly [Partial<ConfigInfo>, string][] = [
    [{ initialValue: 2n ** 53n }, "config.initial_value"],
    [{ initialValue: -1n }, "config.initial_value"],
    [{ maxValue: 2n ** 60n }, "config.max_value"],
    [{ maxValue: 0n }, "config.max_value"],
    [{ step: 0n }, "config.step"],
    [{ version: 0n }, "config.version"],
    [{ version: -5n }, "config.version"],
    [{ padding: -1 }, "config.padding"],
    [{ fiscalYearStart: 13 }, "config.fiscal_year_start"],
    [{ resetRule: "hourly" }, "config.reset_rule"],
    [{ timeZone: "Mars/Olympus" }, "config.time_zone"],
    [{ scope: "planet" }, "config.scope"],
    [{ format: "x".repeat(201) }, "config.format"],
    [{ description: "a\u0000b" }, "config.description"],
    [{ prefix: "" }, "config.prefix"],
  ];
  for (const [setting, field] of cases) {
    const info = ConfigInfo.fromPartial({ ...config, ...setting });
    const request = UpdateConfigRequest.fromPartial({ config: info });
    await refused(t, server, (done) => server.client.updateConfig(request, admin, done), field);
  }
  await refused(
    t,
    server,
    (done) =>
      server.client.updateConfig(
        { config: undefined, clientId: "", correlationId: "", allowOverlap: false },
        admin,
        done,
      ),
    "config",
  );
});

t.test("a reset needs a reason and a valid scope", async (t) => {
  const server = await startTestServer(t);
  const base = ResetCounterRequest.fromPartial({ prefix: "SG", newValue: 1n, reason: "r" });
  const scope = { site: "", partition: "", documentType: "", period: "" };
  const cases: readonly [ResetCounterRequest, string][] = [
    [{ ...base, reason: "" }, "reason"],
    [{ ...base, reason: "x".repeat(501) }, "reason"],
    [{ ...base, expectedVersion: 0n }, "expected_version"],
    [{ ...base, scope: { ...scope, site: "\u0001" } }, "scope.site"],
    [{ ...base, scope: { ...scope, period: "November" } }, "scope.period"],
  ];
  for (const [request, field] of cases) {
    await refused(t, server, (done) => server.client.resetCounter(request, admin, done), field);
  }
});

t.test("an invalid status query is rejected", async (t) => {
  const server = await startTestServer(t);
  const request = GetStatusRequest.fromPartial({ prefix: "SG", consistency: "eventual" });
  await refused(t, server, (done) => server.client.getStatus(request, done), "consistency");
  await refused(t, server, (done) => server.client.getConfig({ prefix: "a b" }, done), "prefix");
  t.equal(server.backend.queries.length, 0);
});

t.test("a request id must be visible ASCII", async (t) => {
  const server = await startTestServer(t);
  const metadata = new Metadata();
  metadata.set("x-request-id", "two words");
  const request = GetNextRequest.fromPartial({ prefix: "SG" });
  await refused(t, server, (done) => server.client.getNext(request, metadata, done), "x-request-id");
});

t.test("an undecodable message is a client error, and the server keeps running", async (t) => {
  const server = await startTestServer(t);
  const bad: readonly [string, readonly number[]][] = [
    ["a length beyond the end", [0x0a, 0x7f, 0x41]],
    ["a truncated tag", [0xff, 0xff, 0xff]],
    ["an endless varint", [0x10, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]],
    ["a zero tag in the middle", [0x0a, 0x02, 0x53, 0x47, 0x00, 0x01]],
    ["text that is not UTF-8", [0x0a, 0x02, 0xc3, 0x28]],
    ["a zero tag at the end", [0x0a, 0x02, 0x53, 0x47, 0x00]],
    ["a group that ends without a start", [0x0a, 0x02, 0x53, 0x47, 0x0c]],
    ["a group that never ends", [0x0b]],
    ["an unknown wire type", [0x0f]],
  ];
  for (const [name, bytes] of bad) {
    const error = await errorOf(sendBytes(server.raw, GET_NEXT, Uint8Array.from(bytes)));
    t.equal(error.code, status.INVALID_ARGUMENT, `${name}: ${error.details}`);
    t.equal(detailsOf(error).reason, "VALIDATION_ERROR");
    t.match(error.details, /^the request message could not be decoded: /);
  }
  t.equal(server.backend.commands.length, 0);
  await responseOf((done) => server.client.getNext(GetNextRequest.fromPartial({ prefix: "SG" }), done));
});

t.test("random bytes never bypass validation or crash the server", async (t) => {
  const server = await startTestServer(t);
  const random = seeded(12_345);
  const byte = () => Math.floor(random() * 256);
  for (let round = 0; round < 300; round += 1) {
    const bytes = Uint8Array.from({ length: byte() % 40 }, byte);
    const error = await errorOf(sendBytes(server.raw, GET_NEXT, bytes));
    if (error.code !== status.INVALID_ARGUMENT) t.fail(`${Buffer.from(bytes).toString("hex")}: ${error.message}`);
  }
  t.equal(server.backend.commands.length, 0);
});

t.test("unknown fields are skipped, as protobuf requires", async (t) => {
  const server = await startTestServer(t);
  const known = GetNextRequest.encode(GetNextRequest.fromPartial({ prefix: "SG" })).finish();
  // Field 1000, length-delimited, three bytes.
  const bytes = Buffer.concat([known, Buffer.from([0xc2, 0x3e, 0x03, 1, 2, 3])]);
  await responseOf(sendBytes(server.raw, GET_NEXT, bytes));
  t.match(server.backend.commands, [{ prefix: "SG" }]);
});

t.test("an RPC that does not exist is UNIMPLEMENTED", async (t) => {
  const server = await startTestServer(t);
  for (const path of ["/sequentialid.SequentialIDService/Nothing", "/no.Such/Service", "/"]) {
    const error = await errorOf(sendBytes(server.raw, path, new Uint8Array()));
    t.equal(error.code, status.UNIMPLEMENTED, error.details);
  }
});

t.test("a request larger than 1 MiB is rejected", async (t) => {
  const server = await startTestServer(t);
  const error = await errorOf(sendBytes(server.raw, GET_NEXT, new Uint8Array(1024 * 1024 + 1)));
  t.equal(error.code, status.RESOURCE_EXHAUSTED, error.details);
  t.equal(server.backend.commands.length, 0);
});

interface RawAnswer {
  readonly httpStatus: number | undefined;
  readonly grpcStatus: string | undefined;
}

/** Sends a raw HTTP/2 request, for input that a gRPC client can't produce. */
function rawCall(server: TestServer, headers: Record<string, string>, body: Buffer): Promise<RawAnswer> {
  return new Promise((resolve, reject) => {
    const session = connect(`http://${server.address}`);
    session.once("error", reject);
    const stream = session.request({ ":method": "POST", ":path": GET_NEXT, te: "trailers", ...headers });
    let httpStatus: number | undefined;
    let grpcStatus: string | undefined;
    stream.once("error", reject);
    stream.once("response", (response) => {
      httpStatus = response[":status"];
      grpcStatus = response["grpc-status"]?.toString();
    });
    stream.once("trailers", (trailers) => {
      grpcStatus = trailers["grpc-status"]?.toString();
    });
    stream.once("close", () => {
      session.close();
      resolve({ httpStatus, grpcStatus });
    });
    stream.resume();
    stream.end(body);
  });
}

t.test("a non-gRPC request gets a response and doesn't disrupt the server", async (t) => {
  const server = await startTestServer(t);
  const grpc = { "content-type": "application/grpc" };
  // A valid gRPC frame: not compressed, 4 bytes long, with the field prefix = "SG".
  const message = Buffer.from([0, 0, 0, 0, 4, 0x0a, 0x02, 0x53, 0x47]);
  t.match(await rawCall(server, { "content-type": "application/json" }, message), { httpStatus: 415 });
  const statusOf = async (headers: Record<string, string>, body: Buffer): Promise<string | undefined> =>
    (await rawCall(server, headers, body)).grpcStatus;
  t.equal(await statusOf(grpc, Buffer.alloc(0)), String(status.UNIMPLEMENTED), "a call without a message is rejected");
  t.equal(
    await statusOf(grpc, message.subarray(0, 7)),
    String(status.UNIMPLEMENTED),
    "a truncated message is rejected",
  );
  t.equal(
    await statusOf(grpc, Buffer.concat([message, message])),
    String(status.UNIMPLEMENTED),
    "a call with two messages is rejected",
  );
  const compressed = Buffer.from([1, 0, 0, 0, 3, 1, 2, 3]);
  t.equal(
    await statusOf({ ...grpc, "grpc-encoding": "gzip" }, compressed),
    String(status.INTERNAL),
    "invalid gzip data is rejected",
  );
  t.equal(await statusOf({ ...grpc, "grpc-encoding": "zap" }, compressed), String(status.UNIMPLEMENTED));
  t.equal(await statusOf({ ...grpc, "grpc-timeout": "soon" }, message), String(status.INTERNAL));
  t.equal(await statusOf(grpc, message), String(status.OK), "a valid call still succeeds");
});
