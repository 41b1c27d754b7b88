import { EventEmitter } from "node:events";
import { type Client, Metadata } from "@grpc/grpc-js";
import t from "tap";
import { NodeDraws } from "../../src/client/grpc/draw-stream.js";
import {
  GetNextRequest,
  GetNextResponse,
  type StreamNextRequest,
  type StreamNextResponse,
} from "../../src/generated/sequentialid/sequential_id.js";

/** A stream whose other end is the test. */
class FakeStream extends EventEmitter {
  readonly sent: string[] = [];
  isFull = false;

  write({ draws }: StreamNextRequest): boolean {
    this.sent.push(...draws.map(({ requestId }) => requestId));
    return !this.isFull;
  }

  answer(requestId: string, fullNumber: string): void {
    const number = GetNextResponse.create({ fullNumber });
    const response: StreamNextResponse = { answers: [{ requestId, number, failure: undefined }] };
    this.emit("data", response);
  }

  end(): void {}
  cancel(): void {}
}

/** So many are under way that the next ones share a stream. */
function busyNode() {
  const stream = new FakeStream();
  const channel = { makeBidiStreamRequest: () => stream } as unknown as Client;
  const node = new NodeDraws("node", channel, () => new Metadata());
  const never = new Promise<GetNextResponse>(() => undefined);
  const request = GetNextRequest.create({ prefix: "SG" });
  for (let call = 0; call < 8; call++) void node.draw({ request, requestId: "", timeoutMs: 1 }, () => never);
  const alone = async () => GetNextResponse.create({ fullNumber: "by a unary call" });
  const draw = (requestId: string, timeoutMs: number) => node.draw({ request, requestId, timeoutMs }, alone);
  return { stream, draw };
}

t.test("a late response never reaches another draw, whatever request ids callers use", async (t) => {
  const { stream, draw } = busyNode();
  const other = draw("other", 10_000);
  await t.rejects(draw("same", 5), { code: "OUTCOME_UNKNOWN" });
  const next = draw("same", 10_000);
  stream.answer("same", "SG000001");
  t.match(await next, { fullNumber: "by a unary call" });
  stream.answer("other", "SG000002");
  t.match(await other, { fullNumber: "SG000002" });
  t.same(stream.sent, ["other", "same"]);
});

t.test("a lone caller uses a stream after 64 calls in a row, until it pauses or its client is closed", async (t) => {
  let now = 0;
  t.capture(performance, "now", () => now);
  const stream = new FakeStream();
  const node = new NodeDraws(
    "node",
    { makeBidiStreamRequest: () => stream } as unknown as Client,
    () => new Metadata(),
  );
  const attempt = { request: GetNextRequest.create(), requestId: "id", timeoutMs: 10_000 };
  const ways = async (count: number) => {
    let taken = "";
    while (taken.length < count) {
      const drawn = node.draw(attempt, async () => GetNextResponse.create({ fullNumber: "c" }));
      stream.answer("id", "s");
      taken += (await drawn).fullNumber;
    }
    return taken;
  };
  t.match(await ways(66), /^c{64}ss$/);
  now += 101;
  t.match(await ways(65), /^c{64}s$/);
  node.close();
  t.equal(await ways(1), "c");
  stream.emit("end");
});

t.test("a draw can wait indefinitely", async (t) => {
  const { stream, draw } = busyNode();
  const patient = draw("patient", Number.POSITIVE_INFINITY);
  await new Promise((resolve) => setImmediate(resolve));
  stream.answer("patient", "SG000001");
  t.match(await patient, { fullNumber: "SG000001" });
});

t.test("a draw that times out before it is sent is never sent", async (t) => {
  const { stream, draw } = busyNode();
  stream.isFull = true;
  const first = draw("first", 10_000);
  await new Promise((resolve) => setImmediate(resolve));
  await t.rejects(draw("second", 5), { code: "NOT_EXECUTED" });
  stream.isFull = false;
  stream.emit("drain");
  stream.answer("first", "SG000001");
  await first;
  t.same(stream.sent, ["first"]);
});
