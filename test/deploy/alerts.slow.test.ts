import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { parse, stringify } from "yaml";
import { blocksOf } from "../docs/page.js";
import { withFurtherCases } from "../support/further-cases.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { MONITORING, noPrometheus, promtool } from "./monitoring/prometheus.js";

/** The samples of each time series, in promtool's notation: "0+5x3" is 0, 5, 10, 15, and "1x2" is 1, 1, 1. */
type Series = Readonly<Record<string, string>>;

interface Situation {
  readonly series: Series;
  /** The interval between two samples, and between two evaluations. */
  readonly every?: string;
}

const STEPS = 40;
/** The start of a latency bucket's name. Each use appends the bucket's upper bound. */
const SLOW = 'sequential_id_generation_duration_seconds_bucket{job="folio",instance="a",prefix="INV",le=';

/** A metric of one copy of `folio number-rows`. */
const ofCopy = (name: string, instance = "a", table = "invoices") =>
  `number_rows_${name}{job="folio-number-rows",instance="${instance}",table="${table}"}`;
const SUCCESS = "last_success_timestamp_seconds";

/** The series of two healthy nodes and of `folio number-rows`, with one sample a minute. */
const HEALTHY: Series = {
  [ofCopy("oldest_wait_seconds")]: `590x${STEPS}`,
  [ofCopy("stopped_sequences")]: `0x${STEPS}`,
  [ofCopy(SUCCESS)]: `1000000000x${STEPS}`,
  'up{job="folio",instance="a"}': `1x${STEPS}`,
  'up{job="folio",instance="b"}': `1x${STEPS}`,
  'raft_cluster_healthy{job="folio",instance="a"}': `1x${STEPS}`,
  'raft_node_ready{job="folio",instance="a"}': `1x${STEPS}`,
  'raft_node_ready{job="folio",instance="b"}': `1x${STEPS}`,
  'draws_paused{job="folio",instance="a"}': `0x${STEPS}`,
  'process_start_time_seconds{job="folio",instance="a"}': `1x${STEPS}`,
  'unprotected_access{job="folio",instance="a",to="draws"}': `0x${STEPS}`,
  'raft_term{job="folio",instance="a"}': `7x${STEPS}`,
  'raft_member_lag_entries{job="folio",instance="a",member="2"}': `12x${STEPS}`,
  'raft_state_divergence_total{job="folio",instance="a",what="rows"}': `0x${STEPS}`,
  'cluster_time_ahead_seconds{job="folio",instance="a"}': `0x${STEPS}`,
  'clock_skew_seconds{job="folio",instance="a"}': `0.2x${STEPS}`,
  'sequence_range_used_ratio{job="folio",instance="a",prefix="CL"}': `0.5x${STEPS}`,
  'sequence_valid_days_left{job="folio",instance="a",prefix="CL"}': `15x${STEPS}`,
  'log_lines_dropped_total{job="folio",instance="a"}': `3x${STEPS}`,
  'storage_scrub_timestamp_seconds{job="folio",instance="a"}': `0x${STEPS}`,
  'idempotency_keys{job="folio",instance="a"}': `790x${STEPS}`,
  'idempotency_keys_max{job="folio",instance="a"}': `1000x${STEPS}`,
  'backup_timestamp_seconds{job="folio",instance="a"}': `1000000000x${STEPS}`,
  'archive_lag_seconds{job="folio",instance="a"}': `0.4x${STEPS}`,
  'archive_problem{job="folio",instance="a"}': `0x${STEPS}`,
  'archive_enabled{job="folio",instance="a"}': `0x${STEPS}`,
  'raft_voters{job="folio",instance="a"}': `2x${STEPS}`,
  'raft_role{job="folio",instance="a",role="leader"}': `1x${STEPS}`,
  'raft_role{job="folio",instance="b",role="follower"}': `1x${STEPS}`,
  'raft_role{job="folio",instance="c",role="learner"}': `1x${STEPS}`,
  'tls_certificate_expiry_timestamp_seconds{job="folio",instance="a",to="peers"}': `1000000000x${STEPS}`,
  'storage_disk_size_bytes{job="folio",instance="a"}': `1000x${STEPS}`,
  'storage_disk_free_bytes{job="folio",instance="a"}': `500x${STEPS}`,
  'storage_state_bytes{job="folio",instance="a"}': `40x${STEPS}`,
  'storage_snapshot_bytes{job="folio",instance="a"}': `0x${STEPS}`,
  'requests_refused_total{job="folio",instance="a",edge="rest",reason="INTERNAL_ERROR"}': `2x${STEPS}`,
  'requests_refused_total{job="folio",instance="a",edge="rest",reason="VALIDATION_ERROR"}': `0+50x${STEPS}`,
  'sequential_ids_generated_total{job="folio",instance="a",prefix="INV",status="success"}': `0+600x${STEPS}`,
  'sequential_ids_generated_total{job="folio",instance="a",prefix="INV",status="refused"}': `0+60x${STEPS}`,
  'sequential_ids_generated_total{job="folio",instance="a",prefix="INV",status="failed"}': `0x${STEPS}`,
  'sequential_id_generation_duration_seconds_count{job="folio",instance="a",prefix="INV"}': `0+600x${STEPS}`,
  [`${SLOW}"0.1"}`]: `0+600x${STEPS}`,
  [`${SLOW}"2.5"}`]: `0+600x${STEPS}`,
  [`${SLOW}"+Inf"}`]: `0+600x${STEPS}`,
};

