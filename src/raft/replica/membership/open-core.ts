import { RaftCore } from "../../core/raft.js";
import type { Configuration, LogIndex } from "../../core/types.js";
import { LIMITS, type ReplicaOptions, type ReplicaPorts } from "../options.js";

/** Creates a member's core from its recovered log. */
export function openCore(
  options: ReplicaOptions,
  { log, clock, randomness }: ReplicaPorts,
  start: { readonly baseConfiguration: Configuration; readonly appliedIndex: LogIndex },
): RaftCore {
  const { hardState, base, terms, sizes, configurations } = log.recovery;
  const { baseConfiguration, appliedIndex } = start;
  return new RaftCore(
    {
      id: options.nodeId,
      electionTimeoutMs: options.electionTimeoutMs,
      heartbeatMs: options.heartbeatMs,
      inFlightMax: LIMITS.appendsInFlightMax,
      appendBytesMax: LIMITS.appendBytesMax,
      appendEntriesMax: LIMITS.appendEntriesMax,
      spareDelayMs: LIMITS.spareDelayMs,
      readsMax: LIMITS.readsMax,
      seed: randomness.uint32(),
      foundingClusterId: randomness.id(),
    },
    { hardState, log: { base, baseConfiguration, terms, sizes, configurations }, commitIndex: appliedIndex },
    clock.monotonic(),
  );
}
