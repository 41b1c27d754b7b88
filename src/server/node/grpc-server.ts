import { Server, type ServiceDefinition, type UntypedServiceImplementation } from "@grpc/grpc-js";
import type { Backend, CheckpointSigner } from "../api/backend.js";
import { createDependencies } from "../api/endpoint/context.js";
import { EventFeed } from "../api/events/feed.js";
import { ServingStatus } from "../api/grpc/health.js";
import { addReflection } from "../api/grpc/reflection.js";
import {
  type GrpcPortOptions,
  type GrpcServer,
  innerOptions,
  openGrpcPort,
  serverOptions,
} from "../api/grpc/server.js";
import {
  type AnyRpc,
  olderDefinition,
  type PluginService,
  sequentialIdDefinition,
} from "../api/grpc/service-definitions.js";
import { streaming } from "../api/grpc/streaming.js";
import { createServerContext, type GrpcHandlerOptions, type ServerContext, unary } from "../api/grpc/unary.js";
import { sequenceRpcs } from "../api/grpc-service.js";
import { drawStream } from "../api/numbers/draw-stream.js";
import { olderRpcs } from "../legacy/counter-rpcs.js";

export interface GrpcServerOptions extends GrpcHandlerOptions, Omit<GrpcPortOptions, "leaves" | "ends"> {
  readonly backend: Backend;
  readonly plugins: readonly PluginService[];
  readonly signer: CheckpointSigner;
  /** Folio's version, for the details of Health. */
  readonly version: string;
  /** Calls arrive through this node's worker processes, many on one connection. */
  readonly isBehindWorkers?: boolean;
}

/**
 * Serves SequentialIDService under its current and its legacy protobuf package (sequentialid and sequential_id), the
 * plugins' services, grpc.health.v1.Health and server reflection.
 */
export function buildGrpcServer(options: GrpcServerOptions): GrpcServer {
  const { backend } = options;
  const server = new Server(options.isBehindWorkers === true ? innerOptions : serverOptions);
  const serving = new ServingStatus(() => backend.cluster().ready);
  const context = createServerContext(options);
  const feed = new EventFeed(backend);
  // A shutdown has two steps: `leaving` asks clients to move to other nodes, and `closing` ends the remaining streams.
  const [leaving, closing] = [new AbortController(), new AbortController()];
  for (const [definition, rpcs] of services({ ...options, feed, leaving: leaving.signal }, closing.signal)) {
    server.addService(definition, toHandlers(Object.entries(rpcs), context));
  }
  serving.addToServer(server);
  addReflection(server, options.plugins);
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

type Service = readonly [definition: ServiceDefinition, rpcs: Readonly<Record<string, AnyRpc>>];

/** The services that Folio and its plugins implement. Health and reflection come from libraries, and need no key. */
export function services(
  options: Pick<GrpcServerOptions, "backend" | "plugins" | "signer" | "version"> & {
    readonly feed: EventFeed;
    readonly leaving: AbortSignal;
  },
  closing: AbortSignal,
): readonly Service[] {
  const { backend, signer, version } = options;
  return [
    [sequentialIdDefinition, { ...sequenceRpcs({ ...options, closing }) }],
    [olderDefinition, { ...olderRpcs(createDependencies(backend, signer), version) }],
    ...options.plugins.map(({ definition, rpcs }): Service => [definition, rpcs(closing)]),
  ];
}

/** @throws Error for an RPC without a role, which would be open to any caller */
export function toHandlers(
  rpcs: readonly (readonly [name: string, rpc: AnyRpc])[],
  context: ServerContext,
): UntypedServiceImplementation {
  return Object.fromEntries(rpcs.map(([name, rpc]) => [name, toHandler(name, rpc, context)]));
}

function toHandler(name: string, rpc: AnyRpc, context: ServerContext) {
  if (rpc.access === undefined) throw new Error(`${name} has no access rule`);
  if ("run" in rpc) return unary(name, rpc, context);
  return "stream" in rpc ? streaming(name, rpc, context) : drawStream(rpc, context);
}