/** For each alert, the series that must replace those in `HEALTHY` to make it fire. */
const SITUATIONS: Readonly<Record<string, Situation>> = {
  FolioDrawsStopped: {
    series: {
      'draws_possible{job="folio",instance="a"}': `1 0x${STEPS}`,
      'draws_possible{job="folio",instance="b"}': `1 0x${STEPS}`,
    },
  },
  FolioDrawsPaused: { series: { 'draws_paused{job="folio",instance="a"}': `0 1x${STEPS}` } },
  FolioNoLeader: { series: { 'raft_cluster_healthy{job="folio",instance="a"}': `1 0x${STEPS}` } },
  FolioStateDiverged: {
    series: { 'raft_state_divergence_total{job="folio",instance="a",what="rows"}': `0 1x${STEPS}` },
  },
  FolioCommandFailed: {
    series: {
      'command_failure_timestamp_seconds{job="folio",instance="a",message_id="12-0",command="draw INV"}': `1x${STEPS}`,
    },
  },
  FolioNodeDown: {
    series: {
      'up{job="folio",instance="b"}': `1 0x${STEPS}`,
      'raft_role{job="folio",instance="b",role="follower"}': "1",
    },
  },
  FolioNodeRestarting: { series: { 'process_start_time_seconds{job="folio",instance="a"}': `1+60x${STEPS}` } },
  FolioVoterMissing: { series: { 'raft_voters{job="folio",instance="a"}': `3x${STEPS}` } },
  FolioNodeNotReady: { series: { 'raft_node_ready{job="folio",instance="a"}': `1 0x${STEPS}` } },
  FolioMemberBehind: { series: { 'raft_member_lag_entries{job="folio",instance="a",member="2"}': `0+1000x${STEPS}` } },
  FolioLeaderChangesOften: { series: { 'raft_term{job="folio",instance="a"}': `1+1x${STEPS}` } },
  FolioDrawsFail: {
    series: {
      'sequential_ids_generated_total{job="folio",instance="a",prefix="INV",status="failed"}': `0+12x${STEPS}`,
    },
  },
  FolioDrawsSlow: { series: { [`${SLOW}"0.1"}`]: `0+500x${STEPS}` } },
  FolioInternalErrors: {
    series: {
      'requests_refused_total{job="folio",instance="a",edge="rest",reason="INTERNAL_ERROR"}': `0x${STEPS - 5} 1x5`,
    },
  },
  FolioNumbersRunOut: {
    series: { 'sequence_range_used_ratio{job="folio",instance="a",prefix="CL"}': `0.5+0.0124x${STEPS}` },
  },
  FolioValidityEnds: { series: { 'sequence_valid_days_left{job="folio",instance="a",prefix="CL"}': `14x${STEPS}` } },
  FolioClockAhead: { series: { 'cluster_time_ahead_seconds{job="folio",instance="a"}': `60x${STEPS}` } },
  FolioClockSkewed: { series: { 'clock_skew_seconds{job="folio",instance="a"}': `3600x${STEPS}` } },
  FolioFilesNotChecked: {
    series: { 'storage_scrub_timestamp_seconds{job="folio",instance="a"}': `1x${STEPS}` },
    every: "3h",
  },
  FolioKeysRunOut: { series: { 'idempotency_keys{job="folio",instance="a"}': `810x${STEPS}` } },
  FolioArchiveBehind: { series: { 'archive_lag_seconds{job="folio",instance="a"}': `0+60x${STEPS}` } },
  FolioArchiveProblem: { series: { 'archive_problem{job="folio",instance="a"}': `1x${STEPS}` } },
  FolioBackupOld: {
    series: { 'backup_timestamp_seconds{job="folio",instance="a"}': `1x${STEPS}` },
    every: "2h",
  },
  FolioNoBackup: { series: { 'backup_timestamp_seconds{job="folio",instance="a"}': `0x${STEPS}` }, every: "1h" },
  FolioCertificateEnds: {
    series: { 'tls_certificate_expiry_timestamp_seconds{job="folio",instance="a",to="peers"}': `86400x${STEPS}` },
    every: "3m",
  },
  FolioDrawsUnprotected: {
    series: { 'unprotected_access{job="folio",instance="a",to="draws"}': `0 1x${STEPS}` },
  },
  FolioDiskFull: { series: { 'storage_disk_free_bytes{job="folio",instance="a"}': `50x${STEPS}` } },
  FolioNoRoomForSnapshot: { series: { 'storage_state_bytes{job="folio",instance="a"}': `501x${STEPS}` } },
  FolioLogLinesDropped: { series: { 'log_lines_dropped_total{job="folio",instance="a"}': `0+1x${STEPS}` } },
  FolioInvoiceWaiting: { series: { [ofCopy("oldest_wait_seconds")]: `0+60x${STEPS}` } },
  FolioSequenceStopped: { series: { [ofCopy("stopped_sequences")]: `0 1x${STEPS}` } },
  FolioNumberRowsDown: { series: { [ofCopy(SUCCESS)]: `60x${STEPS}` } },
};

