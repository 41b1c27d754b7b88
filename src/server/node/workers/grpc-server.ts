import type { Writable } from "node:stream";
import {
  Client,
  credentials,
  type handleServerStreamingCall,
  type handleUnaryCall,
  Metadata,
  type MethodDefinition,
  Server,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceDefinition,
  type ServiceError,
  type StatusObject,
  type UntypedHandleCall,
} from "@grpc/grpc-js";
import { service as healthService } from "grpc-health-check";
import type { DrawBackend } from "../../api/backend.js";
import { addReflection } from "../../api/grpc/reflection.js";
import {
  type GrpcPortOptions,
  type GrpcServer,
  innerOptions,
  openGrpcPort,
  serverOptions,
} from "../../api/grpc/server.js";
import { olderDefinition, type PluginProtocol, sequentialIdDefinition } from "../../api/grpc/service-definitions.js";
import { createServerContext, type GrpcHandlerOptions, unary } from "../../api/grpc/unary.js";
import { drawRpcs } from "../../api/numbers/draw.js";
import { drawStream } from "../../api/numbers/draw-stream.js";

export interface WorkerGrpcOptions
  extends Omit<GrpcHandlerOptions, "limiter">,
    Omit<GrpcPortOptions, "leaves" | "ends"> {
  readonly draws: DrawBackend;
  readonly plugins: readonly PluginProtocol[];
  /** The Unix socket on which the node serves everything except draws. */
  readonly innerPath: string;
}

/** A worker's gRPC server. It serves draws with the same code as the node, and proxies all other calls. */
export function buildWorkerGrpcServer(options: WorkerGrpcOptions): GrpcServer {
  const server = new Server(serverOptions);
  const context = createServerContext({ ...options, limiter: undefined });
  const [leaving, closing] = [new AbortController(), new AbortController()];
  const proxy = new GrpcProxy(options.innerPath);
  const { getNext, getNextBatch } = drawRpcs(options.draws);
  proxy.addService(server, sequentialIdDefinition, {
    getNext: unary("getNext", getNext, context) as UntypedHandleCall,
    getNextBatch: unary("getNextBatch", getNextBatch, context) as UntypedHandleCall,
    streamNext: drawStream(
      { access: "drawer", runEach: getNext.run, leaving: leaving.signal, closing: closing.signal },
      context,
    ) as UntypedHandleCall,
  });
  const pluginServices = options.plugins.map(({ definition }) => definition);
  for (const definition of [olderDefinition, ...pluginServices, healthService]) proxy.addService(server, definition);
  addReflection(server, options.plugins);
  return openGrpcPort(server, { ...options, leaves: () => leaving.abort(), ends: () => closing.abort() });
}

const REQUEST_ID = "x-request-id";

type Call = ServerUnaryCall<Buffer, Buffer> | ServerWritableStream<Buffer, Buffer>;

const identity = (bytes: Buffer): Buffer => bytes;

/** Proxies calls to the node without decoding them. */
class GrpcProxy {
  readonly #client: Client;

  /** @param path the node's Unix socket */
  constructor(path: string) {
    this.#client = new Client(`unix:${path}`, credentials.createInsecure(), {
      "grpc.max_receive_message_length": innerOptions["grpc.max_send_message_length"],
    });
  }

  /** Adds all methods of a service. Those in `own` are served here, and the others are proxied. */
  addService(
    server: Server,
    definition: ServiceDefinition,
    own: Readonly<Record<string, UntypedHandleCall>> = {},
  ): void {
    const methods = Object.entries(definition).map(([name, method]) => {
      const handler = own[name];
      return {
        name,
        method: handler === undefined ? asBytes(method) : method,
        handler: handler ?? this.#proxy(method),
      };
    });
    server.addService(
      Object.fromEntries(methods.map(({ name, method }) => [name, method])),
      Object.fromEntries(methods.map(({ name, handler }) => [name, handler])),
    );
  }

  close(): void {
    this.#client.close();
  }

  #proxy({ path, requestStream, responseStream }: MethodDefinition<unknown, unknown>): UntypedHandleCall {
    if (requestStream) throw new Error(`${path} has a request stream, which can't be proxied`);
    return responseStream ? this.#stream(path) : this.#unary(path);
  }

  #unary(path: string): handleUnaryCall<Buffer, Buffer> {
    return (call, respond) => {
      const upstream = this.#client.makeUnaryRequest<Buffer, Buffer>(...forwarded(path, call), (error, response) => {
        if (error === null) respond(null, response);
        else respond(toStatus(error));
      });
      upstream.once("metadata", (initial) => echoRequestId(call, initial));
      call.once("cancelled", () => upstream.cancel());
    };
  }

  #stream(path: string): handleServerStreamingCall<Buffer, Buffer> {
    return (call) => {
      const upstream = this.#client.makeServerStreamRequest<Buffer, Buffer>(...forwarded(path, call));
      upstream.once("metadata", (initial) => echoRequestId(call, initial));
      upstream.once("error", (error: ServiceError) => call.emit("error", toStatus(error)));
      call.once("cancelled", () => upstream.cancel());
      // grpc-js declares its own stream type, but the object is a Node stream.
      upstream.pipe(call as unknown as Writable);
    };
  }
}

function asBytes(method: MethodDefinition<unknown, unknown>): MethodDefinition<Buffer, Buffer> {
  const codec = { requestSerialize: identity, requestDeserialize: identity, responseSerialize: identity };
  return { ...method, ...codec, responseDeserialize: identity };
}

/** The arguments that pass a call on to the node, with its bytes, its deadline and its caller's address. */
function forwarded(path: string, call: Call & { readonly request: Buffer }) {
  const metadata = call.metadata.clone();
  const peer = call.getPeer();
  metadata.add("x-forwarded-for", peer.slice(0, peer.lastIndexOf(":")));
  return [path, identity, identity, call.request, metadata, { deadline: call.getDeadline() }] as const;
}

/** The node echoes a request id that the caller sent. */
function echoRequestId(call: Call, initial: Metadata): void {
  const [requestId] = initial.get(REQUEST_ID);
  if (requestId === undefined) return;
  const named = new Metadata();
  named.set(REQUEST_ID, requestId);
  call.sendMetadata(named);
}

function toStatus({ code, details, metadata }: ServiceError): StatusObject {
  return { code, details, metadata };
}
