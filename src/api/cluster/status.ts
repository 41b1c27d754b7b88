import type { Static } from "typebox";
import type { Backend, ClusterView, MemberView, SecurityWarning } from "../backend.js";
import { instantText } from "../endpoint/number-formatter.js";
import type { RestApp, RestOptions } from "../rest/types.js";
import { clusterAnswer, problemResponses } from "../schema/responses.js";

/** GET /cluster: the members as the asked node sees them. */
export function clusterRoutes(
  app: RestApp,
  backend: Backend,
  { safety, demo, plugins = [] }: Pick<RestOptions, "safety" | "demo" | "plugins">,
): void {
  // Callers expect these two fields, with or without the plugin that sets them.
  const features = { serves_orders: false, users_elsewhere: false };
  for (const plugin of plugins) Object.assign(features, plugin.features);
  app.get(
    "/cluster",
    {
      config: { access: "reader", allowsRestrictedKeys: true },
      schema: {
        operationId: "getCluster",
        tags: ["cluster"],
        summary: "The members, their roles and how far each trails the leader",
        response: { 200: clusterAnswer, ...problemResponses },
      },
    },
    async ({ principal, isAdministrator }, reply) => {
      reply.header("cache-control", "no-store");
      return {
        ...clusterOf(backend.cluster()),
        ...features,
        serves_demos: demo !== undefined,
        caller: { principal, is_administrator: isAdministrator },
        ...(safety === undefined ? {} : { safety: safety().map(noteOf) }),
      };
    },
  );
}

function clusterOf(
  view: ClusterView,
): Omit<Static<typeof clusterAnswer>, "serves_orders" | "users_elsewhere" | "serves_demos" | "caller" | "safety"> {
  return {
    cluster_id: view.clusterId,
    node_id: view.nodeId,
    leader_id: view.leaderId ?? null,
    term: view.term,
    level: view.level,
    commit_index: view.commitIndex,
    applied_index: view.appliedIndex,
    healthy: view.healthy,
    ready: view.ready,
    reason: view.reason,
    time_zone: view.timeZone,
    last_backup: backupOf(view.lastBackup),
    nodes: view.nodes.map(memberOf),
  };
}

function noteOf({ about, problem, remedy, isExposed }: SecurityWarning) {
  return { about, problem, remedy, is_exposed: isExposed };
}

function backupOf(backup: ClusterView["lastBackup"]) {
  return backup === undefined ? null : { ...backup, time: instantText(backup.time) };
}

function memberOf(member: MemberView): Static<typeof clusterAnswer>["nodes"][number] {
  return {
    id: member.id,
    kind: member.kind,
    role: member.role,
    address: member.address,
    rest_address: member.restAddress,
    grpc_address: member.grpcAddress,
    reachable: member.reachable,
    term: member.term ?? null,
    last_index: member.lastIndex ?? null,
    commit_index: member.commitIndex ?? null,
    applied_index: member.appliedIndex ?? null,
    match_index: member.matchIndex ?? null,
    lag: member.lag ?? null,
    version: member.version,
    newest_level: member.newestLevel ?? null,
  };
}
