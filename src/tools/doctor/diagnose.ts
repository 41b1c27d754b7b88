import { isLoopback } from "../../lib/net/loopback.js";
import type { Cluster, Member } from "../api-calls/responses.js";
import { accessFindings } from "./access.js";
import type { Finding } from "./finding.js";
import { LinkSurvey } from "./links.js";
import { describeNode, type FullReport, hasCluster, type NodeReport } from "./node-report.js";
import { explainOutage, isArchiveExplained, issuesNumbers, mergeNodes, SEE_REASONS, WHY_IT_STOPPED } from "./outage.js";
import { checkOwnClock } from "./own-clock.js";
import { checkRestore } from "./restore.js";
import { checkScaleDown } from "./scale-down.js";

export type { Finding };

const DAY_SECONDS = 86_400;
const BACKUP_SECONDS_MAX = 2 * DAY_SECONDS;
const ARCHIVE_LAG_SECONDS_MAX = 60;
const CERTIFICATE_SECONDS_MIN = 14 * DAY_SECONDS;
const LAG_ENTRIES_MAX = 10_000;
const CLOCK_ERROR_SECONDS_MAX = 10;
/** This and the next two are fractions: of the idempotency key limit, of the disk's size, and of the elapsed time. */
const KEYS_USED_MAX = 0.8;
const DISK_FREE_MIN = 0.1;
const CPU_WAIT_MAX = 0.5;
const CLUSTER = "the cluster";
/** The alerts whose findings a wrong clock on this machine can cause. So can an outage, through the certificates. */
const DEPENDS_ON_CLOCK: readonly (string | undefined)[] = [
  "FolioCertificateEnds",
  "FolioClockAhead",
  "FolioClockSkewed",
];

const START_THE_NODE = `find out why the node stopped (${WHY_IT_STOPPED}), and start it`;

/**
 * Finds a cluster's problems in its nodes' reports, most serious first.
 *
 * @param now ms since the epoch
 */
export function diagnose(reports: readonly NodeReport[], now: number): readonly Finding[] {
  const findings = diagnoseCluster(reports, now);
  const mayMislead = !issuesNumbers(reports) || findings.some(({ alert }) => DEPENDS_ON_CLOCK.includes(alert));
  return mayMislead ? [...checkOwnClock(reports.filter(hasCluster), now), ...findings] : findings;
}

function diagnoseCluster(reports: readonly NodeReport[], now: number): readonly Finding[] {
  const survey = surveyLinks(reports);
  const pairs = survey?.brokenPairs() ?? [];
  const isServing = issuesNumbers(reports);
  const responding = reports
    .filter(hasCluster)
    .map((report) => corrected(report, survey?.running ?? [], isServing || pairs.length > 0));
  const best = bestOf(responding);
  if (best === undefined) return reportAllUnreachable(reports.filter(({ isDiscovered }) => !isDiscovered));
  const { cluster } = best;
  const nodes = cluster.nodes;
  // The members that their peers can't reach. `checkMember` reports these, so `silent` below excludes them.
  const missed = nodes.filter((node) => !node.reachable).map((node) => node.rest_address);
  const certificates = responding.flatMap((report) => checkCertificates(report, now / 1000));
  const first = [
    ...checkClusterIds(responding),
    // Nodes that reject each other's expired certificates look as if they were down.
    ...certificates.filter(({ hasExpired }) => hasExpired).map(({ finding }) => finding),
    ...accessFindings(responding),
  ];
  // The nodes that didn't answer us, although their peers list them as reachable, as a frozen node is for a while.
  // Those that the user didn't name (`isDiscovered`) are only reported during an outage.
  const silent = reports.filter((report) => !hasCluster(report) && !missed.includes(report.address));
  if (!isServing) return [...first, ...diagnoseOutage(responding, best, silent, reports), ...pairs];
  const findings = [
    ...first,
    ...checkRestore(cluster),
    ...pairs,
    ...mergeNodes(responding.flatMap(checkReadiness)),
    ...responding.flatMap(checkWarning),
    ...checkScaleDown(nodes),
    ...nodes.flatMap((node) => checkMember(node, reports)),
    ...silent.filter(({ isDiscovered }) => !isDiscovered).map(reportUnreachable),
    ...checkVoters(nodes),
    ...checkVersions(cluster),
    ...checkIdempotencyKeys(best),
    ...checkArchive(responding),
    ...checkBackup(cluster, now),
    ...checkFailedCommands(best, now),
    ...certificates.filter(({ hasExpired }) => !hasExpired).map(({ finding }) => finding),
    ...responding.flatMap(checkMetrics),
    ...responding.flatMap(checkDocumentIds),
    ...responding.flatMap(checkStore),
  ];
  // Every node reports the same finding about a sequence, so remove duplicates.
  return [...new Map(findings.map((finding) => [`${finding.about} ${finding.problem}`, finding])).values()];
}

