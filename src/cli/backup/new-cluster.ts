import { InvalidArgumentError } from "commander";
import { isPeerAddress } from "../../node/config/parsers.js";
import type { RecoveryReport } from "../../node/recovery/force-new-cluster.js";
import type { SkippedSeries } from "../../node/recovery/safety-distance.js";
import type { PeerAddress } from "../../raft/transport/transport.js";
import { writeLine } from "../output/output.js";
import { writeRows } from "../output/tables.js";

/** What restoring and recovering have in common: a node becomes the only member of a new cluster. */

export function peerAddress(text: string): string {
  if (isPeerAddress(text)) return text;
  throw new InvalidArgumentError("It must be host:port, an IPv6 host in brackets, such as [::1]:7070.");
}

/** Something an operator should read, in a sentence. */
export function notice(message: string): void {
  process.stderr.write(`folio: ${message}\n`);
}

/** The new cluster, by the names that JSON answers use. */
export function clusterReport({ configuration, end, series, revoked, lastCursor }: Omit<RecoveryReport, "before">) {
  const { clusterId, members } = configuration;
  return {
    cluster_id: clusterId,
    members: members.map(({ id, kind, address }) => ({ id, kind, address })),
    index: end.index,
    term: end.term,
    ...(lastCursor === undefined ? {} : { last_event: lastCursor }),
    series: series.map(seriesReport),
    revoked_keys: revoked,
  };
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
  writeLine("Numbers that are skipped, journalled as such:");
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
Programs that read the events: those that had come further than ${lastCursor} have seen events that are lost.
They are refused (400), and read on with after=${lastCursor}.`;
}

/**
 * How the node is started, and how the others come in.
 *
 * @param at.others voters of the cluster that was left: named, so that the node notices should they be up after all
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
  const instead = others.length > 0 ? "the new members instead" : "all of them, too";
  return `
Start the node (with its HOST, PORT, GRPC_PORT and keys as before):
  NODE_ID=${nodeId} PEERS=${named} ADVERTISE_ADDRESS=${host} PEER_PORT=${port} DATA_DIR=${dataDir} folio node

It leads alone. Let others join it, each with an id of its own and an empty folder; they become voters by themselves:
  NODE_ID=... JOIN=${address} DATA_DIR=... folio node

Once they have, let PEERS of this node name ${instead}: should its folder be lost, a node that PEERS names alone
founds another cluster, which counts from the start again.`;
}
