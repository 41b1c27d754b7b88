import { RecoveryRefused } from "../../../src/lib/recovery-errors.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import type { Drawn } from "../../../src/sequence/result.js";
import {
  batch,
  configure,
  counters,
  DAY_MS,
  fullNumbers,
  NOBODY,
  NOVEMBER,
  NOWHERE,
  release,
} from "../../sequence/world.js";
import { Random } from "../../simulation/engine/random.js";
import { type Backup, MemoryCluster, readArchive, recoverSurvivor, restoreBackup } from "./memory-cluster.js";

// Plays a random chain of restores, and checks that no number is issued twice. The simulated operator follows the
// manual, and uses little more than the smallest safety distance that it allows.

const DEFINITIONS: Readonly<Record<string, DefinitionChange>> = {
  PLAIN: { template: "P-{SEQ}", gapPolicy: "reuse" },
  SITES: { template: "S-{SITE}-{SEQ}", scope: "site", gapPolicy: "reuse" },
  MONTHS: { template: "M-{YYYY}{MM}-{SEQ}", resetRule: "monthly", start: 10, step: 3 },
  SHORT: { template: "T-{SITE}-{SEQ}", scope: "site", gapPolicy: "reuse", maximum: 100 },
};

interface Series {
  readonly prefix: string;
  readonly site: string;
  readonly date: string;
}

const SERIES: readonly Series[] = [
  { prefix: "PLAIN", site: "", date: "" },
  ...["A", "B", "C"].map((site) => ({ prefix: "SITES", site, date: "" })),
  ...["A", "B"].map((site) => ({ prefix: "SHORT", site, date: "" })),
  ...["2026-11-25", "2026-12-15", "2027-01-15"].map((date) => ({ prefix: "MONTHS", site: "", date })),
];

interface Draw {
  readonly cluster: MemoryCluster;
  readonly series: Series;
  readonly count: number;
  readonly highest: number;
}

/** One use of a number. */
interface Document {
  readonly series: Series;
  readonly text: string;
  readonly counter: number;
}

interface Moment extends Backup {
  /** How many backups were taken before it, in any cluster. */
  readonly id: number;
  /** How many draws came before it, in any cluster. */
  readonly drawCount: number;
  /** The documents that its cluster could release. */
  readonly documents: readonly Document[];
}

/** @returns the history if a number was issued twice or a command failed; otherwise undefined */
export async function playChain(seed: number): Promise<string | undefined> {
  const random = new Random(seed, "restore chain");
  const chain = new Chain(random, await MemoryCluster.create(random.id()));
  try {
    await chain.play();
    return undefined;
  } catch (error) {
    return [`seed ${seed}`, ...chain.history, String(error)].join("\n");
  }
}

class Chain {
  readonly history: string[] = [];
  readonly #random: Random;
  /** The oracle: the document that has each text, in any cluster. */
  readonly #issued = new Map<string, Document>();
  readonly #draws: Draw[] = [];
  readonly #backups: Moment[] = [];
  /** Where each archived cluster ends, oldest first. */
  readonly #archive: Moment[] = [];
  /** A small subset of SERIES, which makes it likely that successive clusters draw from the same series. */
  readonly #series: readonly Series[];
  /** After a clock ran fast, the cluster's time stands still until the real time catches up. */
  readonly #isClockAhead: boolean;
  #cluster: MemoryCluster;
  #documents: readonly Document[] = [];
  #now = NOVEMBER;

