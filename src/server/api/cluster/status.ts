import { type Static, Type } from "typebox";
import type { AccessProblem } from "../../../lib/access-problem.js";
import { ARCHIVE } from "../../../lib/advice.js";
import { shellWord } from "../../../lib/shell-word.js";
import { instantText } from "../../../lib/time.js";
import type { ArchiveView, ClusterView, MemberView, SecurityWarning } from "../backend.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { isOfTenants } from "../endpoint/restricted-keys.js";
import { instant, nullable, nullableInteger } from "../schema/responses.js";
import { PAUSED_SHOWN_MAX, pausedSequences } from "./pause.js";

const link = Type.Object({
  id: Type.Integer({ description: "The node at the other end" }),
  up: Type.Boolean({ description: "Whether that node is connected and was heard in the last three seconds" }),
  round_trip_ms: Type.Optional(Type.Number({ description: "The shortest of the last few round trips" })),
  streams_replaced: Type.Integer({ description: "How often the two have reconnected since this node started" }),
});

/** Only kinds are sent, without their values, so they reveal no address or path that the sentence leaves out. */
function causesOf(field: string) {
  const description = `The causes of ${field}, as words that programs can compare`;
  return Type.Optional(Type.Array(Type.String(), { description }));
}

const response = Type.Object({
  cluster_id: Type.String(),
  node_id: Type.Integer({ description: "The node that responded" }),
  leader_id: nullableInteger,
  term: Type.Integer(),
  level: Type.Integer({
    description: "The current feature level; it increases once every member supports the next one",
  }),
  commit_index: Type.Integer(),
  applied_index: Type.Integer(),
  healthy: Type.Boolean({ description: "Whether any node can issue numbers, as far as this node knows" }),
  ready: Type.Boolean({ description: "Whether this node can serve requests" }),
  reason: Type.String({ description: "Why this node isn't ready; empty if it is" }),
  joining: Type.Optional(
    Type.Boolean({ description: "Present while this node asks the cluster to add it, or to make it a voter" }),
  ),
  refusal: Type.Optional(
    Type.String({ description: "Why a draw that reached this node now would fail; empty if it would succeed" }),
  ),
  remedy: Type.Optional(Type.String({ description: "What to do; only present while the majority is lost" })),
  causes: causesOf("refusal, or of reason if refusal is empty"),
  remedy_causes: causesOf("remedy"),
  time: Type.String({ description: "The cluster's current time, by which it dates numbers (RFC 3339)" }),
  time_zone: Type.String({
    description: "The default time zone for sequences; empty if none is set, which means UTC",
  }),
  serves_orders: Type.Boolean({ description: "Whether this node serves the users and orders APIs" }),
  users_elsewhere: Type.Boolean({ description: "Whether users are stored in a separate service" }),
  orders_currency: Type.Optional(Type.String({ description: "ORDERS_CURRENCY, if it is set" })),
  serves_demos: Type.Boolean({ description: "Whether DEMO_ENABLED is set" }),
  caller: Type.Object(
    { principal: Type.String(), is_administrator: Type.Boolean() },
    { description: "The caller's name as it appears in the audit trail" },
  ),
  permissions: Type.Optional(
    Type.Object(
      { role: Type.String(), prefixes: Type.Array(Type.String()), sites: Type.Array(Type.String()) },
      { description: "The caller's role, and the sequences and sites that it is restricted to; empty lists mean all" },
    ),
  ),
  safety: Type.Optional(
    Type.Array(
      Type.Object({
        about: Type.String(),
        problem: Type.String(),
        remedy: Type.String(),
        is_exposed: Type.Boolean({ description: "Whether the problem can be exploited from other machines" }),
      }),
      {
        description: "Security problems to fix before production, such as endpoints that don't require an API key",
      },
    ),
  ),
  access_problems: Type.Optional(
    Type.Array(
      Type.Object({
        cause: Type.String({ description: "A stable name for the kind of problem, such as provider_keys" }),
        problem: Type.String(),
        remedy: Type.String(),
        peer_id: Type.Optional(Type.Integer({ description: "The other node of a failed TLS handshake" })),
      }),
      { description: "Current problems with this node's API keys, signing key, identity provider and certificates" },
    ),
  ),
  signing_key: Type.Optional(
    Type.Object(
      {
        is_configured: Type.Boolean({ description: "Whether SIGNING_KEY_FILE is set" }),
        public_key: Type.Union([Type.String(), Type.Null()], {
          description: "As in a checkpoint; null if the key is unusable, or hasn't been created yet",
        }),
      },
      { description: "The key with which this node signs checkpoints and reports" },
    ),
  ),
  last_backup: Type.Union([Type.Object({ time: instant, index: Type.Integer(), bytes: Type.Integer() }), Type.Null()], {
    description: "The last verified backup; null if none was reported",
  }),
  archive: Type.Optional(
    Type.Object(
      {
        lag_seconds: Type.Number({
          description: "How long the oldest unarchived log entry has been waiting, or full backups have been failing",
        }),
        last_index: nullable(Type.Integer({ description: "The newest archived log entry" })),
        ends_at: nullable(Type.String({ description: "The time of the newest archived log entry (RFC 3339, UTC)" })),
        full_backup_at: nullable(Type.String({ description: "When the newest full backup was taken (RFC 3339, UTC)" })),
        problem: Type.String({
          description: "Why archiving is failing, or damage found in the last hour; empty if there is neither",
        }),
        causes: causesOf("problem"),
      },
      { description: "The status of continuous backup, as last seen by this node; absent unless BACKUP_TO is set" },
    ),
  ),
  skipping: Type.Optional(
    Type.Object(
      { restored_at: instant, distance: Type.Integer() },
      {
        description:
          "The last restore and its safety distance, until its pause has ended for all sequences. Absent otherwise",
      },
    ),
  ),
  draws_paused: Type.Optional(
    Type.Boolean({
      description:
        "Whether a restore has paused the draws of any sequence. This doesn't affect healthy, ready or refusal",
    }),
  ),
  paused_sequences: Type.Optional(
    Type.Object(
      { prefixes: Type.Array(Type.String()), more: Type.Boolean({ description: "There may be others" }) },
      {
        description:
          `The first ${PAUSED_SHOWN_MAX} paused sequences that the caller may read. Sequences that don't exist yet are paused too. ` +
          "Absent if draws aren't paused, or if all sequences resume together, after a restore by 0.24.0 or earlier",
      },
    ),
  ),
  restored_from_archive: Type.Optional(
    Type.Boolean({ description: "Present if the last restore or recovery read an archive" }),
  ),
  recent_elections: Type.Optional(
    Type.Integer({ description: "The elections that this node saw in the last ten minutes, without handovers" }),
  ),
  ignored_settings: Type.Optional(
    Type.Array(Type.Object({ variable: Type.String(), message: Type.String() }), {
      description: "This node's variables that differ from the cluster's values, and so have no effect; absent if none",
    }),
  ),
  nodes: Type.Array(
    Type.Object({
      id: Type.Integer(),
      kind: Type.String({ description: "voter or learner" }),
      role: Type.String({ description: "leader, follower, candidate, learner or unknown" }),
      address: Type.String({ description: "The peer address. All three addresses are empty for a tenant's key" }),
      rest_address: Type.String(),
      grpc_address: Type.String(),
      name: Type.Optional(
        Type.String({
          description: "A name to display, such as Store s1; absent if there is none, and for a tenant's key",
        }),
      ),
      reachable: Type.Boolean(),
      term: nullableInteger,
      last_index: nullableInteger,
      commit_index: nullableInteger,
      applied_index: nullableInteger,
      match_index: nullable(Type.Integer({ description: "The last log entry that is known to match the leader's" })),
      lag: nullable(Type.Integer({ description: "How many log entries the node is behind the leader" })),
      version: Type.String({ description: "The software version that the node last reported; empty if it never did" }),
      newest_level: Type.Union([Type.Integer(), Type.Null()], {
        description: "The highest feature level that the node supports",
      }),
      ready: Type.Optional(
        Type.Boolean({ description: "Whether the node reports that it can serve; absent while it isn't heard" }),
      ),
      sync_ms: Type.Optional(Type.Number({ description: "The median duration of the node's last few log writes" })),
      links: Type.Optional(
        Type.Array(link, {
          description:
            "The node's links to the voters, and for the responding node also to the learners; absent while it isn't heard",
        }),
      ),
    }),
  ),
});