interface Rule {
  readonly alert: string;
  readonly annotations: { readonly runbook?: string };
}

interface Rules {
  readonly groups: readonly { readonly rules: readonly Rule[] }[];
}

async function alertRules(): Promise<readonly Rule[]> {
  const { groups } = parse(await readFile(join(MONITORING, "alerts.yml"), "utf8")) as Rules;
  return groups.flatMap(({ rules }) => rules);
}

/** A second, healthy cluster with the same instance names. It is older and far busier, and has an archive. */
const NEIGHBOUR: Series = {
  ...Object.fromEntries(Object.entries(HEALTHY).map(([name, values]) => [name, values.replace("+600x", "+600000x")])),
  'raft_term{job="folio",instance="a"}': `90x${STEPS}`,
  'archive_enabled{job="folio",instance="a"}': `1x${STEPS}`,
};

/** The labels of the cluster under test, and of its neighbour if it has one. */
const SETUPS = withFurtherCases<readonly [own: string, neighbour?: string]>(
  [[""]],
  [
    ['cluster="live",', 'cluster="staging",'],
    ['namespace="live",', 'namespace="staging",'],
  ],
);

function labelled(series: Series, labels: string) {
  return Object.entries(series).map(([name, values]) => ({ series: name.replace("{", `{${labels}`), values }));
}

/** Builds promtool tests in which exactly these alerts fire at the end, and only for the cluster under test. */
function testOf({ series, every = "1m" }: Situation, firing: readonly string[]): string {
  const last = Number.parseInt(every, 10) * STEPS;
  return stringify({
    rule_files: [join(MONITORING, "alerts.yml")],
    evaluation_interval: every,
    tests: SETUPS.map(([own, neighbour]) => ({
      interval: every,
      input_series: [
        ...labelled({ ...HEALTHY, ...series }, own),
        ...(neighbour === undefined ? [] : labelled(NEIGHBOUR, neighbour)),
      ],
      promql_expr_test: [
        {
          expr: 'count by (alertname, cluster, namespace) (ALERTS{alertstate="firing"})',
          eval_time: `${last}${every.slice(-1)}`,
          exp_samples: [...new Set(firing)].map((alertname) => ({
            labels: `{${own}alertname="${alertname}"}`,
            value: firing.filter((name) => name === alertname).length,
          })),
        },
      ],
    })),
  });
}

