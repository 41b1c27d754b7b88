import { Registry } from "prom-client";
import t from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import type { Draw } from "../../../../src/sequence/command.js";
import { readDefinition } from "../../../../src/sequence/public/queries.js";
import type { CommandResult } from "../../../../src/sequence/result.js";
import type { Backend, ClusterView } from "../../../../src/server/api/backend.js";
import { DrawMetrics } from "../../../../src/server/api/observability/draw-metrics.js";
import { DrawOrigins } from "../../../../src/server/api/observability/draw-origins.js";
import { MeasuredBackend } from "../../../../src/server/api/observability/measured-backend.js";
import { registerClusterGauges } from "../../../../src/server/node/telemetry/metrics/cluster.js";
import { createMetrics } from "../../../../src/server/node/telemetry/metrics/registry.js";
import { draw as drawCommand } from "../../../sequence/world.js";
import { definition, drawn, ScriptedBackend } from "../../api/harness/rest.js";

const draw: Draw = drawCommand("SG");

/** `edge` is the wrapper that records metrics. It passes calls to `backend`, whose results the test sets. */
function measured(): { backend: ScriptedBackend; edge: Backend; registry: Registry } {
  const registry = new Registry();
  const backend = new ScriptedBackend();
  return { backend, registry, edge: new MeasuredBackend(backend, new DrawMetrics(registry)) };
}

async function sample(registry: Registry, line: string): Promise<number | undefined> {
  const found = (await registry.metrics()).split("\n").find((text) => text.startsWith(`${line} `));
  return found === undefined ? undefined : Number(found.slice(line.length + 1));
}

t.test(
  "draw metrics count the numbers issued for successful draws, and the number of requests for failed ones",
  async (t) => {
    const { backend, edge, registry } = measured();
    const outcomes: readonly (() => Promise<CommandResult>)[] = [
      async () => ({ ...drawn, count: 5 }),
      async () => ({ ...drawn, replayed: true }),
      async () => ({ kind: "refused", code: "CONFLICT", detail: "", field: "" }),
      async () => ({ kind: "refused", code: "NOT_EXECUTED", detail: "", field: "" }),
      () => Promise.reject(new OperatingFailure("OUTCOME_UNKNOWN", "")),
      () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "")),
      () => Promise.reject(new Error("bug")),
    ];
    for (const outcome of outcomes) {
      backend.result = outcome;
      await edge.propose(draw).catch(() => undefined);
    }
    const counted = async (status: string) =>
      sample(registry, `sequential_ids_generated_total{prefix="SG",status="${status}"}`);
    t.equal(await counted("success"), 5);
    t.equal(await counted("replayed"), 1);
    t.equal(await counted("refused"), 1);
    t.equal(await counted("not_executed"), 2);
    t.equal(await counted("outcome_unknown"), 1);
    t.equal(await counted("failed"), 1);
    t.equal(await sample(registry, 'sequential_id_generation_duration_seconds_count{prefix="SG"}'), 7);
  },
);

t.test("only the first 100 configured sequences get their own metric label", async (t) => {
  const { backend, edge, registry } = measured();
  const drawFrom = async (prefix: string, explicit: boolean) => {
    backend.result = async () => ({ ...drawn, definition: { ...definition, prefix, explicit } });
    await edge.propose({ ...draw, prefix });
  };
  await drawFrom("JUNK", false);
  for (let count = 0; count < 101; count++) await drawFrom(`S${count}`, true);
  const text = await registry.metrics();
  t.notMatch(text, /prefix="JUNK"/);
  t.match(text, /prefix="S99"/);
  t.notMatch(text, /prefix="S100"/);
  t.equal(await sample(registry, 'sequential_ids_generated_total{prefix="other",status="success"}'), 2);
});

t.test("issued numbers are counted by site and by user, with up to 100 label values each", async (t) => {
  const registry = new Registry();
  const backend = new ScriptedBackend();
  const edge = new MeasuredBackend(backend, new DrawMetrics(registry), new DrawOrigins(registry));
  const drawFor = async (site: string, generatedBy: string, count: number) => {
    backend.result = async () => ({ ...drawn, count });
    const provenance = { ...draw.provenance, generatedBy };
    await edge.propose({ ...draw, provenance, scope: { ...draw.scope, site } });
  };
  await drawFor('a "site"', "anna", 5);
  await drawFor("", "", 2);
  for (let count = 0; count < 100; count++) await drawFor(`site-${count}`, "anna", 1);
  const bySite = (site: string, partition = "") =>
    sample(registry, `numbers_drawn_by_site_total{site="${site}",partition="${partition}"}`);
  t.equal(await bySite('a \\"site\\"'), 5);
  t.equal(await bySite(""), 2);
  t.equal(await bySite("site-97"), 1);
  t.equal(await bySite("site-98"), undefined);
  t.equal(await bySite("other", "other"), 2);
  t.equal(await sample(registry, 'numbers_drawn_by_person_total{person="anna"}'), 105);
  t.equal(await sample(registry, 'numbers_drawn_by_person_total{person="anonymous"}'), 2);
});

