import { randomBytes } from "node:crypto";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t, { type Test } from "tap";
import { Applications } from "../../cluster/disaster/applications.js";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { root } from "../../docs/page.js";
import { appendLog } from "../../runner/node-logs.js";
import { runsFurtherCases } from "../../support/further-cases.js";
import { postgres, withoutPostgres } from "../../support/postgres.js";
import { eventually, PageCommands, parseMembers, Terminal } from "../terminal.js";
import { sync } from "./argo-cd.js";
import { Tunnels } from "./tunnels.js";

// Runs the Kubernetes commands of docs/operations/containers.md in new namespaces of the cluster that KUBECONFIG names.
// FOLIO_TEST_IMAGE is the name under which that cluster can pull Folio's image.

const page = new PageCommands("Kubernetes");
const IMAGE = process.env["FOLIO_TEST_IMAGE"] ?? "folio:local";
const [S3_KEY, S3_SECRET, S3_URL] = ["an-s3-key", "an-s3-secret", "http://s3:8333"];
const ZONE = "UTC";
const PLACEHOLDERS: Readonly<Record<string, string>> = { ZONE, IMAGE, S3_KEY, S3_SECRET, S3_URL };
const THREE = [1, 2, 3];
const SERVICE = ["folio"];
const FIRST_PODS = THREE.map((id) => `folio-${id}.folio-peers`);
/** Timeouts are long, because tests share the machine. */
const VALUES =
  "--set settings.ELECTION_TIMEOUT_MS=2000,settings.HEARTBEAT_MS=200 --set-file sequences=cluster/sequences.yaml";
const PLAIN_PEERS = "--set settings.ALLOW_PLAIN_PEERS=true";
const DEFAULT_CLASS = "kubectl get storageclass | awk '/\\(default\\)/ { print $1 }'";

class Release {
  readonly t: Test;
  readonly terminal: Terminal;
  readonly namespace: string;
  readonly folder: string;

  constructor(test: Test, namespace: string) {
    this.t = test;
    this.namespace = namespace;
    const folder = mkdtempSync(join(tmpdir(), "folio-helm-"));
    this.folder = folder;
    cpSync(join(root, "cluster"), join(folder, "cluster"), { recursive: true });
    // Three Helm releases run up to 12 pods, and on a machine with two cores, Kubernetes' own pods leave about 1000m.
    const helpers = join(folder, "cluster/kubernetes/chart/templates/_helpers.tpl");
    writeFileSync(helpers, readFileSync(helpers, "utf8").replace("cpu: 250m", "cpu: 50m"));
    const preamble = `export HELM_NAMESPACE=${namespace}
      kubectl() { command kubectl --namespace ${namespace} "$@"; }
      folio() { '${process.execPath}' '${cliEntry}' "$@"; }`;
    this.terminal = new Terminal(test, folder, preamble);
    test.teardown(async () => {
      if (!test.passing()) await this.#keepPodLogs();
      await this.terminal.attempt(`kubectl delete namespace ${namespace} --wait=false`);
      rmSync(folder, { recursive: true, force: true });
    });
  }

