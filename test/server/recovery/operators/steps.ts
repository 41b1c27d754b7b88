import { DAY_MS, NOVEMBER } from "../../../sequence/world.js";
import type { Random } from "../../../simulation/engine/random.js";
import { changeFormat, counterOf, FORMATS, resetTo, SERIES } from "./callers.js";
import { type Cluster, Disks } from "./cluster.js";
import type { Company, Plan } from "./company.js";
import type { Location } from "./location.js";
import { giveUp, type Source } from "./orders.js";
import { CHECK_MS, followManual } from "./ways-out.js";

export interface Step {
  readonly name: string;
  readonly weight: number;
  readonly run: (company: Company, random: Random) => Promise<void>;
}

const COUNTS = [1, 3, 10, 40, 150];

async function work(company: Company, cluster: Cluster | undefined, random: Random, draws: number): Promise<void> {
  for (let left = draws; left > 0 && cluster !== undefined && (await cluster.obstacle()) === ""; left--) {
    await company.draw(cluster, random.pick(SERIES), random.pick(COUNTS));
    // Archiving takes up to half a second, so without a pause this draw isn't in the archive yet.
    await company.time.pass(random.pick([0, 600, 600, 600]));
  }
}

export async function draws(company: Company, random: Random): Promise<void> {
  await work(company, await company.serving(), random, random.integer(1, 4));
}

async function administer(company: Company, random: Random): Promise<void> {
  const cluster = await company.serving();
  if (cluster === undefined) return;
  const series = random.pick(SERIES);
  const what = random.pick(["format", "format", "new series", "new series", "forward", "forward", "back", "force"]);
  if (what === "format" || what === "new series") {
    company.did(cluster, await changeFormat(cluster, series, random.integer(0, FORMATS - 1)));
  }
  const counter = counterOf(cluster, series);
  const back = what === "new series" ? 0 : random.integer(0, counter);
  const value = what === "forward" ? counter + random.pick(COUNTS) : back;
  if (what !== "format") company.did(cluster, await resetTo(cluster, series, value, what === "force"));
  await work(company, cluster, random, random.integer(0, 2));
}

async function wait(company: Company, random: Random): Promise<void> {
  const ms = random.pick([20_000, CHECK_MS, CHECK_MS, DAY_MS + 1, 2 * DAY_MS, 8 * DAY_MS]);
  company.note(`  ${ms / 1000} s`);
  await company.time.skip(ms);
  // The leader prunes at its next check.
  if (ms > DAY_MS) await company.time.skip(CHECK_MS);
}

/** Starts production, sometimes while its archive is unreachable or slow. */
export async function start(company: Company, random: Random): Promise<void> {
  const { backupTo, time } = company;
  const trouble = random.pick(["", "", "", "", "", "", "a hiccup", "a slow store", "an outage"]);
  if (backupTo === undefined || trouble === "") return company.startProduction(random.chance(0.3));
  company.note(`  ${backupTo.name} has ${trouble}`);
  if (trouble === "a slow store") backupTo.latencyMs = 900;
  else backupTo.downUntilMs = time.monotonic() + (trouble === "a hiccup" ? random.pick([700, 3000, 6000]) : 60_000);
  await company.startProduction(true);
  await company.endOutages();
}

export async function stop(company: Company, random: Random): Promise<void> {
  const how = random.pick(["SIGTERM", "SIGKILL"] as const);
  if (company.production !== undefined) company.note(`  production gets ${how}`);
  await company.stopProduction(how);
}

async function restart(company: Company, random: Random): Promise<void> {
  await stop(company, random);
  await start(company, random);
}

async function backUp(company: Company, random: Random): Promise<void> {
  const cluster = await company.serving();
  if (cluster === undefined) return;
  const { files, images } = company;
  if (random.chance(0.5)) {
    images.push(cluster.disks.copy());
    return company.note(`  image ${images.length} at entry ${cluster.disks.tip?.index}`);
  }
  files.push({ kind: "file", name: `file ${files.length + 1}`, chunks: await cluster.snapshot() });
  company.note(`  file ${files.length} at entry ${cluster.disks.tip?.index}`);
}

