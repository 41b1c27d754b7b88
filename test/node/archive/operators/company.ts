import { Random } from "../../../simulation/engine/random.js";
import { type Block, contains, protects } from "./blocks.js";
import { draw, SERIES } from "./callers.js";
import { type Order, type Outcome, rebuild, type Source } from "./commands.js";
import { Location } from "./location.js";
import { Disk, Node, type Settings, type Site } from "./node.js";
import { type Given, holdsNews, Oracle, Violation } from "./oracle.js";
import { Time } from "./time.js";

/** After this long, a starting node has made up its mind, even if the store is slow. */
const START_MS = 40_000;
const POLL_MS = 500;

/** How an operator chooses the safety distance. */
export type Care = "just enough" | "auto" | "none";

export interface Plan extends Omit<Order, "distance"> {
  readonly care: Care;
  /** The BACKUP_TO that the new node will start with. */
  readonly backupTo: Location | undefined;
}

/** Production, the drills and copies beside it, and everything that the operator could restore from. */
export class Company implements Site {
  readonly time = new Time();
  readonly oracle = new Oracle();
  readonly ids: Random;
  readonly lines: string[] = [];
  readonly locations: Location[] = [];
  readonly files: Extract<Source, { kind: "file" }>[] = [];
  /** Snapshots of production's disk. */
  readonly images: Disk[] = [];
  /** Drills, copies and staging, while they run. */
  readonly others: Node[] = [];
  /** Every cluster id that production has had, oldest first. */
  readonly productionIds: string[] = [];
  readonly tally = new Map<string, number>();
  disk = new Disk();
  backupTo: Location | undefined = this.newLocation();
  production: Node | undefined;
  violation: Violation | undefined;
  readonly #keepDays: number;
  /** Production's data when it last served: what the business has seen. */
  #served: Block | undefined;

  constructor(seed: number) {
    this.ids = new Random(seed, "ids");
    this.#keepDays = this.ids.pick([1, 7, 365]);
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
  async serving(): Promise<Node | undefined> {
    const node = this.production;
    if (node === undefined || (await node.obstacle()) !== "") return undefined;
    this.#served = node.disk.tip;
    return node;
  }

  /** Notes what production has done, since a later restore must cover it. */
  did(node: Node, line: string): void {
    this.note(`  ${node.settings.name} ${line} (entry ${node.disk.tip?.index})`);
    if (node === this.production) this.#served = node.disk.tip;
  }

  async stopProduction(how: "SIGTERM" | "SIGKILL"): Promise<void> {
    await this.production?.stop(how);
    this.production = undefined;
  }

  async stopOthers(): Promise<void> {
    for (const node of this.others.splice(0)) {
      this.note(`  ${node.settings.name} stops`);
      await node.stop("SIGTERM");
    }
  }

  /**
   * Starts production on its disk.
   * @param isBusy callers are waiting, and draw as soon as the gate opens
   * @throws Violation if it waits without a reason
   */
  async startProduction(isBusy: boolean): Promise<void> {
    const { disk, backupTo } = this;
    const settings = { name: "production", backupTo, keepDays: this.#keepDays, counts: true };
    const hadNews = backupTo !== undefined && holdsNews(backupTo.folder, disk.tip);
    const node = await Node.start(this, disk, settings);
    this.production = node;
    const obstacle = await this.#settle(node, isBusy);
    if (node.clusterId !== "" && this.productionIds.at(-1) !== node.clusterId) this.productionIds.push(node.clusterId);
    if (obstacle === "") return void (await this.serving());
    this.count("production waited");
    const isDown = backupTo === undefined || backupTo.downUntilMs > 0;
    if (hadNews || isDown || holdsNews(backupTo.folder, disk.tip)) return;
    throw new Violation(`production waits, although its archive has nothing new: ${obstacle}`);
  }

  async startOther(disk: Disk, settings: Omit<Settings, "counts">): Promise<Node> {
    if (this.others.length >= 2) await this.others.shift()?.stop("SIGKILL");
    const node = await Node.start(this, disk, { ...settings, counts: false });
    this.others.push(node);
    await this.#settle(node, false);
    return node;
  }

  /** @returns why the node waits; "" if it serves */
  async #settle(node: Node, isBusy: boolean): Promise<string> {
    const { name, backupTo } = node.settings;
    const isTroubled = backupTo !== undefined && (backupTo.latencyMs > 0 || backupTo.downUntilMs > 0);
    let obstacle = await node.obstacle();
    for (let ms = 0; ms < (isTroubled ? START_MS : 4000) && obstacle !== ""; ms += POLL_MS) {
      await this.time.pass(POLL_MS);
      obstacle = await node.obstacle();
    }
    const outcome = obstacle === "" ? "serves" : `waits: ${obstacle}`;
    this.note(`  ${name} (${node.clusterId || "empty"}) starts with BACKUP_TO=${backupTo?.name ?? ""}, and ${outcome}`);
    for (const series of obstacle === "" && isBusy ? SERIES : []) {
      if ((await node.obstacle()) === "") this.did(node, (await draw(node, series, 2)).line);
    }
    return obstacle;
  }

  /** Lets outages end. Their nodes then try again. */
  async endOutages(): Promise<void> {
    const isTroubled = this.locations.some(({ downUntilMs, latencyMs }) => downUntilMs + latencyMs > 0);
    for (const location of this.locations) Object.assign(location, { downUntilMs: 0, latencyMs: 0 });
    if (isTroubled) await this.time.skip(60_000);
  }

  /** Runs a restore or recovery, and again with what each refusal asks for. @returns undefined if nothing helps */
  async rebuild(plan: Plan, random: Random): Promise<Disk | undefined> {
    let { source, care } = plan;
    let least = 0;
    const untried = source.kind === "archive" ? this.#clustersToTry(source.location, random) : [];
    for (;;) {
      const distance = (base: Block, given: Given) =>
        care === "auto" ? care : Math.max(least, care === "none" ? 0 : this.#justEnough(base, given, plan.backupTo));
      const outcome: Outcome = await rebuild(this, { ...plan, source, distance });
      if (outcome.kind === "done") return outcome.disk;
      const advised = Number(/at least (\d+)/.exec(outcome.message)?.[1] ?? 0);
      if (advised > least) least = advised;
      else if (care === "auto" && outcome.message.includes("pass a number")) care = "just enough";
      else if (source.kind !== "archive") return undefined;
      else if (outcome.kind === "damaged" && outcome.until !== source.until)
        source = { ...source, until: outcome.until };
      else {
        const cluster = untried.shift();
        if (cluster === undefined) return undefined;
        if (outcome.message.includes("histories")) this.count("a restore asked which history");
        source = { kind: "archive", location: source.location, cluster };
      }
    }
  }

  /** Mostly production's newest first, but a tired operator may choose any. */
  #clustersToTry({ folder }: Location, random: Random): string[] {
    const ids = [...new Set(folder.stored.map(({ clusterId }) => clusterId))];
    const isTired = random.chance(0.3);
    const ranks = new Map(ids.map((id) => [id, isTired ? random.unit() : this.productionIds.lastIndexOf(id)]));
    return ids.sort((a, b) => (ranks.get(b) ?? 0) - (ranks.get(a) ?? 0));
  }

  /** Covers only the draws that no archive or data at hand has. That includes the node's BACKUP_TO: it must wait for those. */
  #justEnough(base: Block, given: Given, backupTo: Location | undefined): number {
    const draws = this.oracle.draws.filter((one) => protects(this.#served, one) && !contains(base, one));
    return this.oracle.distanceFor(draws, base, { ...given, shell: given.shell ?? backupTo?.folder });
  }
}
