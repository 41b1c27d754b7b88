import { Server, type ServiceDefinition, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { EventFeed } from "../event-feed.js";
import type { Backend, CheckpointSigner } from "../port.js";
import { RequestLog, type RequestLogOptions } from "../request-log.js";
import { DrawAnswers } from "../wire/answers.js";
import type { DrawStreamRpc, Rpc, StreamingRpc } from "../wire/rpc.js";
import { type GuestProtocol, olderDefinition, sequentialIdDefinition } from "./definition.js";
import { drawStream } from "./draw-stream.js";
import { type GrpcPortOptions, type GrpcServer, openGrpcPort } from "./grpc-port.js";
import { olderRpcs } from "./older-rpcs.js";
import { addReflection } from "./reflection.js";
import { RequestIds } from "./request-ids.js";
import { sequenceRpcs } from "./sequence-rpcs.js";
import { innerOptions, serverOptions } from "./server-options.js";
import { ServingStatus } from "./serving-status.js";
import { streaming } from "./streaming.js";
import { type UnaryEdge, unary } from "./unary.js";

export interface GrpcServerOptions
  extends Omit<UnaryEdge, "requestIds" | "requestLog">,
    RequestLogOptions,
    Omit<GrpcPortOptions, "leaves" | "ends"> {
  readonly backend: Backend;
  readonly guests: readonly GuestService[];
  readonly signer: CheckpointSigner;
  /** Of this software, for Health's details. */
  readonly version: string;
  /** Callers come by way of this node's front processes, many on one connection. */
  readonly isBehindFronts?: boolean;
}

/** SequentialIDService in both packages, those of guests, grpc.health.v1.Health and server reflection. */
export function buildGrpcServer(options: GrpcServerOptions): GrpcServer {
  const { backend } = options;
  const server = new Server(options.isBehindFronts === true ? innerOptions : serverOptions);
  const serving = new ServingStatus(() => backend.cluster().ready);
  const edge: UnaryEdge = { ...options, requestIds: new RequestIds(), requestLog: new RequestLog(options) };
  const feed = new EventFeed(backend);
  const [leaving, closing] = [new AbortController(), new AbortController()];
  for (const [definition, rpcs] of services({ ...options, feed, leaving: leaving.signal }, closing.signal)) {
    server.addService(definition, handlersOf(Object.entries(rpcs), edge));
  }
  serving.addToServer(server);
  addReflection(server, options.guests);
  return openGrpcPort(server, {
    ...options,
    leaves: () => leaving.abort(),
    ends: () => {
      serving.stop();
      feed.stop();
      closing.abort();
    },
  });
}

export interface GuestService extends GuestProtocol {
  /** @param closing aborted when the node stops */
  readonly rpcs: (closing: AbortSignal) => Readonly<Record<string, AnyRpc>>;
}

type AnyRpc = Rpc<unknown, unknown> | StreamingRpc<unknown, unknown> | DrawStreamRpc;
type Service = readonly [definition: ServiceDefinition, rpcs: Readonly<Record<string, AnyRpc>>];

/** Folio's own services. Health and reflection, which libraries add, need no key. */
export function services(
  options: Pick<GrpcServerOptions, "backend" | "guests" | "signer" | "version"> & {
    readonly feed: EventFeed;
    readonly leaving: AbortSignal;
  },
  closing: AbortSignal,
): readonly Service[] {
  const { backend, version } = options;
  return [
    [sequentialIdDefinition, { ...sequenceRpcs({ backend, answers: new DrawAnswers() }, { ...options, closing }) }],
    [olderDefinition, { ...olderRpcs(backend, version) }],
    ...options.guests.map(({ definition, rpcs }): Service => [definition, rpcs(closing)]),
  ];
}

/** @throws Error for an RPC that got past the compiler without a role: it would be open to any caller */
export function handlersOf(
  rpcs: readonly (readonly [name: string, rpc: AnyRpc])[],
  edge: UnaryEdge,
): UntypedServiceImplementation {
  return Object.fromEntries(rpcs.map(([name, rpc]) => [name, handlerOf(name, rpc, edge)]));
}

function handlerOf(name: string, rpc: AnyRpc, edge: UnaryEdge) {
  if (rpc.access === undefined) throw new Error(`${name} does not say who may call it`);
  if ("run" in rpc) return unary(name, rpc, edge);
  return "stream" in rpc ? streaming(name, rpc, edge) : drawStream(rpc, edge);
}
