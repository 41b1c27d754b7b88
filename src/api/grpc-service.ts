import { exportRpc } from "./audit/export-rpc.js";
import { auditRpc } from "./audit/list-rpc.js";
import type { Backend, CheckpointSigner } from "./backend.js";
import { commandRpcs } from "./custom-endpoints.js";
import { createDependencies } from "./endpoint/context.js";
import { answerOf } from "./endpoint/results.js";
import type { DrawStreamRpc, RpcName, RpcNamed, StreamingRpcName, StreamingRpcNamed } from "./endpoint/rpc.js";
import { ENDPOINTS } from "./endpoints.js";
import type { EventFeed } from "./events/feed.js";
import { watchRpc } from "./events/rpc.js";
import { endpointRpc } from "./grpc/endpoint-rpc.js";
import { healthResponseOf, statusQueryOf, statusResponseOf } from "./numbers/status-rpc.js";
import { prefixRule } from "./schema/grpc-validators.js";
import { configInfoOf } from "./sequences/definition-message.js";

/** An RPC of the .proto file without a handler does not compile. */
export type SequenceRpcs = { readonly [Name in RpcName]: RpcNamed<Name> } & {
  readonly [Name in StreamingRpcName]: StreamingRpcNamed<Name>;
} & { readonly streamNext: DrawStreamRpc };

interface Sources {
  readonly backend: Backend;
  readonly feed: EventFeed;
  readonly signer: CheckpointSigner;
  /** Of this software. */
  readonly version: string;
  /** Aborted when callers are sent elsewhere. */
  readonly leaving: AbortSignal;
  /** Aborted when the node ends. */
  readonly closing: AbortSignal;
}

/** The RPCs of sequentialid.SequentialIDService: those of the commands, and those that read. */
export function sequenceRpcs({ backend, feed, signer, version, leaving, closing }: Sources): SequenceRpcs {
  const dependencies = createDependencies(backend, signer);
  const declared = Object.fromEntries(
    ENDPOINTS.flatMap((one) => (one.rpc === undefined ? [] : [[one.rpc, endpointRpc(one.rpc, one, dependencies)]])),
  ) as unknown as Pick<SequenceRpcs, NonNullable<(typeof ENDPOINTS)[number]["rpc"]>>;
  const health: RpcNamed<"health"> = {
    access: "open",
    run: async () => healthResponseOf(backend.cluster(), version),
  };
  const commands = commandRpcs(dependencies);
  return {
    ...commands,
    streamNext: { access: "drawer", runEach: commands.getNext.run, leaving, closing },
    ...declared,
    exportRecords: exportRpc(backend),
    getStatus: {
      access: "reader",
      run: async (request) => {
        const { query, consistency } = statusQueryOf(request);
        const reading = await backend.query(query, consistency);
        return statusResponseOf(answerOf(reading.answer, "status", request.prefix), reading);
      },
    },
    audit: auditRpc(backend),
    watch: watchRpc(feed),
    health,
    healthCheck: health,
    getConfig: {
      access: "reader",
      run: async ({ prefix }) => {
        prefixRule(prefix, "prefix");
        const { answer } = await backend.query({ kind: "definition", prefix }, "linearizable");
        if (answer.kind === "absent") return { found: false, config: undefined };
        return { found: true, config: configInfoOf(answerOf(answer, "definition", prefix).definition) };
      },
    },
  };
}