const NO_ADDRESSES = { address: "", restAddress: "", grpcAddress: "", name: undefined };

/** The cluster as this node sees it. */
export const GET_CLUSTER = defineEndpoint({
  name: "getCluster",
  route: "GET /cluster",
  access: "reader",
  allowsRestrictedKeys: true,
  // Operators watch a node's progress here while it copies the data.
  config: { toleratedLag: "everything" },
  tag: "cluster",
  summary: "Get the cluster's members, their roles and their replication lag",
  request: {},
  response,
  example: {
    response: {
      cluster_id: "3f6c2a9d0b1e4c58",
      node_id: 1,
      leader_id: 2,
      term: 4,
      level: 10,
      commit_index: 31,
      applied_index: 31,
      healthy: true,
      ready: true,
      reason: "",
      time: "2026-11-20T08:01:30.000Z",
      time_zone: "Europe/Berlin",
      serves_orders: false,
      users_elsewhere: false,
      serves_demos: false,
      caller: { principal: "erp", is_administrator: false },
      last_backup: { time: "2026-11-20T02:17:04.000Z", index: 27, bytes: 29_350 },
      nodes: [
        {
          id: 2,
          kind: "voter",
          role: "leader",
          address: "10.0.0.2:7070",
          rest_address: "10.0.0.2:8080",
          grpc_address: "10.0.0.2:9090",
          reachable: true,
          term: 4,
          last_index: 31,
          commit_index: 31,
          applied_index: 31,
          match_index: 31,
          lag: 0,
          version: "0.25.0",
          newest_level: 10,
        },
      ],
    },
  },
  handler: async (_request, { backend, caller, features, reply, signer, securityWarnings, accessProblems }) => {
    const view = caller.isAdministrator === true ? withArchiveLocation(backend.cluster()) : backend.cluster();
    const { ignoredSettings = [] } = view;
    // A tenant learns whether the cluster works, but not where it runs or how it could be attacked.
    // `isOwner`: the caller belongs to the organization that runs the cluster, and not to one of its tenants.
    const isOwner = !isOfTenants(caller);
    const { isConfigured, publicKey = null } = signer;
    const permissions = reply.request.permissions();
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
      ...(view.isJoining === true && { joining: true }),
      refusal: view.refusal,
      ...(view.remedy && { remedy: view.remedy }),
      ...(view.causes && { causes: [...view.causes] }),
      ...(view.remedy && view.remedyCauses && { remedy_causes: [...view.remedyCauses] }),
      time: instantText(Date.now() + view.timeAheadMs),
      time_zone: view.timeZone,
      last_backup: backupJson(view.lastBackup),
      ...(isOwner && view.archive && { archive: archiveJson(view.archive) }),
      ...(view.pause && { skipping: { restored_at: instantText(view.pause.time), distance: view.pause.distance } }),
      draws_paused: view.pause !== undefined,
      ...(view.pause && (await pausedSequences(backend, caller))),
      ...(isOwner && view.isRestoredFromArchive === true && { restored_from_archive: true }),
      ...(isOwner && ignoredSettings.length > 0 && { ignored_settings: [...ignoredSettings] }),
      ...(view.recentElections !== undefined && { recent_elections: view.recentElections }),
      nodes: view.nodes.map((member) => memberJson(isOwner ? member : { ...member, ...NO_ADDRESSES })),
      // Callers expect these fields, with or without the plugin that sets them.
      serves_orders: false,
      users_elsewhere: false,
      serves_demos: false,
      ...features,
      caller: { principal: caller.principal, is_administrator: caller.isAdministrator === true },
      ...(isOwner && securityWarnings && { safety: securityWarnings().map(warningJson) }),
      ...(isOwner && accessProblems && { access_problems: accessProblems().map(accessProblemJson) }),
      ...(isOwner &&
        isConfigured !== undefined && { signing_key: { is_configured: isConfigured, public_key: publicKey } }),
      ...(permissions && { permissions }),
    };
  },
});

