// Metrics that are read from their source at each scrape, which keeps them off the hot path.

import { Counter, Gauge, type Registry } from "prom-client";
import type { TransportStats } from "../../../../raft/host.js";
import type { SecurityWarning } from "../../../api/backend.js";

/** The warnings that mean unprotected access over the network. */
const WATCHED: readonly SecurityWarning["about"][] = ["draws", "peers"];

const PEER_COUNTERS = [
  { name: "raft_peer_frames_sent_total", help: "Frames sent to peers.", of: "framesSent" },
  { name: "raft_peer_frames_received_total", help: "Frames received from peers.", of: "framesReceived" },
  {
    name: "raft_peer_frames_dropped_total",
    help: "Frames dropped because the peer was disconnected or its buffer was full.",
    of: "framesDropped",
  },
  { name: "raft_peer_sent_bytes_total", help: "Bytes sent to peers.", of: "bytesSent" },
  { name: "raft_peer_received_bytes_total", help: "Bytes received from peers.", of: "bytesReceived" },
  { name: "raft_peer_streams_opened_total", help: "Streams opened to and from peers.", of: "streamsOpened" },
] as const;

export function registerTransportCounters(registry: Registry, stats: () => TransportStats): void {
  for (const { name, help, of } of PEER_COUNTERS) registerCounter(registry, name, help, () => stats()[of]);
  registerGauge(registry, "raft_peers_connected", "Currently connected peers.", () => stats().peersConnected);
}

/** Counts of dropped and queued log lines. */
export interface LineCounts {
  readonly dropped: number;
  readonly waiting: number;
}

export function registerLogMetrics(registry: Registry, counts: LineCounts): void {
  const droppedHelp = "Log lines dropped because stdout could not keep up.";
  registerCounter(registry, "log_lines_dropped_total", droppedHelp, () => counts.dropped);
  registerGauge(registry, "log_lines_waiting", "Log lines waiting to be written to stdout.", () => counts.waiting);
}

export function registerKeyGauges(
  registry: Registry,
  usage: () => { readonly count: number; readonly max: number },
): void {
  const countHelp = "Idempotency keys stored in the cluster. A client's idempotency lane counts as one key.";
  registerGauge(registry, "idempotency_keys", countHelp, () => usage().count);
  const maxHelp = "Maximum number of stored idempotency keys. At the limit, requests with a new key are rejected.";
  registerGauge(registry, "idempotency_keys_max", maxHelp, () => usage().max);
}

/** The expiry of the certificate for peers or for callers. */
export interface CertificateExpiry {
  readonly to: "peers" | "callers";
  /** ms since the epoch. */
  readonly expiresAt: number;
}

export function registerCertificateGauge(registry: Registry, certificates: () => readonly CertificateExpiry[]): void {
  const gauge = new Gauge({
    name: "tls_certificate_expiry_timestamp_seconds",
    help: "Expiry of this node's peer or client-facing certificate chain, in seconds since the epoch.",
    labelNames: ["to"],
    registers: [registry],
    collect: () => {
      for (const { to, expiresAt } of certificates()) gauge.set({ to }, expiresAt / 1000);
    },
  });
}

export function registerSafetyGauge(registry: Registry, notes: () => readonly SecurityWarning[]): void {
  const gauge = new Gauge({
    name: "unprotected_access",
    help: "1 if remote hosts can draw numbers without a secret key (draws) or connect as a node without a certificate (peers).",
    labelNames: ["to"],
    registers: [registry],
    collect: () => {
      const exposed = new Set(notes().flatMap(({ about, isExposed }) => (isExposed ? [about] : [])));
      // An administrator can draw too.
      if (exposed.has("administration")) exposed.add("draws");
      for (const to of WATCHED) gauge.set({ to }, exposed.has(to) ? 1 : 0);
    },
  });
}

function registerGauge(registry: Registry, name: string, help: string, read: () => number): void {
  const gauge: Gauge = new Gauge({ name, help, registers: [registry], collect: () => gauge.set(read()) });
}

/** A counter can't be set, so each scrape adds what `readTotal` has grown by. */
function registerCounter(registry: Registry, name: string, help: string, readTotal: () => number): void {
  let seen = 0;
  new Counter({
    name,
    help,
    registers: [registry],
    collect() {
      const total = readTotal();
      this.inc(total - seen);
      seen = total;
    },
  });
}
