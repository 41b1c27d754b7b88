import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import t, { type Test } from "tap";
import type { Cluster } from "../../src/admin/responses.js";
import type { LocalCluster } from "../../src/cli/launcher/launcher.js";
import {
  NodeProcess,
  type NodeProcessOptions,
  type NodeRun,
  nodeCommand,
} from "../../src/cli/launcher/node-process.js";
import { NEWEST_LEVEL } from "../../src/raft/state-machine/feature-levels.js";
import { publicSettingName, SETTING_NAMES } from "../../src/sequence/definition/definition.js";
import { folio } from "../cli/harness/command-line.js";
import { startClientLoad } from "../cluster/harness/client-load.js";
import { commandOfVersion, hasCommit, RELEASED_LEVELS } from "../cluster/harness/earlier-version.js";
import { InProcessNode } from "../cluster/harness/in-process-node.js";
import { faultsOf } from "../cluster/harness/load.js";
import { ADMIN_KEY, getJson, realClusterIn, statusOf } from "../cluster/harness/real-cluster.js";
import { restoreFirstNode, SAFETY_DISTANCE } from "../cluster/harness/restore.js";
import { errorsOf, fetch, until } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";

type Release = (typeof RELEASED_LEVELS)[number];

/** The first release that can require and suspend tenants. */
const TENANTS_LEVEL = 10;
/** The first release that notes where an import's list ends, and can explain a single number. */
const LIST_ENDS_LEVEL = 11;
/** The first release with granted ranges, reference checks, and imports that can be given up. */
const RANGES_LEVEL = 12;

/** The last number of the unfinished imports. A restore's safety distance alone doesn't get past it. */
const LIST_END = 5 * SAFETY_DISTANCE;
const EXPLANATION = "printed twice";

const RANGES = [
  { start: 101, maximum: 102 },
  { start: 301, maximum: 310, valid_until: "2020-12-31" },
  { start: 501, maximum: 502 },
  { start: 1001, maximum: 999_999 },
];
const CHECK_DIGITS = [
  { prefix: "GTIN", format: "5901234{SEQ:5}{CHECK:gs1}", start: 12_345, first: "5901234123457" },
  { prefix: "QR", format: "0000000000{SEQ:16}{CHECK:qr}", start: 1, first: "000000000000000000000000011" },
  { prefix: "OGM", format: "+++010/2026/{SEQ:3}{CHECK:ogm}+++", start: 1, first: "+++010/2026/00143+++" },
  { prefix: "RF", format: "RF{CHECK:rf}{SEQ:8}", start: 1, first: "RF7400000001" },
];
const UUID = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";

/** Older releases leave out some fields, even the level. */
function viewOf(cluster: LocalCluster, id: number): Promise<Partial<Cluster>> {
  return getJson(`${cluster.rest(id)}/api/v1/cluster`);
}

async function levelAt(cluster: LocalCluster, id: number): Promise<number | undefined> {
  return (await viewOf(cluster, id)).level;
}

function send(origin: string, path: string, body: object, key?: string): Promise<Response> {
  return fetch(`${origin}/api/v1/${path}`, {
    method: "POST",
    headers: { "content-type": "application/json", "x-api-key": ADMIN_KEY, ...(key && { "idempotency-key": key }) },
    body: JSON.stringify(body),
  });
}

