import { promisify } from "node:util";
import { Server, ServerCredentials, type ServerDuplexStream, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { streamLoad } from "../../bench/drivers/stream-load.js";
import {
  GetNextResponse,
  SequentialIDServiceService,
  type StreamNextRequest,
  type StreamNextResponse,
} from "../../src/generated/sequentialid/sequential_id.js";

const IN_FLIGHT = 4;

type Call = ServerDuplexStream<StreamNextRequest, StreamNextResponse>;

/** Runs the load on a server that answers `messages` messages on its first stream, and then ends it with `end`. */
async function runLoad(t: Test, messages: number, end: (call: Call) => void, seconds = 60) {
  const seen = { streams: 0, answers: 0 };
  const streamNext = (call: Call) => {
    seen.streams += 1;
    let left = seen.streams === 1 ? messages : Number.POSITIVE_INFINITY;
    call.on("data", ({ draws }: StreamNextRequest) => {
      if (left === 0) end(call);
      left -= 1;
      if (left < 0) return;
      seen.answers += draws.length;
      const number = GetNextResponse.fromPartial({ counter: 1 });
      call.write({ answers: draws.map(({ requestId }) => ({ requestId, number, failure: undefined })) });
    });
    call.once("end", () => call.end());
  };
  const server = new Server();
  server.addService({ streamNext: SequentialIDServiceService.streamNext }, { streamNext });
  const port = await promisify(server.bindAsync.bind(server))("127.0.0.1:0", ServerCredentials.createInsecure());
  t.teardown(() => server.forceShutdown());
  const outcome = await streamLoad.run({ host: "127.0.0.1", port, prefix: "SG", inFlight: IN_FLIGHT, seconds });
  return { ...outcome, ...seen };
}

t.test("the gRPC stream benchmark keeps running after the server ends a stream with OK", async (t) => {
  const { failed, seconds, acknowledged, answers } = await runLoad(t, 1, (call) => call.end(), 0.3);
  t.equal(failed, 0, "OK says that the unanswered draws didn't happen");
  t.ok(seconds >= 0.29, `it ran for ${seconds} s`);
  t.equal(acknowledged, answers);
});

t.test("the gRPC stream benchmark counts unanswered requests as failed after a stream error", async (t) => {
  const outcome = await runLoad(t, 1, (call) => call.emit("error", { code: status.UNAVAILABLE }));
  t.has(outcome, { acknowledged: IN_FLIGHT, failed: IN_FLIGHT, streams: 1 });
});

t.test("the gRPC stream benchmark stops and reports failures if a stream ends with no response", async (t) => {
  t.has(await runLoad(t, 0, (call) => call.end()), { acknowledged: 0, failed: IN_FLIGHT, streams: 1 });
});
