import { Random } from "../../../simulation/engine/random.js";
import { type Block, contains, protects, type Series } from "./blocks.js";
import { draw, SERIES } from "./callers.js";
import { type Cluster, Disks, type Settings, type Site } from "./cluster.js";
import { finishRestore } from "./finish-restore.js";
import { Location } from "./location.js";
import { type Given, holdsNews, Oracle, Violation } from "./oracle.js";
import { type Order, type Rebuilt, rebuild, type Source } from "./orders.js";
import { SingleNode } from "./single-node.js";
import { ThreeNodes } from "./three-nodes.js";
import { Time } from "./time.js";

/** By this time a starting node has decided whether to serve, even if its archive is slow or unreachable. */
const START_MS = 40_000;
const POLL_MS = 500;

/** How an operator chooses the safety distance. */
export type Care = "just enough" | "auto" | "none";

export interface Plan extends Omit<Order, "distance"> {
  readonly care: Care;
  /** The BACKUP_TO that the new node will start with. */
  readonly backupTo: Location | undefined;
}

/**
 * A simulated company that uses Folio: its production cluster, the drills (test restores) and disk copies that run
 * beside it, and all archives, backup files and disk images that its operator could restore from.
 */
export class Company implements Site {
  readonly time = new Time();
  readonly oracle = new Oracle();
  readonly ids: Random;
  /** Decides how each paused sequence resumes. */
  readonly #finishing: Random;
  readonly lines: string[] = [];
  readonly locations: Location[] = [];
  readonly files: Extract<Source, { kind: "file" }>[] = [];
  /** Snapshots of production's disk. */
  readonly images: Disks[] = [];
  /** Drills, copies and staging, while they run. */
  readonly others: Cluster[] = [];
  /** Every cluster id that production has had, oldest first. */
  readonly productionIds: string[] = [];
  readonly tally = new Map<string, number>();
  disks = new Disks();
  /** Where the operator wants production to archive. */
  #backupTo: Location | undefined = this.newLocation();
  /** The start command that the last restore printed. The operator keeps using it until they change BACKUP_TO. */
  startCommand: string | undefined;
  production: Cluster | undefined;
  violation: Violation | undefined;
  readonly #keepDays: number;
  /** Production's newest block when it last served. The company has used the numbers up to there. */
  #served: Block | undefined;
  readonly #kind: typeof SingleNode | typeof ThreeNodes;

  constructor(seed: number, nodes: 1 | 3) {
    this.#kind = nodes === 1 ? SingleNode : ThreeNodes;
    this.ids = new Random(seed, "ids");
    this.#finishing = new Random(seed, "finishing");
    this.#keepDays = this.ids.pick([1, 7, 365]);
  }

  get backupTo(): Location | undefined {
    return this.#backupTo;
  }

  set backupTo(location: Location | undefined) {
    this.#backupTo = location;
    this.startCommand = undefined;
  }

  readonly note = (line: string): void => void this.lines.push(line);

  readonly fail = (violation: Violation): void => {
    this.violation ??= violation;
  };

  count(what: string): void {
    this.tally.set(what, (this.tally.get(what) ?? 0) + 1);
  }

  newLocation(): Location {
    const location = new Location(`L${this.locations.length + 1}`, this.oracle.blocks);
    this.locations.push(location);
    return location;
  }

  /** Production, if it takes calls right now. */
  async serving(): Promise<Cluster | undefined> {
    const cluster = this.production;
    if (cluster === undefined || (await cluster.obstacle()) !== "") return undefined;
    this.#served = cluster.disks.tip;
    return cluster;
  }

  /** Notes what production has done, since a later restore must cover it. */
  did(cluster: Cluster, line: string): void {
    this.note(`  ${cluster.settings.name} ${line} (entry ${cluster.disks.tip?.index})`);
    if (cluster === this.production) this.#served = cluster.disks.tip;
  }

