import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { initialMemberIds } from "../../src/cli/launcher/control.js";
import { machine, plainTable } from "../report.js";
import { folioVersion } from "../version.js";
import { Callers } from "./callers.js";
import { FIGURES, type FigureName } from "./figures.js";
import { checkHistory } from "./history.js";
import { electionsBetween, LeaderWatch } from "./leaders.js";
import type { ChaosOptions } from "./options.js";
import { median, violationLines } from "./report.js";
import type { LocalSystem } from "./system.js";
import { localSystems } from "./systems/local-systems.js";

/** One figure of one system in one run. */
export interface Measurement {
  readonly figure: FigureName;
  readonly system: string;
  readonly samples: { readonly label: string; readonly value: number }[];
  /** What didn't finish, and what the checks found. */
  readonly failures: string[];
}

const ELECTIONS = "elections";

async function measure(figure: FigureName, system: LocalSystem, options: ChaosOptions): Promise<Measurement> {
  const result: Measurement = { figure, system: system.name, samples: [], failures: [] };
  const record = (label: string, value: number) => result.samples.push({ label, value: Math.round(value) });
  const nodes = initialMemberIds(options.nodes);
  const now = () => performance.now();
  const leaders = new LeaderWatch(system, nodes, now);
  const callers = new Callers(system, { ...options, nodes, now, leader: () => leaders.latest });
  const probe = async (when: string) => {
    const [unserved] = await callers.probe();
    if (unserved !== undefined) throw new Error(`the cluster doesn't serve ${when}: ${JSON.stringify(unserved)}`);
  };
  const fail = (error: unknown) => result.failures.push(`FAILED: ${(error as Error).message}`);
  let fromMs = now();
  try {
    await probe("at the start");
    await leaders.current();
    fromMs = now();
    await FIGURES[figure].measure({ ...options, system, nodes, callers, leaders, record });
    await probe("afterwards");
  } catch (error) {
    fail(error);
  }
  await callers.stop();
  callers.close();
  // Only a leader's term says how many elections there were.
  await leaders.current().then(() => record(ELECTIONS, electionsBetween(leaders.terms, fromMs, now())), fail);
  await leaders.stop();
  result.failures.push(...checkHistory(callers.calls).flatMap(violationLines), ...(await system.crashes()));
  return result;
}

function cell(runs: readonly Measurement[], label: string): string {
  const values = runs.flatMap(({ samples }) => samples.flatMap((one) => (one.label === label ? one.value : [])));
  const failed = runs.filter(({ failures }) => failures.length > 0).length;
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const text = `${Math.round(median(values))}${least < most ? ` (${least} to ${most})` : ""}`;
  return [...(values.length > 0 ? [text] : []), ...(failed > 0 ? [`${failed} of ${runs.length} failed`] : [])].join(
    "; ",
  );
}

/** Each cell has the median and the range, and says how many runs failed, so that a median never hides one. */
export function measurementTable(all: readonly Measurement[]): string {
  const systems = [...new Set(all.map(({ system }) => system))];
  const rows = [...new Set(all.map(({ figure }) => figure))].flatMap((figure) => {
    const runs = all.filter((one) => one.figure === figure);
    const columns = systems.map((system) => runs.filter((one) => one.system === system));
    const labels = new Set(runs.flatMap(({ samples }) => samples.map(({ label }) => label))).add(ELECTIONS);
    return [...labels].map((label) => [`${figure}: ${label}`, ...columns.map((column) => cell(column, label))]);
  });
  return plainTable(["median (range)", ...systems], rows);
}

/** Measures each figure on a new cluster of each system. @returns whether all finished and passed the checks */
export async function runMeasurements(
  folder: string,
  options: ChaosOptions,
  say: (text: string) => void,
): Promise<boolean> {
  const { command, link, json } = options;
  const measurements: Measurement[] = [];
  for (const figure of options.measure) {
    const systems = localSystems(options, figure === "snapshot");
    for (let run = 0; run < options.runs; run++) {
      // The order alternates, so that a machine that gets faster or slower favours no system.
      for (const create of run % 2 === 0 ? systems : systems.toReversed()) {
        const system = await create(join(folder, `${figure}-${measurements.length + 1}`));
        if (figure === "rate" && Object.keys(link).length === 0) system.network.bypass();
        const result = await system
          .start()
          .then(() => measure(figure, system, options))
          .finally(() => system.stop());
        measurements.push(result);
        const samples = result.samples.map(({ label, value }) => `${value} ${label}`).join("; ");
        say([`${figure}, ${system.name}: ${samples}`, ...result.failures].join("\n"));
      }
    }
  }
  say(measurementTable(measurements));
  const report = { command, version: folioVersion(), machine: machine(), link, measurements };
  if (json !== undefined) writeFileSync(json, `${JSON.stringify(report)}\n`);
  return measurements.every(({ failures }) => failures.length === 0);
}
