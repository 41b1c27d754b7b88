import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { disagreement, type LoadOutcome, warmUpInFlight } from "./load.js";
import { processorSeconds } from "./processor-time.js";
import type { OtherSystem, RunningSystem } from "./systems/other-system.js";

/** One system under one load. */
export interface Compared {
  readonly system: string;
  readonly guarantee: string;
  readonly inFlight: number;
  readonly outcome: LoadOutcome;
  /** Of the servers, all nodes together; NaN where it cannot be known. */
  readonly processorUsPerNumber: number;
  /** How the counter disagrees with what was acknowledged; "" when it agrees. */
  readonly disagreement: string;
}

/** @returns what the load did, and the processor time that these processes took for each number */
export async function withProcessorTime(
  pids: () => readonly number[],
  load: () => Promise<LoadOutcome>,
): Promise<Pick<Compared, "outcome" | "processorUsPerNumber">> {
  const before = processorSeconds(pids());
  const outcome = await load();
  const taken = processorSeconds(pids()) - before;
  return { outcome, processorUsPerNumber: (taken / outcome.acknowledged) * 1e6 };
}

/** A running system with one way to call it. */
export interface Contender extends Pick<Compared, "system" | "guarantee">, Pick<RunningSystem, "draw" | "count"> {
  pids(): readonly number[];
}

/** Measures after a short run to warm up. @param counter one that was not used before */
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

  /** Each under the load generator that suits it. */
  get contenders(): (Contender & Pick<RunningSystem, "goClient">)[] {
    return this.#running.map(({ system: { name, guarantee }, running }) => ({
      system: name,
      guarantee,
      pids: () => running.pids,
      draw: (...load) => running.draw(...load),
      count: (counter) => running.count(counter),
      ...(running.goClient && { goClient: running.goClient }),
    }));
  }

  /** Those that a single call over gRPC draws from. */
  get overGrpc() {
    return this.#running.flatMap(({ system, running: { grpc } }) =>
      grpc === undefined ? [] : { system: system.name, ...grpc },
    );
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.map(({ running }) => running.stop()));
    for (const folder of this.#folders) rmSync(folder, { recursive: true, force: true });
  }
}