/** What slows draws down. These notes don't change the exit code. */
export function slowdowns(reports: readonly NodeReport[]): readonly Finding[] {
  return [...reports.filter(hasCluster).flatMap(checkCpu), ...(surveyLinks(reports)?.notes() ?? [])];
}

function checkCpu(report: FullReport): readonly Finding[] {
  const share = maxSample(report.metrics, "process_cpu_wait_ratio") ?? 0;
  if (share < CPU_WAIT_MAX) return [];
  const problem = `waited for a CPU up to ${Math.round(100 * share)}% of the time in the last ten minutes, which slows draws down`;
  return [{ about: describeNode(report), problem, remedy: "raise its CPU limit, or move other work off its machine" }];
}

function surveyLinks(reports: readonly NodeReport[]): LinkSurvey | undefined {
  const best = bestOf(reports.filter(hasCluster));
  return best && new LinkSurvey(best.cluster, reports);
}

/** Picks the most informative report. For example, a node that is still waiting to join knows no members. */
function bestOf(reports: readonly FullReport[]): FullReport | undefined {
  return reports.toSorted((left, right) => rank(right) - rank(left))[0];
}

/**
 * Corrects one node's report with what the others know. A node behind a broken link reports running peers as
 * unreachable, and may wrongly advise `folio recover`.
 * @param running the ids of the nodes that are known to be running
 * @param dropsAdvice whether to remove the node's own advice
 */
function corrected(report: FullReport, running: readonly number[], dropsAdvice: boolean): FullReport {
  const { reason, refusal, remedy } = report.cluster;
  const nodes = report.cluster.nodes.map((node) => (running.includes(node.id) ? { ...node, reachable: true } : node));
  const cluster = { ...report.cluster, nodes };
  if (!dropsAdvice || !remedy) return { ...report, cluster };
  const plain = (text = "") => text.replace(remedy, "").trim();
  return { ...report, cluster: { ...cluster, reason: plain(reason), refusal: plain(refusal), remedy: "" } };
}

/** The alerts whose findings may explain an outage, or prolong it. */
const RELEVANT_IN_OUTAGE: readonly (string | undefined)[] = ["FolioArchiveProblem", "FolioDiskFull"];

/**
 * The findings to show while draws have stopped. Routine ones are omitted, since most of their remedies need a working
 * cluster.
 */
function diagnoseOutage(
  reports: readonly FullReport[],
  best: FullReport,
  silent: readonly NodeReport[],
  probed: readonly NodeReport[],
): readonly Finding[] {
  const causes = explainOutage(reports);
  const { nodes } = best.cluster;
  const voters = nodes.filter(({ kind }) => kind === "voter");
  // Only list the nodes that are down if a majority is up. Otherwise `explainOutage` has already reported them.
  const hasMajority = 2 * voters.filter(({ reachable }) => reachable).length > voters.length;
  const down = nodes
    .filter(({ reachable }) => hasMajority && !reachable)
    .map((node) => reportMissing(node, probed, START_THE_NODE));
  const archives = checkArchive(reports.filter((report) => !isArchiveExplained(report, reports)));
  const related = [...archives, ...reports.flatMap(checkMetrics)].filter(({ alert }) =>
    RELEVANT_IN_OUTAGE.includes(alert),
  );
  return [
    ...causes,
    ...mergeNodes(down),
    ...(hasMajority || voters.length === 0 ? reportAllUnreachable(silent) : []),
    ...mergeNodes([...reports.flatMap(checkWarning), ...related]),
  ];
}