/** Names the node's archive in its advice, so that an administrator can paste the commands. */
function withArchiveLocation(view: ClusterView): ClusterView {
  const { archive, reason, refusal, remedy } = view;
  if (archive?.location === undefined) return view;
  const location = shellWord(archive.location);
  const fill = (text: string) => text.split(ARCHIVE).join(location);
  return {
    ...view,
    reason: fill(reason),
    refusal: fill(refusal),
    ...(remedy && { remedy: fill(remedy) }),
    archive: { ...archive, problem: fill(archive.problem) },
  };
}

function warningJson({ about, problem, remedy, isExposed }: SecurityWarning) {
  return { about, problem, remedy, is_exposed: isExposed };
}

function accessProblemJson({ cause, problem, remedy, peerId }: AccessProblem) {
  return { cause, problem, remedy, ...(peerId !== undefined && { peer_id: peerId }) };
}

function backupJson(backup: ClusterView["lastBackup"]) {
  return backup === undefined ? null : { ...backup, time: instantText(backup.time) };
}

function archiveJson({ lagMs, end, fullBackupTime, problem, causes }: ArchiveView) {
  return {
    lag_seconds: Math.round(lagMs) / 1000,
    last_index: end?.index ?? null,
    ends_at: end === undefined ? null : instantText(end.time),
    full_backup_at: fullBackupTime === undefined ? null : instantText(fullBackupTime),
    problem,
    ...(causes && { causes: [...causes] }),
  };
}

function memberJson(member: MemberView): Static<typeof response>["nodes"][number] {
  return {
    id: member.id,
    kind: member.kind,
    role: member.role,
    address: member.address,
    rest_address: member.restAddress,
    grpc_address: member.grpcAddress,
    ...(member.name !== undefined && { name: member.name }),
    reachable: member.reachable,
    term: member.term ?? null,
    last_index: member.lastIndex ?? null,
    commit_index: member.commitIndex ?? null,
    applied_index: member.appliedIndex ?? null,
    match_index: member.matchIndex ?? null,
    lag: member.lag ?? null,
    version: member.version,
    newest_level: member.newestLevel ?? null,
    ...(member.ready !== undefined && { ready: member.ready }),
    ...(member.syncMs !== undefined && { sync_ms: toHundredths(member.syncMs) }),
    ...(member.links && {
      links: member.links.map(({ nodeId, isUp, roundTripMs, streamsReplaced }) => ({
        id: nodeId,
        up: isUp,
        ...(roundTripMs !== undefined && { round_trip_ms: toHundredths(roundTripMs) }),
        streams_replaced: streamsReplaced,
      })),
    }),
  };
}

function toHundredths(ms: number): number {
  return Math.round(ms * 100) / 100;
}