  /** Makes the operator resume the sequence, if a restore has paused it. */
  resume(cluster: Cluster, { prefix }: Series): Promise<void> {
    return finishRestore(this, cluster, prefix, this.#finishing);
  }

  /** Draws as soon as the sequence has resumed. */
  async draw(cluster: Cluster, series: Series, count: number): Promise<void> {
    await this.resume(cluster, series);
    this.did(cluster, (await draw(cluster, series, count)).line);
  }

  async stopProduction(how: "SIGTERM" | "SIGKILL"): Promise<void> {
    await this.production?.stop(how);
    this.production = undefined;
  }

  async stopOthers(): Promise<void> {
    for (const cluster of this.others.splice(0)) {
      this.note(`  ${cluster.settings.name} stops`);
      await cluster.stop("SIGTERM");
    }
  }

  /**
   * Starts production from its disks.
   * @param isBusy whether clients draw the moment that it serves
   * @throws Violation if it refuses to serve without a reason
   */
  async startProduction(isBusy: boolean): Promise<void> {
    const { disks, startCommand } = this;
    const printed = this.locations.find(({ name }) => startCommand?.includes(` BACKUP_TO=${name} `));
    const backupTo = startCommand === undefined ? this.backupTo : printed;
    const settings = { name: "production", backupTo, keepDays: this.#keepDays, counts: true };
    const hadNews = backupTo !== undefined && holdsNews(backupTo.folder, disks.tip);
    const cluster = await this.#kind.start(this, disks, settings);
    this.production = cluster;
    const obstacle = await this.#settle(cluster, isBusy);
    if (cluster.clusterId !== "" && this.productionIds.at(-1) !== cluster.clusterId)
      this.productionIds.push(cluster.clusterId);
    if (obstacle === "") return void (await this.serving());
    this.count("production waited");
    const isDown = backupTo === undefined || backupTo.downUntilMs > 0;
    if (hadNews || isDown || holdsNews(backupTo.folder, disks.tip)) return;
    throw new Violation(`production waits, although its archive has nothing new: ${obstacle}`);
  }

  async startOther(disks: Disks, settings: Omit<Settings, "counts">): Promise<Cluster> {
    if (this.others.length >= 2) await this.others.shift()?.stop("SIGKILL");
    const cluster = await this.#kind.start(this, disks, { ...settings, counts: false });
    this.others.push(cluster);
    await this.#settle(cluster, false);
    return cluster;
  }

  /** @returns why the node waits; "" if it serves */
  async #settle(cluster: Cluster, isBusy: boolean): Promise<string> {
    const { name, backupTo } = cluster.settings;
    const isTroubled = backupTo !== undefined && (backupTo.latencyMs > 0 || backupTo.downUntilMs > 0);
    let obstacle = await cluster.obstacle();
    for (let ms = 0; ms < (isTroubled ? START_MS : 4000) && obstacle !== ""; ms += POLL_MS) {
      await this.time.pass(POLL_MS);
      obstacle = await cluster.obstacle();
    }
    const outcome = obstacle === "" ? "serves" : `waits: ${obstacle}`;
    this.note(
      `  ${name} (${cluster.clusterId || "empty"}) starts with BACKUP_TO=${backupTo?.name ?? ""}, and ${outcome}`,
    );
    for (const series of obstacle === "" && isBusy ? SERIES : []) {
      if ((await cluster.obstacle()) === "") await this.draw(cluster, series, 2);
    }
    return obstacle;
  }

  /** Ends all archive outages and slowdowns, and lets enough time pass for the nodes to retry. */
  async endOutages(): Promise<void> {
    const isTroubled = this.locations.some(({ downUntilMs, latencyMs }) => downUntilMs + latencyMs > 0);
    for (const location of this.locations) Object.assign(location, { downUntilMs: 0, latencyMs: 0 });
    if (isTroubled) await this.time.skip(60_000);
  }

  /**
   * Runs a restore or recovery. If it is rejected, follows the error message's advice and runs it again.
   * @returns undefined if it is still rejected when there is no advice left to follow
   */
  async rebuild(plan: Plan, random: Random): Promise<Rebuilt | undefined> {
    let { source, care } = plan;
    let least = 0;
    const untried = source.kind === "archive" ? this.#clustersToTry(source.location, random) : [];
    for (;;) {
      const distance = (base: Block, given: Given) =>
        care === "auto" ? care : Math.max(least, care === "none" ? 0 : this.#justEnough(base, given, plan.backupTo));
      const outcome = await rebuild(this, { ...plan, source, distance });
      if (outcome.kind === "done") return outcome;
      const advised = Number(/at least (\d+)/.exec(outcome.message)?.[1] ?? 0);
      if (advised > least) least = advised;
      else if (care === "auto" && outcome.message.includes("pass a number")) care = "just enough";
      else {
        const next = source.kind === "archive" ? this.#nextSource(source, outcome.message, untried) : undefined;
        if (next === undefined) return undefined;
        source = next;
      }
    }
  }

  /** Restores, and makes the result production's data. @returns whether the restore succeeded */
  async restore(plan: Plan, random: Random): Promise<boolean> {
    const rebuilt = await this.rebuild(plan, random);
    if (rebuilt === undefined) return false;
    this.disks = rebuilt.disks;
    // The operator pastes the start command, unless the restore couldn't know production's archive.
    const known = plan.shell ?? (plan.source.kind === "archive" ? plan.source.location : undefined);
    this.startCommand = known === this.backupTo ? rebuilt.commands.start : undefined;
    return true;
  }

  /** Adds the option that a refusal offers, or tries another history. */
  #nextSource(source: Extract<Source, { kind: "archive" }>, message: string, untried: string[]): Source | undefined {
    const { kind, location, wanted } = source;
    const isAmbiguous = message.includes("more than one entry");
    const offered = [...message.matchAll(/--until-entry (\d+)/g)].map((match) => Number(match[1]));
    const untilEntry = offered.find((index) => index >= (wanted?.index ?? 0)) ?? offered.at(-1);
    if (untilEntry !== undefined && untilEntry !== source.untilEntry) {
      if (isAmbiguous) this.count("a restore asked which entry");
      const cluster = /--cluster (\w+) --until-entry/.exec(message)?.[1] ?? source.cluster;
      return { kind, location, untilEntry, ...(cluster && { cluster }), ...(isAmbiguous && wanted && { wanted }) };
    }
    const cluster = untried.shift();
    if (cluster === undefined) return undefined;
    if (message.includes("histories")) this.count("a restore asked which history");
    return { kind, location, cluster };
  }

  /** The order in which the operator tries --cluster values: production's newest id first, or sometimes at random. */
  #clustersToTry({ folder }: Location, random: Random): string[] {
    const ids = [...new Set(folder.stored.map(({ clusterId }) => clusterId))];
    const isTired = random.chance(0.3);
    const ranks = new Map(ids.map((id) => [id, isTired ? random.unit() : this.productionIds.lastIndexOf(id)]));
    return ids.sort((a, b) => (ranks.get(b) ?? 0) - (ranks.get(a) ?? 0));
  }

  /**
   * The smallest safety distance that the manual allows. It only covers draws that are in none of the archives or data
   * folders available. Draws in the new node's BACKUP_TO need no distance either, because the node must refuse to serve
   * when it finds them.
   */
  #justEnough(base: Block, given: Given, backupTo: Location | undefined): number {
    const draws = this.oracle.draws.filter((one) => protects(this.#served, one) && !contains(base, one));
    return this.oracle.distanceFor(draws, base, { ...given, shell: given.shell ?? backupTo?.folder });
  }
}
