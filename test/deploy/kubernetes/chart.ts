import { spawn, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { numberRowsCommand } from "../../../src/tools/cli/number-rows/command.js";
import { once, until, WAIT_MS } from "../../cluster/harness/wait.js";
import { root } from "../../docs/page.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { planSync } from "./argo-cd.js";
import { byName, CHART, type Container, type Resource, render, resourcesIn } from "./render.js";

const manifests = join(root, "cluster/kubernetes");
const RESTORE_OPTIONS = ["--data-dir=/data", "--node-id=1", "--address=folio-1.folio-peers:7070", "--output=table"];
const CLUSTER = "770748d119547baf727671a1187b9109";
const hasHelm = spawnSync("helm", ["version"], { timeout: WAIT_MS }).status === 0;
const skip = hasHelm || process.env["FOLIO_TEST_ALL"] === "1" ? false : "left out: there is no Helm here";

const read = (...path: readonly string[]) => readFileSync(join(...path), "utf8");

t.test("the plain manifests match the output of cluster/kubernetes/render.sh", { skip }, async (t) => {
  const folder = t.testdir();
  t.equal(spawnSync(join(manifests, "render.sh"), [folder], { stdio: "inherit", timeout: WAIT_MS }).status, 0);
  const names = readdirSync(manifests).filter((name) => name.endsWith(".yaml"));
  t.same(readdirSync(folder), names);
  for (const name of names)
    t.same(byName(resourcesIn(read(manifests, name))), byName(resourcesIn(read(folder, name))), name);
});

t.test("the chart rejects invalid values and names them", { skip }, async (t) => {
  t.throws(() => render({ voters: [1, 2, 3, 4, 5] }), /voters is \[1 2 3 4 5\].*'voters=\[\]' --set replicas=5/);
  t.throws(() => render({ replicas: 4 }), /replicas/);
  t.throws(() => render({ replica: 5 }), /replica/);
  t.throws(() => render({ backups: { keeps: 5 } }), /keeps/);
  t.throws(() => render({ restore: { file: "folio.backup" } }), /restore.safetyDistance is missing/);
  t.throws(() => render({ restore: { safetyDistance: "many" } }), /safetyDistance/);
  t.throws(() => render({ restore: { safetyDistance: 1, file: "a", until: "2026-01-01T00:00Z" } }), /only one of them/);
  t.throws(() => render({ restore: { cluster: CLUSTER } }), /restore.safetyDistance is missing/);
  t.throws(() => render({ restore: { safetyDistance: 1, cluster: "770748d1" } }), /restore.cluster/);
  t.throws(() => render({ restore: { safetyDistance: 1, cluster: CLUSTER, file: "a" } }), /cluster.*only one of them/);
  t.throws(() => render({ restore: { safetyDistance: 1, cluster: CLUSTER } }), /cluster.*backups.to is empty/);
  t.throws(() => render({ backups: { to: "/archive" } }), /backups.to/);
  t.throws(() => render({ settings: { BACKUP_TO: "s3://bucket" } }), /expected backups.to/);
});

t.test("the chart only renders a peer port without TLS if the settings allow that", { skip }, async (t) => {
  const why = "not every network enforces it.*settings.ALLOW_PLAIN_PEERS=true";
  for (const ALLOW_PLAIN_PEERS of [null, false, "false", ""]) {
    t.throws(() => render({ settings: { ALLOW_PLAIN_PEERS } }), new RegExp(`tls is false.*${why}`));
  }
  const secured = (settings: object) => render({ tls: true, settings: { ALLOW_PLAIN_PEERS: null, ...settings } });
  t.throws(() => secured({ TLS_OPTIONAL: true }), new RegExp(`TLS_OPTIONAL is true.*${why}`));
  t.notMatch(JSON.stringify(byName(secured({ TLS_OPTIONAL: false }))["ConfigMap folio"]), "ALLOW_");
  const plain = byName(render({ settings: { ALLOW_PLAIN_PEERS: "true" } }));
  t.has(plain["ConfigMap folio"]?.data, { ALLOW_PLAIN_PEERS: "true" });
  t.match(read(manifests, "folio.yaml"), /^# ALLOW_PLAIN_PEERS is set.*^ {2}ALLOW_PLAIN_PEERS: "true"$/ms);
});

t.test("only the installation of a new cluster needs a time zone", { skip }, async (t) => {
  // Helm's `lookup` finds nothing without a Kubernetes cluster, so patch its result into a copy of the chart.
  const withVolumes = (names: readonly string[], isInstall = true) => {
    const chart = temporaryFolder(t);
    cpSync(CHART, chart, { recursive: true });
    const list = JSON.stringify({ items: names.map((name) => ({ metadata: { name } })) });
    const nodes = read(chart, "templates/nodes.yaml")
      .replace('lookup "v1" "PersistentVolumeClaim" .Release.Namespace ""', `fromJson ${JSON.stringify(list)}`)
      .replace(".Release.IsInstall", String(isInstall));
    writeFileSync(join(chart, "templates/nodes.yaml"), nodes);
    return (values: object) => () => render(values, "folio", chart);
  };
  const install = withVolumes(["data-other-1"]);
  for (const TIME_ZONE of [null, ""]) t.throws(install({ settings: { TIME_ZONE } }), /settings.TIME_ZONE is missing/);
  t.doesNotThrow(install({ settings: { TIME_ZONE: "UTC" } }));
  t.doesNotThrow(install({ restore: { safetyDistance: 1 } }), "a backup has its own zone");
  t.doesNotThrow(install({ restore: { preview: true } }), "so has its preview");
  t.doesNotThrow(withVolumes(["data-folio-2"])({}), "a reinstall keeps the cluster");
  t.doesNotThrow(withVolumes([], false)({}), "an upgrade needs none");
});

t.test("the ServiceMonitor sends the monitoring key that the nodes get, and none by default", { skip }, async (t) => {
  const values = { monitoring: true, learners: 1 };
  t.notMatch(JSON.stringify(render(values)), /MONITORING_KEYS|authorization/);
  const resources = render({ ...values, monitoringKeySecret: "watch", settings: { TLS_DIR: "/tls" } });
  const credentials = { name: "watch", key: "MONITORING_KEYS" };
  const endpoints = [{ port: "http", scheme: "https", authorization: { credentials } }];
  t.has(byName(resources)["ServiceMonitor folio"], { spec: { endpoints } });
  t.same(
    podsOf(resources).map(({ pod }) => pod.spec.containers[0]?.env.find(({ name }) => name === credentials.key)),
    Array(2).fill({ name: credentials.key, valueFrom: { secretKeyRef: credentials } }),
  );
});

t.test("the chart renders with a wildcard host and with a restore from one file", { skip }, async (t) => {
  const restore = { safetyDistance: 1_000_000, file: "one.backup" };
  const found = byName(render({ host: "*.example.com", restore }));
  t.match(found["Ingress folio"], { spec: { rules: [{ host: "*.example.com" }] } });
  const args = ["restore", "/backups/one.backup", "--safety-distance=1000000", ...RESTORE_OPTIONS];
  t.match(found["Job folio-restore"]?.spec?.template?.spec.containers, [{ args }]);
});

t.test(
  "the chart applies a custom voter list, settings and release name consistently across its resources",
  { skip },
  (t) => {
    const settings = {
      LOG_ENTRIES_MAX: 1_000_000,
      LOG_REQUESTS: true,
      TIME_ZONE: "Europe/Berlin",
      OTEL_TRACES_SAMPLER_ARG: 0.1,
    };
    const resources = render({ voters: [], replicas: 5, settings }, "numbers");
    t.notOk(JSON.stringify(resources).includes('"folio-'), "no resource uses the default release name");
    const found = byName(resources);
    t.equal(found["StatefulSet numbers"]?.spec?.replicas, 5);
    t.match(found["ConfigMap numbers"]?.data, {
      PEERS: /^1=numbers-1\.numbers-peers:7070,.+,5=numbers-5\.numbers-peers:7070$/,
      OTEL_TRACES_SAMPLER_ARG: /^0\.1$/,
      OTHER_PEERS: "numbers-4.numbers-peers:7070,numbers-5.numbers-peers:7070",
      LOG_ENTRIES_MAX: "1000000",
      LOG_REQUESTS: "true",
      TIME_ZONE: "Europe/Berlin",
    });
    t.end();
  },
);

t.test("the service exposes the legacy ports that the settings enable", { skip }, async (t) => {
  const settings = { USERS_PORT: 8081, ORDERS_PORT: "8082", AUDIT_LOGS_PORT: 8083, INVENTORY_PORT: "" };
  const found = byName(render({ settings }));
  const portsOf = (name: string) =>
    JSON.stringify(found[name])
      .match(/(?<="port":)\w+/g)
      ?.toSorted();
  t.same(portsOf("Service folio"), ["8080", "8081", "8082", "8083", "9090"]);
  t.same(portsOf("NetworkPolicy folio"), ["8081", "8082", "8083"]);
});

t.test("number-rows is optional, gets valid options and its own secret, and can be stopped", { skip }, async (t) => {
  const name = "Deployment folio-number-rows";
  t.same([byName(render({}))[name], byName(render({ numberRows: null }))[name]], [undefined, undefined]);
  const numberRows = { table: 'app."Sale: #1"', columns: "id=uuid,site=", prefix: "INV", touch: "updatedAt" };
  const exemptions = { switchedAt: "2020-12-01T09:00:00+01:00", unguarded: true };
  t.notMatch(JSON.stringify(byName(render({ numberRows }))[name]), /--unguarded|--switched-at/);
  const found = byName(
    render({ numberRows: { ...numberRows, ...exemptions }, monitoring: true, settings: { TLS_DIR: "/tls" } }),
  );
  t.has(found[name]?.spec, { replicas: 1, strategy: { type: "Recreate" } });
  const [container] = found[name]?.spec?.template?.spec.containers ?? [];
  const command = numberRowsCommand()
    .exitOverride()
    .action(() => undefined);
  await command.parseAsync(container?.args?.slice(1) ?? [], { from: "user" });
  t.same([container?.args?.[0], ...command.args], [command.name(), numberRows.table]);
  t.has(command.opts(), { columns: { id: "uuid", site: "" }, prefix: "INV", touch: "updatedAt", metricsPort: 9470 });
  t.has(command.opts(), { switchedAt: Date.parse(exemptions.switchedAt), unguarded: true });
  t.same(container?.envFrom, [{ secretRef: { name: "folio-number-rows" } }]);
  t.same(container?.env.at(-1), { name: "TLS_DIR", value: "/tls" });
  t.notMatch(JSON.stringify(found[name]), '"app.kubernetes.io/name":"folio"', "the nodes' service doesn't select it");
  t.match(JSON.stringify(found["PodMonitor folio-number-rows"]), '"replacement":"folio-number-rows"');
  const withReplicas = (replicas: number | null) => byName(render({ numberRows: { table: "invoices", replicas } }));
  t.same(
    [0, null].map((replicas) => withReplicas(replicas)[name]?.spec?.replicas),
    [0, 1],
  );
  t.equal(withReplicas(1)["PodMonitor folio-number-rows"], undefined);
  t.throws(() => render({ numberRows: { tabel: "invoices" } }), /tabel/);
});

const podsOf = (resources: readonly Resource[]) =>
  resources.flatMap(({ kind, spec }) =>
    spec?.template === undefined || kind === "Job" ? [] : [{ kind, spec, pod: spec.template }],
  );

t.test(
  "changing a setting restarts every pod, and a Helm upgrade doesn't reset the number of learners",
  { skip },
  (t) => {
    const checksums = (values: object) =>
      podsOf(render({ learners: 5, ...values })).map(({ pod }) => pod.metadata.annotations?.["checksum/config"] ?? "");
    const [before, same, other] = [true, true, false].map((optional) =>
      checksums({ tls: true, settings: { TLS_OPTIONAL: optional } }),
    );
    t.equal(before?.length, 2);
    t.same(same, before);
    for (const [place, checksum] of (other ?? []).entries()) t.not(checksum, before?.[place]);
    const [learners] = podsOf(render({ learners: 5 })).filter(({ kind }) => kind === "Deployment");
    t.equal(learners?.spec.replicas, undefined, "the replica count is left to the autoscaler");
    t.end();
  },
);

t.test("rollouts and stopping voters outlast a DNS cache, also with an earlier chart's values", { skip }, async (t) => {
  const has = (values: object, minReadySeconds: number, waitMs: string, terminationGracePeriodSeconds: number) =>
    t.has(byName(render(values)), {
      "StatefulSet folio": { spec: { minReadySeconds, template: { spec: { terminationGracePeriodSeconds } } } },
      "ConfigMap folio": { data: { SHUTDOWN_WAIT_MS: waitMs } },
    });
  has({}, 35, "35000", 65);
  // null removes the chart's default, as happens when `--reuse-values` brings the values of an older chart.
  has({ minReadySeconds: null, settings: { SHUTDOWN_WAIT_MS: null } }, 35, "35000", 65);
  has({ minReadySeconds: 0, settings: { SHUTDOWN_WAIT_MS: 65_000, SHUTDOWN_DRAIN_MS: "8000" } }, 0, "65000", 98);
});

t.test("changing the replica count doesn't restart existing nodes", { skip }, async (t) => {
  const [three, ...others] = [3, 1, 5, 7].map((replicas) => podsOf(render({ replicas })).map(({ pod }) => pod));
  t.same(others, [three, three, three]);
});

t.test("node pods and restores are configured with both the archive location and its secret", { skip }, async (t) => {
  const backups = { to: "s3://bucket/folio", secret: "s3" };
  const found = byName(render({ backups, learners: 1, restore: { safetyDistance: "auto" } }));
  for (const name of ["StatefulSet folio", "Deployment folio-learner", "Job folio-restore"]) {
    const [container] = found[name]?.spec?.template?.spec.containers ?? [];
    const archives = container?.env?.filter((variable) => variable.name === "BACKUP_TO");
    t.same(archives, [{ name: "BACKUP_TO", value: backups.to }], name);
    t.same(container?.envFrom?.at(-1), { secretRef: { name: "s3" } }, name);
  }
  const job = found["Job folio-restore"]?.spec?.template?.spec;
  t.match(job?.containers, [{ args: ["restore", backups.to, "--safety-distance=auto", ...RESTORE_OPTIONS] }]);
  t.notMatch(
    JSON.stringify(job?.volumes),
    "folio-backups",
    "a restore from the archive doesn't mount the backup volume",
  );
});

t.test(
  "restore.cluster chooses the history in the preview and in the restore, and applies once",
  { skip },
  async (t) => {
    const backups = { to: "s3://bucket/folio" };
    const restore = { safetyDistance: 1000, cluster: CLUSTER };
    const args = ["restore", backups.to, "--safety-distance=1000", ...RESTORE_OPTIONS, `--cluster=${CLUSTER}`];
    const jobOf = (resources: readonly Resource[]) =>
      resources.find(({ metadata }) => ["folio-restore", undefined].includes(metadata.name))?.spec?.template?.spec;
    const installed = render({ backups, restore });
    t.match(jobOf(installed)?.containers, [{ args }]);
    const upToEntry = render({ backups, restore: { ...restore, untilEntry: 12_345_678 } });
    t.match(jobOf(upToEntry)?.containers, [{ args: args.toSpliced(-1, 0, "--until-entry=12345678") }]);
    for (const idDistance of [0, 12_345_678]) {
      const withIds = render({ backups, restore: { ...restore, idDistance } });
      t.match(jobOf(withIds)?.containers, [{ args: args.toSpliced(3, 0, `--id-distance=${idDistance}`) }]);
    }
    const preview = render({ backups, restore: { ...restore, preview: true } });
    t.match(jobOf(preview)?.containers, [{ args: [...args, "--dry-run"] }]);

    // An install records its restore values in a ConfigMap, and later installs read them with Helm's `lookup`. That
    // finds nothing without a Kubernetes cluster, so patch the recorded values into a copy of the chart.
    const later = t.testdir();
    cpSync(CHART, later, { recursive: true });
    const record = JSON.stringify(byName(installed)["ConfigMap folio-restored"]?.data?.["values"]);
    const helpers = read(later, "templates/_helpers.tpl").replace(
      'dig "data" "values" "{}"',
      `dig "data" "values" ${record}`,
    );
    writeFileSync(join(later, "templates/_helpers.tpl"), helpers);
    const again = (values: object) => render({ backups, restore: { ...restore, ...values } }, "folio", later);
    t.throws(() => again({}), /they apply once/);
    t.throws(() => again({ safetyDistance: 2000 }), /restore.cluster is left from the last restore/);
    t.match(jobOf(again({ cluster: null }))?.containers, [{ args: args.slice(0, -1) }]);
  },
);

t.test("a sync by Argo CD neither restores nor deletes a volume", { skip }, async (t) => {
  const backups = { schedule: "17 2 * * *" };
  const plan = planSync(render({ backups, restore: { safetyDistance: 1000 } }));
  t.same(plan, planSync(render({ backups })), "the restore values change nothing");
  t.same(Object.keys(byName([...plan.before, ...plan.after])), ["Job folio-upgrade"]);
  t.match(plan.before, [{ spec: { activeDeadlineSeconds: 600 } }], "a hook that never starts can't hang the sync");
  const claims = plan.applied.filter(({ kind }) => kind === "PersistentVolumeClaim");
  t.match(claims, [{ metadata: { annotations: { "argocd.argoproj.io/sync-options": "Prune=false" } } }]);
});

/** Stands in for `folio members`. It exits with MADE_UP_KEY_CODE if it is given a key. */
const FAKE_FOLIO = `#!/bin/sh
if [ -n "$FOLIO_API_KEY" ]; then echo "exit code $MADE_UP_KEY_CODE" >&2; exit "$MADE_UP_KEY_CODE"
elif [ "$2" = resize ]; then echo "resize $3"
elif [ "$3" = json ]; then echo "$STATUS"
else yes ,voter, | head -n "$VOTERS"; fi
`;

type Rendered = ReturnType<typeof byName> | undefined;

/** Runs the script of `next`'s job, as in a cluster that `before` has set up. @returns its exit code and output */
function runHook(t: Test, before: Rendered, next: Rendered, cluster: NodeJS.ProcessEnv, job = "upgrade"): string {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "folio"), FAKE_FOLIO, { mode: 0o755 });
  const [hook] = next?.[`Job folio-${job}`]?.spec?.template?.spec.containers ?? [];
  const script = hook?.command?.at(-1)?.replaceAll("/tmp/", "") ?? "";
  const PATH = `${folder}:${process.env["PATH"]}`;
  const env = { ...before?.["ConfigMap folio"]?.data, PATH, MADE_UP_KEY_CODE: "5", ...cluster };
  const { status, stdout } = spawnSync("sh", ["-ec", script], { cwd: folder, env, encoding: "utf8", timeout: WAIT_MS });
  return `${status} ${stdout.trim()}`;
}

