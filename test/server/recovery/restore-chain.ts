import { RecoveryRefused } from "../../../src/lib/recovery-errors.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { readIncompleteness } from "../../../src/sequence/public/queries.js";
import type { Drawn } from "../../../src/sequence/result.js";
import {
  batch,
  configure,
  counters,
  DAY_MS,
  fullNumbers,
  importing,
  NOVEMBER,
  NOWHERE,
  release,
  reset,
} from "../../sequence/world.js";
import { Random } from "../../simulation/engine/random.js";
import { type Backup, MemoryCluster, readArchive, recoverSurvivor, restoreBackup } from "./memory-cluster.js";
import { END_PAUSE, resume, resumeComplete } from "./resuming.js";

// Plays a random chain of restores. It checks that no number is issued twice, and that complete lists leave no gap. The
// simulated operator follows the manual, and uses little more than the smallest safety distance that it allows. They
// finish one sequence at a time, so the next restore may come before, between or after those.

const DEFINITIONS: Readonly<Record<string, DefinitionChange>> = {
  PLAIN: { template: "P-{SEQ}", gapPolicy: "reuse" },
  SITES: { template: "S-{SITE}-{SEQ}", scope: "site", gapPolicy: "reuse" },
  MONTHS: { template: "M-{YYYY}{MM}-{SEQ}", resetRule: "monthly", start: 10, step: 3 },
  SHORT: { template: "T-{SITE}-{SEQ}", scope: "site", gapPolicy: "reuse", maximum: 100 },
  FORMS: { template: "F0-{SEQ}" },
};

interface Series {
  readonly prefix: string;
  readonly site: string;
  readonly date: string;
}

const FORMS: Series = { prefix: "FORMS", site: "", date: "" };
const SERIES: readonly Series[] = [
  { prefix: "PLAIN", site: "", date: "" },
  FORMS,
  ...["A", "B", "C"].map((site) => ({ prefix: "SITES", site, date: "" })),
  ...["A", "B"].map((site) => ({ prefix: "SHORT", site, date: "" })),
  ...["2026-11-25", "2026-12-15", "2027-01-15"].map((date) => ({ prefix: "MONTHS", site: "", date })),
];

/** A draw or an import. */
interface Advance {
  readonly cluster: MemoryCluster;
  readonly series: Series;
  /** How far it moved the counter, without any safety distance that it skipped. */
  readonly count: number;
  readonly highest: number;
}

/** One use of a number. */
interface Document {
  readonly series: Series;
  readonly text: string;
  readonly counter: number;
  /** How often its sequence's format had changed. */
  readonly format: number;
  /** It got a released number, which an import can't bring back. */
  readonly isReuse: boolean;
}

/** What a cluster's state has. */
interface Contents {
  readonly documents: readonly Document[];
  readonly releasable: readonly Document[];
  /** The series of its documents, and of those that its restores saw in an archive or in replaced data. */
  readonly known: readonly Series[];
  /** How often FORMS has changed its format. */
  readonly format: number;
}

interface Moment extends Backup {
  /** How many backups were taken before it, in any cluster. */
  readonly id: number;
  /** How many advances came before it, in any cluster. */
  readonly advanceCount: number;
  readonly contents: Contents;
}

