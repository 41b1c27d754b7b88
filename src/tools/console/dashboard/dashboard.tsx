import { selects } from "../../../sequence/public/names.js";
import { NodeCard } from "../cluster/node-card.js";
import { Empty, Failure } from "../components/feedback.js";
import { Patterns, usePattern } from "../numbers/patterns.js";
import type { Address } from "../router.js";
import { type Shared, useShared } from "../state.js";
import { DemoDraws } from "./demo-draws.js";
import { DEMO_SEQUENCE, Demos } from "./demos.js";
import { Failover } from "./failover.js";
import { Draws, Scopes, useRecentDraws } from "./recent-draws.js";
import { Throughput } from "./throughput.js";

/** Shows the cluster at work. It is a separate bundle (`scripts/console.mjs`), which keeps the first page small. */
export function Dashboard({ path: [page], query }: Address) {
  const shared = useShared();
  const { connection, cluster, isTenantKey, may } = shared;
  const prefix = usePattern(query);
  const recent = useRecentDraws(connection, prefix);
  const noDemos = whyNoDemos(shared);
  const hasDemos = cluster !== undefined && noDemos === undefined;
  const hasButtons = hasDemos && prefix === "";
  return (
    <div class="dashboard">
      <div class="title">
        <h1>Dashboard</h1>
        <Patterns page="dashboard" shown={prefix} />
      </div>
      <Failure error={recent.error} />
      {page === "demos" && noDemos !== undefined && <Empty>{noDemos}</Empty>}
      {cluster !== undefined && !isTenantKey && (
        <ul class="nodes" aria-label="Nodes">
          {cluster.nodes.map((node) => (
            <NodeCard key={node.id} node={node} leader={cluster.leader_id} />
          ))}
        </ul>
      )}
      {hasDemos && may("administrator") && <Failover />}
      {/* The metrics cover all sequences, so a filter hides them. */}
      {prefix === "" && <Throughput />}
      {hasDemos && <Demos />}
      <div class="draws">
        {(hasButtons || recent.scopes.size > 0) && (
          <div>
            {hasButtons && <DemoDraws />}
            <Scopes {...recent} />
          </div>
        )}
        <Draws {...recent} />
      </div>
    </div>
  );
}

function whyNoDemos({ cluster, may, patterns }: Shared): string | undefined {
  if (cluster?.serves_demos === false) return "Demos are turned off on this node (DEMO_ENABLED).";
  const coversSequence = patterns.some((pattern) => pattern === "" || selects(pattern, DEMO_SEQUENCE));
  return may("drawer", "allSites") && coversSequence ? undefined : "Demos aren't available for this key or tenant.";
}
