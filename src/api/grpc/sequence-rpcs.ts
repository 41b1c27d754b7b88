import { commandRpcs } from "../commands.js";
import type { CommandPort } from "../edge-command.js";
import type { EventFeed } from "../event-feed.js";
import type { CheckpointSigner } from "../port.js";
import { configInfoOf } from "../wire/config-info.js";
import { prefixRule } from "../wire/field-rules.js";
import { answerOf } from "../wire/results.js";
import type { DrawStreamRpc, RpcName, RpcNamed, StreamingRpcName, StreamingRpcNamed } from "../wire/rpc.js";
import { auditRpc } from "./audit.js";
import { exportRpc } from "./export.js";
import { plainRpcs } from "./plain-rpc.js";
import { healthResponseOf, statusQueryOf, statusResponseOf } from "./readings.js";
import { watchRpc } from "./watch.js";

/** An RPC of the .proto file without a handler does not compile. */
export type SequenceRpcs = { readonly [Name in RpcName]: RpcNamed<Name> } & {
  readonly [Name in StreamingRpcName]: StreamingRpcNamed<Name>;
} & { readonly streamNext: DrawStreamRpc };

interface Sources {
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
export function sequenceRpcs(port: CommandPort, { feed, signer, version, leaving, closing }: Sources): SequenceRpcs {
  const { backend } = port;
  const health: RpcNamed<"health"> = {
    access: "open",
    run: async () => healthResponseOf(backend.cluster(), version),
  };
  const commands = commandRpcs(port);
  return {
    ...commands,
    streamNext: { access: "drawer", runEach: commands.getNext.run, leaving, closing },
    ...plainRpcs({ ...port, signer }),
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
