import { once } from "node:events";
import { type ClientDuplexStream, Metadata, type ServiceError, status } from "@grpc/grpc-js";
import t from "tap";
import {
  type StreamedAnswer,
  StreamNextRequest,
  type StreamNextResponse,
} from "../../../../src/generated/sequentialid/sequential_id.js";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import type { Command } from "../../../../src/sequence/command.js";
import type { CommandResult } from "../../../../src/sequence/result.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { RateLimiter } from "../../../../src/server/api/auth/rate-limit.js";
import { until as untilPolled } from "../../../cluster/harness/wait.js";
import { detailsOf, startTestServer, type TestServer } from "../harness/grpc.js";
import { drawn } from "../harness/scripted-backend.js";

type Stream = ClientDuplexStream<StreamNextRequest, StreamNextResponse>;

const drawOf = (requestId: string, prefix = "SG", more: object = {}) => ({ requestId, request: { prefix }, ...more });

function send(stream: Stream, ...draws: ReturnType<typeof drawOf>[]): void {
  stream.write(StreamNextRequest.fromPartial({ draws }));
}

/** Collects a stream's responses and its final status. */
function outcomeOf(stream: Stream) {
  const answers: StreamedAnswer[] = [];
  stream.on("data", (message: StreamNextResponse) => answers.push(...message.answers));
  return new Promise<{ answers: StreamedAnswer[]; code: status; reason: string }>((resolve) => {
    stream.once("error", () => undefined);
    stream.once("status", (ended: { readonly code: status; readonly metadata: Metadata }) => {
      resolve({ answers, code: ended.code, reason: ended.code === status.OK ? "" : detailsOf(ended).reason });
    });
  });
}

async function answersOf({ client }: TestServer, draws: ReturnType<typeof drawOf>[]) {
  const stream = client.streamNext();
  const outcome = outcomeOf(stream);
  send(stream, ...draws);
  stream.end();
  return outcome;
}

/** Makes the backend hold every draw. @returns a growing list of functions, each of which completes one draw */
function holdDraws(server: TestServer) {
  const answer: (() => void)[] = [];
  server.backend.result = () => new Promise<CommandResult>((resolve) => answer.push(() => resolve(drawn)));
  return answer;
}

const until = (holds: () => boolean) => untilPolled(holds, { pollMs: 0 });

t.test("each streamed draw gets a GetNext response tagged with its request id", async (t) => {
  const server = await startTestServer(t);
  const { answers, code } = await answersOf(server, [drawOf("a"), drawOf("b", "SG", { timeoutMs: 5000n })]);
  t.equal(code, status.OK);
  t.match(answers, [
    { requestId: "a", number: { fullNumber: "SG000001", counter: 1n, messageId: "17-0" }, failure: undefined },
    { requestId: "b", number: { fullNumber: "SG000001" } },
  ]);
  t.match(server.backend.commands, [{ provenance: { requestId: "a" } }, { provenance: { requestId: "b" } }]);
  const [unlimited, limited] = server.backend.proposeOptions;
  t.equal(unlimited?.deadlineMs, undefined);
  t.ok(
    (limited?.deadlineMs ?? 0) > 3000 && (limited?.deadlineMs ?? 0) < 5000,
    "the timeout leaves time to send the response",
  );
});

t.test("a draw with a short timeout has longer to complete than to be sent", async (t) => {
  const server = await startTestServer(t);
  await answersOf(server, [drawOf("a", "SG", { timeoutMs: 1000n }), drawOf("b", "SG", { timeoutMs: 5000n })]);
  t.match(server.backend.proposeOptions, [
    { deadlineMs: 500, graceMs: 275 },
    { deadlineMs: 4275, graceMs: 0 },
  ]);
});

t.test("a pending draw doesn't block other draws", async (t) => {
  const server = await startTestServer(t);
  let answerSlow: (result: CommandResult) => void = () => undefined;
  const slow = new Promise<CommandResult>((resolve) => {
    answerSlow = resolve;
  });
  server.backend.result = (command: Command) => ("prefix" in command && command.prefix === "SLOW" ? slow : drawnNow());
  const stream = server.client.streamNext();
  send(stream, drawOf("slow", "SLOW"), drawOf("fast"));
  const [first] = (await once(stream, "data")) as [StreamNextResponse];
  t.match(first.answers, [{ requestId: "fast" }]);
  const rest = outcomeOf(stream);
  stream.end();
  answerSlow(drawn);
  t.match(await rest, { code: status.OK, answers: [{ requestId: "slow", number: { counter: 1n } }] });
});

async function drawnNow(): Promise<CommandResult> {
  return drawn;
}

t.test("an invalid draw fails without affecting the others", async (t) => {
  const server = await startTestServer(t);
  server.backend.result = async (command) => {
    if ("prefix" in command && command.prefix === "LATE") throw new OperatingFailure("NOT_EXECUTED", "no leader", 2000);
    return drawn;
  };
  const { answers, code } = await answersOf(server, [
    drawOf("good"),
    drawOf("prefix", "."),
    drawOf("two words"),
    drawOf("negative", "SG", { timeoutMs: -1n }),
    { requestId: "empty" } as ReturnType<typeof drawOf>,
    drawOf("late", "LATE"),
  ]);
  t.equal(code, status.OK);
  const byRequestId = new Map(answers.map(({ requestId, number, failure }) => [requestId, failure ?? number]));
  t.equal(byRequestId.size, 6);
  t.match(byRequestId.get("good"), { counter: 1n });
  const invalid = { status: status.INVALID_ARGUMENT, code: "VALIDATION_ERROR" };
  t.match(byRequestId.get("prefix"), { ...invalid, field: "prefix" });
  t.match(byRequestId.get("two words"), { ...invalid, field: "request_id" });
  t.match(byRequestId.get("negative"), { ...invalid, field: "timeout_ms" });
  t.match(byRequestId.get("empty"), { ...invalid, field: "request" });
  t.match(byRequestId.get("late"), { status: status.UNAVAILABLE, code: "NOT_EXECUTED", retryAfterSeconds: 2 });
});

