import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { errorText } from "../../src/lib/thrown.js";
import { initialMemberIds } from "../../src/tools/cli/launcher/control.js";
import type { GoSystem } from "../drivers/go-load.js";
import { html, htmlPage, type Plot, plotElement } from "../lib/html.js";
import { machine, plainTable } from "../lib/printing.js";
import { folioVersion } from "../lib/version.js";
import { type Generator, prepareGenerator } from "../offered/generators.js";
import { Callers } from "./callers.js";
import { FIGURES, type FigureName } from "./figures.js";
import { checkHistory } from "./history.js";
import { electionsBetween, LeaderWatch } from "./leaders.js";
import { OPTIONAL_CALLS } from "./lives.js";
import type { ChaosOptions } from "./options.js";
import { median } from "./report.js";
import type { LocalSystem } from "./system.js";
import { localSystems } from "./systems/local-systems.js";
import { violationLines } from "./violation-text.js";
import type { LinkShape } from "./wire.js";

/** One figure of one system in one run. */
export interface Measurement {
  readonly figure: FigureName;
  readonly system: string;
  readonly samples: { readonly label: string; readonly value: number }[];
  /** What didn't finish, and what the checks found. */
  readonly failures: string[];
  plot?: Plot;
}

const ELECTIONS = "elections";

/** Small values keep one decimal. */
function rounded(value: number): number {
  return value < 10 ? Math.round(value * 10) / 10 : Math.round(value);
}

async function measure(figure: FigureName, system: LocalSystem, generator: Generator, options: ChaosOptions) {
  const result: Measurement = { figure, system: system.name, samples: [], failures: [] };
  const record = (label: string, value: number) => result.samples.push({ label, value: rounded(value) });
  const plot = (given: Plot) => {
    result.plot = given;
  };
  const nodes = initialMemberIds(options.nodes);
  const now = () => performance.now();
  const leaders = new LeaderWatch(system, nodes, now);
  // The figures compare systems, so their callers only make the calls that all systems have.
  const callers = new Callers(system, {
    ...options,
    nodes,
    now,
    leader: () => leaders.latest,
    missing: OPTIONAL_CALLS,
  });
  const probe = async (when: string) => {
    const [unserved] = await callers.probe();
    if (unserved !== undefined) throw new Error(`the cluster doesn't serve ${when}: ${JSON.stringify(unserved)}`);
  };
  const fail = (error: unknown) => result.failures.push(`FAILED: ${errorText(error)}`);
  let fromMs = now();
  try {
    await probe("at the start");
    await leaders.current();
    fromMs = now();
    await FIGURES[figure].measure({ ...options, system, nodes, callers, leaders, generator, record, fail, plot });
    await probe("afterwards");
  } catch (error) {
    fail(error);
  }
  await callers.stop();
  callers.close();
  // Wait for a leader first, because elections are counted from the terms that leaders report.
  await leaders.current().then(() => record(ELECTIONS, electionsBetween(leaders.terms, fromMs, now())), fail);
  await leaders.stop();
  const violations = [...checkHistory(callers.calls), ...(await system.alarms())];
  result.failures.push(...violations.flatMap((violation) => violationLines(violation)), ...(await system.crashes()));
  return result;
}

function cell(runs: readonly Measurement[], label: string): string {
  const values = runs.flatMap(({ samples }) => samples.flatMap((one) => (one.label === label ? one.value : [])));
  const failed = runs.filter(({ failures }) => failures.length > 0).length;
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const text = `${rounded(median(values))}${least < most ? ` (${least} to ${most})` : ""}`;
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

/** The proxies' work would lower the highest rate, and on loopback they add nothing. */
function skipsProxies(figure: FigureName, link: LinkShape): boolean {
  return (figure === "rate" || figure === "overload") && Object.keys(link).length === 0;
}

function describeRun({ figure, system, samples, failures }: Measurement): string {
  const values = samples.map(({ label, value }) => `${value} ${label}`).join("; ");
  return [`${figure}, ${system}: ${values}`, ...failures].join("\n");
}

function overloadPage(command: string, measurements: readonly Measurement[]): string {
  const runs = measurements.map(
    (run) =>
      html`<h2>${run.system}</h2>${run.plot === undefined ? "" : plotElement(run.plot)}<p>${describeRun(run)}</p>`,
  );
  return htmlPage(
    "Folio under overload",
    html`<pre>${command}</pre><pre>${measurementTable(measurements)}</pre>${runs}`,
  );
}

/** Measures each figure on a new cluster of each system. @returns whether all finished and passed the checks */
export async function runMeasurements(
  folder: string,
  options: ChaosOptions,
  say: (text: string) => void,
): Promise<boolean> {
  const { command, link, json, page, through } = options;
  const folio = await prepareGenerator("folio", through);
  const etcd = options.againstEtcd ? await prepareGenerator("etcd", through) : folio;
  const generators: Record<GoSystem, Generator> = { folio, etcd };
  const measurements: Measurement[] = [];
  for (const figure of options.measure) {
    const systems = localSystems(options, figure === "snapshot");
    for (let run = 0; run < options.runs; run++) {
      // The order alternates, so that a machine that gets faster or slower favours no system.
      for (const create of run % 2 === 0 ? systems : systems.toReversed()) {
        const system = await create(join(folder, `${figure}-${measurements.length + 1}`));
        if (skipsProxies(figure, link)) system.network.bypass();
        const result = await system
          .start()
          .then(() => measure(figure, system, generators[system.product], options))
          .finally(() => system.stop());
        measurements.push(result);
        say(describeRun(result));
      }
    }
  }
  say(measurementTable(measurements));
  if (options.measure.includes("overload")) {
    writeFileSync(page, overloadPage(command, measurements));
    say(`page: ${page}`);
  }
  const report = { command, version: folioVersion(), machine: machine(), link, measurements };
  if (json !== undefined) writeFileSync(json, `${JSON.stringify(report)}\n`);
  return measurements.every(({ failures }) => failures.length === 0);
}