  async #keepPodLogs(): Promise<void> {
    const { output } = await this.terminal.attempt("kubectl get pods -o name");
    for (const pod of output.match(/(?<=^pod\/)\S+/gm) ?? []) {
      appendLog(
        `${this.namespace}-${pod}`,
        (await this.terminal.attempt(`kubectl logs ${pod} --all-containers --tail=2000`)).output,
      );
    }
  }

  /** Runs the documented command that matches the pattern, with its placeholders filled in. */
  type(pattern: RegExp, options = ""): Promise<string> {
    const line = page.find(pattern).replaceAll(/(?<==)[A-Z0-9_]+\b/g, (word) => PLACEHOLDERS[word] ?? word);
    return this.terminal.type(`${line} ${options}`.trim());
  }

  clientKey(): Promise<string> {
    return this.terminal.read(page.find(/get secret/));
  }

  async members() {
    return parseMembers(await this.terminal.read(`${page.find(/folio members$/)} 2>/dev/null`));
  }

  async hasVoters(ids: readonly number[]): Promise<void> {
    const voters = async () => (await this.members().catch(() => undefined))?.voters.join();
    // A node's view of the others can lag for a moment.
    await eventually(`the voters are ${ids}`, async () => (await voters()) === ids.join());
    this.t.pass(`the voters are ${ids}`);
  }

  /** The ids that Kubernetes gave these pods, which change when a pod is replaced. */
  podIds(ids: readonly number[]): Promise<string> {
    const names = ids.map((id) => `folio-${id}`).join(" ");
    return this.terminal.read(`kubectl get pod ${names} --no-headers -o custom-columns=:metadata.uid`);
  }

  async untilReady(id: number): Promise<void> {
    const command = `kubectl wait --for condition=Ready pod/folio-${id} --timeout 20s`;
    await eventually(`folio-${id} is ready`, async () => (await this.terminal.attempt(command)).code === 0);
  }

  /**
   * Makes node 1 the leader, which is the hardest case for a rollout: its pod is replaced last, so the leader stops
   * just after both followers have restarted.
   */
  async letFirstLead(): Promise<void> {
    await eventually("node 1 leads", async () => {
      await this.terminal.attempt("kubectl exec folio-1 -- folio members transfer 1");
      return (await this.members().catch(() => undefined))?.leader_id === 1;
    });
  }

  async startLoad(hosts: readonly string[]): Promise<void> {
    const source = readFileSync(fileURLToPath(new URL("load.js", import.meta.url)), "utf8");
    const command = ["node", "--input-type=module", "--eval", source, ...hosts];
    const env = [{ name: "API_KEY", value: await this.clientKey() }];
    const container = { name: "load", image: IMAGE, command, env };
    const spec = { restartPolicy: "Never", terminationGracePeriodSeconds: 1, containers: [container] };
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "load", labels: { app: "load" } }, spec };
    await this.terminal.read("kubectl create -f -", JSON.stringify(pod));
    await this.terminal.read("kubectl wait --for condition=Ready pod/load --timeout 300s");
  }

  async draws(): Promise<readonly string[]> {
    return (await this.terminal.read("kubectl logs load")).split("\n");
  }

  /** Waits until the latest draws at each host succeed. @returns all draws so far */
  async untilDrawing(hosts: readonly string[], count = 3): Promise<readonly string[]> {
    const start = (await this.draws()).length;
    let draws: readonly string[] = [];
    await eventually(`${hosts} can draw numbers`, async () => {
      draws = await this.draws();
      const latest = (host: string) => draws.slice(start).filter((line) => line.startsWith(`${host} `));
      return hosts.map((host) => latest(host).slice(-count)).every((last) => last.filter(isNumber).length === count);
    });
    return draws;
  }

  /** Asserts that the load has had no number since its draw at `start`, and ends the pause, as it keeps no list. */
  async endPause(start: number): Promise<void> {
    const since = async () => (await this.draws()).slice(start);
    await eventually("the load is paused", async () => (await since()).some((line) => line.includes("finish-restore")));
    this.t.same((await since()).filter(isNumber), [], "nothing is drawn during the pause");
    await this.terminal.type("kubectl exec folio-1 -- folio end-skipping --yes --reason 'the load keeps no list'");
  }

  async underLoad(hosts: readonly string[], work: () => Promise<unknown>): Promise<void> {
    const start = (await this.untilDrawing(hosts)).length;
    await work();
    const draws = (await this.untilDrawing(hosts)).slice(start);
    const own = draws.filter((line) => hosts.some((host) => line.startsWith(`${host} `)));
    const failures = own.filter((line) => !isNumber(line));
    this.t.same(failures, [], `none of ${own.length} draws fails`);
  }
}

const isNumber = (line: string) => /^\S+ \d+$/.test(line);

async function install(release: Release): Promise<void> {
  const { terminal } = release;
  await release.type(/secret generic folio /);
  const manifests = ["folio", "learners", "backups", "restore", "ingress"];
  await terminal.type(
    `kubectl apply --dry-run=server ${manifests.map((name) => `-f cluster/kubernetes/${name}.yaml`).join(" ")}`,
  );
  const withoutZone = await terminal.attempt(`helm install folio cluster/kubernetes/chart ${PLAIN_PEERS}`);
  release.t.match(withoutZone, { code: 1, output: "settings.TIME_ZONE is missing" });
  // Without TLS, which a later step must then turn on.
  const notes = await release.type(/image=IMAGE/, `${VALUES} ${PLAIN_PEERS} --set tls=false,learners=1`);
  release.t.match(notes, /has no backup.*backups.to=/s);
  await release.hasVoters(THREE);
  await release.startLoad([...SERVICE, ...FIRST_PODS]);
}