function pickSource(company: Company, random: Random): Source {
  const { files, images, locations, backupTo, time } = company;
  const choice = random.unit();
  if (choice < 0.2 && files.length > 0) return random.pick(files);
  if (choice > 0.85 && images.length > 0) {
    const disks = random.pick(images);
    return { kind: "survivor", name: `image ${images.indexOf(disks) + 1}`, disks };
  }
  const location = random.chance(0.6) && backupTo !== undefined ? backupTo : random.pick(locations);
  const { stored } = location.folder;
  const some = stored.length === 0 ? undefined : random.pick(stored);
  const blockTime = some?.tip.time ?? NOVEMBER;
  const until = random.chance(0.2) ? Math.min(time.wall(), blockTime + random.pick([0, 0, 100])) : undefined;
  const cluster = random.chance(0.15) ? some?.clusterId : undefined;
  const wanted = until === blockTime ? some?.tip : undefined;
  const options = { ...(until !== undefined && { until }), ...(cluster && { cluster }), ...(wanted && { wanted }) };
  return { kind: "archive", location, ...options };
}

function pickPlan(company: Company, random: Random, backupTo: Location | undefined) {
  const source = pickSource(company, random);
  const shell = random.chance(0.5) ? backupTo : undefined;
  const care = random.pick([
    "just enough",
    "just enough",
    "just enough",
    "just enough",
    "auto",
    "auto",
    "none",
  ] as const);
  return { source, shell, care, backupTo, replace: undefined, counts: true } satisfies Plan;
}

async function restore(company: Company, random: Random): Promise<void> {
  await stop(company, random);
  await company.endOutages();
  const plan = pickPlan(company, random, company.backupTo);
  const replace = plan.source.kind !== "survivor" && random.chance(0.35) ? company.disks : undefined;
  await company.restore({ ...plan, replace }, random);
  await start(company, random);
}

/** The old cluster keeps running until the restored one is ready. */
async function restoreEarly(company: Company, random: Random): Promise<void> {
  await company.endOutages();
  const disks = (await company.rebuild(pickPlan(company, random, company.backupTo), random))?.disks;
  if (disks === undefined) return;
  await draws(company, random);
  await stop(company, random);
  company.disks = disks;
  await start(company, random);
}

async function startTest(company: Company, random: Random, name: string, disks: Disks | undefined): Promise<void> {
  if (disks === undefined) return;
  const backupTo = random.chance(0.8) ? company.backupTo : undefined;
  const cluster = await company.startOther(disks, { name, backupTo, keepDays: random.pick([1, 7]) });
  await work(company, cluster, random, random.integer(0, 3));
  await company.time.pass(random.pick([0, 1000]));
  if (random.chance(0.4)) await company.stopOthers();
}

async function drill(company: Company, random: Random): Promise<void> {
  await company.endOutages();
  await company.time.pass(1000);
  const plan = { ...pickPlan(company, random, company.backupTo), counts: false };
  const disks = (await company.rebuild(plan, random))?.disks;
  if (random.chance(0.2)) await draws(company, random);
  await startTest(company, random, "the drill", disks);
}

async function copy(company: Company, random: Random): Promise<void> {
  const { images, disks } = company;
  if (random.chance(0.15)) return startTest(company, random, "staging", new Disks());
  const original = images.length > 0 && random.chance(0.3) ? random.pick(images) : disks;
  await startTest(company, random, "the copy", original.copy());
}

async function othersWork(company: Company, random: Random): Promise<void> {
  if (company.others.length === 0) return;
  await work(company, random.pick(company.others), random, random.integer(1, 4));
  if (random.chance(0.3)) await company.stopOthers();
}