/** Scores a report for `bestOf`: being healthy counts most, then being ready, then knowing any members. */
function rank({ cluster }: FullReport): number {
  return (cluster.healthy ? 4 : 0) + (cluster.ready ? 2 : 0) + (cluster.nodes.length > 0 ? 1 : 0);
}

const RENEW_CERTIFICATE = "run folio certs again, and copy the new files over the old ones";
const RATE_LIMITED =
  "the node is running, but its rate limit was reached: wait and try again, or use a key with a higher limit";
/** The remedy for a node that responds with an error, by its HTTP status. */
const STATUS_REMEDIES: Readonly<Record<number, string>> = {
  400: "use https:// instead of http://, and pass the CA certificate with --ca",
  401: "set FOLIO_API_KEY",
  403: "use a key that may read the cluster's status",
  429: RATE_LIMITED,
};
/** The remedy for a node that doesn't respond, by the error message of Node.js or OpenSSL. */
const UNREACHABLE_REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/certificate has expired/, RENEW_CERTIFICATE],
  [/certificate is not yet valid/, "correct the system clock on both this machine and the node"],
  [/self-signed certificate|unable to (get|verify)/, "pass the CA certificate (ca.crt from folio certs) with --ca"],
  [
    /does not match certificate/,
    "use a host name from the node's certificate, or add this address to the certificate by running folio certs with all names in --hosts",
  ],
  [/wrong version number|packet length too long/, "use http:// instead of https://"],
  [/bad port/, "fetch and browsers block this port, so run the node on another one"],
  [/./, "start the node, or pass the node addresses with --server"],
];

function reportUnreachable({ address, failure, failureStatus }: NodeReport): Finding {
  const remedy =
    failureStatus !== undefined
      ? (STATUS_REMEDIES[failureStatus] ?? "read the node's log, or check the addresses in --server")
      : (UNREACHABLE_REMEDIES.find(([why]) => why.test(failure))?.[1] ?? "");
  return { about: address, problem: `status request failed: ${failure}`, remedy };
}

/**
 * Merges the nodes that failed with the same error. Each node's address is removed from its message first, so that they
 * match.
 */
function reportAllUnreachable(reports: readonly NodeReport[]): readonly Finding[] {
  if (reports.length < 2) return reports.map(reportUnreachable);
  const plain = reports.map((report) => ({ ...report, failure: report.failure.replace(` ${report.address}`, "") }));
  return mergeNodes(plain.map(reportUnreachable));
}

function checkClusterIds(reports: readonly FullReport[]): readonly Finding[] {
  const ids = new Set(reports.map(({ cluster }) => cluster.cluster_id).filter((id) => id !== ""));
  if (ids.size < 2) return [];
  const remedy = "both clusters can issue the same numbers: stop the wrong one, and check PEERS and DATA_DIR";
  return [{ about: CLUSTER, problem: `the nodes belong to ${ids.size} different clusters`, remedy }];
}

function checkWarning(report: FullReport): readonly Finding[] {
  const warning = report.health?.warning;
  if (typeof warning !== "string" || warning === "") return [];
  return [{ about: describeNode(report), problem: warning, remedy: "see docs/troubleshooting.md" }];
}

function checkReadiness(report: FullReport): readonly Finding[] {
  if (report.cluster.ready) return [];
  const problem = `is not serving requests: ${report.cluster.reason}`;
  return [{ about: describeNode(report), problem, remedy: SEE_REASONS, alert: "FolioNodeNotReady" }];
}

/** Reports a member that its peers can't reach. @param remedy the advice if the node didn't respond to us either */
function reportMissing(
  { id, address, rest_address: restAddress }: Member,
  reports: readonly NodeReport[],
  remedy: string,
): Finding {
  const finding = {
    about: `node ${id} (${address})`,
    problem: "is unreachable from the other nodes",
    alert: "FolioNodeDown",
  };
  const hasResponded = reports.some(
    (report) =>
      report.cluster?.node_id === id || (report.address === restAddress && report.failureStatus !== undefined),
  );
  if (!hasResponded) return { ...finding, remedy };
  return {
    ...finding,
    problem: `${finding.problem}, although it responds`,
    remedy: "read its log, and check its links to them",
  };
}