async function installWithTls(release: Release): Promise<void> {
  for (const command of [/secret generic folio /, /^folio certs/, /^for node/]) await release.type(command);
  await release.type(/image=IMAGE/, `${VALUES} ${PLAIN_PEERS} --set settings.TLS_DIR=/tls,settings.TLS_OPTIONAL=true`);
  await release.hasVoters(THREE);
  await release.startLoad(SERVICE);
}

/** Like `kubectl drain`, this evicts each pod as soon as the disruption budget allows it, whatever minReadySeconds says. */
async function evictAll(release: Release): Promise<void> {
  const { terminal, namespace } = release;
  await release.letFirstLead();
  await release.underLoad(SERVICE, async () => {
    for (const id of THREE.toReversed()) {
      const before = await release.podIds([id]);
      const eviction = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name: `folio-${id}` } });
      const evict = `kubectl create --raw /api/v1/namespaces/${namespace}/pods/folio-${id}/eviction -f -`;
      await eventually(`folio-${id} is evicted`, async () => (await terminal.attempt(evict, eviction)).code === 0);
      await eventually(`folio-${id} is new`, async () => (await release.podIds([id]).catch(() => before)) !== before);
      await release.untilReady(id);
    }
  });
  await release.hasVoters(THREE);
}

/** Turns on TLS with a Helm upgrade. A voter is missing at first, so the upgrade hook must wait until it is back. */
async function upgrade(release: Release): Promise<void> {
  const { t, terminal } = release;
  await release.type(/^folio certs/);
  await release.type(/^for node/);
  const before = await release.podIds([1, 2]);
  const bringBack = async () => {
    const isWaiting = "kubectl exec job/folio-upgrade -- sh -c 'grep -c ,voter, /tmp/members' | grep -qx 2";
    await eventually("the hook waits", async () => (await terminal.attempt(isWaiting)).code === 0);
    await release.untilDrawing(SERVICE);
    t.match(await terminal.read("helm status folio"), "pending-upgrade");
    t.notMatch(await terminal.read("kubectl get configmap folio -o yaml"), "TLS_DIR", "nothing has changed yet");
    await terminal.type("kubectl delete pod folio-3");
  };
  // A removed node stays out until it restarts.
  await terminal.type("kubectl exec folio-1 -- folio members remove 3");
  await terminal.read("kubectl wait --for condition=Ready=false pod/folio-3 --timeout 300s");
  // 40 successful draws in a row show that the service no longer routes to node 3.
  await release.untilDrawing(SERVICE, 40);
  await release.underLoad(SERVICE, () => Promise.all([release.type(/TLS_OPTIONAL/, "--timeout 10m"), bringBack()]));
  t.notMatch(await release.podIds([1, 2]), new RegExp(before.replace("\n", "|")), "the pods were replaced");
  await release.hasVoters(THREE);
}

async function growAndShrink(release: Release): Promise<void> {
  const before = await release.podIds(THREE);
  await release.underLoad(SERVICE, () => release.type(/replicas=5/));
  await release.hasVoters([1, 2, 3, 4, 5]);
  await release.terminal.type("kubectl exec folio-1 -- folio members transfer 5");
  await release.underLoad(FIRST_PODS, () => release.type(/replicas=3/));
  await release.hasVoters(THREE);
  release.t.equal(await release.podIds(THREE), before, "the first three pods were not restarted");
}

async function loseVolume(release: Release): Promise<void> {
  const { t, terminal } = release;
  const volume = () => terminal.read("kubectl get pvc data-folio-2 -o 'jsonpath={.metadata.uid}'");
  const before = await volume();
  await terminal.read("kubectl wait --for delete pod/folio-4 pod/folio-5 --timeout 300s");
  await release.underLoad(SERVICE, async () => {
    await terminal.type("kubectl delete pvc data-folio-2 --wait=false && kubectl delete pod folio-2");
    await release.untilReady(2);
  });
  t.not(await volume(), before, "the volume was replaced");
  await release.hasVoters(THREE);
}

/**
 * Deletes two of the three volumes and recovers from the third. The volumes of nodes 4 and 5 are left over from
 * growAndShrink, so the recovery must also set their old data aside.
 */
