import { Server, ServerCredentials, type ServerDuplexStream, type UntypedHandleCall } from "@grpc/grpc-js";
import fastify from "fastify";
import { Type } from "typebox";
import {
  type GetNextRequest,
  GetNextResponse,
  SequentialIDServiceService,
  type StreamNextRequest,
  type StreamNextResponse,
} from "../../src/generated/sequentialid/sequential_id.js";

/**
 * Measures the frameworks alone: the same request and response shape, with no sequence behind them. `node
 * dist/bench/load/echo.js rest|grpc|stream` listens on loopback and prints its port.
 */
const host = "127.0.0.1";

function answerTo(prefix: string): { full_number: string; prefix: string; counter: number; message_id: string } {
  return { full_number: `${prefix}000001`, prefix, counter: 1, message_id: "1-0" };
}

async function listenRest(): Promise<number> {
  const app = fastify({ logger: false });
  const body = Type.Object({
    prefix: Type.String(),
    client_id: Type.String(),
    document_ref: Type.Optional(Type.String()),
  });
  const response = Type.Object({
    full_number: Type.String(),
    prefix: Type.String(),
    counter: Type.Integer(),
    period: Type.String(),
    generated_at: Type.String(),
    message_id: Type.String(),
  });
  app.post<{ Body: { prefix: string } }>("/api/v1/next", { schema: { body, response: { 200: response } } }, (request) =>
    Promise.resolve({ ...answerTo(request.body.prefix), period: "", generated_at: new Date().toISOString() }),
  );
  return Number(new URL(await app.listen({ host, port: 0 })).port);
}

function grpcAnswerTo(prefix: string): GetNextResponse {
  const { full_number: fullNumber, message_id: messageId } = answerTo(prefix);
  return GetNextResponse.fromPartial({ fullNumber, prefix, counter: 1n, messageId });
}

function listenGrpc(): Promise<number> {
  const server = new Server();
  const getNext: UntypedHandleCall = (
    call: { request: GetNextRequest },
    reply: (error: null, answer: GetNextResponse) => void,
  ) => {
    reply(null, grpcAnswerTo(call.request.prefix));
  };
  const streamNext: UntypedHandleCall = (call: ServerDuplexStream<StreamNextRequest, StreamNextResponse>) => {
    call.on("data", ({ draws }: StreamNextRequest) => {
      const answers = draws.map(({ requestId, request }) => ({
        requestId,
        number: grpcAnswerTo(request?.prefix ?? ""),
        failure: undefined,
      }));
      call.write({ answers });
    });
    call.once("end", () => call.end());
  };
  const { getNext: nextRpc, streamNext: streamRpc } = SequentialIDServiceService;
  server.addService({ getNext: nextRpc, streamNext: streamRpc }, { getNext, streamNext });
  return new Promise((resolve, reject) => {
    server.bindAsync(`${host}:0`, ServerCredentials.createInsecure(), (error, port) =>
      error === null ? resolve(port) : reject(error),
    );
  });
}

const port = await (process.argv[2] === "rest" ? listenRest() : listenGrpc());
process.stdout.write(`${port}\n`);