t.test("each alert scenario fires the expected alert and no others", { skip: noPrometheus }, async (t) => {
  const alerts = (await alertRules()).map(({ alert }) => alert);
  t.same(Object.keys(SITUATIONS), alerts, "every alert has a scenario");
  const folder = temporaryFolder(t);
  for (const [alert, situation] of Object.entries(SITUATIONS)) {
    const file = join(folder, `${alert}.yml`);
    await writeFile(file, testOf(situation, [alert]));
    await t.resolves(promtool("test", "rules", file), alert);
  }
  const quiet = join(folder, "quiet.yml");
  await writeFile(quiet, testOf({ series: {} }, []));
  await t.resolves(promtool("test", "rules", quiet), "no alert fires for a healthy cluster");
});

t.test("reservations that fail or are slow alert like draws", { skip: noPrometheus }, async (t) => {
  const labels = 'job="folio",instance="a",prefix="INV",source="reservation"';
  const series = {
    [`indirect_numbers_total{${labels},status="not_executed"}`]: `0+60x${STEPS}`,
    [`indirect_number_duration_seconds_count{${labels}}`]: `0+60x${STEPS}`,
    [`indirect_number_duration_seconds_bucket{${labels},le="0.1"}`]: `0x${STEPS}`,
    [`indirect_number_duration_seconds_bucket{${labels},le="2.5"}`]: `0+60x${STEPS}`,
    [`indirect_number_duration_seconds_bucket{${labels},le="+Inf"}`]: `0+60x${STEPS}`,
  };
  const file = join(temporaryFolder(t), "reservations.yml");
  await writeFile(file, testOf({ series }, ["FolioDrawsFail", "FolioDrawsSlow"]));
  await t.resolves(promtool("test", "rules", file));
});

t.test("a slow clock alerts like a fast one", { skip: noPrometheus }, async (t) => {
  const series = { 'clock_skew_seconds{job="folio",instance="b"}': `-3600x${STEPS}` };
  const file = join(temporaryFolder(t), "slow-clock.yml");
  await writeFile(file, testOf({ series }, ["FolioClockSkewed"]));
  await t.resolves(promtool("test", "rules", file));
});

t.test("the share of failing draws is at most 100 %", { skip: noPrometheus }, async (t) => {
  // The node has restarted between two scrapes. Its total had passed the old value again, so that reset isn't seen.
  const labels = 'job="folio",instance="a",prefix="INV"';
  const series = {
    [`sequential_ids_generated_total{${labels},status="not_executed"}`]: "0+40x20",
    [`sequential_id_generation_duration_seconds_count{${labels}}`]: "30+10x20",
  };
  const { annotations } = (await alertRules()).find(({ alert }) => alert === "FolioDrawsFail") ?? {};
  const alert = {
    exp_labels: { severity: "warning" },
    exp_annotations: { ...annotations, summary: "100% of draws are failing" },
  };
  const check = { alertname: "FolioDrawsFail", eval_time: "10m", exp_alerts: [alert] };
  const tests = [{ interval: "1m", input_series: labelled(series, ""), alert_rule_test: [check] }];
  const file = join(temporaryFolder(t), "share.yml");
  await writeFile(file, stringify({ rule_files: [join(MONITORING, "alerts.yml")], tests }));
  await t.resolves(promtool("test", "rules", file));
});

t.test("a cluster whose nodes are all down has no leader", { skip: noPrometheus }, async (t) => {
  const down = Object.keys(HEALTHY).map((name) => [name, name.startsWith("up{") ? `0x${STEPS}` : "_"]);
  const firing = ["FolioDrawsStopped", "FolioNoLeader", "FolioNodeDown", "FolioNodeDown"];
  const file = join(temporaryFolder(t), "down.yml");
  await writeFile(file, testOf({ series: Object.fromEntries(down) }, firing));
  await t.resolves(promtool("test", "rules", file));
});