async function loseMajority(release: Release): Promise<void> {
  const { t, terminal, namespace } = release;
  const documented = page.find(/recover\.sh/).replace(" folio ", ` folio --namespace ${namespace} `);
  const before = await release.podIds(THREE);
  t.match(await terminal.attempt(`${documented} --yes`), { code: 2, output: "is serving" });
  t.equal(await release.podIds(THREE), before, "a cluster that serves isn't touched");

  await terminal.type("kubectl delete pvc/data-folio-1 pvc/data-folio-2 pod/folio-1 pod/folio-2");
  let advice = "";
  await eventually("a draw at an empty node gets the advice", async () => {
    const latest = (await release.draws()).findLast((line) => line.startsWith(`${FIRST_PODS[0]} `));
    advice = /`(cluster\/[^`]*)`/.exec(latest ?? "")?.[1]?.replace("<count>", "1000") ?? "";
    return advice !== "";
  });
  t.equal(advice, documented);
  const lostAt = (await release.draws()).length;
  const survivor = await release.podIds([3]);
  const key = await release.clientKey();
  for (const command of [/numberRows.replicas=0/, /patch secret/]) await release.type(command);
  await terminal.read(`kubectl patch secret folio -p "stringData: {API_KEYS: '${key}'}"`);
  t.equal(await release.podIds([3]), survivor, "these work without a majority, and don't restart the survivor");
  t.match(await terminal.type(advice, "yes\n"), /What may be lost.*only the data of folio-3.*is recovered/s);
  t.notMatch(await terminal.read("kubectl get pods,configmaps -o name"), "recovery", "it leaves nothing behind");
  await release.endPause(lostAt);
  await release.underLoad(SERVICE, () => release.type(/replicas=5/));
  await release.hasVoters([1, 2, 3, 4, 5]);
  t.match(await terminal.read("kubectl exec folio-5 -- sh -c 'ls /data/before-restore-*'"), "log", "old data is kept");
  const hasLearner = async () => (await release.members()).nodes.some(({ kind }) => kind === "learner");
  await eventually("the learner is back", hasLearner);
}

const RESTORE = /^helm install .*restore=/;
const REINSTALL = "helm install folio cluster/kubernetes/chart -f values.yaml";

/** Starts callers of the service, and the chart's `number-rows` on a database of this machine. */
async function startApplications(release: Release) {
  const { t, terminal, namespace } = release;
  const apiKey = await release.clientKey();
  const database = await postgres(t);
  const tunnels = new Tunnels(t, namespace);
  const [rest, grpc] = [await tunnels.toService(8080), await tunnels.toService(9090)];
  const endpoints = { rest: [rest], grpc: [grpc], apiKey, deadlineMs: 15_000 };
  const applications = await Applications.start(t, endpoints, database);
  tunnels.toSocket(5432, join(database.host, `.s.PGSQL.${database.port}`));
  await terminal.read("kubectl expose pod load --name database --port 5432");
  const url = `postgres://${database.user}@database/${database.database}?sslmode=disable`;
  const variables = `--from-literal 'DATABASE_URL=${url}' --from-literal FOLIO_API_KEY=${apiKey}`;
  await terminal.read(`kubectl create secret generic folio-number-rows ${variables}`);
  await terminal.type("helm upgrade folio cluster/kubernetes/chart --reuse-values --set numberRows.table=invoices");
  await applications.allGoOn();
  return { applications, tunnels };
}

/** Takes the steps of "Finish a restore under Kubernetes". */
async function finishRestore(release: Release, applications: Applications): Promise<void> {
  const { t, terminal, folder } = release;
  await release.type(/folio backup/);
  await release.type(/ cp folio-1:/);
  t.ok(existsSync(join(folder, "after-restore.backup")));
  await applications.exportLists(folder);
  await release.type(/ cp billing/);
  await terminal.type(page.find(/ cp billing/).replaceAll("billing", "callers"));
  // The load draws from SG, and keeps no list.
  const finished = await terminal.confirm(`${page.find(/finish-restore/)} /data/callers.csv --except SG`);
  t.match(finished, { code: 0, output: "[y/N]" }, "finish-restore asks, and ends the pause");
  await release.type(/ rm /);
  await applications.allGoOn();
}

