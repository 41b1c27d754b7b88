import { Server, type UntypedHandleCall } from "@grpc/grpc-js";
import { service as healthService } from "grpc-health-check";
import type { DrawBackend } from "../../api/backend.js";
import { addReflection } from "../../api/grpc/reflection.js";
import { type GrpcPortOptions, type GrpcServer, openGrpcPort, serverOptions } from "../../api/grpc/server.js";
import { olderDefinition, type PluginProtocol, sequentialIdDefinition } from "../../api/grpc/service-definitions.js";
import { createServerContext, type GrpcHandlerOptions, unary } from "../../api/grpc/unary.js";
import { drawRpcs } from "../../api/numbers/draw.js";
import { drawStream } from "../../api/numbers/draw-stream.js";
import { GrpcProxy } from "./grpc-proxy.js";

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