/** Asserts which warnings fire at any time within 15 minutes, if Prometheus only scrapes these series, every 15 s. */
async function everFiring(t: Test, series: Series, firing: readonly string[], what: string, rules?: string) {
  const file = join(temporaryFolder(t), "ever.yml");
  const check = {
    expr: 'group by (alertname) (last_over_time(ALERTS{alertstate="firing",severity="warning"}[1h]))',
    eval_time: "15m",
    exp_samples: firing.map((alertname) => ({ labels: `{alertname="${alertname}"}`, value: 1 })),
  };
  const tests = [{ interval: "15s", input_series: labelled(series, ""), promql_expr_test: [check] }];
  const rule_files = [rules ?? join(MONITORING, "alerts.yml")];
  await writeFile(file, stringify({ rule_files, evaluation_interval: "15s", tests }));
  await t.resolves(promtool("test", "rules", file), what);
}

t.test("only elections count as leader changes", { skip: noPrometheus }, async (t) => {
  const terms = (a: string, b: string) => ({
    'raft_term{job="folio",instance="a"}': a,
    'raft_term{job="folio",instance="b"}': b,
  });
  await everFiring(t, terms("40x60", "40x9 stale 0x3 40x45"), [], "a replaced host starts with term 0");
  await everFiring(t, terms("40x60", "_x10 30 40x49"), [], "a node returns with an old term");
  await everFiring(t, terms("40x9 0x9 41x40", "40x9 0x19 41x30"), [], "all hosts are replaced, and restored");
  await everFiring(t, terms("40+1x6 46x53", "40x2 0x57"), ["FolioLeaderChangesOften"], "six elections");
});

t.test("a node that keeps restarting alerts, and rolling restarts don't", { skip: noPrometheus }, async (t) => {
  const started = (instance: string) => `process_start_time_seconds{job="folio",instance="${instance}"}`;
  const killed = { [started("a")]: "1x3 60x3 120x3 180x3 240x44", [started("b")]: "1x60" };
  await everFiring(t, killed, ["FolioNodeRestarting"], "four kills, a minute apart");
  const rolled = {
    [started("a")]: "1x3 stale 75x11 stale 270x11 stale 465x29",
    [started("b")]: "1x6 stale 120x11 stale 315x11 stale 510x26",
    [started("c")]: "1x9 stale 165x11 stale 360x11 stale 555x23",
  };
  await everFiring(t, rolled, [], "an upgrade, and the two rollouts that turn on TLS");
});

t.test("a pod that keeps being replaced alerts, although its address changes", { skip: noPrometheus }, async (t) => {
  const started = (pod: number, address: number) =>
    `process_start_time_seconds{job="folio",pod="folio-${pod}",instance="10.0.${pod}.${address}"}`;
  // Each life lasts a minute, at a new address.
  const lives = (pod: number, count: number): Series =>
    Object.fromEntries(Array.from({ length: count }, (_, at) => [started(pod, at), `_x${4 * at + 1} ${60 * at}x3`]));
  await everFiring(t, lives(1, 5), ["FolioNodeRestarting"], "four replacements");
  await everFiring(t, { ...lives(1, 4), ...lives(2, 4), ...lives(3, 4) }, [], "three rollouts");
  const killed = { [started(1, 0)]: "1x3 60x3 120x3 180x3 240x44" };
  await everFiring(t, killed, ["FolioNodeRestarting"], "four restarts within one pod");
});

t.test("a snapshot that fits doesn't alert while it takes up the free space", { skip: noPrometheus }, async (t) => {
  const series = {
    'storage_state_bytes{job="folio",instance="a"}': `400x${STEPS}`,
    'storage_snapshot_bytes{job="folio",instance="a"}': `300x${STEPS}`,
    'storage_disk_free_bytes{job="folio",instance="a"}': `200x${STEPS}`,
  };
  const file = join(temporaryFolder(t), "copying.yml");
  await writeFile(file, testOf({ series }, []));
  await t.resolves(promtool("test", "rules", file));
});

