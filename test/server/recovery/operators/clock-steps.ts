import { HOUR_MS } from "../../../../src/lib/time.js";
import { DAY_MS } from "../../../sequence/world.js";
import type { Random } from "../../../simulation/engine/random.js";
import { contains } from "./blocks.js";
import { setClockBack } from "./callers.js";
import type { Company } from "./company.js";
import { draws, type Step, start, stop } from "./steps.js";
import { ThreeNodes } from "./three-nodes.js";

// Steps for the random histories: wrong clocks, and failures of one node in a cluster of three.

async function jump(company: Company, random: Random): Promise<void> {
  const { time } = company;
  time.offsetMs += random.pick([180_000, HOUR_MS, 40 * DAY_MS, 180 * DAY_MS, -HOUR_MS, -40 * DAY_MS]);
  company.note(`  all clocks show ${new Date(time.wall()).toISOString()}`);
  await workForDays(company, random);
  if (random.chance(0.8)) await correct(company, random);
}

async function workForDays(company: Company, random: Random): Promise<void> {
  await draws(company, random);
  for (let left = random.integer(0, 2); left > 0; left--) {
    await company.time.skip(random.pick([60_000, HOUR_MS, DAY_MS, 5 * DAY_MS]));
    await draws(company, random);
  }
}

async function correct(company: Company, random: Random): Promise<void> {
  company.time.offsetMs = 0;
  company.note("  the clocks are corrected");
  if (random.chance(0.3)) await draws(company, random);
  const cluster = await company.serving();
  if (cluster !== undefined) company.did(cluster, await setClockBack(cluster));
  await workForDays(company, random);
}

/** The operator reads a time in the audit trail, and restores up to there. */
async function goBack(company: Company, random: Random): Promise<void> {
  await stop(company, random);
  await company.endOutages();
  const { backupTo: location, disks } = company;
  const own = location?.folder.stored.filter(({ tip }) => contains(disks.tip, tip)) ?? [];
  if (location !== undefined && own.length > 0) {
    const { tip: wanted } = random.pick(own.slice(random.pick([0, -4])));
    const source = { kind: "archive", location, until: wanted.time, wanted } as const;
    const plan = { source, shell: location, backupTo: location, counts: true };
    await company.restore({ ...plan, care: "just enough", replace: disks }, random);
  }
  await start(company, random);
}

async function wrongNode(company: Company, random: Random): Promise<void> {
  const cluster = await company.serving();
  if (!(cluster instanceof ThreeNodes)) return;
  const id = random.pick([cluster.leaderId ?? 1, 1, 2, 3]);
  const machine = cluster.machines.get(id);
  if (machine === undefined) return;
  machine.wallOffsetMs = random.pick([180_000, 40 * DAY_MS, -180_000]);
  company.note(`  node ${id}'s clock is off by ${machine.wallOffsetMs / 1000} s`);
  await draws(company, random);
  machine.wallOffsetMs = 0;
  await company.time.pass(5000);
}

async function killNode(company: Company, random: Random): Promise<void> {
  const cluster = company.production;
  if (!(cluster instanceof ThreeNodes)) return;
  const id = random.pick([cluster.leaderId ?? 1, cluster.leaderId ?? 2, 1, 2, 3]);
  company.note(`  node ${id} is killed`);
  cluster.killNode(id);
  await draws(company, random);
  company.note(`  node ${id} starts`);
  await cluster.startNode(id);
  await company.time.pass(2000);
}

async function rollBackUnmounted(company: Company, random: Random): Promise<void> {
  const { backupTo: location, time } = company;
  const cluster = await company.serving();
  if (location === undefined || cluster === undefined) return;
  const image = cluster.disks.copy();
  for (let left = random.integer(2, 4); left > 0; left--) await draws(company, random);
  await stop(company, random);
  company.disks = image;
  location.isMounted = false;
  company.note(`  to entry ${image.tip?.index}, and ${location.name} is an empty folder`);
  await company.startProduction(false);
  await time.pass(1000);
  location.isMounted = true;
  company.note(`  ${location.name} is mounted`);
  await draws(company, random);
  await time.pass(3000);
  if (random.chance(0.5)) await killNode(company, random);
  await draws(company, random);
}

export const CLOCK_STEPS: readonly Step[] = [
  { name: "all clocks jump", weight: 6, run: jump },
  { name: "correct the clocks", weight: 2, run: correct },
  { name: "restore to an earlier time", weight: 5, run: goBack },
  { name: "roll back, and mount the share late", weight: 2, run: rollBackUnmounted },
];

export const NODE_STEPS: readonly Step[] = [
  { name: "one clock is wrong", weight: 2, run: wrongNode },
  { name: "kill a node", weight: 4, run: killNode },
];
