import { createServer, type IncomingHttpHeaders } from "node:http2";
import { PassThrough } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import t from "tap";
import { GetNextRequest, type GetNextResponse } from "../../../../src/generated/sequentialid/sequential_id.js";
import { CALLS_PER_TURN, paceCalls } from "../../../../src/server/api/grpc/call-pacing.js";
import { shortenTimeout } from "../../../../src/server/api/grpc/timeout-header.js";
import { domainBackend } from "../harness/domain-backend.js";
import { responseOf, startTestServer } from "../harness/grpc.js";

t.test("each turn starts a limited number of calls, and their wait counts towards their timeout", async (t) => {
  const started: IncomingHttpHeaders[] = [];
  const server = createServer().on("stream", (_stream, headers) => started.push(headers));
  paceCalls(server);
  for (let count = 0; count <= 2 * CALLS_PER_TURN; count++) {
    server.emit("stream", new PassThrough(), { "grpc-timeout": "1H" });
  }
  for (const expected of [CALLS_PER_TURN, 2 * CALLS_PER_TURN, 2 * CALLS_PER_TURN + 1]) {
    t.equal(started.length, expected);
    await nextTurn();
  }
  t.match(started.at(-1), { "grpc-timeout": /^3[0-5]\d{5}m$/ });
});

t.test("a shortened timeout stays valid, and a malformed or missing one stays as it is", async (t) => {
  const shortened = ["2S", "2000000u", "100m", "500H", "soon", undefined].map((timeout) => {
    const headers = { "grpc-timeout": timeout };
    shortenTimeout(headers, 500);
    return headers["grpc-timeout"];
  });
  t.same(shortened, ["1500m", "1500m", "0m", "500H", "soon", undefined]);
});

t.test("a call that is cancelled or fails while it waits never starts", async (t) => {
  let started = 0;
  const server = createServer().on("stream", () => started++);
  paceCalls(server);
  const streams = Array.from({ length: CALLS_PER_TURN + 4 }, () => new PassThrough());
  for (const stream of streams) server.emit("stream", stream, {});
  streams.at(-2)?.emit("aborted");
  streams.at(-3)?.destroy();
  streams.at(-4)?.destroy(new Error("the connection was reset"));
  await nextTurn();
  t.equal(started, CALLS_PER_TURN + 1);
});

t.test("a burst of unary draws is numbered in order", async (t) => {
  const { client } = await startTestServer(t, { backend: await domainBackend(t) });
  const request = GetNextRequest.fromPartial({ prefix: "SG" });
  const counters = Array.from({ length: 3 * CALLS_PER_TURN }, (_, index) => index + 1);
  const numbers = await Promise.all(
    counters.map(() => responseOf<GetNextResponse>((done) => client.getNext(request, done))),
  );
  t.same(
    numbers.map(({ counter }) => Number(counter)),
    counters,
  );
});