/** Restores a backup file that lacks the last draws, while the applications keep running. */
async function backUpAndRestore(release: Release): Promise<void> {
  const { t, terminal } = release;
  const larger = await terminal.attempt(
    "helm upgrade folio cluster/kubernetes/chart --reuse-values --set storage=20Gi",
  );
  t.match(larger, { code: 1, output: "--cascade=orphan" }, "a size change is rejected with instructions for resizing");
  t.notMatch(await release.type(/backups.schedule/), "has no backup");
  const { applications, tunnels } = await startApplications(release);
  await release.type(/create job/);
  await terminal.type("kubectl wait --for condition=Complete job/first-backup --timeout 300s");
  await release.type(/get values/);
  const preview = await release.type(/show-backup/);
  t.match(preview, "delete data-folio-1 data-folio-2 data-folio-3 for good");
  const [file] = /folio-\w+\.backup/.exec(preview) ?? [];
  t.match(await terminal.attempt(`${page.find(/show-backup/)} --set restore.file=typo`), {
    code: 1,
    output: "/backups/typo does not exist",
  });
  await Promise.all([release.untilDrawing(SERVICE), applications.allGoOn()]);
  await release.type(/uninstall/);
  const early = await terminal.attempt(page.find(RESTORE));
  t.match(early, { code: 1, output: "still belongs to the old cluster" });
  await release.type(/delete pvc/);
  const checkPause = await applications.expectPause();
  await terminal.type(`${REINSTALL} --wait --set restore.safetyDistance=2000,restore.file=${file}`);
  await release.hasVoters(THREE);
  await checkPause("after the restore");
  await finishRestore(release, applications);
  await applications.stopAndCheck();
  await release.type(/numberRows.replicas=0/);
  tunnels.close();
}

/** Runs this machine's SeaweedFS in a pod, since the cluster may reach neither this machine nor a registry. */
async function startS3({ terminal }: Release): Promise<void> {
  const server =
    "/tmp/weed server -dir=/tmp -ip=127.0.0.1 -ip.bind=0.0.0.0 -s3 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=32";
  const command = ["sh", "-c", `until [ -x /tmp/weed ]; do sleep 1; done; exec ${server}`];
  const env = [
    { name: "AWS_ACCESS_KEY_ID", value: S3_KEY },
    { name: "AWS_SECRET_ACCESS_KEY", value: S3_SECRET },
  ];
  const containers = [{ name: "s3", image: IMAGE, command, env }];
  // SeaweedFS would take the service's variable S3_PORT for its own option.
  const spec = { enableServiceLinks: false, terminationGracePeriodSeconds: 1, containers };
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "s3", labels: { app: "s3" } }, spec };
  await terminal.read("kubectl create -f - && kubectl expose pod s3 --port 8333", JSON.stringify(pod));
  await terminal.read("kubectl wait --for condition=Ready pod/s3 --timeout 300s");
  await terminal.read(`kubectl exec -i s3 -- sh -c 'cat >/tmp/weed && chmod +x /tmp/weed' <"$(command -v weed)"`);
  const bucket = "kubectl exec -i s3 -- timeout 20 /tmp/weed shell -master 127.0.0.1:9333";
  await eventually("the bucket exists", async () => {
    const { output } = await terminal.attempt(bucket, "s3.bucket.create -name backups\ns3.bucket.list\n");
    return /backups\s+size/.test(output);
  });
}

async function rollOutArchive(release: Release): Promise<void> {
  await startS3(release);
  await release.type(/secret generic folio-s3/);
  await release.letFirstLead();
  await release.underLoad(SERVICE, () => release.type(/backups.to/, "--timeout 10m"));
}

/** Restores from S3. The Helm values still name the backup file of the previous restore, which must not be reused. */
async function restoreFromArchive(release: Release): Promise<void> {
  const { t, terminal } = release;
  await release.type(/get values/);
  t.match(await release.type(/show-backup/), /s3:\/\/backups\/folio.*proposed_safety_distance/s);
  t.match(await release.type(/folio archive$/), "current");
  await release.type(/uninstall/);
  const plan = (options = "") => terminal.attempt(`${REINSTALL} --dry-run=server ${options}`);
  const { code, output } = await plan();
  t.same([code, /name: folio-restore$/m.test(output)], [0, false], "a plain reinstall keeps the volumes");
  t.match(output, "Nothing was restored");
  await release.type(/delete pvc/);
  t.match(await plan(), { code: 1, output: "they apply once" });
  t.match(await plan("--set restore.safetyDistance=1000"), { code: 1, output: "restore.file is left" });
  await terminal.read(`kubectl create job folio-upgrade --image ${IMAGE} -- timeout 600 tail -f /dev/null`);
  const lostAt = (await release.draws()).length;
  t.match(await release.type(RESTORE), "s3://backups/folio/");
  t.equal(await terminal.read("kubectl get job folio-upgrade --ignore-not-found"), "", "a leftover hook is deleted");
  await release.hasVoters(THREE);
  await release.endPause(lostAt);
}

