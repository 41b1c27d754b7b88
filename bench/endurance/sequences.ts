import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { FolioClient } from "../../src/client/folio-client.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { processorSeconds } from "../lib/processor-time.js";
import { IN_FLIGHT } from "../load/many-sequences.js";
import { measureFootprint } from "./footprint.js";
import { largest, median } from "./pauses.js";
import { agreedLeader } from "./rest-calls.js";
import { compareStates } from "./same-state.js";
import type { Findings, Scenario } from "./scenario.js";

const MEBIBYTE = 1_048_576;
// The goals are only shown, since Folio doesn't reach them yet. The limits are about a quarter above the published
// figures, so that a run fails for a regression and not for noise.
const COST_RATIO_GOAL = 1.5;
const COST_RATIO_MAX = 2.3;
const MEBIBYTES_GOAL = 500;
const MEBIBYTES_MAX = 720;
/** Larger log entries make the preparation faster. */
const FILL_IN_FLIGHT = 512;
/** A node flushes for the last time within half a second after a load. That work counts too. */
const SETTLE_MS = 700;

/** A cluster with a fixed number of sequences. It checks that each one counts without a gap. */
class Subject {
  readonly #cluster: LocalCluster;
  readonly #dataDir: string;
  /** For each sequence, how many numbers it issued, and their sum. */
  readonly #issued: { count: number; sum: number }[];

  constructor(cluster: LocalCluster, dataDir: string, sequences: number) {
    this.#cluster = cluster;
    this.#dataDir = dataDir;
    this.#issued = Array.from({ length: sequences }, () => ({ count: 0, sum: 0 }));
  }

  /** Draws from each sequence in turn, which creates it. */
  async fill(draws: number): Promise<void> {
    await this.#draw(draws, FILL_IN_FLIGHT, (draw) => draw % this.#issued.length);
  }

  /** Draws from random sequences. @returns the CPU time per draw and node, and the memory of the largest node */
  async measure(draws: number): Promise<{ readonly us: number; readonly mebibytes: number }> {
    const { ids } = this.#cluster;
    const before = processorSeconds(pidsOf(this.#cluster));
    await this.#draw(draws, IN_FLIGHT, () => Math.floor(Math.random() * this.#issued.length));
    const footprints = await Promise.all(ids.map((id) => measureFootprint(this.#cluster, id, this.#dataDir)));
    await pause(SETTLE_MS);
    return {
      us: ((processorSeconds(pidsOf(this.#cluster)) - before) / draws / ids.length) * 1e6,
      mebibytes: largest(footprints.map(({ ownBytes }) => ownBytes)) / MEBIBYTE,
    };
  }

  async faults(): Promise<readonly string[]> {
    const wrong = this.#issued.filter(({ count, sum }) => sum !== (count * (count + 1)) / 2).length;
    const { faults } = await compareStates(this.#cluster);
    return wrong === 0 ? faults : [...faults, `${wrong} sequences skipped or repeated a number`];
  }

  async #draw(draws: number, callers: number, sequenceOf: (draw: number) => number): Promise<void> {
    const client = new FolioClient({ addresses: [this.#cluster.grpc(await agreedLeader(this.#cluster))] });
    let next = 0;
    const caller = async () => {
      while (next < draws) {
        const sequence = sequenceOf(next++);
        const { counter } = await client.next(`S${sequence}-`, { documentRef: randomUUID() });
        const issued = this.#issued[sequence] as { count: number; sum: number };
        issued.count++;
        issued.sum += counter;
      }
    };
    await Promise.all(Array.from({ length: callers }, caller)).finally(() => client.close());
  }
}

export const sequences: Scenario = {
  name: "sequences",
  about: "the CPU time of a draw and a node's memory with 200 000 sequences, against a single sequence",
  defaults: { count: 200_000, draws: 20_000, rounds: 3 },
  tls: "never",
  async run({ parameters: { count, draws, rounds }, folder, cluster: startCluster, say }): Promise<Findings> {
    // Each load has its own cluster, so that it pays for its own compactions and garbage collections.
    const prepare = async (name: string, size: number) => {
      say(`${name}: creating and warming up`);
      const dataDir = join(folder, name);
      const subject = new Subject(await startCluster({ nodes: 3, dataDir }), dataDir, size);
      await subject.fill(Math.max(size, draws));
      await subject.measure(draws);
      return subject;
    };
    const [one, many] = [await prepare("one", 1), await prepare("many", count)];
    const rows: (readonly [oneUs: number, manyUs: number, ratio: number, one: number, many: number])[] = [];
    while (rows.length < rounds) {
      const [single, spread] = [await one.measure(draws), await many.measure(draws)];
      rows.push([single.us, spread.us, spread.us / single.us, single.mebibytes, spread.mebibytes]);
      say(`round ${rows.length}: ${spread.us.toFixed(0)} µs against ${single.us.toFixed(0)}`);
    }
    const ratio = median(rows.map((row) => row[2]));
    const mebibytes = largest(rows.map((row) => row[4]));
    return {
      tables: [
        {
          title: `per node, in alternating rounds of ${draws} draws with new documents by ${IN_FLIGHT} callers`,
          head: ["CPU µs, 1 sequence", `CPU µs, ${count}`, "ratio", "MiB, 1 sequence", `MiB, ${count}`],
          rows: rows.map((row) => row.map((figure, column) => figure.toFixed(column === 2 ? 2 : 0))),
        },
        {
          title: `${count} sequences`,
          head: ["", "figure", "goal", "limit"],
          rows: [
            ["CPU time of a draw against a single sequence, median", ratio.toFixed(2), COST_RATIO_GOAL, COST_RATIO_MAX],
            ["a node's memory, highest, MiB", mebibytes.toFixed(0), MEBIBYTES_GOAL, MEBIBYTES_MAX],
          ],
        },
      ],
      faults: [...(await one.faults()), ...(await many.faults())],
      misses: [
        ...(ratio > COST_RATIO_MAX ? [`a draw costs ${ratio.toFixed(2)} times as much as from one sequence`] : []),
        ...(mebibytes > MEBIBYTES_MAX ? [`a node takes ${mebibytes.toFixed(0)} MiB`] : []),
      ],
    };
  },
};