t.test("only a cluster that required keys alerts about a node without them", { skip: noPrometheus }, async (t) => {
  const open = (instance: string) => `unprotected_access{job="folio",instance="${instance}",to="draws"}`;
  const check = async (series: Series, firing: readonly string[], what: string) => {
    const file = join(temporaryFolder(t), "keys.yml");
    await writeFile(file, testOf({ series }, firing));
    await t.resolves(promtool("test", "rules", file), what);
  };
  await check({ [open("b")]: `1x${STEPS}` }, ["FolioDrawsUnprotected"], "a new node lacks the others' keys");
  await check({ [open("a")]: `1x${STEPS}` }, [], "a cluster never had keys, although its neighbour has");
  await check({ [open("a")]: "1x14 0x25", [open("b")]: `1x${STEPS}` }, [], "a rollout of keys has taken 25 minutes");
  await check({ [open("a")]: "0x4 stale 0x34", [open("b")]: "0x6 stale 0x32" }, [], "a rolling upgrade keeps the keys");
  await check({ [open("a").replace("draws", "peers")]: `0 1x${STEPS}` }, [], "only the peer port has lost its TLS");
});

t.test("a new leader doesn't hide that the archive is behind", { skip: noPrometheus }, async (t) => {
  const lag = (instance: string) => `archive_lag_seconds{job="folio",instance="${instance}"}`;
  const problem = (instance: string) => `archive_problem{job="folio",instance="${instance}"}`;
  // The store is down for 210 s. The leader stops after 90 s, and its successor only counts from its election.
  const handOver = {
    [lag("a")]: "0+15x6 stale",
    [problem("a")]: "0 1x5 stale",
    [lag("b")]: "0x7 10+15x6 0x45",
    [problem("b")]: "0x7 1x6 0x45",
  };
  await everFiring(t, handOver, ["FolioArchiveBehind"], "the outage goes on");
  await everFiring(t, { ...handOver, [lag("b")]: "0x60", [problem("b")]: "0x60" }, [], "the new leader archives");
  await everFiring(t, { [lag("a")]: "0+15x7 0x52", [problem("a")]: "0 1x6 0x52" }, [], "a short outage");
});

t.test("the alerts of number-rows page when invoices are stuck, and only then", { skip: noPrometheus }, async (t) => {
  const up = (instance: string) => `up{job="folio-number-rows",instance="${instance}"}`;
  const working = "0+60x180";
  const stopped = { [ofCopy(SUCCESS)]: "0+60x10 stale", [up("a")]: "1x10 0x170" };
  /** The series, with a sample a minute, and for how many minutes of three hours an alert fires. */
  const cases: Readonly<Record<string, readonly [Series, minutes: number]>> = {
    "a target that was never up": [{ [up("a")]: "0x180" }, 0],
    "a restart": [{ [ofCopy(SUCCESS)]: "0+60x10 stale 0 0 840+60x166", [up("a")]: "1x10 0 1x169" }, 0],
    "one of two copies is stopped": [{ ...stopped, [ofCopy(SUCCESS, "b")]: working }, 0],
    "a replaced pod": [{ [ofCopy(SUCCESS)]: "0+60x10 stale", [ofCopy(SUCCESS, "b")]: "_x12 720+60x168" }, 0],
    "a stale save": [{ [ofCopy("oldest_wait_seconds")]: "0x10 9000000 0x169" }, 0],
    "the only copy is stopped": [stopped, 165],
    "it is stopped, and another table's works": [{ ...stopped, [ofCopy(SUCCESS, "b", "credits")]: working }, 165],
    "its pod is replaced by one that keeps crashing": [
      { ...stopped, [up("a")]: "1x10 stale", [up("b")]: "_x11 0x169" },
      165,
    ],
    "it has never worked": [{ [ofCopy(SUCCESS)]: "0x180", [up("a")]: "1x180" }, 175],
    "its target is removed": [{ ...stopped, [up("a")]: "1x10 stale" }, 54],
  };
  const folder = temporaryFolder(t);
  for (const [name, [series, minutes]] of Object.entries(cases)) {
    // Prometheus 3 leaves a range's first moment out, so the counts may differ by one.
    const fired = 'sum(count_over_time(ALERTS{alertstate="firing",table!=""}[1d])) or vector(0)';
    const expr = `abs((${fired}) - ${minutes}) <= bool ${Math.min(minutes, 1)}`;
    const promql_expr_test = [{ expr, eval_time: "3h", exp_samples: [{ labels: "{}", value: 1 }] }];
    const tests = [{ interval: "1m", input_series: labelled(series, ""), promql_expr_test }];
    const file = join(folder, "number-rows.yml");
    await writeFile(file, stringify({ rule_files: [join(MONITORING, "alerts.yml")], tests }));
    await t.resolves(promtool("test", "rules", file), name);
  }
});