/**
 * Deploys the chart as Argo CD does. With minReadySeconds=0, the last sync replaces the pods without a pause between
 * them, as Kubernetes before 1.34 does.
 */
async function syncRendered(release: Release): Promise<void> {
  const { t, terminal } = release;
  const values = `${VALUES} ${PLAIN_PEERS} --set image=${IMAGE},minReadySeconds=0,userId=1000650000,storageClass=$(${DEFAULT_CLASS})`;
  const withZone = `${values} --set settings.TIME_ZONE=${ZONE}`;
  const withRestore = `${withZone} --set restore.safetyDistance=1000`;
  const volumes = () => terminal.read("kubectl get pvc -o 'jsonpath={.items[*].metadata.uid}'");
  await release.type(/secret generic folio /);
  t.match(await sync(terminal, withZone), "first sync");
  await release.hasVoters(THREE);
  await release.startLoad(SERVICE);
  const [volumesBefore, podsBefore] = [await volumes(), await release.podIds(THREE)];
  await release.underLoad(SERVICE, async () => {
    t.match(await sync(terminal, withRestore), '"healthy": true', "a later sync checks the voters");
    t.equal(await release.podIds(THREE), podsBefore);
    await release.letFirstLead();
    await sync(terminal, `${withRestore} --set settings.LOG_LEVEL=warn`);
  });
  t.notMatch(await release.podIds(THREE), new RegExp(podsBefore.replaceAll("\n", "|")), "the pods were replaced");
  t.equal(await volumes(), volumesBefore, "the volumes were kept");
  const counters = (await release.draws()).filter(isNumber).map((line) => Number(line.split(" ")[1]));
  t.equal(counters.at(-1), (counters[0] ?? 0) + counters.length - 1, "no restore skipped any numbers");
}

async function runSteps(t: Test, steps: readonly ((release: Release) => Promise<void>)[]): Promise<void> {
  const release = new Release(t, `folio-test-${randomBytes(4).toString("hex")}`);
  await release.terminal.read(`kubectl create namespace ${release.namespace}`);
  try {
    for (const step of steps) await step(release);
  } catch (error) {
    const logs =
      "kubectl logs --selector app.kubernetes.io/name --all-containers --prefix --ignore-errors --tail 10 | cut -c -300";
    t.comment((await release.terminal.attempt(`kubectl get pods,pvc; ${logs}`)).output);
    throw error;
  }
  const counters = (await release.untilDrawing(SERVICE)).filter(isNumber).map((line) => line.split(" ")[1]);
  t.equal(new Set(counters).size, counters.length, `none of ${counters.length} numbers was issued twice`);
  // Frees the CPU for the releases that take longer. After a failure, the teardown first saves the pods' logs.
  if (t.passing()) await release.terminal.read(`kubectl delete namespace ${release.namespace} --wait=false`);
}

const isNamed = Boolean(process.env["KUBECONFIG"]);
const skip =
  isNamed || process.env["FOLIO_TEST_ALL"] === "1" ? withoutPostgres() : "left out: KUBECONFIG names no cluster";

t.test("the documented Kubernetes steps work", { skip }, async (t) => {
  // Otherwise kubectl would take the user's default cluster.
  if (!isNamed) throw new Error("KUBECONFIG names no cluster");
  // The other steps repeat what test/cluster checks with processes.
  if (!runsFurtherCases) return runSteps(t, [installWithTls]);
  // Run the three releases concurrently, because they spend most of their time waiting for DNS caches to expire.
  const outcomes = await Promise.allSettled([
    runSteps(t, [install, upgrade, growAndShrink, loseVolume, loseMajority]),
    runSteps(t, [installWithTls, evictAll, backUpAndRestore, rollOutArchive, restoreFromArchive]),
    runSteps(t, [syncRendered]),
  ]);
  for (const outcome of outcomes) if (outcome.status === "rejected") t.error(outcome.reason);
  t.same(page.unused, [], "the test ran every command on the page");
});