t.test(
  "on shutdown, a node finishes the streamed draws it has already received and stops reading new ones",
  async (t) => {
    const server = await startTestServer(t);
    const waiting = holdDraws(server);
    const stream = server.client.streamNext();
    const outcome = outcomeOf(stream);
    send(stream, drawOf("taken"));
    await until(() => waiting.length === 1);
    const drained = server.server.drain();
    send(stream, drawOf("late"));
    waiting[0]?.();
    t.match(await outcome, { code: status.UNAVAILABLE, reason: "NOT_EXECUTED", answers: [{ requestId: "taken" }] });
    await drained;
    t.equal(server.backend.commands.length, 1);
  },
);

t.test("a draining node finishes the streamed draws it has already received and ends the stream cleanly", async (t) => {
  const server = await startTestServer(t);
  const waiting = holdDraws(server);
  const stream = server.client.streamNext();
  const outcome = outcomeOf(stream);
  send(stream, drawOf("taken"));
  await until(() => waiting.length === 1);
  server.server.disconnectClients();
  send(stream, drawOf("late"));
  waiting[0]?.();
  t.match(await outcome, { code: status.OK, answers: [{ requestId: "taken" }] });
  t.equal(server.backend.commands.length, 1);
});

t.test("a stream limits the number of in-flight draws", async (t) => {
  const server = await startTestServer(t);
  const waiting = holdDraws(server);
  const stream = server.client.streamNext();
  const outcome = outcomeOf(stream);
  for (let message = 0; message < 30; message++) {
    send(stream, ...Array.from({ length: 1000 }, (_, place) => drawOf(`${message}-${place}`)));
  }
  stream.end();
  // The limit is 4096 draws, which the fifth message of 1000 exceeds.
  await until(() => waiting.length >= 4096);
  await new Promise((resolve) => setTimeout(resolve, 50));
  t.equal(waiting.length, 5000, "reading stops after the message that reaches the limit");
  server.backend.result = drawnNow;
  for (const answer of waiting) answer();
  const { answers, code } = await outcome;
  t.equal(code, status.OK);
  t.equal(new Set(answers.map(({ requestId }) => requestId)).size, 30_000);
});

t.test("StreamNext requires a key like GetNext, and each draw counts against the rate limit", async (t) => {
  const access = new ApiKeys({ clients: ["client-key"], admins: [] });
  const limiter = new RateLimiter({ limit: 2, windowMs: 60_000, now: () => 0 });
  const server = await startTestServer(t, { access, limiter });
  t.match(await answersOf(server, [drawOf("a")]), { code: status.UNAUTHENTICATED, answers: [] });
  const metadata = new Metadata();
  metadata.set("x-api-key", "client-key");
  const stream = server.client.streamNext(metadata);
  const outcome = outcomeOf(stream);
  send(stream, drawOf("a"), drawOf("b"), drawOf("c"));
  stream.end();
  const { answers } = await outcome;
  const codes = new Map(answers.map(({ requestId, failure }) => [requestId, failure?.code]));
  t.same([codes.get("a"), codes.get("b"), codes.get("c")], [undefined, undefined, "RATE_LIMIT_EXCEEDED"]);
});

t.test("a malformed or oversized message ends the stream", async (t) => {
  const server = await startTestServer(t);
  const many = Array.from({ length: 1001 }, (_, place) => drawOf(String(place)));
  t.match(await answersOf(server, many), { code: status.INVALID_ARGUMENT, answers: [] });
  // The draw's request starts with a zero tag, followed by the field prefix = "SG". A lenient decoder would stop at the
  // zero tag, and read the rest as a field of the enclosing message.
  const hidden = Buffer.from([0x0a, 0x07, 0x12, 0x05, 0x00, 0x0a, 0x02, 0x53, 0x47]);
  const same = (bytes: Buffer): Buffer => bytes;
  const stream = server.raw.makeBidiStreamRequest("/sequentialid.SequentialIDService/StreamNext", same, same);
  stream.resume();
  stream.write(hidden);
  const code = await new Promise((resolve) => stream.once("error", (error: ServiceError) => resolve(error.code)));
  t.equal(code, status.INVALID_ARGUMENT);
  t.equal(server.backend.commands.length, 0);
});

t.test("when too many streams are open, the oldest idle stream is closed with status OK", async (t) => {
  const warnings = t.capture(process, "emitWarning");
  const server = await startTestServer(t, { connectionsMax: 40 });
  const open = async () => {
    const stream = server.client.streamNext();
    const outcome = outcomeOf(stream);
    send(stream, drawOf("first", "bad prefix"));
    await once(stream, "data");
    return { stream, outcome };
  };
  const [busy, idle] = [await open(), await open()];
  const respond = holdDraws(server);
  send(busy.stream, drawOf("held"));
  const others: (typeof idle)[] = [];
  // The stream limit is half of `connectionsMax`, so the last of these 21 streams exceeds it.
  while (others.length < 19) others.push(await open());
  t.match(await idle.outcome, { code: status.OK });
  respond[0]?.();
  for (const { stream, outcome } of [busy, ...others]) {
    send(stream, drawOf("last", "bad prefix"));
    stream.end();
    t.ok((await outcome).answers.some(({ requestId }) => requestId === "last"));
  }
  t.same(warnings(), [], "many streams cause no warning about listeners");
});
