import { InvalidArgumentError } from "commander";
import { isPeerAddress, plainText } from "../../node/config/parsers.js";
import type { RecoveryReport } from "../../node/recovery/force-new-cluster.js";
import type { SkippedSeries } from "../../node/recovery/safety-distance.js";
import type { PeerAddress } from "../../raft/transport/transport.js";
import { writeLine } from "../output/output.js";
import { writeRows } from "../output/tables.js";

/** Output shared by `folio restore` and `folio recover`, which both make a node the only member of a new cluster. */

export function peerAddress(text: string): string {
  if (isPeerAddress(text)) return text;
  throw new InvalidArgumentError("Expected host:port. Put an IPv6 host in brackets, such as [::1]:7070.");
}

/** Writes a warning or hint for the operator to stderr. */
export function notice(message: string): void {
  process.stderr.write(`folio: ${message}\n`);
}

/** Describes the new cluster with the API's field names. */
export function clusterReport({
  configuration,
  end,
  series,
  firstUseDistance,
  revoked,
  lastCursor,
}: Omit<RecoveryReport, "before">) {
  const { clusterId, members } = configuration;
  return {
    cluster_id: clusterId,
    members: members.map(({ id, kind, address }) => ({ id, kind, address })),
    index: end.index,
    term: end.term,
    ...(lastCursor === undefined ? {} : { last_event: lastCursor }),
    series: series.map(seriesReport),
    revoked_keys: revoked,
    ...(firstUseDistance !== undefined && { reminder: skippingReminder(firstUseDistance) }),
  };
}

function skippingReminder(distance: number): string {
  return (
    `New sequences, sites and periods skip ${distance > 0 ? distance : "the lost"} numbers at their first draw, because the lost data may have used them. ` +
    "Import each application's list of numbers, starting a day before the restored time, and run `folio reconcile`. " +
    "Then run `folio end-skipping --reason TEXT`, or next year starts with a gap. A series that is missing from those lists can then repeat numbers."
  );
}

/** HOLD_LEVEL keeps the data readable for the previous version, as it does for a node. */
export function holdsLevel(): boolean {
  return plainText(process.env["HOLD_LEVEL"] ?? "") === "true";
}

function seriesReport({ prefix, period, scopeKey, isKnown, outcome }: SkippedSeries) {
  const shared = { prefix, period, scope_key: scopeKey, known: isKnown, outcome: outcome.kind };
  switch (outcome.kind) {
    case "skipped": {
      const { first, last } = outcome.range;
      return { ...shared, slots: outcome.slots, first_counter: first, last_counter: last, is_last: outcome.isLast };
    }
    case "refused":
      return { ...shared, code: outcome.code, detail: outcome.detail };
    case "exhausted":
    case "unreachable":
      return shared;
  }
}

export function writeSeries(report: ReturnType<typeof clusterReport>): void {
  if (report.series.length === 0) return;
  writeLine("Skipped numbers (also recorded in the audit trail):");
  writeRows(report.series, [
    ["SEQUENCE", "prefix"],
    ["PERIOD", "period"],
    ["SCOPE", "scope_key"],
    ["OUTCOME", "outcome"],
    ["FIRST", "first_counter"],
    ["LAST", "last_counter"],
    ["DETAIL", "detail"],
  ]);
}

/** Programs that follow events need to know where to resume. */
export function eventsNotice({ lastCursor }: Pick<RecoveryReport, "lastCursor">): string {
  if (lastCursor === undefined) return "";
  return `
Events after ${lastCursor} are lost. Consumers that read past that point get a 400 and must resume with after=${lastCursor}.`;
}

/**
 * Explains how to start the node and add others.
 * @param at.others the old cluster's voters; PEERS lists them so that the node notices if they are still running
 */
export function nextSteps(at: {
  readonly nodeId: number;
  readonly dataDir: string;
  readonly address: string;
  readonly others?: readonly PeerAddress[];
}): string {
  const { nodeId, dataDir, address, others = [] } = at;
  const port = address.slice(address.lastIndexOf(":") + 1);
  const host = address.slice(0, address.lastIndexOf(":"));
  const peers = [{ id: nodeId, address }, ...others].sort((a, b) => a.id - b.id);
  const named = peers.map((peer) => `${peer.id}=${peer.address}`).join(",");
  const instead = others.length > 0 ? "the new members instead of the old" : "all of them";
  return `
Start the node (with the same HOST, PORT, GRPC_PORT and keys as before):
  NODE_ID=${nodeId} PEERS=${named} ADVERTISE_ADDRESS=${host} PEER_PORT=${port} DATA_DIR=${dataDir} folio node

It starts as a single-node cluster. Add more nodes, each with its own id and an empty folder. They become voters automatically:
  NODE_ID=... JOIN=${address} DATA_DIR=... folio node

Once they have joined, list ${instead} in this node's PEERS. If PEERS lists only
this node and its data is lost, it creates a new cluster that starts counting from 1 again.`;
}
