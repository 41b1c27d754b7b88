import { describePaused } from "../../api-calls/paused-sequences.js";
import type { Cluster } from "../../api-calls/responses.js";
import { CallFailure } from "../api/connection.js";
import { zonedClock } from "../format.js";
import { linkTo } from "../router.js";
import { useShared } from "../state.js";
import { type Condition, countVoters, isOutage } from "./condition.js";

/** The cluster's state in a few words, for the header of every page. */
export function Health({ error }: { readonly error: Error | undefined }) {
  const { cluster, condition, isTenantKey } = useShared();
  if (condition === "connecting") return <p class="health">Connecting …</p>;
  if (condition === "unknown") {
    const needsKey = error instanceof CallFailure && error.needsKey;
    return <p class="health">{needsKey ? "A valid key is needed" : "The cluster's state is unknown"}</p>;
  }
  const isStopped = isOutage(condition) || isPausedFor(cluster, isTenantKey);
  const kind = isStopped ? "bad" : condition === "healthy" || isTenantKey ? "good" : "fair";
  const dot = <span class={`dot ${kind}`} aria-hidden="true" />;
  return isTenantKey ? (
    <p class="health">
      {dot}
      {isStopped ? "Unavailable" : "Available"}
    </p>
  ) : (
    <a class="health" href={linkTo(["cluster"])}>
      {dot}
      {describe(condition, cluster)}
    </a>
  );
}

function describe(condition: Condition, cluster: Cluster | undefined): string {
  if (cluster === undefined || condition === "unreachable") return "No node reachable";
  const { nodes, leader_id: leader } = cluster;
  if (condition === "noMajority") return `No majority: ${nodesText(nodes)}`;
  if (condition === "stopped") return `Draws have stopped: ${nodesText(nodes)}`;
  if (cluster.draws_paused === true) return `Draws are paused: ${nodesText(nodes)}`;
  const down = nodes.filter(({ reachable }) => !reachable).length;
  return `${down === 0 ? "Healthy" : `${down} down`}: ${nodesText(nodes)}, node ${leader} leads`;
}

/** Learners, such as stores, are counted separately, because only voters make up a majority. */
function nodesText(nodes: Cluster["nodes"]): string {
  const up = (some: Cluster["nodes"]) => `${some.filter((node) => node.reachable).length} of ${some.length}`;
  const voters = nodes.filter(({ kind }) => kind === "voter");
  const learners = nodes.filter(({ kind }) => kind !== "voter");
  return learners.length === 0 ? `${up(voters)} nodes` : `${up(voters)} voters, ${up(learners)} learners`;
}

/** Says on every page that the cluster doesn't serve, and why. @param heardAt when a node last gave its status */
export function OutageNotice({ heardAt }: { readonly heardAt: Date | undefined }) {
  const { cluster, condition, isTenantKey } = useShared();
  if (!isOutage(condition))
    return cluster && isPausedFor(cluster, isTenantKey) ? <PauseNotice cluster={cluster} /> : null;
  const [title, cause] =
    cluster === undefined || condition === "unreachable"
      ? ["No node responds.", silence(heardAt)]
      : [
          "Draws have stopped.",
          condition === "noMajority" ? missingMajority(cluster) : otherCause(cluster, isTenantKey),
        ];
  return (
    <div class="outage no-print" role="alert">
      <p class="outage-text">
        <strong>{title}</strong> {cause} Grey figures aren't being updated. The page reconnects by itself.
      </p>
    </div>
  );
}

/** Once a tenant's own sequences have resumed, the pause of others is none of its concern. */
function isPausedFor(cluster: Cluster | undefined, isTenantKey: boolean): boolean {
  const { prefixes, more } = cluster?.paused_sequences ?? { prefixes: [], more: true };
  return cluster?.draws_paused === true && (!isTenantKey || more || prefixes.length > 0);
}

function PauseNotice({ cluster }: { readonly cluster: Cluster }) {
  return (
    <div class="outage no-print" role="alert">
      <p class="outage-text">
        <strong>Draws are paused.</strong> The cluster was restored or recovered. The pause covers{" "}
        {describePaused(cluster)}, until an administrator runs <code>folio finish-restore</code>. If the lost numbers
        are imported already, <code>folio end-skipping</code> ends the pause too. Everything else works.
      </p>
    </div>
  );
}

/** The browser may be cut off from a cluster that works, so this doesn't claim that draws have stopped. */
function silence(heardAt: Date | undefined): string {
  const since = heardAt === undefined ? "" : ` The last response came at ${zonedClock(heardAt)}.`;
  return `The nodes are down, or your browser can't reach them.${since}`;
}

function missingMajority(cluster: Cluster): string {
  const { up, all } = countVoters(cluster);
  const majority = Math.floor(all / 2) + 1;
  return `A draw needs ${majority} of the ${all} voting nodes, and only ${up} can be reached. Nothing is lost: draws resume when a majority is back.`;
}

function otherCause({ node_id: node, refusal, reason }: Cluster, isTenantKey: boolean): string {
  return isTenantKey ? "The service is unavailable." : `Node ${node} says: ${refusal || reason}`;
}
