import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { strFromU8, unzipSync } from "fflate";
import { Counter } from "prom-client";
import t from "tap";
import { describeKeyRequirements } from "../../../src/server/api/auth/startup-summary.js";
import type { ClusterView, MemberView } from "../../../src/server/api/backend.js";
import { variableNames } from "../../../src/server/config/config.js";
import { createMetrics } from "../../../src/server/node/telemetry/metrics/registry.js";
import { callWith } from "../../../src/tools/api-calls/calls.js";
import { redactor } from "../../../src/tools/cli/doctor/debug.js";
import { diagnose, parseSamples } from "../../../src/tools/doctor/diagnose.js";
import type { NodeReport } from "../../../src/tools/doctor/node-report.js";
import { outageVerdict } from "../../../src/tools/doctor/outage.js";
import { formatSecurityReport, securityReport } from "../../../src/tools/doctor/security-report.js";
import { readStops } from "../../../src/tools/doctor/stops.js";
import { startTestServer } from "../../server/api/harness/rest.js";
import { isPrivateFile } from "../../support/private-file.js";
import { addStrayFiles } from "../../support/stray-files.js";
import { folio, restNode } from "../cli/harness/command-line.js";
import { createDataDir } from "../cli/harness/single-node.js";

const NOW = Date.UTC(2026, 10, 20);
const DAY_MS = 86_400_000;

const member = (id: number, changed: object = {}) => ({
  id,
  kind: "voter",
  address: `10.0.0.${id}:7070`,
  rest_address: `10.0.0.${id}:8080`,
  reachable: true,
  lag: 0,
  version: "1.0.0",
  ...changed,
});

const healthy = {
  cluster_id: "c",
  node_id: 1,
  healthy: true,
  ready: true,
  reason: "",
  last_backup: { time: new Date(NOW - DAY_MS).toISOString(), index: 1, bytes: 1 },
  nodes: [member(1), member(2), member(3)],
};

/** Builds the report that doctor collects from one node. `fields` is its cluster status; undefined if it is silent. */
function reportOf(fields: object | undefined, rest: Partial<NodeReport> = {}): NodeReport {
  const cluster = fields as NodeReport["cluster"];
  return { address: "10.0.0.1:8080", cluster, health: {}, metrics: "", failure: "", isDiscovered: false, ...rest };
}

const problems = (looks: readonly NodeReport[]) =>
  diagnose(looks, NOW).map(({ about, problem }) => `${about}: ${problem}`);

t.test("doctor finds no faults in a healthy cluster", async (t) => {
  t.same(diagnose([reportOf(healthy), reportOf({ ...healthy, node_id: 2 }, { address: "10.0.0.2:8080" })], NOW), []);
});

const RESTORED = { skipping: { restored_at: "2026-11-19T08:00:00.000Z", distance: 100 } };
const PAUSED = { ...RESTORED, draws_paused: true };
const reportsOf = (...nodes: readonly object[]) =>
  nodes.map((fields, place) =>
    reportOf({ ...healthy, node_id: place + 1, ...fields }, { address: `10.0.0.${place + 1}:8080` }),
  );

t.test("doctor says that draws are paused, and names both ways to end that", async (t) => {
  t.same(problems(reportsOf(PAUSED, PAUSED, PAUSED)), [
    "the cluster: draws are paused since the restore on 2026-11-19, in all sequences",
  ]);
  const named = (prefixes: readonly string[], more: boolean) =>
    problems(reportsOf({ ...PAUSED, paused_sequences: { prefixes, more } }))[0];
  t.match(named(["CN", "acme:INV"], false), /, in CN and acme:INV$/);
  t.match(named(["CN", "acme:INV"], true), /, in CN, acme:INV and others$/);
  t.match(named([], false), /, in new sequences and tenants$/);
  t.match(diagnose(reportsOf(PAUSED), NOW)[0]?.remedy, /folio finish-restore .*disasters\.md.*folio end-skipping/);
  t.same(problems(reportsOf(RESTORED, RESTORED)), ["the cluster: the restore on 2026-11-19 isn't finished"]);
});