async function post(cluster: LocalCluster, path: string, body: object, key?: string): Promise<Record<string, unknown>> {
  const response = await send(cluster.rest(1), path, body, key);
  if (!response.ok) throw new Error(`${path} answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as Record<string, unknown>;
}

/** Creates typical data: numbers for documents, a batch, a reset, and whatever else the level has. */
async function use(cluster: LocalCluster, level: number): Promise<void> {
  for (let place = 1; place <= 5; place++)
    await post(cluster, "next", { prefix: "BILL", document_ref: `bill-${place}` });
  await post(cluster, "batch", { prefix: "BILL", count: 3, document_ref: "import" });
  await post(cluster, "reset", { prefix: "BILL", new_value: 100, reason: "a new book" });
  await post(cluster, "next", { prefix: "BILL", document_ref: "bill-6" });
  if (level < TENANTS_LEVEL) return;
  await post(cluster, "sequences/SALE", { per_tenant: true, tenant_required: true });
  for (const tenant of ["acme", "globex"]) {
    await post(cluster, `tenants/${tenant}`, {});
    await post(cluster, "next", { prefix: `${tenant}:SALE`, document_ref: "sale-1" });
  }
  await post(cluster, "tenants/globex/suspend", { reason: "unpaid" });
  if (level < LIST_ENDS_LEVEL) return;
  for (const prefix of ["EARLY", "LATE"]) {
    await post(cluster, `sequences/${prefix}`, { format_template: "{PREFIX}-{SEQ}" });
    const numbers = [{ full_number: `${prefix}-1` }];
    await post(cluster, `import/${prefix}`, { numbers, last_numbers: [`${prefix}-${LIST_END}`], reason: "old" });
  }
  // A listed document draws from EARLY before the upgrade, and from LATE after it.
  await post(cluster, "next", { prefix: "EARLY", document_ref: "listed" });
  await post(cluster, "audit/BILL", { full_number: "BILL000007", reason: EXPLANATION });
  if (level < RANGES_LEVEL) return;
  await post(cluster, "sequences/FE", { ranges: RANGES });
  for (let count = 0; count < 3; count++) await post(cluster, "next", { prefix: "FE" });
  for (const { prefix, format, start } of CHECK_DIGITS) {
    await post(cluster, `sequences/${prefix}`, { format_template: format, start });
    await post(cluster, "next", { prefix, document_ref: UUID.toUpperCase() });
  }
  await post(cluster, "sequences/TYPO", { format_template: "{PREFIX}-{SEQ}" });
  for (const last of ["TYPO-5", "TYPO-999999"]) {
    await post(cluster, "import/TYPO", { numbers: [{ full_number: "TYPO-1" }], last_numbers: [last], reason: "old" });
  }
  await post(cluster, "import/TYPO/give-up", { last_full_number: "TYPO-999999", reason: "a typo" });
}

/** FE stands at 501, and a restore's distance only counts granted numbers. TYPO continues after the end that wasn't given up. */
function nextCounters(skipped: number) {
  return { FE: skipped === 0 ? 502 : 1000 + skipped, TYPO: 6 + skipped };
}

/** Checks that every node knows the ranges, the check digits and the given-up import of `use`. */
async function checkRangesAndGivenUpImport(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  const next = nextCounters(skipped);
  const expected = {
    "sequences/FE": { ranges: RANGES },
    "status/FE": { next_counter: next.FE },
    "gaps/FE?limit=1": { gaps: [{ first_counter: 301, count: 10 }] },
    "status/TYPO": { next_counter: next.TYPO },
    "audit/TYPO?kind=importGivenUp": { records: [{ last_numbers: "TYPO-999999", reason: "a typo" }] },
  };
  for (const id of cluster.ids) {
    for (const [path, body] of Object.entries(expected)) {
      t.has(await getJson(`${cluster.rest(id)}/api/v1/${path}`), body, `node ${id} keeps ${path}`);
    }
    for (const { prefix, first } of CHECK_DIGITS) {
      const retry = await send(cluster.rest(id), "next", { prefix, document_ref: UUID });
      t.has(await retry.json(), { full_number: first }, `node ${id} finds ${first} by its UUID in lower case`);
    }
  }
}

/** Node 1 reports settings that the older members don't know. */
async function sendDefinitionBack(t: Test, cluster: LocalCluster): Promise<void> {
  const read = await getJson<Record<string, unknown>>(`${cluster.rest(1)}/api/v1/sequences/SG`);
  const settings = Object.fromEntries(SETTING_NAMES.map(publicSettingName).map((name) => [name, read[name]]));
  t.has(await post(cluster, "sequences/SG", settings), settings, "a definition can be sent back during the upgrade");
}

/**
 * Checks that every node knows the explanation and the unfinished import of `use`.
 * @param skipped how far a restore moved the counter past the list's end
 */
async function checkExplanationAndListEnd(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  for (const id of cluster.ids) {
    const find = (text: string) => getJson(`${cluster.rest(id)}/api/v1/numbers?prefix=BILL&full_number=${text}`);
    const reset = await send(cluster.rest(id), "reset", { prefix: "LATE", new_value: LIST_END - 1, reason: "a test" });
    t.match(
      { explained: await find("BILL000007"), neighbour: await find("BILL000008"), reset: await reset.json() },
      {
        explained: { numbers: [{ explanations: [{ reason: EXPLANATION }] }] },
        neighbour: { numbers: [{ explanations: [] }] },
        reset: { status: 409, detail: new RegExp(`numbers up to ${LIST_END + skipped}\\b`) },
      },
      `node ${id} explains one number of the batch, and protects the unfinished import`,
    );
  }
}

/** Sends the whole lists of the imports that `use` began. */
async function finishImports(t: Test, cluster: LocalCluster): Promise<void> {
  for (const prefix of ["EARLY", "LATE"]) {
    const drawn = await post(cluster, "next", { prefix, document_ref: "listed" });
    t.ok(Number(drawn["counter"]) > LIST_END, `${drawn["full_number"]} is past the end of the list`);
    const numbers = [
      { full_number: `${prefix}-1` },
      { full_number: `${prefix}-2`, document_ref: "listed" },
      { full_number: `${prefix}-3`, count: LIST_END - 2 },
    ];
    const meanwhile = { document_ref: "listed", listed_number: `${prefix}-2`, drawn_number: drawn["full_number"] };
    t.has(
      await post(cluster, `import/${prefix}`, { numbers, reason: "old" }),
      { taken_over: LIST_END - 1, repeated: 1, drawn_meanwhile: [meanwhile] },
      "the rerun imports the rest, and names the document that drew",
    );
  }
}

/** Checks that every node treats the tenants of `use` as active, suspended or unknown. */
async function checkTenants(t: Test, cluster: LocalCluster): Promise<void> {
  const outcomesAt = async (id: number) => {
    const draw = async (prefix: string, document_ref?: string) => {
      const response = await send(cluster.rest(id), "next", { prefix, document_ref });
      return { status: response.status, ...((await response.json()) as object) };
    };
    return {
      active: await draw("acme:SALE"),
      suspended: await draw("globex:SALE"),
      retry: await draw("globex:SALE", "sale-1"),
      unknown: await draw("initech:SALE"),
      withoutTenant: await draw("SALE"),
    };
  };
  const expected = {
    active: { status: 200 },
    suspended: { status: 409, detail: /suspended/ },
    retry: { status: 200, counter: 1 },
    unknown: { status: 404 },
    withoutTenant: { status: 400, detail: /tenant/ },
  };
  for (const id of cluster.ids) t.match(await outcomesAt(id), expected, `node ${id} applies the tenants' rules`);
}

async function storedIn(cluster: LocalCluster): Promise<unknown[]> {
  const stored: unknown[] = [];
  for (let place = 1; place <= 6; place++) {
    const { full_number, counter } = await post(cluster, "next", { prefix: "BILL", document_ref: `bill-${place}` });
    stored.push([full_number, counter]);
  }
  const { first_counter, last_counter } = await post(cluster, "batch", {
    prefix: "BILL",
    count: 3,
    document_ref: "import",
  });
  stored.push([first_counter, last_counter]);
  for (const path of ["status/BILL", "config/BILL", "audit/BILL"]) {
    const told = await getJson<Record<string, unknown>>(`${cluster.rest(1)}/api/v1/${path}`);
    const { applied_index, lag, served_by, leader_id, ...rest } = told;
    stored.push(rest);
  }
  return stored;
}

function skipWithout(commit: string): string | false {
  return hasCommit(commit) ? false : `this checkout has no history: git fetch --unshallow brings ${commit}`;
}

/** This version's nodes are only stopped in order, so they need no process unless they get options. */
function run(options: NodeProcessOptions): Promise<NodeRun> {
  return isDeepStrictEqual(options.command, nodeCommand()) ? InProcessNode.start(options) : NodeProcess.start(options);
}

const CRASHING = "65fb1376";

t.test(
  `upgrading recovers a cluster that fails to start on release ${CRASHING}, without losing any numbers`,
  { skip: skipWithout(CRASHING) },
  async (t) => {
    let command = commandOfVersion(CRASHING);
    const ended: number[] = [];
    const onUnexpectedExit = ({ id }: { readonly id: number }) => ended.push(id);
    const { cluster } = await realClusterIn(t, { command: () => command, run, onUnexpectedExit });
    const draw = (document_ref: string, document_date: string, key?: string) =>
      post(cluster, "next", { prefix: "A", document_ref, document_date }, key);
    const year = new Date().getUTCFullYear();
    const [december, january] = [`${year - 1}-12-31`, `${year}-01-01`];
    await post(cluster, "config/A", { format_template: "{PREFIX}{YYYY}-{SEQ}", reset_rule: "yearly" });
    await draw("w", december);
    await draw("x", december);
    await draw("y", january);
    await draw("x", january, "k");
    for (const number of [`A${year - 1}-2`, `A${year}-1`])
      await post(cluster, "void", { prefix: "A", full_number: number, reason: "test" });
    const fatal = draw("x", january, "k").catch(() => undefined);
    await until(() => ended.length >= 2);
    t.pass("the request crashes a majority of the old nodes");

    for (const id of cluster.ids) if (cluster.pid(id) !== undefined) await cluster.kill(id);
    await Promise.all([cluster.stop(), fatal]);
    command = nodeCommand();
    await cluster.start();
    await until(async () => (await levelAt(cluster, 1)) === NEWEST_LEVEL);
    t.match(await draw("w", december), { full_number: `A${year - 1}-1` });
    t.match(await draw("x", january, "k"), { full_number: `A${year}-2` });
    const server = ["--server", cluster.rest(1), "--api-key", ADMIN_KEY];
    t.match(await folio(["validate", "A", ...server]), { code: 0 });
    const trail = await folio(["audit", "--kind", "commandFailed", ...server]);
    const entry = /\b\d+-0\b/.exec(trail.stdout)?.[0];
    t.ok(entry, "the audit trail names the entry", trail);
    t.match((await folio(["doctor", ...server])).stdout, `entry ${entry} (draw A)`);
  },
);

/** A cluster that runs a release, until `restart` gives a node another command. */
async function clusterOfRelease(t: Test, commit: string, options: Parameters<typeof realClusterIn>[1] = {}) {
  let command = commandOfVersion(commit);
  const started = await realClusterIn(t, { ...options, command: () => command, run });
  const restart = async (id: number, next: readonly string[]) => {
    command = next;
    await started.cluster.kill(id, "SIGTERM");
    await started.cluster.restart(id);
  };
  return { ...started, restart };
}

/**
 * Upgrades three nodes one by one under load, restarts them all, and checks that they keep what `use` created.
 * @param skipped how many counters a new sequence skips
 */
async function upgradeUnderLoad(
  t: Test,
  { cluster, dataDir, restart: restartWith }: Awaited<ReturnType<typeof clusterOfRelease>>,
  { commit, level }: Release,
  skipped = 0,
): Promise<void> {
  const before = await storedIn(cluster);
  const server = ["--server", cluster.rest(1), "--api-key", ADMIN_KEY];
  const backup = await folio(["backup", join(dataDir, "folio.backup"), ...server]);
  t.equal(backup.code, 0, "the current CLI can back up the old cluster", backup);
  const load = startClientLoad(
    "SG",
    cluster.ids.map((id) => cluster.grpc(id)),
    1,
  );
  t.teardown(() => load.stop());
  const keepsServing = async () => {
    const { drawn } = load;
    await until(() => load.drawn > drawn + 30);
    if (level >= TENANTS_LEVEL) await checkTenants(t, cluster);
    if (level >= LIST_ENDS_LEVEL) await checkExplanationAndListEnd(t, cluster, skipped);
    if (level >= RANGES_LEVEL) await checkRangesAndGivenUpImport(t, cluster, skipped);
  };
  const restart = async (id: number, next: readonly string[]) => {
    await restartWith(id, next);
    await keepsServing();
  };
  await keepsServing();
  if (level === NEWEST_LEVEL - 1) {
    const hold = join(dataDir, "hold.env");
    await writeFile(hold, "HOLD_LEVEL=true\n");
    for (const id of cluster.ids) await restart(id, [...nodeCommand(), "--env", hold]);
    t.equal(await levelAt(cluster, 1), level, "HOLD_LEVEL keeps the level after every node is upgraded");
    await restart(1, commandOfVersion(commit));
    t.equal(await levelAt(cluster, 2), level, "the previous version starts on data that the new one wrote");
  }
  for (const id of cluster.ids) {
    await restart(id, nodeCommand());
    if (id < 3) t.equal(await levelAt(cluster, id), level, `node ${id} stays at the older nodes' level`);
    if (id === 1) await sendDefinitionBack(t, cluster);
  }
  await until(async () => (await levelAt(cluster, 1)) === NEWEST_LEVEL);
  await keepsServing();
  await load.stop();
  t.same(errorsOf(load.attempts), [], "no client saw an error");
  for (const id of cluster.ids) {
    t.notMatch(await readFile(cluster.logPath(id), "utf8"), /ALARM|no majority has/, `node ${id} raised no alarm`);
  }
  t.same(faultsOf(load.attempts, skipped + 1), []);
  t.has(await storedIn(cluster), before);
  await cluster.stop();
  await cluster.start();
  t.has(await storedIn(cluster), before, "the data survives a restart of all nodes");
  await continueAfterUpgrade(t, cluster, level, skipped);
}

/** Checks what `use` created at a release's level once more, and draws from it. */
async function continueAfterUpgrade(t: Test, cluster: LocalCluster, level: number, skipped: number): Promise<void> {
  if (level < TENANTS_LEVEL) return;
  await checkTenants(t, cluster);
  await post(cluster, "tenants/globex/resume", { reason: "paid" });
  t.has(await post(cluster, "next", { prefix: "globex:SALE" }), { counter: skipped + 2 }, "a resumed tenant continues");
  if (level < LIST_ENDS_LEVEL) return;
  await checkExplanationAndListEnd(t, cluster, skipped);
  await finishImports(t, cluster);
  if (level < RANGES_LEVEL) return;
  await checkRangesAndGivenUpImport(t, cluster, skipped);
  for (const [prefix, counter] of Object.entries(nextCounters(skipped))) {
    t.has(await post(cluster, "next", { prefix }), { counter }, `${prefix} continues with ${counter}`);
  }
  t.has(await post(cluster, "next", { prefix: "FE" }), { counter: 1001 + skipped }, "FE draws from its last range");
}

/** Waits until the archive has every draw so far. @returns each node's problem with the archive */
async function archiveProblems(cluster: LocalCluster): Promise<unknown[]> {
  const { applied_index: index } = await statusOf(cluster, 1, "BILL");
  const archives = () => Promise.all(cluster.ids.map(async (id) => (await viewOf(cluster, id)).archive));
  await until(async () => (await archives()).some((archive) => (archive?.last_index ?? 0) >= index));
  return (await archives()).map((archive) => archive?.problem);
}

for (const release of RELEASED_LEVELS.filter(({ level }) => level < NEWEST_LEVEL)) {
  const { commit, level } = release;
  const skip = skipWithout(commit);
  t.test(
    `a cluster running ${commit} is upgraded node by node under load, and keeps all its data`,
    { skip },
    async (t) => {
      const running = await clusterOfRelease(t, commit);
      await use(running.cluster, level);
      await upgradeUnderLoad(t, running, release);
    },
  );

  if (level < TENANTS_LEVEL) continue;
  t.test(
    `a cluster that ${commit} restored is upgraded node by node, and keeps its skips and its archive`,
    { skip },
    async (t) => {
      const archive = temporaryFolder(t);
      const running = await clusterOfRelease(t, commit, { nodes: 1, nodesMax: 3, env: { BACKUP_TO: archive } });
      const { cluster } = running;
      t.teardown(() => cluster.stop());
      await use(cluster, level);
      t.same(await archiveProblems(cluster), [""]);
      await cluster.stop();
      await restoreFirstNode(commandOfVersion(commit), archive, running);
      await cluster.start();
      while (cluster.ids.length < 3) await cluster.addNode();
      const skips = async () => ({
        skipping: (await viewOf(cluster, 1)).skipping,
        ...(await getJson<object>(`${cluster.rest(1)}/api/v1/gaps/BILL?state=skipped`)),
      });
      const before = await skips();
      const gaps = [{ first_counter: 9 }, { first_counter: 102, count: SAFETY_DISTANCE }];
      t.has(before, { skipping: { distance: SAFETY_DISTANCE }, gaps }, "the reset and the restore skipped counters");

      await upgradeUnderLoad(t, running, release, SAFETY_DISTANCE);
      t.has(await skips(), before);
      t.has(await post(cluster, "next", { prefix: "BILL" }), { counter: 102 + SAFETY_DISTANCE });
      t.has(
        await post(cluster, "next", { prefix: "NEW" }),
        { counter: 1 + SAFETY_DISTANCE },
        "new sequences still skip",
      );
      t.same(await archiveProblems(cluster), ["", "", ""], "the upgraded nodes continue the archive");
    },
  );
}
