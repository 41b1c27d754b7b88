import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { disagreement, type LoadOutcome, warmUpInFlight, withWork } from "../drivers/load.js";
import { processorSeconds } from "../lib/processor-time.js";
import type { OtherSystem, RunningSystem } from "../systems/other-system.js";

/** One system under one load. */
export interface Compared {
  readonly system: string;
  readonly guarantee: string;
  readonly inFlight: number;
  readonly outcome: LoadOutcome;
  /** The servers' CPU time per number, summed over all nodes; NaN if unknown. */
  readonly processorUsPerNumber: number;
  /** How the counter disagrees with what was acknowledged; "" when it agrees. */
  readonly disagreement: string;
}

/** Runs a load, and measures the CPU time per number of these processes. */
export async function withProcessorTime<Outcome extends LoadOutcome>(
  pids: () => readonly number[],
  load: () => Promise<Outcome>,
): Promise<{ readonly outcome: Outcome } & Pick<Compared, "processorUsPerNumber">> {
  const before = processorSeconds(pids());
  const outcome = await load();
  const taken = processorSeconds(pids()) - before;
  return { outcome, processorUsPerNumber: (taken / outcome.acknowledged) * 1e6 };
}

/** A running system with one way to call it. */
export interface Contender extends Pick<Compared, "system" | "guarantee">, Pick<RunningSystem, "draw" | "count"> {
  pids(): readonly number[];
}

/** Warms a system up and measures it. @param counter a counter that hasn't been used yet */
export async function compare(
  { system, guarantee, pids, draw, count }: Contender,
  counter: string,
  inFlight: number,
  { seconds, warmUpSeconds }: { readonly seconds: number; readonly warmUpSeconds: number },
): Promise<Compared> {
  await draw(`${counter}-WARM`, warmUpInFlight(inFlight), warmUpSeconds);
  const measured = await withProcessorTime(pids, () => draw(counter, inFlight, seconds));
  return {
    system,
    guarantee,
    inFlight,
    ...measured,
    disagreement: disagreement(await count(counter), measured.outcome),
  };
}

/** Systems that were started beside Folio, on the same machine. */
export class Others {
  readonly #running: { readonly system: OtherSystem; readonly running: RunningSystem }[] = [];
  readonly #folders: string[] = [];

  async start(systems: readonly OtherSystem[]): Promise<void> {
    for (const system of systems) {
      const folder = mkdtempSync(join(tmpdir(), "folio-other-"));
      this.#folders.push(folder);
      this.#running.push({ system, running: await system.start(folder) });
    }
  }

  /** The running systems, each with its load generator. */
  get contenders(): (Contender & Pick<RunningSystem, "goClient">)[] {
    return this.#running.flatMap(({ system: { name, guarantee }, running }) => {
      const contender: Contender = {
        system: name,
        guarantee,
        pids: () => running.pids,
        draw: (...load) => running.draw(...load),
        count: (counter) => running.count(counter),
      };
      const { goClient, drawAndWork } = running;
      const working = drawAndWork === undefined ? [] : [{ ...contender, system: withWork(name), draw: drawAndWork }];
      return [{ ...contender, ...(goClient && { goClient }) }, ...working];
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.map(({ running }) => running.stop()));
    for (const folder of this.#folders) rmSync(folder, { recursive: true, force: true });
  }
}
