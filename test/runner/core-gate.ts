import { availableParallelism, cpus } from "node:os";
import { setTimeout as pause } from "node:timers/promises";

const SAMPLE_MS = 500;
/** One more file only pays if at least half a core has nothing to do. */
const IDLE_CORES_MIN = 0.5;

/** How many of the machine's cores are idle, on average over the next SAMPLE_MS. */
async function measureIdleCores(): Promise<number> {
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0);
  const [idleBefore, began] = [idleMs(), performance.now()];
  await pause(SAMPLE_MS);
  return (idleMs() - idleBefore) / (performance.now() - began);
}

/**
 * Lets one file run for each core, and further ones only while cores are idle. Many tests mostly wait, so a fast machine
 * has room for more. On a slow one, more files would take so much time from each other that their nodes hold elections
 * and miss deadlines.
 */
export class CoreGate {
  readonly #cores: number;
  readonly #idleCores: () => Promise<number>;
  #running = 0;
  #started = 0;

  constructor(cores = availableParallelism(), idleCores = measureIdleCores) {
    this.#cores = cores;
    this.#idleCores = idleCores;
  }

  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    while (this.#running >= this.#cores) {
      const startedBefore = this.#started;
      const hasRoom = (await this.#idleCores()) >= IDLE_CORES_MIN;
      // A file that has started meanwhile is about to use that room.
      if (hasRoom && this.#started === startedBefore) break;
    }
    this.#running++;
    this.#started++;
    try {
      return await work();
    } finally {
      this.#running--;
    }
  }
}