  constructor(random: Random, first: MemoryCluster) {
    this.#random = random;
    const prefixes = [0, 1].map(() => random.pick(Object.keys(DEFINITIONS)));
    this.#series = SERIES.filter(({ prefix }) => prefixes.includes(prefix));
    this.#isClockAhead = random.chance(0.2);
    if (this.#isClockAhead) this.history.push("the time stands still");
    this.#cluster = first;
  }

  async play(): Promise<void> {
    await this.#cluster.run(configure("UNUSED", { template: "U-{SEQ}" }), this.#now);
    await this.#operate(this.#random.pick([0, 4, 8]));
    for (let left = this.#random.integer(2, 4); left > 0; left--) {
      await this.#restore();
      if (left > 1) await this.#operate(this.#random.pick([0, 1, 3, 5]));
    }
    // Finally, draw past every number ever issued: a counter that is too low only causes a duplicate once it reaches
    // one.
    for (const series of this.#usedSeries()) {
      const highest = Math.max(...this.#draws.filter((draw) => draw.series === series).map((draw) => draw.highest));
      for (let count = 1; (await this.#draw(series, count)) < highest; ) count = 100;
    }
  }

  /** Runs the cluster. Its archive may stop at any point before it is lost. */
  async #operate(steps: number): Promise<void> {
    const random = this.#random;
    const first = this.#backups.length;
    await this.#backUp();
    for (let step = 0; step < steps; step++) {
      const choice = random.unit();
      if (choice < 0.05) await this.#endSkipping();
      else if (choice < 0.25) await this.#release();
      else await this.#draw(random.pick(this.#series), random.pick([1, 2, 5, 20, 90]));
      await this.#backUp();
    }
    // A node refuses to start with the archive of a cluster that it doesn't descend from, so it archives nothing then.
    const newest = this.#archive.at(-1);
    if ((newest !== undefined && !this.#cluster.descendsFrom(newest.cluster)) || random.chance(0.15)) return;
    const backup = random.pick(this.#backups.slice(random.chance(0.3) ? -1 : first));
    this.#archive.push(backup);
    this.history.push(`the archive ends at backup ${backup.id}`);
  }

  async #backUp(): Promise<Moment> {
    const id = this.#backups.length;
    const backup = { ...(await this.#cluster.backUp()), id, drawCount: this.#draws.length, documents: this.#documents };
    this.#backups.push(backup);
    this.history.push(`  backup ${id}`);
    return backup;
  }

  #tick(): number {
    if (!this.#isClockAhead) this.#now += this.#random.pick([1000, 1000, DAY_MS]);
    return this.#now;
  }

  #usedSeries(): readonly Series[] {
    return [...new Set(this.#draws.map(({ series }) => series))];
  }

  /** @returns the highest counter */
  async #draw(series: Series, count: number, contiguous = false): Promise<number> {
    const { prefix, site, date } = series;
    const [cluster, time] = [this.#cluster, this.#tick()];
    await cluster.run(configure(prefix, DEFINITIONS[prefix] ?? {}, { ifAbsent: true }), time);
    const command = batch(prefix, count, { contiguous, scope: { ...NOWHERE, site }, documentDate: date });
    const drawn = (await cluster.run(command, time).catch(async (error: unknown) => {
      if (prefix !== "SHORT" || !String(error).includes("EXHAUSTED")) throw error;
      this.history.push("raise the maximum");
      await cluster.run(configure(prefix, { maximum: 1_000_000 }), time);
      return cluster.run(command, time);
    })) as Drawn;
    this.history.push(`draw ${prefix} ${site}${date}: ${drawn.ranges.map(({ first, last }) => `${first}-${last}`)}`);
    const [texts, numbers] = [fullNumbers(drawn), counters(drawn)];
    const documents = texts.map((text, at) => ({ series, text, counter: numbers[at] ?? 0 }));
    for (const document of documents) {
      if (this.#issued.has(document.text)) throw new Error(`${document.text} was issued twice`);
      this.#issued.set(document.text, document);
    }
    this.#documents = [...this.#documents, ...documents.slice(0, 1)];
    const highest = Math.max(...numbers);
    this.#draws.push({ cluster, series, count, highest });
    return highest;
  }

  async #release(): Promise<void> {
    const reusable = this.#documents.filter(({ series }) => DEFINITIONS[series.prefix]?.gapPolicy === "reuse");
    if (reusable.length === 0) return;
    const document = this.#random.pick(reusable);
    const { series, text, counter } = document;
    this.history.push(`release ${text}`);
    const scopeKey = series.site === "" ? "" : `site=${series.site}`;
    await this.#cluster.run(release({ prefix: series.prefix, scopeKey, counter }), this.#tick());
    this.#documents = this.#documents.filter((other) => other !== document);
    // Allow the number to be issued again, unless a lost cluster has already given it to another document.
    if (this.#issued.get(text) === document) this.#issued.delete(text);
  }

  async #endSkipping(): Promise<void> {
    for (const series of this.#usedSeries()) await this.#draw(series, 1, true);
    this.history.push("end skipping");
    await this.#cluster.run({ kind: "endSkipping", provenance: NOBODY, reason: "all have drawn" }, this.#tick());
  }

  async #restore(): Promise<void> {
    const random = this.#random;
    // The oldest backups lack whole sequences, whose series a restore can't advance.
    const backup = random.pick(random.chance(0.25) ? this.#backups.slice(0, 2) : this.#backups);
    const later = random.chance(0.7) ? await readArchive(this.#archive, backup) : undefined;
    const data = random.chance(0.4) ? await this.#backUp() : undefined;
    const isRecovery = data === undefined && backup.cluster === this.#cluster && random.chance(0.5);
    const archived = later === undefined ? undefined : this.#archive.at(-1);
    const newest = data ?? (archived !== undefined && archived.id > backup.id ? archived : backup);
    const options = { clusterId: random.id(), now: this.#tick(), later };
    const run = (safetyDistance: number) => {
      const how = `${later ? " with the archive" : ""}${data ? " --replace" : ""} --safety-distance ${safetyDistance}`;
      this.history.push(`${isRecovery ? "RECOVER" : "RESTORE"} backup ${backup.id}${how}`);
      if (isRecovery) return recoverSurvivor(backup, { ...options, safetyDistance });
      return restoreBackup(backup, { ...options, safetyDistance }, data);
    };
    this.#cluster = await run(this.#distanceAfter(newest) + random.pick([0, 0, 1, 50])).catch((error: unknown) => {
      const advice = error instanceof RecoveryRefused ? /at least (\d+)/.exec(error.message) : null;
      if (advice === null) throw error;
      return run(Number(advice[1]));
    });
    this.#documents = backup.documents;
  }

  /** The most that any sequence drew after the newest data that the restore reads. */
  #distanceAfter(newest: Moment): number {
    const lost = this.#draws.slice(newest.drawCount);
    const counts = Object.keys(DEFINITIONS).map((prefix) =>
      lost.filter(({ series }) => series.prefix === prefix).reduce((sum, { count }) => sum + count, 0),
    );
    // Another cluster's counters include its own safety distance, which this restore can't know. So use their full
    // value.
    const unknown = lost.filter(({ cluster }) => cluster !== newest.cluster).map(({ highest }) => highest);
    return Math.max(...counts, ...unknown);
  }
}
