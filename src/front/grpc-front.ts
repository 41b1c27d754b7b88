import { Server, type UntypedHandleCall } from "@grpc/grpc-js";
import { service as healthService } from "grpc-health-check";
import type { CallerAccess } from "../access/api-keys.js";
import { DRAW } from "../api/commands/draw.js";
import { type GuestProtocol, olderDefinition, sequentialIdDefinition } from "../api/grpc/definition.js";
import { drawStream } from "../api/grpc/draw-stream.js";
import { type GrpcPortOptions, type GrpcServer, openGrpcPort } from "../api/grpc/grpc-port.js";
import { addReflection } from "../api/grpc/reflection.js";
import { RequestIds } from "../api/grpc/request-ids.js";
import { serverOptions } from "../api/grpc/server-options.js";
import { type UnaryEdge, unary } from "../api/grpc/unary.js";
import type { DrawBackend } from "../api/port.js";
import { RequestLog, type RequestLogOptions } from "../api/request-log.js";
import { DrawAnswers } from "../api/wire/answers.js";
import { GrpcRelay } from "./grpc-relay.js";

export interface GrpcFrontOptions
  extends Omit<UnaryEdge, "requestIds" | "requestLog" | "limiter">,
    RequestLogOptions,
    Omit<GrpcPortOptions, "begins" | "leaves" | "ends"> {
  readonly access: CallerAccess;
  readonly draws: DrawBackend;
  readonly guests: readonly GuestProtocol[];
  /** Of the socket at which the node answers all that is no draw. */
  readonly innerPath: string;
}

/** gRPC as a front process serves it: draws are read and answered here, by the very code of the node; the rest goes there. */
export function buildGrpcFront(options: GrpcFrontOptions): GrpcServer {
  const server = new Server(serverOptions);
  const requestIds = new RequestIds();
  const edge: UnaryEdge = { ...options, limiter: undefined, requestIds, requestLog: new RequestLog(options) };
  const [leaving, closing] = [new AbortController(), new AbortController()];
  const relay = new GrpcRelay(options.innerPath);
  const { getNext, getNextBatch } = DRAW.rpcs({ backend: options.draws, answers: new DrawAnswers() });
  relay.addService(server, sequentialIdDefinition, {
    getNext: unary("getNext", getNext, edge) as UntypedHandleCall,
    getNextBatch: unary("getNextBatch", getNextBatch, edge) as UntypedHandleCall,
    streamNext: drawStream(
      { access: "drawer", runEach: getNext.run, leaving: leaving.signal, closing: closing.signal },
      edge,
    ) as UntypedHandleCall,
  });
  const ofGuests = options.guests.map(({ definition }) => definition);
  for (const definition of [olderDefinition, ...ofGuests, healthService]) relay.addService(server, definition);
  addReflection(server, options.guests);
  return openGrpcPort(server, { ...options, leaves: () => leaving.abort(), ends: () => closing.abort() });
}