async function rollBack(company: Company, random: Random): Promise<void> {
  if (company.images.length === 0) return;
  await stop(company, random);
  const image = random.pick(company.images);
  company.note(`  to image ${company.images.indexOf(image) + 1}`);
  company.disks = image.copy();
  await start(company, random);
}

async function loseDisk(company: Company, random: Random): Promise<void> {
  await company.stopProduction("SIGKILL");
  company.disks = new Disks();
  await start(company, random);
}

async function unmount(company: Company, random: Random): Promise<void> {
  const location = company.backupTo;
  if (location === undefined) return;
  location.isMounted = !location.isMounted;
  company.note(`  ${location.name} is ${location.isMounted ? "mounted" : "an empty folder"}`);
  await draws(company, random);
  if (location.isMounted || random.chance(0.25)) return;
  location.isMounted = true;
  company.note(`  ${location.name} is mounted`);
  await draws(company, random);
}

async function outage(company: Company, random: Random): Promise<void> {
  if (company.backupTo === undefined) return;
  company.backupTo.downUntilMs = company.time.monotonic() + random.pick([1500, 30_000, 2 * CHECK_MS]);
  await draws(company, random);
  if (random.chance(0.7)) await company.endOutages();
}

async function move(company: Company, random: Random): Promise<void> {
  await stop(company, random);
  const choice = random.unit();
  company.backupTo = choice < 0.1 ? undefined : choice < 0.4 ? random.pick(company.locations) : company.newLocation();
  await start(company, random);
  await draws(company, random);
}

async function startAfresh(company: Company, random: Random): Promise<void> {
  const location = company.backupTo;
  if (location === undefined) return;
  await company.endOutages();
  const ids = location.folder.stored.map(({ clusterId }) => clusterId);
  const right = company.production?.clusterId || undefined;
  const wrong = random.pick(["", ...new Set(ids.filter((id) => id !== right))]) || undefined;
  for (const keep of random.pick([[wrong], [wrong, right], [wrong, right], [right], [right]])) {
    await giveUp(company, location, keep);
    await company.time.pass(3000);
  }
}

async function deleteLogs(company: Company, random: Random): Promise<void> {
  for (const { name, folder } of company.locations) {
    const inForce = new Set(folder.inForce.map(({ clusterId }) => clusterId));
    // The operator doesn't delete the logs of a cluster that may still be running.
    const running = [company.disks.tip?.clusterId, ...company.others.map(({ clusterId }) => clusterId)];
    const logs = folder.stored.filter(
      ({ clusterId, first }) => first !== undefined && !inForce.has(clusterId) && !running.includes(clusterId),
    );
    for (const { key } of logs) folder.objects.delete(key);
    if (logs.length > 0) company.note(`  ${logs.length} objects in ${name}`);
  }
  if (random.chance(0.5)) await restart(company, random);
}

export const STEPS: readonly Step[] = [
  { name: "draw", weight: 16, run: draws },
  { name: "reset or change a format", weight: 6, run: administer },
  { name: "wait", weight: 8, run: wait },
  { name: "restart", weight: 4, run: restart },
  { name: "back up", weight: 9, run: backUp },
  { name: "restore", weight: 12, run: restore },
  { name: "restore while production runs", weight: 2, run: restoreEarly },
  { name: "drill", weight: 7, run: drill },
  { name: "copy the disk", weight: 4, run: copy },
  { name: "use a drill or copy", weight: 5, run: othersWork },
  { name: "roll back", weight: 5, run: rollBack },
  { name: "lose the disk", weight: 3, run: loseDisk },
  { name: "unmount", weight: 4, run: unmount },
  { name: "outage", weight: 2, run: outage },
  { name: "move BACKUP_TO", weight: 4, run: move },
  { name: "start afresh", weight: 3, run: startAfresh },
  { name: "delete the logs of given-up histories", weight: 2, run: deleteLogs },
  { name: "follow the manual", weight: 10, run: followManual },
];