function checkMember(node: Member, reports: readonly NodeReport[]): readonly Finding[] {
  const id = node.id;
  const about = `node ${id} (${node.address})`;
  if (!node.reachable) {
    const remedy =
      `${START_THE_NODE}. If its machine is lost for good, start a new one with the same address, NODE_ID=${id}, AUTO_REJOIN=true and an empty data folder. ` +
      `To use another address, first run folio members remove ${id} --final, and then add a node (docs/operations/production.md#replace-a-machine)`;
    return [reportMissing(node, reports, remedy)];
  }
  // If the node responded to us, `checkReadiness` has already reported it, with the reason.
  if (node.ready === false && reports.every(({ cluster }) => cluster?.node_id !== id)) {
    return [
      {
        about,
        problem: "is not serving requests; its /ready says why",
        remedy: SEE_REASONS,
        alert: "FolioNodeNotReady",
      },
    ];
  }
  const lag = node.lag ?? 0;
  if (lag <= LAG_ENTRIES_MAX) return [];
  const remedy = "check its disk, CPU and network: it can't become the leader until it has caught up";
  return [{ about, problem: `is ${lag} log entries behind the leader`, remedy, alert: "FolioMemberBehind" }];
}

function checkVoters(nodes: readonly Member[]): readonly Finding[] {
  const voters = nodes.filter((node) => node.kind === "voter");
  const hosts = voters.map((node) => node.address.replace(/:\d+$/, ""));
  const shared = hosts.find((host, index) => hosts.indexOf(host) !== index && !isLoopback(host));
  const { length: count } = voters;
  const sameHost = {
    about: CLUSTER,
    problem: `several voters run on ${shared}`,
    remedy: "run each voter on its own machine",
  };
  const mayFail =
    count <= 2 ? "no node failure can be tolerated" : `fault tolerance is no better than with ${count - 1} voters`;
  const voterCount = {
    about: CLUSTER,
    problem: `with ${count} voter${count === 1 ? "" : "s"}, ${mayFail}`,
    remedy: "add nodes until there are three or five voters",
  };
  const isOdd = count > 1 && count % 2 === 1;
  return [...(count === 0 || isOdd ? [] : [voterCount]), ...(shared === undefined ? [] : [sameHost])];
}

function checkVersions(cluster: Cluster): readonly Finding[] {
  const nodes = cluster.nodes.filter((node) => node.version !== "");
  const versions = [...new Set(nodes.map((node) => node.version))].sort();
  if (versions.length < 2) return [];
  const remedy = "finish the upgrade: restart the remaining nodes with the newer version, one at a time";
  return [{ about: CLUSTER, problem: `the nodes run different versions: ${versions.join(" and ")}`, remedy }];
}

function checkIdempotencyKeys({ metrics }: NodeReport): readonly Finding[] {
  const [count = 0, max = 0] = [maxSample(metrics, "idempotency_keys"), maxSample(metrics, "idempotency_keys_max")];
  if (count <= KEYS_USED_MAX * max) return [];
  const remedy = "send a document_ref instead of an idempotency key, and reuse one client per process";
  return [
    { about: CLUSTER, problem: `${count} of ${max} idempotency keys are in use`, remedy, alert: "FolioKeysRunOut" },
  ];
}

function checkFailedCommands({ metrics }: NodeReport, now: number): readonly Finding[] {
  return parseSamples(metrics, "command_failure_timestamp_seconds")
    .filter(({ value }) => now / 1000 - value < DAY_SECONDS)
    .map(({ labels }) => ({
      about: CLUSTER,
      problem: `entry ${labels["message_id"]} (${labels["command"]}) triggered a bug in Folio and had no effect`,
      remedy:
        "report the bug, and include a node's log line for that entry; folio audit --kind commandFailed lists all such entries",
      alert: "FolioCommandFailed",
    }));
}

function checkDocumentIds({ metrics }: NodeReport): readonly Finding[] {
  return parseSamples(metrics, "placeholder_document_ids_total").map(({ labels }) => ({
    about: `sequence ${labels["prefix"]}`,
    problem:
      'a document_ref ends in "undefined", "null", "None" or the all-zero UUID, so several documents may share its number',
    remedy:
      "find the id in the node's log, and make the caller save each row before it draws a number; restarting the node clears this warning",
  }));
}