t.test("doctor reports each problem without duplicates and suggests a fix", async (t) => {
  const faults: readonly (readonly [NodeReport | readonly NodeReport[], RegExp])[] = [
    [
      reportOf({ ...healthy, healthy: false, nodes: [member(1), member(2, { reachable: false })] }),
      /^the cluster: a majority of nodes is unreachable/,
    ],
    [reportOf({ ...healthy, healthy: false }), /^the cluster: a majority of nodes is up, but there is no leader/],
    [
      reportOf({ ...healthy, ready: false, reason: "No leader is known." }),
      /^node 1 .*: is not serving requests: No leader is known\.$/,
    ],
    [reportOf(healthy, { health: { warning: "The clock is ahead." } }), /^node 1 .*: The clock is ahead\.$/],
    [
      reportOf({ ...healthy, nodes: [member(1), member(2), member(3, { lag: 20_000 })] }),
      /^node 3 .*is 20000 log entries behind/,
    ],
    [
      reportOf({ ...healthy, nodes: [member(1), member(2)] }),
      /^the cluster: with 2 voters, no node failure can be tolerated$/,
    ],
    [
      reportOf({ ...healthy, nodes: [1, 2, 3, 4].map((id) => member(id)) }),
      /^the cluster: with 4 voters, fault tolerance is no better than with 3 voters$/,
    ],
    [
      reportOf({ ...healthy, nodes: [member(1), member(2), member(3, { address: "10.0.0.2:7071" })] }),
      /several voters run on 10\.0\.0\.2$/,
    ],
    [
      reportOf({ ...healthy, nodes: [member(1), member(2), member(3, { version: "1.1.0" })] }),
      /versions: 1\.0\.0 and 1\.1\.0$/,
    ],
    [
      reportOf({ ...healthy, last_backup: null, archive: { lag_seconds: 90, problem: "" } }),
      /archive is at least 90 s behind/,
    ],
    [reportOf({ ...healthy, archive: { lag_seconds: 1, problem: "The archive is full." } }), /The archive is full/],
    [reportOf({ ...healthy, last_backup: null }), /^the cluster: no backup has been taken/],
    [
      reportOf({ ...healthy, last_backup: { time: new Date(NOW - 5 * DAY_MS).toISOString() } }),
      /backup is 5 days old$/,
    ],
    [reportOf(healthy, { metrics: 'raft_state_divergence_total{what="rows"} 1' }), /data differs from another node's$/],
    [
      reportOf(healthy, { metrics: `tls_certificate_expiry_timestamp_seconds{to="peers"} ${NOW / 1000 + 200_000}` }),
      /certificate for peers expires in 2 days$/,
    ],
    [reportOf(healthy, { metrics: "cluster_time_ahead_seconds 60" }), /60 s ahead of this node's clock$/],
    [reportOf(healthy, { metrics: "clock_skew_seconds 60" }), /its clock is 60 s ahead of the other voters' clocks$/],
    [
      reportOf(healthy, { metrics: "clock_skew_seconds -60\ncluster_time_ahead_seconds 60" }),
      /its clock is 60 s behind the other voters' clocks$/,
    ],
    [
      reportOf(healthy, { metrics: "storage_disk_size_bytes 1e12\nstorage_disk_free_bytes 5e10" }),
      /^node 1 .*: its data disk has only 47683 MiB free$/,
    ],
    [reportOf(healthy, { metrics: "idempotency_keys 81\nidempotency_keys_max 100" }), /81 of 100 idempotency keys/],
    [reportOf(healthy, { metricsErrorStatus: 401 }), /^node 1 .*: could not read its metrics: HTTP 401$/],
    [reportOf(healthy, { metricsErrorStatus: 502 }), /^node 1 .*: could not read its metrics: HTTP 502$/],
    [
      [reportOf(healthy), reportOf({ ...healthy, cluster_id: "d" })],
      /^the cluster: the nodes belong to 2 different clusters$/,
    ],
  ];
  for (const [looks, expected] of faults) {
    const found = problems([looks].flat());
    t.match(found[0], expected);
    t.ok(diagnose([looks].flat(), NOW).every(({ remedy }) => remedy !== ""));
  }
});

t.test("doctor says that draws have stopped only if the nodes' reports prove it", async (t) => {
  // Nodes that have a leader, but reject all callers. `outageVerdict` is doctor's headline for such an outage.
  const closed = { ...healthy, leader_id: 1, healthy: false, ready: false, reason: "Closed." };
  const all = (fields: object) => [1, 2, 3].map((id) => reportOf({ ...fields, node_id: id }, { address: `n${id}` }));
  t.match(outageVerdict(all(closed)), /^Draws have stopped/);
  t.same(problems(all(closed)), ["node 1 (n1), node 2 (n2), node 3 (n3): is not serving requests: Closed."]);
  t.equal(outageVerdict([reportOf({ ...closed, healthy: true })]), undefined, "the other nodes may be serving");
  t.equal(outageVerdict([reportOf(closed), reportOf({ ...healthy, node_id: 2 })]), undefined);
  t.equal(
    outageVerdict([reportOf(undefined, { failure: "it returned HTTP 401: no key", failureStatus: 401 })]),
    undefined,
  );
  t.match(problems([reportOf({ ...healthy, leader_id: null, healthy: false })]), [/there is no leader/]);

  const blocked = all({ ...healthy, leader_id: 1, healthy: false, refusal: "The leader is blocked." });
  t.match(outageVerdict(blocked), /^Draws have stopped/, "ready nodes can refuse too");
  t.match(problems(blocked), [/The leader is blocked/]);
  const frozen = reportOf(undefined, { address: "n3", failure: "timeout", isDiscovered: true });
  t.match(problems([reportOf({ ...healthy, leader_id: null, healthy: false }), frozen]), [
    /no leader/,
    /^n3: status request failed/,
  ]);
});

t.test("doctor doesn't take a removed node's word that the whole cluster is down", async (t) => {
  const nodes = [1, 2, 3].map((id) => member(id, { reachable: false }));
  const removed = reportOf({ ...healthy, node_id: 4, healthy: false, ready: false, refusal: "Removed.", nodes });
  t.match(outageVerdict([removed]), "no node there is a member of a cluster");
  t.match(problems([removed]), [/^node 4 .*Removed/]);
});

t.test("doctor first doubts this machine's clock, if that could explain its other findings", async (t) => {
  const at = (days: number, fields: object = {}) => ({
    ...healthy,
    time: new Date(NOW + days * DAY_MS).toISOString(),
    ...fields,
  });
  const doubt = /^this machine: its clock may be wrong: it shows 2026-11-20, but the cluster's date is /;
  const ahead = { metrics: "cluster_time_ahead_seconds 315619200" };
  const expired = { metrics: `tls_certificate_expiry_timestamp_seconds{to="peers"} ${NOW / 1000 - 1}` };
  t.match(problems([reportOf(at(3653), ahead)]), [doubt, /cluster time is 315619200 s ahead/]);
  t.match(problems([reportOf(at(-3653), expired)]), [doubt, /has expired/]);
  t.match(problems([reportOf(at(3653, { healthy: false }))]), [doubt, /no leader/]);
  t.same(problems([reportOf(at(3653))]), [], "a healthy cluster still passes");
  t.match(problems([reportOf(at(0.5), expired)]), [/has expired/], "a few hours explain nothing");
  t.match(problems([reportOf(at(364), expired), reportOf(at(0))]), [/has expired/], "one node agrees with this clock");

  const { backend, url } = await restNode(t);
  const stopped = { healthy: false, ready: false, refusal: "No leader is known.", leaderId: undefined };
  backend.view = { ...backend.view, ...stopped, timeAheadMs: 3653 * DAY_MS };
  t.match(await folio(`doctor --server ${url} -o table`), {
    code: 1,
    stdout: /^this machine: its clock may be wrong: .* before you follow any other advice.*\nDraws have stopped/,
  });
});

t.test("every doctor finding links to a runbook section that exists", async (t) => {
  const runbook = readFileSync("docs/operations/alerts.md", "utf8");
  const sources = readdirSync("src/tools/doctor").map((name) => readFileSync(join("src/tools/doctor", name), "utf8"));
  const named = sources.join().matchAll(/"(Folio[A-Z]\w+)"/g);
  const alerts = [...named].map(([, alert]) => alert);
  t.ok(alerts.length > 5);
  for (const alert of alerts) t.match(runbook, `## ${alert}\n`);
});

t.test("doctor names the rate limit if a node responds with 429", async (t) => {
  const limited = reportOf(undefined, { failure: "it returned HTTP 429: too many requests", failureStatus: 429 });
  for (const report of [limited, reportOf(healthy, { metricsErrorStatus: 429 })]) {
    t.match(diagnose([report], NOW), [{ remedy: /rate limit/ }]);
  }
});

t.test("doctor advises renewing an expired certificate, whether the caller or a peer rejects it", async (t) => {
  const renewal = /^run folio certs again/;
  const silent = reportOf(undefined, { address: "10.0.0.3:8080", failure: "certificate has expired" });
  t.match(diagnose([silent], NOW), [{ problem: /certificate has expired$/, remedy: renewal }]);
  const metrics = `tls_certificate_expiry_timestamp_seconds{to="peers"} ${NOW / 1000 - 60}`;
  const alone = reportOf(
    { ...healthy, healthy: false, nodes: [member(1), member(2, { reachable: false })] },
    { metrics },
  );
  t.match(diagnose([alone], NOW)[0], { problem: /^its TLS certificate for peers has expired$/, remedy: renewal });
  const unknown = { ...silent, failure: "unable to verify the first certificate" };
  t.match(diagnose([unknown], NOW), [{ remedy: /--ca$/ }]);
});

t.test("doctor prints one line for each open security issue", (t) => {
  const open = { problem: "anyone can draw", remedy: "set API_KEYS", is_exposed: false };
  const peers = { problem: "the peer port is plain", remedy: "set PEER_TLS_DIR", is_exposed: true };
  const text = (...notes: readonly object[][]) =>
    formatSecurityReport(
      securityReport(notes.map((safety, place) => reportOf({ ...healthy, node_id: place + 1, safety }))) ?? [],
    );
  t.equal(text([], []), "Is this cluster safe? Yes: every request requires an API key that you created.");
  t.match(
    text([open], [open]),
    /It is only reachable from this machine\. Before you expose it:\n {2}- anyone can draw\. .*set API_KEYS\.$/,
  );
  t.match(text([open], [open, peers]), /safe\? No:\n {2}- anyone can draw.*\n {2}- node 2: the peer port is plain/);
  t.equal(securityReport([reportOf(healthy)]), undefined, "there is no report if no node sends the data");
  t.end();
});

t.test(
  "doctor reports a single finding for a node that is down, whether it is unreachable from its peers or from the CLI",
  async (t) => {
    const silent = reportOf(undefined, { address: "10.0.0.3:8080", failure: "connect ECONNREFUSED" });
    const missed = { ...healthy, nodes: [member(1), member(2), member(3, { reachable: false })] };
    t.same(problems([reportOf(missed), silent]), ["node 3 (10.0.0.3:7070): is unreachable from the other nodes"]);
    t.same(problems([reportOf(healthy), silent]), ["10.0.0.3:8080: status request failed: connect ECONNREFUSED"]);
    t.same(
      problems([reportOf(healthy), { ...silent, isDiscovered: true }]),
      [],
      "a discovered address that only the CLI can't reach isn't a finding",
    );
  },
);

t.test("metric samples are parsed correctly even if their labels contain special characters", async (t) => {
  const text = '# HELP a b\na{x="1, \\"}",y="z"} 2\na 3\nab 4\n';
  t.same(parseSamples(text, "a"), [
    { labels: { x: '1, \\"}', y: "z" }, value: 2 },
    { labels: {}, value: 3 },
  ]);
});

const peer: MemberView = {
  id: 2,
  kind: "voter",
  role: "leader",
  address: "127.0.0.1:1",
  restAddress: "127.0.0.1:1",
  grpcAddress: "",
  reachable: false,
  term: 1,
  lastIndex: 1,
  commitIndex: 1,
  appliedIndex: 1,
  matchIndex: 1,
  lag: 0,
  version: "1.2.3",
  newestLevel: 3,
};

t.test("folio doctor reports faults in its output and exit code", async (t) => {
  const { backend, url } = await restNode(t);
  const lastBackup = { time: Date.now(), index: 1, bytes: 1 };
  const nodes = [1, 3, 4].map((id) => ({ ...peer, id, reachable: true, restAddress: new URL(url).host }));
  const view: ClusterView = { ...backend.view, nodeId: 3, nodes, lastBackup };
  backend.view = view;
  t.match(await folio(`doctor --server ${url} -o table`), { code: 0, stdout: /^everything is fine, according to 127/ });

  backend.view = { ...view, nodes: [...nodes.slice(1), peer] };
  const found = await folio(`doctor --server ${url} -o table`);
  t.match(found, {
    code: 1,
    stdout: /^node 2 \(127\.0\.0\.1:1\): is unreachable from the other nodes\. To do: .+\.\n$/,
  });
  t.equal((await folio("doctor --server 127.0.0.1:9")).code, 6);
});

t.test("doctor lists at most twenty sequences that will soon refuse draws", async (t) => {
  const warning = {
    prefix: "S",
    kind: "range",
    scope_key: "document_type=a_b=c",
    problem: "full",
    remedy: "raise it",
  };
  const listing = (body: object) => ({ call: callWith(async () => body) });
  // `readStops` returns a finding for each counter that will soon stop issuing numbers.
  const many = await readStops(listing({ warnings: Array(25).fill(warning), complete: true, checked_at: "now" }));
  t.match(many.slice(19), [{ about: "sequence S, document type a_b=c" }, { problem: /^5 other counters/ }]);
  const notes: string[] = [];
  t.same(await readStops(listing({ warnings: [], complete: false, checked_at: null }), notes), []);
  t.match(notes, [/still checking/]);

  const failing = (error: Error) => ({ call: callWith(() => Promise.reject(error)) });
  t.match(await readStops(failing(new Error("timed out"))), [{ problem: /^couldn't check .*: timed out/ }]);
});

t.test("folio doctor calls an exposed cluster neither fine nor healthy", async (t) => {
  const warning = {
    about: "peers",
    problem: "the peer port is plain",
    remedy: "set PEER_TLS_DIR",
    isExposed: true,
  } as const;
  const { backend, url } = await restNode(t, 0, [], () => [warning]);
  const nodes = [1, 3, 4].map((id) => ({ ...peer, id, reachable: true, restAddress: new URL(url).host }));
  backend.view = { ...backend.view, nodes, lastBackup: { time: Date.now(), index: 1, bytes: 1 } };
  t.match(await folio(`doctor --server ${url} --api-key admin-key -o table`), {
    code: 1,
    stdout: /^the cluster is running but is not safe, according to .*\nIs this cluster safe\? No:/,
  });
});

t.test("folio doctor asks for a monitoring key, and accepts --monitoring-key", async (t) => {
  const { backend, url } = await restNode(t, 0, ["watch-key"]);
  const nodes = [1, 3, 4].map((id) => ({ ...peer, id, reachable: true, restAddress: new URL(url).host }));
  backend.view = { ...backend.view, nodes, lastBackup: { time: Date.now(), index: 1, bytes: 1 } };
  const doctor = `doctor --server ${url} -o table`;
  t.match(await folio(`${doctor} --api-key admin-key`), {
    code: 1,
    stdout: /metrics: HTTP 401\. To do: .*--monitoring-key/,
  });
  t.match(await folio(`${doctor} --api-key admin-key --monitoring-key watch-key`), {
    code: 0,
    stdout: /^everything is fine/,
  });
  t.match(await folio(doctor, { FOLIO_MONITORING_KEY: "watch-key" }), { code: 0, stdout: /^everything is fine/ });
});

/** Lists each file's name, inode, modification time and content. */
function filesIn(folder: string): readonly (readonly unknown[])[] {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
  return names.map((name) => {
    const { ino, mtimeMs, ctimeMs } = statSync(join(folder, name));
    const isFile = statSync(join(folder, name)).isFile();
    return [name, ino, mtimeMs, ctimeMs, isFile ? readFileSync(join(folder, name), "base64") : ""];
  });
}

t.test("folio doctor checks a stopped node's data without changing it", async (t) => {
  const folder = t.testdir();
  const dataDir = join(folder, "node");
  await createDataDir(dataDir, { SG: 2 });
  const doctor = async () => {
    const { stdout } = await folio(["doctor", "--server", "127.0.0.1:9", "--data-dir", dataDir]);
    const { findings } = JSON.parse(stdout) as { readonly findings: readonly { about: string; problem: string }[] };
    return findings.filter(({ about, problem }) => about === dataDir && !problem.includes("MiB free"));
  };
  // A leftover store, which a starting node would delete.
  cpSync(join(dataDir, "state"), join(dataDir, "state-7"), { recursive: true });
  const before = filesIn(dataDir);
  t.same(await doctor(), []);
  t.same(filesIn(dataDir), before, "no file was added, removed or changed");
  writeFileSync(join(dataDir, "log", "CURRENT"), "nonsense");
  const damaged = filesIn(dataDir);
  const [finding] = await doctor();
  t.match(finding?.problem, "CURRENT is damaged");
  t.match(finding?.problem, join(dataDir, "log"), "the finding names the original folder");
  t.same(filesIn(dataDir), damaged);
  rmSync(join(dataDir, "state"), { recursive: true });
  rmSync(join(dataDir, "log"), { recursive: true });
  t.match(await doctor(), [{ problem: /has no Raft log/ }]);
  t.match(await folio("doctor --server 127.0.0.1:9 --data-dir ./nowhere"), {
    code: 2,
    stderr: /folder does not exist/,
  });
});

t.test("a debug bundle contains the diagnostics a maintainer needs, and no secrets", async (t) => {
  const folder = t.testdir();
  const { url } = await restNode(t);
  mkdirSync(join(folder, "data"));
  const secrets = ["admin-key", "other-key-1", "folio_dEX6U_9SJNHdEX6U_9SJNHdEX6U_9SJN", "pass4word"];
  const lines = [
    `{"msg":"odd","said":"${secrets[1]}"}`,
    `made ${secrets[2]}`,
    `http://user:${secrets[3]}@host/`,
    "the end",
  ];
  writeFileSync(join(folder, "data", "node-1.log"), lines.join("\n"));
  mkdirSync(join(folder, "data", "state"));
  for (const name of ["CURRENT", "000003.log", "000003 copy.log"]) {
    writeFileSync(join(folder, "data", "state", name), "a document");
  }
  addStrayFiles(join(folder, "data"));
  const file = join(folder, "fault.zip");
  // Any other setting that may hold a secret.
  const others = variableNames.filter(
    (name) => /KEYS$|SECRET|PASSWORD/.test(name) && !/^(ADMIN_)?API_KEYS$/.test(name),
  );
  t.ok(others.length > 2);
  secrets.push(...others.map((name) => `value-of-${name}`));
  const env = {
    ...Object.fromEntries(others.map((name) => [name, `value-of-${name}`])),
    ADMIN_API_KEYS: "ops: admin-key",
    API_KEYS: "erp: other-key-1",
    LOG_LEVEL: "debug",
    HOME_SECRET: "pass4word",
  };
  const parameters = [
    "debug",
    "bundle",
    file,
    "--data-dir",
    join(folder, "data"),
    "--server",
    url,
    "--api-key",
    "admin-key",
  ];
  const { code, stderr } = await folio(parameters, env);
  t.equal(code, 0, stderr);
  await isPrivateFile(t, file);
  const packed = Object.entries(unzipSync(readFileSync(file))).map(
    ([name, bytes]) => [name, strFromU8(bytes)] as const,
  );
  const files = new Map(packed);
  for (const secret of secrets) for (const [name, text] of files) t.notMatch(text, secret, name);
  t.match(files.get("configuration.json"), /"LOG_LEVEL": "debug"/);
  t.match(files.get("configuration.json"), /"API_KEYS": "\[hidden\]"/);
  t.match(files.get("logs/node-1.log"), /the end/);
  t.same(
    [...files.keys()].filter((name) => name.startsWith("logs/")),
    ["logs/node-1.log"],
    "neither stray files nor copies of LevelDB's data count as logs",
  );
  for (const name of ["cluster.json", "health.json", "metrics.txt"]) t.ok(files.has(`nodes/node-2/${name}`), name);
  t.match(files.get("versions.json"), process.version);
  t.match(await folio(parameters, env), { code: 4, stderr: /exists/ });
});

t.test("a debug bundle names no person, in metrics or in the log's rejected changes", async (t) => {
  const { registry, origins } = createMetrics();
  origins.record({ site: "Lyon", partition: "", person: "ann@example.com" }, 1);
  const reserved = { name: "reserved_total", help: "Like the metrics of reservations.", registers: [registry] };
  new Counter({ ...reserved, labelNames: ["source", "person"] }).inc({ source: "a", person: "ann@example.com" });
  const { app } = await startTestServer(t, { metrics: registry });
  const principal = "token:ann@example.com";
  const refused = { principal, code: "FORBIDDEN", detail: `${principal} has the reader role`, msg: "change refused" };
  const folder = t.testdir({ data: { "node-1.log": JSON.stringify(refused) } });
  const file = join(folder, "fault.zip");
  const options = ["--data-dir", join(folder, "data"), "--server", await app.listen({ host: "127.0.0.1", port: 0 })];
  t.match(await folio(["debug", "bundle", file, ...options], {}), { code: 0 });
  const texts = Object.values(unzipSync(readFileSync(file))).map((bytes) => strFromU8(bytes));
  const lines = texts.flatMap((text) => text.split("\n"));
  t.same(
    lines.filter((line) => /ann@example|Lyon/.test(line)),
    [],
  );
  t.ok(lines.includes("draws_waiting 0"));
  t.ok(lines.includes(JSON.stringify({ ...refused, principal: "[hidden]", detail: "[hidden]" })));
});

t.test("a debug bundle hides the keys' names that a node logs at its start", async (t) => {
  const named = (...names: string[]) => names.map((name) => ({ name, key: `secret-of-${name}` }));
  const keys = { clients: named("ann.smith", "in", "bob"), admins: named("carla") };
  t.equal(
    redactor([])(describeKeyRequirements(keys, { roles: new Set(), isClosed: false }, false)),
    "client calls need an API key (3, with the names [hidden], in API_KEYS); " +
      "administrator calls need one of 1, with the names [hidden], in ADMIN_API_KEYS",
  );
});

t.test("a debug bundle hides the keys of a settings file in UTF-16", async (t) => {
  const folder = t.testdir({
    "node.env": Buffer.from("\ufeffAPI_KEYS=other-key-1\r\n  # zone\r\nTIME_ZONE=Asia/Tokyo\r\n", "utf16le"),
    data: { "node-1.log": "said other-key-1" },
  });
  const file = join(folder, "fault.zip");
  const options = ["--env", join(folder, "node.env"), "--data-dir", join(folder, "data")];
  t.match(await folio(["debug", "bundle", file, ...options, "--server", (await restNode(t)).url], {}), { code: 0 });
  const files = unzipSync(readFileSync(file));
  const text = (name: string) => strFromU8(files[name] ?? new Uint8Array());
  t.has(JSON.parse(text("configuration.json")), { API_KEYS: "[hidden]", TIME_ZONE: "Asia/Tokyo" });
  t.equal(text("logs/node-1.log"), "said [hidden]\n");
});

t.test("a debug bundle redacts anything that looks like a secret and keeps other text", async (t) => {
  const hide = redactor(["abcd", "abcdef", "x"]);
  t.equal(hide("x abcdef abcd"), "x [hidden] [hidden]");
  t.equal(hide("authorization: Bearer ab.cd-ef"), "authorization: Bearer [hidden]");
  t.equal(hide('{"x-api-key":"k1","n":1}'), '{"x-api-key":"[hidden]","n":1}');
  t.equal(hide("-----BEGIN PRIVATE KEY-----\nMII\n-----END PRIVATE KEY----- ok"), "[hidden] ok");
  t.equal(hide("sequences_total 4"), "sequences_total 4");
  t.equal(
    hide('{"url":"/users?search=ada@example.com&page=1","n":1}'),
    '{"url":"/users?[hidden]","n":1}',
    "a query string is hidden, because it can contain personal data",
  );
  t.equal(hide("GET http://a/b?o'hara,\u00a0\\\"x HTTP"), "GET http://a/b?[hidden] HTTP");
  t.equal(hide("is it up? and/or down?"), "is it up? and/or down?");
});
