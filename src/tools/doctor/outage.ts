import type { Cluster } from "../api-calls/responses.js";
import type { Finding } from "./finding.js";
import { causesOf, describeNode, type FullReport, hasCluster, type NodeReport, reasonOf } from "./node-report.js";

// Tells `folio doctor` whether draws have stopped, and why. Each node diagnoses itself, and this file merges their
// reports.

const CLUSTER = "the cluster";
const STOPPED = "FolioDrawsStopped";
export const SEE_REASONS = 'see "A node runs and is not ready" in docs/troubleshooting.md';

/** The addresses of the nodes that can answer a query; empty during an outage. */
export function readyAddresses(reports: readonly NodeReport[]): readonly string[] {
  // `refusal` says why the node rejects requests. With "", it still answers them, even if /ready fails.
  const isReady = ({ cluster }: FullReport) => cluster.healthy && (cluster.ready || cluster.refusal === "");
  return reports
    .filter(hasCluster)
    .filter(isReady)
    .map(({ address }) => address);
}

/** Whether any node can issue numbers, according to those that responded. */
export function issuesNumbers(reports: readonly NodeReport[]): boolean {
  return reports.some(({ cluster }) => cluster?.healthy);
}

/** Whether the node reaches a member from which we have no report. */
function hasUnheardMember({ nodes }: Cluster, responding: readonly FullReport[]): boolean {
  return nodes.some(({ id, reachable }) => reachable && responding.every(({ cluster }) => cluster.node_id !== id));
}

/** Where the manual says how to find a node's last error under each service manager. */
export const WHY_IT_STOPPED = "docs/troubleshooting.md#why-a-node-stopped";

/**
 * The errors that show that a node isn't serving. Authentication and TLS errors don't: such a node may be serving
 * others.
 */
const NOT_SERVING = /ECONNREFUSED|ECONNRESET|EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_AGAIN|time(d )?out/i;

/** The first thing to tell an operator during an outage; undefined unless the reports show an outage. */
export function outageVerdict(reports: readonly NodeReport[]): string | undefined {
  const responding = reports.filter(hasCluster);
  if (responding.length === 0) {
    if (!reports.every(({ failure, failureStatus }) => failureStatus === 503 || NOT_SERVING.test(failure)))
      return undefined;
    return `Draws have stopped at these addresses: no node is serving. If a node has exited, its log says why (${WHY_IT_STOPPED}).`;
  }
  const sources = responding.map(({ address }) => address).join(", ");
  // An empty or removed node knows nothing of the others, which may well be serving.
  const isOutside = responding.every(
    ({ cluster }) => (cluster.nodes.length === 0 || isRemoved(cluster)) && !cluster.healthy,
  );
  if (isOutside) return `Draws have stopped at ${sources}: no node there is a member of a cluster.`;
  if (!issuesNumbers(reports)) return `Draws have stopped: no node can issue numbers, according to ${sources}.`;
  if (responding.some(({ cluster }) => cluster.ready || hasUnheardMember(cluster, responding))) return undefined;
  return "No node is ready, so load balancers send no draws. Draws that reach a node directly still succeed.";
}

function isRemoved({ nodes, node_id: self }: Cluster): boolean {
  return nodes.length > 0 && nodes.every(({ id }) => id !== self);
}

/** The causes by which nodes report rolled-back disks, depending on their role and on what their archive shows. */
const ROLLBACK = [
  "archiveAhead",
  "archiveForked",
  "rollbackAlarm",
  "rollbackAlarmUnconfirmed",
  "rollbackAlarmUnchecked",
  "leaderStopped",
];
/** Each group is one problem, even if every node describes it differently. */
const SHARED_CAUSES = [ROLLBACK, ["olderCluster"], ["otherCluster"]];
/** The causes whose sentence has the command for a restore. */
const ADVISES_RESTORE = ["archiveAhead", "archiveForked", "rollbackAlarm", "restoreOutdated"];

function hasAny(causes: readonly string[], wanted: readonly string[]): boolean {
  return causes.some((cause) => wanted.includes(cause));
}