function checkArchive(reports: readonly FullReport[]): readonly Finding[] {
  if (reports.every(({ cluster }) => cluster.archive === undefined)) return [];
  const remedy = "see docs/operations/archive.md";
  const findings = reports.flatMap((report): readonly Finding[] => {
    const { archive, reason } = report.cluster;
    const about = describeNode(report);
    if (archive === undefined) {
      return [
        {
          about,
          problem: "has no BACKUP_TO, so nothing is archived while it is the leader",
          remedy: "set BACKUP_TO on every node",
        },
      ];
    }
    // If the archive's problem is also why the node isn't ready, another finding already reports it.
    return archive.problem === "" || archive.problem === reason
      ? []
      : [{ about, problem: archive.problem, remedy, alert: "FolioArchiveProblem" }];
  });
  const lag = Math.max(...reports.map(({ cluster }) => (cluster.ready ? (cluster.archive?.lag_seconds ?? 0) : 0)));
  if (lag <= ARCHIVE_LAG_SECONDS_MAX) return findings;
  const problem = `the archive is at least ${Math.floor(lag)} s behind, so that much data could be lost if every disk failed`;
  return [{ about: CLUSTER, problem, remedy, alert: "FolioArchiveBehind" }, ...findings];
}

/**
 * Warns if a cluster that was restored from an archive no longer writes to one. This is only a note, which doesn't
 * change the exit code, because a rehearsed restore (a drill) must not write to the archive.
 */
export function archiveNotes(reports: readonly NodeReport[]): readonly string[] {
  const clusters = reports.filter(hasCluster).map(({ cluster }) => cluster);
  const isUnarchived = clusters.every(({ archive }) => archive === undefined);
  if (!isUnarchived || !clusters.some((cluster) => cluster.restored_from_archive === true)) return [];
  return [
    "this cluster was restored from an archive, but has no BACKUP_TO. Unless it is a drill, set that on every node, or the next restore repeats its numbers",
  ];
}

function checkBackup(cluster: Cluster, now: number): readonly Finding[] {
  const time = cluster.last_backup?.time;
  // A cluster with an archive is backed up continuously, which `checkArchive` covers.
  if (cluster.archive !== undefined) return [];
  const remedy = "schedule daily backups with folio backup FOLDER --every 24h --keep 7";
  const alert = "FolioBackupOld";
  if (typeof time !== "string")
    return [{ about: CLUSTER, problem: "no backup has been taken with folio backup", remedy, alert }];
  const seconds = (now - Date.parse(time)) / 1000;
  if (seconds < BACKUP_SECONDS_MAX) return [];
  return [
    {
      about: CLUSTER,
      problem: `the last successful backup is ${Math.floor(seconds / DAY_SECONDS)} days old`,
      remedy,
      alert,
    },
  ];
}

function checkCertificates(report: FullReport, nowSeconds: number) {
  const shown = parseSamples(report.metrics, "tls_certificate_expiry_timestamp_seconds");
  const expiring = shown.filter(({ value }) => value - nowSeconds <= CERTIFICATE_SECONDS_MIN);
  return expiring.map(({ labels, value }) => {
    const hasExpired = value <= nowSeconds;
    const when = hasExpired ? "has expired" : `expires in ${Math.floor((value - nowSeconds) / DAY_SECONDS)} days`;
    const problem = `its TLS certificate for ${labels["to"]} ${when}`;
    return {
      hasExpired,
      finding: { about: describeNode(report), problem, remedy: RENEW_CERTIFICATE, alert: "FolioCertificateEnds" },
    };
  });
}

