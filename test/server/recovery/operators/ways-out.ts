import { ARCHIVE_LIMITS } from "../../../../src/server/recovery/archive/limits.js";
import type { Random } from "../../../simulation/engine/random.js";
import { contains, lineOf } from "./blocks.js";
import type { Company } from "./company.js";
import type { Location } from "./location.js";
import { Violation } from "./oracle.js";
import { giveUp, rebuild } from "./orders.js";

/** Long enough to include one of the leader's archive checks, which run every ten minutes. */
export const CHECK_MS = 11 * 60_000;

/**
 * Follows the manual's remedies until production serves again. Every remedy that applies must work, so the seed picks
 * one at random.
 * @throws Violation
 */
export async function followManual(company: Company, random: Random): Promise<void> {
  // If only some nodes refuse to serve, restart all. Otherwise the serving ones would hide whether a remedy worked.
  if (company.production?.isPartlyClosed === true) await company.stopProduction("SIGTERM");
  if (company.production === undefined) await company.startProduction(false);
  if ((await company.serving()) !== undefined) return;
  const { backupTo: location, time } = company;
  if (location === undefined) throw new Violation("production waits without BACKUP_TO");
  company.note("  the operator follows the manual");
  await company.stopOthers();
  location.isMounted = true;
  await company.endOutages();
  // If the share turns out to be empty, the node's message changes when it next looks.
  await time.pass(5000 + (location.folder.stored.length === 0 ? ARCHIVE_LIMITS.waitPauseMaxMs : 0));
  if ((await company.serving()) !== undefined) return company.count("way out: repair the store");
  const way = random.pick(waysFor(company, location, (await company.production?.obstacle()) ?? ""));
  company.count(`way out: ${way}`);
  if (way === "start-afresh --keep") {
    await giveUp(company, location, company.production?.clusterId);
    await time.pass(ARCHIVE_LIMITS.waitPauseMaxMs + 5000);
  } else {
    await company.stopProduction("SIGTERM");
    if (way === "a new BACKUP_TO") company.backupTo = company.newLocation();
    else if (way === "restore --replace") await restoreOver(company, location, random);
    await company.startProduction(false);
  }
  if ((await company.serving()) !== undefined) return;
  throw new Violation(`production still waits after "${way}": ${await company.production?.obstacle()}`);
}

function waysFor({ disks: { tip } }: Company, { folder }: Location, message: string) {
  // The node saw objects while the share was unmounted, and the share is empty. Its message then suggests a restart.
  if (folder.stored.length === 0 && /on purpose/.test(message)) return ["restart"] as const;
  const news = folder.stored.filter((object) => !contains(tip, object.tip));
  const own = news.filter(({ clusterId }) => clusterId === tip?.clusterId);
  const isTest = news.every((object) => lineOf(object.tip).every((block) => !block.counts || contains(tip, block)));
  if (tip === undefined || !isTest) return ["restore --replace"] as const;
  // The message may blame a disk copy whose objects are now hidden under the remounted share. Follow it anyway.
  const isCopy = own.length > 0 || message.includes("a new, empty BACKUP_TO");
  return ["restore --replace", isCopy ? "a new BACKUP_TO" : "start-afresh --keep"] as const;
}

async function restoreOver(company: Company, location: Location, random: Random): Promise<void> {
  const plan = { shell: location, backupTo: location, replace: company.disks, counts: true };
  const care = random.pick(["just enough", "just enough", "auto"] as const);
  if (await company.restore({ ...plan, care, source: { kind: "archive", location } }, random)) return;
  throw new Violation("production waits for an archive that can't be restored");
}

/**
 * If a disk copy has archived more entries than production has, the leader may keep serving but must report a problem.
 * The operator then stops production, which refuses to serve after its restart.
 * @throws Violation
 */
export async function answerAlert(company: Company): Promise<void> {
  const cluster = await company.serving();
  const isOvertaken = cluster?.settings.backupTo?.folder.stored.some(
    ({ clusterId, tip }) => clusterId === cluster.clusterId && tip.index > (cluster.disks.tip?.index ?? 0),
  );
  if (isOvertaken !== true) return;
  await company.time.pass(5000);
  if (cluster?.problem === "")
    throw new Violation("a copy has taken over production's archive, and nothing reports it");
  await company.stopProduction("SIGTERM");
}

/**
 * Checks that the archive has all of production's data, once the faults are over and the leader has repaired it.
 * @throws Violation
 */
export async function requireRestorable(company: Company): Promise<void> {
  const cluster = await company.serving();
  const location = company.backupTo;
  if (cluster === undefined || location === undefined) return;
  const source = { kind: "archive", location, cluster: cluster.clusterId } as const;
  const order = { source, shell: undefined, replace: undefined, distance: () => 0, counts: false };
  const outcome = await rebuild(company, order);
  if (outcome.kind !== "done") throw new Violation(`the archive didn't heal: ${outcome.message}`);
  if (outcome.base !== cluster.disks.tip)
    throw new Violation("the archive didn't heal: it doesn't end with production's data");
}