t.test("metrics used by alerts start at 0, so that the first event shows as an increase", async (t) => {
  const { registry, draws } = createMetrics();
  for (const edge of ["rest", "grpc"]) {
    t.equal(await sample(registry, `requests_refused_total{edge="${edge}",reason="INTERNAL_ERROR"}`), 0);
  }
  for (const what of ["entries", "rows"]) {
    t.equal(await sample(registry, `raft_state_divergence_total{what="${what}"}`), 0);
  }
  t.equal(await sample(registry, 'raft_transitions_total{kind="truncated"}'), 0);
  t.equal(await sample(registry, 'raft_snapshots_total{direction="sent",outcome="failed"}'), 0);
  draws.began();
  draws.record({ prefix: "INV", explicit: true, status: "success", count: 1, durationSeconds: 0.01 });
  for (const prefix of ["INV", "other"]) {
    for (const status of ["not_executed", "outcome_unknown", "failed"]) {
      t.equal(await sample(registry, `sequential_ids_generated_total{prefix="${prefix}",status="${status}"}`), 0);
    }
  }
});

t.test("queries aren't counted as draws", async (t) => {
  const { backend, edge, registry } = measured();
  await edge.query(readDefinition, { prefix: "SG" }, "local");
  t.equal(edge.cluster(), backend.view);
  t.equal(await sample(registry, 'sequential_id_generation_duration_seconds_count{prefix="other"}'), undefined);
});

t.test("the replica's events are exported as raft_ and storage_ metrics", async (t) => {
  const { replica, registry } = createMetrics();
  replica.entryPacked({ index: 1, commands: 3, bytes: 100 });
  replica.entryPacked({ index: 2, commands: 5, bytes: 50 });
  replica.logWritten({ entries: 2, bytes: 150, durationMs: 4 });
  replica.entryApplied({ index: 1, commands: 3 });
  replica.flushWritten({ bytes: 1000, durationMs: 10 });
  replica.transition({ kind: "leaderChanged", leader: 1, term: 2 });
  replica.entryApplied({ index: 2, commands: 0 });
  t.equal(await sample(registry, "raft_entry_duration_seconds_count"), 1, "an entry from another leader isn't timed");
  t.equal(await sample(registry, "raft_commands_per_entry_count"), 2);
  t.equal(await sample(registry, "raft_commands_per_entry_sum"), 8);
  t.equal(await sample(registry, "raft_packed_bytes_total"), 150);
  t.equal(await sample(registry, "storage_log_entries_per_write_sum"), 2);
  t.equal(await sample(registry, "storage_log_write_duration_seconds_sum"), 0.004);
  t.equal(await sample(registry, "storage_log_written_bytes_total"), 150);
  t.equal(await sample(registry, "raft_entries_applied_total"), 2);
  t.equal(await sample(registry, "raft_commands_applied_total"), 3);
  t.equal(await sample(registry, "storage_checkpoint_bytes_total"), 1000);
  t.equal(await sample(registry, 'raft_transitions_total{kind="leaderChanged"}'), 1);
  t.match(await registry.metrics(), /nodejs_eventloop_lag_seconds/);
});

t.test("gauges reflect the cluster's state at scrape time", async (t) => {
  const registry = new Registry();
  const member = {
    kind: "voter",
    address: "",
    restAddress: "",
    grpcAddress: "",
    reachable: true,
    term: 4,
    lastIndex: 50,
    commitIndex: 50,
    appliedIndex: 50,
    version: "",
    newestLevel: 2,
  } as const;
  let view: ClusterView = {
    ...new ScriptedBackend().view,
    nodes: [
      { ...member, id: 2, role: "follower", matchIndex: 48, lag: 2 },
      { ...member, id: 3, role: "leader", matchIndex: 50, lag: 0 },
    ],
  };
  registerClusterGauges(registry, () => view);
  t.equal(await sample(registry, "raft_term"), 4);
  t.equal(await sample(registry, "raft_leader_id"), 3);
  t.equal(await sample(registry, "storage_log_entries"), 30);
  t.equal(await sample(registry, "storage_log_bytes"), 3000);
  t.equal(await sample(registry, 'raft_role{role="follower"}'), 1);
  t.equal(await sample(registry, 'raft_member_lag_entries{member="2"}'), 2);
  view = { ...view, term: 5, leaderId: undefined, ready: false, nodes: [] };
  t.equal(await sample(registry, "raft_term"), 5);
  t.equal(await sample(registry, "raft_leader_id"), 0);
  t.equal(await sample(registry, "raft_node_ready"), 0);
  t.equal(await sample(registry, 'raft_role{role="unknown"}'), 1);
  t.equal(await sample(registry, 'raft_member_lag_entries{member="2"}'), undefined);
});

t.test(
  "each draw's duration is recorded exactly once, regardless of how many draws happen between scrapes",
  async (t) => {
    const registry = new Registry();
    const metrics = new DrawMetrics(registry);
    const series = (part: string) => `sequential_id_generation_duration_seconds_${part}{prefix="SG"}`;
    let total = 0;
    for (const draws of [1, 0, 128, 1000]) {
      for (let drawn = 0; drawn < draws; drawn++) {
        metrics.record({ prefix: "SG", explicit: true, status: "success", count: 1, durationSeconds: 0.5 });
      }
      total += draws;
      t.same([await sample(registry, series("count")), await sample(registry, series("sum"))], [total, total / 2]);
    }
  },
);