t.test("the hook stops an upgrade after which a cluster without keys would reject every draw", { skip }, async (t) => {
  const [closed, open, off] = [null, true, "false"].map((ALLOW_ANONYMOUS) =>
    byName(render({ settings: { ALLOW_ANONYMOUS } })),
  );
  const keyless = { VOTERS: "5", MADE_UP_KEY_CODE: "0" };
  const refusal = /^1 The cluster needs no API key.*ALLOW_ANONYMOUS=true.*API_KEYS[^\n]*$/;
  t.match(runHook(t, closed, closed, keyless), refusal, "before it removes a voter");
  t.match(runHook(t, open, off, keyless), refusal, "only the new settings count");
  t.equal(runHook(t, closed, open, keyless), "0 resize 3");
  t.equal(runHook(t, open, closed, { VOTERS: "5" }), "0 resize 3", "a cluster with keys needs no setting");
  t.equal(runHook(t, closed, closed, { MADE_UP_KEY_CODE: "6" }), "6 exit code 6", "no answer is not a rejected key");
  t.equal(runHook(t, closed, closed, keyless, "rollback"), "0 resize 3");
});

t.test("before a sync, the hook removes the voters that are about to go, and no others", { skip }, async (t) => {
  const [three, five] = [3, 5].map((replicas) => byName(render({ replicas })));
  const run = (before: Rendered, next: Rendered, voters: number, cluster = {}) =>
    runHook(t, before, next, { VOTERS: `${voters}`, STATUS: JSON.stringify(cluster, undefined, 2) });
  t.match(run(undefined, three, 0), /^1 settings.TIME_ZONE is missing/, "only the first sync needs a time zone");
  t.match(run(undefined, byName(render({ settings: { TIME_ZONE: "UTC" } })), 0), /^0 This is the first sync/);
  t.equal(run(five, three, 5), "0 resize 3");
  t.equal(run(three, five, 3), "0 resize 3", "it doesn't wait for pods that the sync has yet to start");
  t.equal(run(five, five, 3), "0 resize 5", "voters that are still joining stay");
  const skipping = { distance: 100 };
  for (const cluster of [{ skipping }, { skipping, draws_paused: false }])
    t.match(run(five, three, 5, cluster), /^1 The cluster is still skipping.*end-skipping/, "it would pause");
  t.equal(run(five, three, 5, { skipping, draws_paused: true }), "0 resize 3");
});