function checkMetrics(report: FullReport): readonly Finding[] {
  const { metrics, metricsErrorStatus } = report;
  const about = describeNode(report);
  if (metricsErrorStatus !== undefined) {
    const remedy =
      metricsErrorStatus === 401
        ? "pass one of the node's MONITORING_KEYS with --monitoring-key"
        : metricsErrorStatus === 429
          ? RATE_LIMITED
          : "check whether a proxy blocks /metrics, and pass the node's own address with --server";
    return [{ about, problem: `could not read its metrics: HTTP ${metricsErrorStatus}`, remedy }];
  }
  if (report.metricsFailure !== undefined)
    return [
      {
        about,
        problem: `could not read its metrics: ${report.metricsFailure}`,
        remedy: "check the node's load, and the link to it",
      },
    ];
  const findings: Finding[] = [];
  if ((maxSample(metrics, "raft_state_divergence_total") ?? 0) > 0) {
    const remedy =
      "/ready shows which node has diverged. Stop it, keep its data directory, and replace its data with folio repair --rejoin. If no majority agrees, start the other voters, which then decide; use folio members trust only if they are lost";
    findings.push({ about, problem: "its data differs from another node's", remedy, alert: "FolioStateDiverged" });
  }
  findings.push(...checkClock(report));
  const free = maxSample(metrics, "storage_disk_free_bytes") ?? Number.POSITIVE_INFINITY;
  if (free < DISK_FREE_MIN * (maxSample(metrics, "storage_disk_size_bytes") ?? 0)) {
    const problem = `its data disk has only ${Math.floor(free / 1024 ** 2)} MiB free`;
    const remedy = "free up disk space, because the node stops if it cannot write";
    findings.push({ about, problem, remedy, alert: "FolioDiskFull" });
  }
  if ((maxSample(metrics, "log_lines_dropped_total") ?? 0) > 0) {
    const remedy = "check that the log disk has free space and that the log collector is keeping up";
    findings.push({ about, problem: "some log lines were dropped", remedy, alert: "FolioLogLinesDropped" });
  }
  return findings;
}

function checkClock(report: FullReport): readonly Finding[] {
  const about = describeNode(report);
  const skew = maxSample(report.metrics, "clock_skew_seconds") ?? 0;
  // This comes first, because a node whose own clock is slow also finds the cluster's time ahead.
  if (Math.abs(skew) > CLOCK_ERROR_SECONDS_MAX) {
    const side = skew > 0 ? "ahead of" : "behind";
    const problem = `its clock is ${Math.round(Math.abs(skew))} s ${side} the other voters' clocks`;
    const remedy = "check which machine's clock is wrong, and synchronise it, for example with chrony";
    return [{ about, problem, remedy, alert: "FolioClockSkewed" }];
  }
  const ahead = maxSample(report.metrics, "cluster_time_ahead_seconds") ?? 0;
  if (ahead <= CLOCK_ERROR_SECONDS_MAX) return [];
  const remedy = "correct the clocks of all machines, then run folio clock set-back";
  const problem = `cluster time is ${Math.round(ahead)} s ahead of this node's clock`;
  return [{ about, problem, remedy, alert: "FolioClockAhead" }];
}

function checkStore(report: FullReport): readonly Finding[] {
  const blocked = parseSamples(report.metrics, "inventory_store_blocked_pieces").filter(({ value }) => value > 0);
  return blocked.map(({ labels: { store_id: store }, value }) => ({
    about: describeNode(report),
    problem: `store ${store} can't sell its shares (${value} in all), because they belong to another store-sales folder`,
    remedy:
      `if another node runs ${store}, change this one's STORE_ID. Otherwise stop it, and put its earlier store-sales back into its data folder. ` +
      `If that is lost, take back each share with \`folio stock allot ${store} <product> 0 --force\`, wait for this finding to clear, allot what the store still has, and count the stock`,
  }));
}

export function formatFinding({ about, problem, remedy }: Finding): string {
  return `${about}: ${problem.replace(/\s+/g, " ").replace(/\.$/, "")}. To do: ${remedy}.`;
}

interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Parses the samples of one metric from the Prometheus text format. */
export function parseSamples(text: string, name: string): readonly Sample[] {
  return text.split("\n").flatMap((line) => {
    if (!line.startsWith(name)) return [];
    const [, labels = "", value = ""] = /^(?:\{(.*)\})? (\S+)$/.exec(line.slice(name.length)) ?? [];
    if (value === "") return [];
    const pairs = [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, key = "", text = ""]) => [key, text]);
    return [{ labels: Object.fromEntries(pairs) as Record<string, string>, value: Number(value) }];
  });
}

/** The largest value of all samples; undefined if there are none. */
export function maxSample(text: string, name: string): number | undefined {
  const values = parseSamples(text, name).map(({ value }) => value);
  return values.length === 0 ? undefined : Math.max(...values);
}