/** Lists each cause of an outage once. All of the remedies work without a majority. */
export function explainOutage(reports: readonly FullReport[]): readonly Finding[] {
  const majority = checkMajority(reports);
  const isCovered = (cluster: Cluster) => majority.length > 0 && causesOf(cluster).join() === "noLeader";
  // `mergeNodes` keeps a group's first message, so sort those with the restore command to the front.
  const hasCommand = ({ cluster }: FullReport) => Number(hasAny(causesOf(cluster), ADVISES_RESTORE));
  const stopped = reports
    .filter(({ cluster }) => reasonOf(cluster) !== "" && !isCovered(cluster))
    .toSorted((a, b) => hasCommand(b) - hasCommand(a));
  const groups = stopped.map(({ cluster }) => SHARED_CAUSES.find((group) => hasAny(causesOf(cluster), group))?.join());
  return [...majority, ...mergeNodes(stopped.map(reportStopped), groups)];
}

function reportStopped(report: FullReport): Finding {
  return {
    about: describeNode(report),
    problem: `is not serving requests: ${reasonOf(report.cluster)}`,
    // With "olderCluster", a new, empty cluster has formed at the addresses of one whose data still exists.
    remedy: causesOf(report.cluster).includes("olderCluster")
      ? 'decide which data to keep: see "A node of another cluster" in docs/reference/recovery.md'
      : SEE_REASONS,
    alert: STOPPED,
  };
}

/** Whether the problem of this node's archive only repeats what `explainOutage` says. */
export function isArchiveExplained({ cluster }: FullReport, reports: readonly FullReport[]): boolean {
  const causes = cluster.archive?.causes ?? [];
  if (hasAny(causes, ROLLBACK) && reports.some((report) => hasAny(causesOf(report.cluster), ROLLBACK))) return true;
  // After a majority was lost, the remedy may already say that the archive has more entries than the surviving node.
  const adviser = chooseAdviser(memberViews(reports));
  return causes.includes("archiveAhead") && adviser?.remedy_causes?.includes("archiveAhead") === true;
}

/**
 * Reports a problem that several nodes share once, with all their names.
 * @param groups for each finding, a name under which it merges with others despite a different text
 */
export function mergeNodes(
  findings: readonly Finding[],
  groups: readonly (string | undefined)[] = [],
): readonly Finding[] {
  const merged = new Map<string, Finding>();
  for (const [index, finding] of findings.entries()) {
    const key = groups[index] ?? finding.problem;
    const first = merged.get(key);
    merged.set(key, first === undefined ? finding : { ...first, about: `${first.about}, ${finding.about}` });
  }
  return [...merged.values()];
}

function memberViews(reports: readonly FullReport[]): readonly Cluster[] {
  return reports.map(({ cluster }) => cluster).filter((view) => !isRemoved(view));
}

function votersOf({ nodes }: Cluster) {
  return nodes.filter(({ kind }) => kind === "voter");
}

function hasMajority(view: Cluster): boolean {
  return 2 * votersOf(view).filter(({ reachable }) => reachable).length > votersOf(view).length;
}

/** The node whose advice about a lost majority is shown. If possible, that is the survivor to continue from. */
function chooseAdviser(views: readonly Cluster[]): Cluster | undefined {
  if (views.some(hasMajority)) return undefined;
  const advisers = views.filter(({ remedy }) => remedy);
  return advisers.find((view) => view.remedy_causes?.includes("newestSurvivor")) ?? advisers[0];
}

function checkMajority(reports: readonly FullReport[]): readonly Finding[] {
  const views = memberViews(reports);
  // Members that need an upgrade count as unreachable, although they run. The node's own reason says what to do.
  if (views.some((view) => causesOf(view).includes("peersOutdated"))) return [];
  const finding = (problem: string, remedy: string) => [{ about: CLUSTER, problem, remedy, alert: "FolioNoLeader" }];
  if (views.some(hasMajority)) {
    if (views.some(({ leader_id: leader }) => typeof leader === "number")) return [];
    const problem = "a majority of nodes is up, but there is no leader, so all draws fail";
    return finding(problem, "check that the voters respond, and that they can reach each other");
  }
  const problem = "a majority of nodes is unreachable, so all draws fail";
  const chosen = chooseAdviser(views)?.remedy;
  if (chosen !== undefined) return finding(problem, `${chosen.charAt(0).toLowerCase()}${chosen.slice(1, -1)}`);
  // List the unreachable voters from the first node that knows any. A node without data knows no members.
  const down = views
    .map(votersOf)
    .find((voters) => voters.length > 0)
    ?.filter(({ reachable }) => !reachable);
  if (down === undefined) return [];
  const names = down.map(({ id, address }) => `${id} (${address})`).join(", ");
  return finding(
    problem,
    `start the nodes that are down: ${names}, and check that they can reach each other. Their logs say why they stopped (${WHY_IT_STOPPED}). If they are lost for good, see docs/operations/disasters.md`,
  );
}