t.test("the hook stops an upgrade that would replace the pods of an old cluster one at a time", { skip }, async (t) => {
  const chart = byName(render({}));
  const run = (cluster: object) => runHook(t, chart, chart, { VOTERS: "5", STATUS: JSON.stringify(cluster, null, 2) });
  t.match(run({ level: 16, ready: true }), /^1 The cluster is below level 17[^\n]*upgrades\.md#below-level-17$/);
  t.equal(run({ level: 17, ready: true }), "0 resize 3");
  t.equal(run({ level: 1, ready: false, nodes: [{ ready: true }] }), "0 resize 3", "a replaying node proves nothing");
});

t.test("pull secrets, the storage class and the user id reach every pod and volume", { skip }, async (t) => {
  const all = { learners: 1, backups: { schedule: "17 2 * * *" }, restore: { safetyDistance: 1 } };
  const count = (values: object, text: string) => JSON.stringify(render({ ...all, ...values })).split(text).length - 1;
  const [pods, claims] = [count({}, "runAsNonRoot"), count({}, "accessModes")];
  t.same([pods, claims], [6, 3]);
  t.equal(count({ imagePullSecrets: [{ name: "registry" }] }, '"imagePullSecrets":[{"name":"registry"}]'), pods);
  t.equal(count({ storageClass: "fast" }, '"storageClassName":"fast"'), claims);
  const ids = (id: number) => `"runAsUser":${id},"runAsGroup":${id},"fsGroup":${id},`;
  t.equal(count({ userId: 1_000_650_000 }, ids(1_000_650_000)), pods);
  t.equal(count({ userId: null }, ids(1000)), pods, "an earlier chart's values keep the user");
  t.equal(count({ userId: "auto" }, '"runAsNonRoot":true,"fsGroupChangePolicy"'), pods);
  t.throws(() => render({ userId: 0 }), /userId/);
});

t.test("the signing key is optional, and only the nodes' containers get it", { skip }, async (t) => {
  const everything = { tls: true, learners: 2, backups: { schedule: "17 2 * * *" }, restore: { safetyDistance: 1 } };
  t.notMatch(JSON.stringify(render(everything)), /signing/i);
  const resources = render({ ...everything, signingKeySecret: "audit" });
  const withKey = resources.filter((resource) => /signing/i.test(JSON.stringify(resource)));
  t.same(withKey.map(({ kind }) => kind).sort(), ["Deployment", "StatefulSet"]);
  for (const { pod } of podsOf(withKey)) {
    const [node, ...others] = pod.spec.containers;
    t.notMatch(JSON.stringify([others, pod.spec.initContainers]), /signing/i);
    t.equal(node?.env.find(({ name }) => name === "SIGNING_KEY_FILE")?.value, "/signing/signing-key.pem");
    const mount = node?.volumeMounts.find(({ mountPath }) => mountPath === "/signing");
    t.same(pod.spec.volumes?.find(({ name }) => name === mount?.name)?.secret, { secretName: "audit", optional: true });
  }
});

t.test("health probes use the same protocol as the port they check", { skip }, (t) => {
  const schemes = (settings: object) =>
    podsOf(render({ tls: true, learners: 5, settings })).flatMap(({ pod }) => {
      const [node] = pod.spec.containers;
      return [node?.startupProbe, node?.livenessProbe, node?.readinessProbe].map((probe) => probe?.httpGet.scheme);
    });
  t.same(schemes({}), Array(6).fill(undefined));
  t.same(schemes({ TLS_DIR: "/tls" }), Array(6).fill("HTTPS"));
  t.end();
});

t.test(
  "with TLS, each node can read only its own private key and picks up renewals without a restart",
  { skip },
  async (t) => {
    const [voter, learner] = podsOf(render({ tls: true, learners: 2 }).toReversed()).toSorted((one, other) =>
      other.kind.localeCompare(one.kind),
    );
    const [node, helper] = voter?.pod.spec.containers ?? [];
    for (const container of [node, learner?.pod.spec.containers[0]]) {
      t.equal(container?.env.find(({ name }) => name === "PEER_TLS_DIR")?.value, "/tls");
      t.same(
        container?.volumeMounts.map(({ name }) => name),
        ["data", "tmp", "tls"],
      );
    }
    t.match(learner?.pod.spec.volumes?.at(-1), { name: "tls", secret: { secretName: "folio-node-auto" } });

    const folder = temporaryFolder(t);
    for (const id of [1, 2, 3]) {
      mkdirSync(join(folder, `certificates/node-${id}`), { recursive: true });
      writeFileSync(join(folder, `certificates/node-${id}/tls.key`), `key ${id}`);
    }
    mkdirSync(join(folder, "tls"));
    /** The container's script, with local folders and shorter waits. */
    const script = (container: Container | undefined) =>
      (container?.command?.at(-1) ?? "").replace("20", "0.1").replaceAll(/(?<= )\/(?=certificates|tls)/g, `${folder}/`);
    const env = { ...process.env, NODE_ID: "2" };
    const [first] = voter?.pod.spec.initContainers ?? [];
    t.equal(spawnSync("sh", ["-c", script(first)], { env, timeout: WAIT_MS }).status, 0);
    t.same(readdirSync(join(folder, "tls")), ["tls.key"]);
    t.equal(read(folder, "tls/tls.key"), "key 2");

    const running = spawn("sh", ["-c", script(helper)], { env, stdio: "inherit" });
    const ended = once(running, "exit");
    t.teardown(() => running.kill("SIGKILL"));
    await until(async () => {
      writeFileSync(join(folder, "certificates/node-2/tls.key"), "renewed");
      return read(folder, "tls/tls.key") === "renewed";
    });
    running.kill("SIGTERM");
    t.same(await ended, [0, null], "the process exits cleanly on SIGTERM");
  },
);
