import { rpcFields } from "../../generated/sequentialid/sequential_id.descriptor.js";
import { exportRpc } from "./audit/export.js";
import { LIST_RECORDS_RPC } from "./audit/list-rpc.js";
import type { Backend, CheckpointSigner } from "./backend.js";
import { createDependencies } from "./endpoint/context.js";
import type { DrawStreamRpc, RpcName, RpcNamed, StreamingRpcName, StreamingRpcNamed } from "./endpoint/rpc.js";
import { ENDPOINTS } from "./endpoints.js";
import type { EventFeed } from "./events/feed.js";
import { watchRpc } from "./events/rpc.js";
import { endpointRpc } from "./grpc/endpoint-rpc.js";
import { healthMessage } from "./grpc/health-message.js";
import { requireSameFields } from "./grpc/same-fields.js";
import { DRAW_RPC_REQUESTS, drawRpcs } from "./numbers/draw.js";
import { withRetryDates } from "./numbers/retry-date.js";

/** An RPC of the .proto file without a handler is a compile error. */
export type SequenceRpcs = { readonly [Name in RpcName]: RpcNamed<Name> } & {
  readonly [Name in StreamingRpcName]: StreamingRpcNamed<Name>;
} & { readonly streamNext: DrawStreamRpc };

interface ServiceOptions extends Pick<DrawStreamRpc, "leaving" | "closing"> {
  readonly backend: Backend;
  readonly feed: EventFeed;
  readonly signer: CheckpointSigner;
  /** Folio's version. */
  readonly version: string;
}

/**
 * LIST_RECORDS_RPC (the Audit RPC) is added here because it needs the generated protobuf code, which endpoints.ts must
 * not load.
 */
const DECLARED = [...ENDPOINTS, LIST_RECORDS_RPC];

/** The RPCs of sequentialid.SequentialIDService. */
export function sequenceRpcs({ backend, feed, signer, version, leaving, closing }: ServiceOptions): SequenceRpcs {
  const dependencies = createDependencies(backend, signer);
  const declared = Object.fromEntries(
    DECLARED.flatMap((one) => (one.rpc === undefined ? [] : [[one.rpc, endpointRpc(one.rpc, one, dependencies)]])),
  ) as unknown as Pick<SequenceRpcs, NonNullable<(typeof DECLARED)[number]["rpc"]>>;
  for (const name of ["getNext", "getNextBatch"] as const)
    requireSameFields(`the request of ${name}`, rpcFields[name].request, DRAW_RPC_REQUESTS[name]);
  const draws = drawRpcs(withRetryDates(backend));
  const health: RpcNamed<"health"> = { access: "open", run: async () => healthMessage(backend.cluster(), version) };
  return {
    ...declared,
    ...draws,
    streamNext: { access: "drawer", runEach: draws.getNext.run, leaving, closing },
    exportRecords: exportRpc(backend),
    watch: watchRpc(feed),
    health,
    healthCheck: health,
  };
}