/** @returns the history if a promise was broken or a command failed; otherwise undefined */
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
  /** The documents of all clusters, as the application's complete list has them. */
  readonly #list: Document[] = [];
  readonly #advances: Advance[] = [];
  /** For each change of the format of FORMS, whether its counter restarted. */
  readonly #restarts: boolean[] = [];
  readonly #backups: Moment[] = [];
  /** Where each archived cluster ends, oldest first. */
  readonly #archive: Moment[] = [];
  /** A small subset of SERIES, which makes it likely that successive clusters draw from the same series. */
  readonly #series: readonly Series[];
  /** After a clock ran fast, the cluster's time stands still until the real time catches up. */
  readonly #isClockAhead: boolean;
  #cluster: MemoryCluster;
  #contents: Contents = { documents: [], releasable: [], known: [], format: 0 };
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
    await this.#endPause();
    for (const series of this.#usedSeries()) await this.#meetOldNumbers(series);
    if (!this.#usedSeries().includes(FORMS)) return;
    while (this.#restarts.pop() !== undefined) {
      await this.#setFormat(this.#restarts.length);
      await this.#meetOldNumbers(FORMS);
    }
  }

  /** Draws past every number ever issued: a counter that is too low only causes a duplicate once it reaches one. */
  async #meetOldNumbers(series: Series): Promise<void> {
    const highest = highestOf(this.#list, series);
    for (let count = 1; (await this.#draw(series, count)) < highest; ) count = 100;
  }

  /** Runs the cluster. Its archive may stop at any point before it is lost. */
  async #operate(steps: number): Promise<void> {
    const random = this.#random;
    const first = this.#backups.length;
    await this.#backUp();
    for (let step = 0; step < steps; step++) {
      const choice = random.unit();
      if (choice < 0.1) await this.#endPause();
      else if (choice < 0.25) await this.#finish(random.pick(this.#series).prefix);
      else if (choice < 0.45) await (this.#series.includes(FORMS) ? this.#changeFormat() : this.#release());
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
    const backup = {
      ...(await this.#cluster.backUp()),
      id,
      advanceCount: this.#advances.length,
      contents: this.#contents,
    };
    this.#backups.push(backup);
    this.history.push(`  backup ${id}`);
    return backup;
  }

  #tick(): number {
    if (!this.#isClockAhead) this.#now += this.#random.pick([1000, 1000, DAY_MS]);
    return this.#now;
  }

  #usedSeries(): readonly Series[] {
    return [...new Set(this.#list.map(({ series }) => series))];
  }

  async #define(prefix: string): Promise<void> {
    await this.#cluster.run(configure(prefix, DEFINITIONS[prefix] ?? {}, { ifAbsent: true }), this.#now);
  }

  async #raiseMaximum(): Promise<void> {
    this.history.push("raise the maximum");
    await this.#cluster.run(configure("SHORT", { maximum: 1_000_000 }), this.#now);
  }

  /** @returns the highest counter */
  async #draw(series: Series, count: number, contiguous = false): Promise<number> {
    const { prefix, site, date } = series;
    await this.#prepare(prefix);
    const [cluster, time] = [this.#cluster, this.#tick()];
    const command = batch(prefix, count, { contiguous, scope: { ...NOWHERE, site }, documentDate: date });
    const drawn = (await cluster.run(command, time).catch(async (error: unknown) => {
      if (prefix !== "SHORT" || !String(error).includes("EXHAUSTED")) throw error;
      await this.#raiseMaximum();
      return cluster.run(command, time);
    })) as Drawn;
    this.history.push(`draw ${prefix} ${site}${date}: ${drawn.ranges.map(({ first, last }) => `${first}-${last}`)}`);
    const [texts, numbers] = [fullNumbers(drawn), counters(drawn)];
    const [format, used] = [this.#formatOf(prefix), new Set(this.#list.map(({ text }) => text))];
    const documents = texts.map((text, at) => ({
      series,
      text,
      counter: numbers[at] ?? 0,
      format,
      isReuse: used.has(text),
    }));
    for (const document of documents) {
      if (this.#issued.has(document.text)) throw new Error(`${document.text} was issued twice`);
      this.#issued.set(document.text, document);
    }
    this.#list.push(...documents);
    this.#contents = { ...this.#contents, releasable: [...this.#contents.releasable, ...documents.slice(0, 1)] };
    return this.#noteAdvance(series, documents, count);
  }

  /** @returns the highest counter */
  #noteAdvance(series: Series, added: readonly Document[], count: number): number {
    const { documents, known } = this.#contents;
    this.#contents = { ...this.#contents, documents: [...documents, ...added], known: [...known, series] };
    const highest = highestOf(added, series);
    this.#advances.push({ cluster: this.#cluster, series, count, highest });
    return highest;
  }

  /** Makes the sequence ready for a draw. */
  async #prepare(prefix: string): Promise<void> {
    await this.#define(prefix);
    await this.#finish(prefix);
    // After a distance of 0, nothing is paused, but a change that no draw followed may still be lost.
    while (prefix === "FORMS" && this.#contents.format < this.#restarts.length) await this.#nextFormat();
  }

  #formatOf(prefix: string): number {
    return prefix === "FORMS" ? this.#contents.format : 0;
  }

  async #changeFormat(): Promise<void> {
    await this.#prepare("FORMS");
    this.#restarts.push(this.#random.chance(0.6));
    await this.#nextFormat();
  }

  async #nextFormat(): Promise<void> {
    const { format } = this.#contents;
    await this.#setFormat(format + 1);
    if (this.#restarts[format] !== true) return;
    this.history.push("reset FORMS to 0");
    await this.#cluster.run(reset("FORMS", 0), this.#now);
  }

  async #setFormat(format: number): Promise<void> {
    this.history.push(`set the format F${format}`);
    await this.#cluster.run(configure("FORMS", { template: `F${format}-{SEQ}` }), this.#tick());
    this.#contents = { ...this.#contents, format };
  }

  async #release(): Promise<void> {
    const reusable = this.#contents.releasable.filter(
      ({ series }) => DEFINITIONS[series.prefix]?.gapPolicy === "reuse",
    );
    if (reusable.length === 0) return;
    const document = this.#random.pick(reusable);
    const { series, text, counter } = document;
    this.history.push(`release ${text}`);
    const scopeKey = series.site === "" ? "" : `site=${series.site}`;
    await this.#cluster.run(release({ prefix: series.prefix, scopeKey, counter }), this.#tick());
    this.#contents = { ...this.#contents, releasable: this.#contents.releasable.filter((other) => other !== document) };
    // Allow the number to be issued again, unless a lost cluster has already given it to another document.
    if (this.#issued.get(text) === document) this.#issued.delete(text);
  }

  async #endPause(): Promise<void> {
    for (const prefix of ["UNUSED", ...Object.keys(DEFINITIONS)]) await this.#finish(prefix);
    this.history.push("end the pause");
    await this.#cluster.run(END_PAUSE, this.#tick());
  }

  /** Redoes a paused sequence's lost changes, imports its list, and resumes it. */
  async #finish(prefix: string): Promise<void> {
    const cluster = this.#cluster;
    if (!cluster.machine.isPaused(prefix)) return;
    const held = new Set(this.#contents.documents);
    const lost = this.#list.filter((one) => one.series.prefix === prefix && !held.has(one));
    const importable = lost.filter(({ isReuse, format }) => !isReuse && format >= this.#formatOf(prefix));
    const isComplete = importable.length === lost.length && this.#random.chance(0.4);
    const rows = isComplete ? importable : this.#cutOff(importable);
    const changes = prefix === "FORMS" ? this.#restarts.length : 0;
    // A lost sequence whose list is empty is only created again by its next draw.
    if (cluster.machine.tables.sequence(prefix) === undefined && rows.length + changes === 0) return;
    await this.#define(prefix);
    for (;;) {
      await this.#import(rows.filter(({ format }) => format === this.#formatOf(prefix)));
      if (this.#formatOf(prefix) === changes) break;
      await this.#nextFormat();
    }
    // Sometimes the next restore comes between the import and the resumption.
    if (rows.length > 0) await this.#backUp();
    this.history.push(`resume ${prefix}${isComplete ? " as complete" : ""}`);
    if (isComplete) await this.#resumeComplete(prefix);
    else await cluster.run(resume(prefix), this.#tick());
  }

  /** Drops a list's last rows, but keeps one of each series that Folio can't know otherwise. */
  #cutOff(rows: readonly Document[]): readonly Document[] {
    const length = this.#random.pick([0, this.#random.integer(0, rows.length), rows.length]);
    const isNeeded = (row: Document) =>
      !this.#contents.known.includes(row.series) && rows.find(({ series }) => series === row.series) === row;
    return rows.filter((row, at) => at < length || isNeeded(row));
  }

  async #import(rows: readonly Document[]): Promise<void> {
    for (const series of new Set(rows.map((row) => row.series))) {
      const { prefix, site, date } = series;
      const own = rows.filter((row) => row.series === series).sort((a, b) => a.counter - b.counter);
      const definition = () => this.#cluster.machine.tables.sequence(prefix)?.definition;
      if (highestOf(own, series) > (definition()?.maximum ?? 0)) await this.#raiseMaximum();
      const { version = 0, step = 1 } = definition() ?? {};
      const fields = { scope: { ...NOWHERE, site }, documentDate: date, expectedVersion: version };
      for (const { first, count } of runsOf(own, step)) {
        this.history.push(`import ${prefix} ${site}${date}: ${count} from ${first}`);
        await this.#cluster.run(importing(prefix, first, { ...fields, count }), this.#now);
      }
      const before = highestOf(this.#sinceRestart(this.#contents.documents), series);
      this.#noteAdvance(series, own, Math.max(0, highestOf(own, series) - before));
    }
  }

  /** Leaves out the documents of FORMS from before its counter last restarted. */
  #sinceRestart(documents: readonly Document[]): readonly Document[] {
    const first = this.#restarts.slice(0, this.#contents.format).lastIndexOf(true) + 1;
    return documents.filter(({ series, format }) => series !== FORMS || format >= first);
  }

  async #resumeComplete(prefix: string): Promise<void> {
    const { lacking } = await this.#cluster.query(readIncompleteness, { prefix });
    if (lacking.length > 0) throw new Error(`a complete list is said to lack ${JSON.stringify(lacking)}`);
    await this.#cluster.run(resumeComplete(prefix), this.#tick());
    const { start = 1, step = 1 } = DEFINITIONS[prefix] ?? {};
    for (const series of this.#series.filter((one) => one.prefix === prefix && this.#random.chance(0.7))) {
      const wanted = Math.max(start, highestOf(this.#sinceRestart(this.#list), series) + step);
      const next = await this.#draw(series, 1, true);
      if (next !== wanted) throw new Error(`a complete list leaves a gap: ${next} follows instead of ${wanted}`);
    }
  }

  async #restore(): Promise<void> {
    const random = this.#random;
    // The oldest backups lack whole sequences, whose series a restore can't know.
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
    const seen = [backup, data, ...(later === undefined ? [] : this.#archive)];
    this.#contents = { ...backup.contents, known: [...new Set(seen.flatMap((one) => one?.contents.known ?? []))] };
  }

  /** The most that any sequence drew and imported after the newest data that the restore reads. */
  #distanceAfter(newest: Moment): number {
    const lost = this.#advances.slice(newest.advanceCount);
    const counts = Object.keys(DEFINITIONS).map((prefix) =>
      lost.filter(({ series }) => series.prefix === prefix).reduce((sum, { count }) => sum + count, 0),
    );
    // Another cluster's counters include its own safety distance, which this restore can't know. So use their full
    // value.
    const unknown = lost.filter(({ cluster }) => cluster !== newest.cluster).map(({ highest }) => highest);
    return Math.max(...counts, ...unknown);
  }
}

function highestOf(documents: readonly Document[], series: Series): number {
  return documents.reduce((highest, one) => (one.series === series ? Math.max(highest, one.counter) : highest), 0);
}

/** @param documents of one series, by ascending counter */
function runsOf(documents: readonly Document[], step: number) {
  const runs: { readonly first: number; count: number }[] = [];
  for (const { counter } of documents) {
    const last = runs.at(-1);
    if (last !== undefined && counter === last.first + last.count * step) last.count++;
    else runs.push({ first: counter, count: 1 });
  }
  return runs;
}