t.test("the production page's alerts notice waiting invoices, and a stale count", { skip: noPrometheus }, async (t) => {
  const rules = join(temporaryFolder(t), "invoice-alerts.yml");
  const files = blocksOf("docs/operations/production.md", "yaml");
  await writeFile(rules, files.find((text) => text.startsWith("groups:")) ?? "");
  const up = 'up{job="invoices",instance="db"}';
  const column = (name: string) => `sql_invoices{job="invoices",instance="db",col="${name}"}`;
  const healthy = { [up]: "1x60", [column("waiting")]: "0x60", [column("checked_at")]: "0+15x60" };
  await everFiring(t, healthy, [], "none is waiting", rules);
  await everFiring(t, { ...healthy, [column("waiting")]: "0x9 2x50" }, ["InvoicesWaiting"], "two are waiting", rules);
  await everFiring(t, { ...healthy, [column("checked_at")]: "0x60" }, ["InvoicesNotChecked"], "the query fails", rules);
  await everFiring(t, { [up]: "1x60" }, ["InvoicesNotChecked"], "the query has never worked", rules);
  await everFiring(t, { [up]: "0x60" }, ["InvoicesNotChecked"], "the exporter is down", rules);
});

t.test("each alert links to a runbook section with its meaning, diagnosis and remedy", async (t) => {
  const page = "docs/operations/alerts.md";
  const [, ...sections] = (await readFile(join(MONITORING, "../..", page), "utf8")).split("\n## ");
  const rules = await alertRules();
  t.same(
    sections.map((section) => section.split("\n", 1)[0]),
    rules.map(({ alert }) => alert),
  );
  for (const [place, { alert, annotations }] of rules.entries()) {
    t.equal(annotations.runbook, `${page}#${alert.toLowerCase()}`);
    t.match(sections[place], /\n- \*\*Means:\*\* .+\n- \*\*Look:\*\* .+\n- \*\*Do:\*\* ./s);
  }
});

t.test("FolioDrawsPaused names the paused sequences of its own cluster", { skip: noPrometheus }, async (t) => {
  const ones = `1x${STEPS}`;
  const alertOf = (cluster: string, names: string) => ({
    exp_labels: { cluster, severity: "warning" },
    exp_annotations: {
      summary: "Draws are paused after a restore or recovery",
      description: `Run folio finish-restore with your applications' lists. Paused: ${names}, and all new sequences.`,
      runbook: "docs/operations/alerts.md#foliodrawspaused",
    },
  });
  const series = [
    'draws_paused{job="folio",cluster="a"}',
    'sequence_paused{job="folio",cluster="a",instance="1",prefix="INV"}',
    'sequence_paused{job="folio",cluster="a",instance="2",prefix="INV"}',
    'sequence_paused{job="folio",cluster="a",instance="2",prefix="CN"}',
    'draws_paused{job="folio",cluster="b"}',
  ];
  const alerts = [alertOf("a", "CN, INV"), alertOf("b", "any sequence that folio doctor names")];
  const test = {
    input_series: series.map((one) => ({ series: one, values: ones })),
    alert_rule_test: [{ eval_time: "5m", alertname: "FolioDrawsPaused", exp_alerts: alerts }],
  };
  const file = join(temporaryFolder(t), "paused.yml");
  await writeFile(file, stringify({ rule_files: [join(MONITORING, "alerts.yml")], tests: [test] }));
  await t.resolves(promtool("test", "rules", file));
});
