import { parseArgs } from "node:util";
import { errorText } from "../../src/lib/thrown.js";
import { UsageError, wholeNumber } from "../lib/usage.js";
import type { Parameters, Scenario } from "./scenario.js";

export interface EnduranceOptions {
  readonly scenarios: readonly Scenario[];
  readonly parameters: Partial<Parameters>;
  /** Added to the documented ports of a local cluster. */
  readonly portOffset: number;
  /** Nodes speak TLS with each other and their callers. */
  readonly tls: boolean;
}

const PORT_OFFSET = 20_000;

export function enduranceHelp(scenarios: readonly Scenario[]): string {
  const lines = scenarios.map(({ name, about, defaults }) => {
    const presets = Object.entries(defaults).map(([option, value]) => `${option} ${value}`);
    return `  ${name.padEnd(14)} ${about}\n${" ".repeat(17)}(${presets.join(", ")})\n`;
  });
  return `Usage: npm run endurance -- SCENARIO... [OPTIONS]
       npm run endurance -- all [OPTIONS]

Long runs on clusters of real processes on loopback, each in a temporary folder. Prints a table of figures per
scenario. The exit code is 1 if anything is wrong, or a target of time was missed. See bench/README.md.

Scenarios (with their own defaults):
${lines.join("")}
Options:
  --clients N        callers drawing at once (default 16)
  --think MS         how long a caller waits between an answer and its next call (default 0)
  --draws N          numbers that the cluster holds before it begins; scale: documents to fill it with;
                     sequences: draws in each round; tenant-import: old numbers of each tenant
  --rounds N         how often
  --minutes N        how long; fractions are fine
  --count N          flips: flips of a bit, beside other damages; two-failures: pairs of nodes; bounded: LOG_ENTRIES_MAX;
                     stores, sequences, tenants, tenant-import: how many; old-books: numbers a day
  --seed N           which damages (default 1)
  --tls              nodes speak TLS with each other and their callers, with certificates made for the run
  --port-offset N    nodes listen on 8079, 9089 and 7069 + id + N (default ${PORT_OFFSET}, below the ports that the
                     system gives to outgoing connections)
  --help             this text
`;
}

function secondsOf(text: string): number {
  const minutes = /^\d{1,4}(?:\.\d{1,3})?$/.test(text) ? Number(text) : 0;
  if (minutes <= 0) throw new UsageError(`--minutes takes a number above 0, not "${text}"`);
  return Math.ceil(minutes * 60);
}

function suits(scenario: Scenario, tls: boolean): boolean {
  return scenario.tls !== (tls ? "never" : "always");
}

function scenariosOf(names: readonly string[], tls: boolean, known: readonly Scenario[]): Scenario[] {
  if (names.length === 0) throw new UsageError(`name a scenario: ${known.map(({ name }) => name).join(", ")} or all`);
  if (names.includes("all")) return known.filter((each) => each.hasOwnNetwork !== true && suits(each, tls));
  return names.map((name) => {
    const scenario = known.find((other) => other.name === name);
    if (scenario === undefined) {
      throw new UsageError(`there is no scenario "${name}": ${known.map((other) => other.name).join(", ")}`);
    }
    if (!suits(scenario, tls)) throw new UsageError(`${name} runs ${tls ? "without" : "with"} --tls only`);
    return scenario;
  });
}

/** @returns undefined when only help was asked for; @throws UsageError */
export function parseEnduranceOptions(
  parameters: readonly string[],
  known: readonly Scenario[],
): EnduranceOptions | undefined {
  const { values, positionals } = readParameters(parameters);
  if (values.help === true) return undefined;
  const { clients, think, draws, rounds, minutes, count, seed } = values;
  return {
    scenarios: scenariosOf(positionals, values.tls === true, known),
    tls: values.tls === true,
    portOffset: wholeNumber("port-offset", values["port-offset"] ?? String(PORT_OFFSET), 50_000),
    parameters: {
      ...(clients === undefined ? {} : { clients: wholeNumber("clients", clients, 1000) }),
      ...(think === undefined ? {} : { thinkMs: wholeNumber("think", think, 60_000) }),
      ...(draws === undefined ? {} : { draws: wholeNumber("draws", draws, 100_000_000) }),
      ...(rounds === undefined ? {} : { rounds: wholeNumber("rounds", rounds, 10_000) }),
      ...(minutes === undefined ? {} : { seconds: secondsOf(minutes) }),
      ...(count === undefined ? {} : { count: wholeNumber("count", count, 1_000_000) }),
      ...(seed === undefined ? {} : { seed: wholeNumber("seed", seed, 4_294_967_295) }),
    },
  };
}

function readParameters(parameters: readonly string[]) {
  const text = { type: "string" } as const;
  try {
    return parseArgs({
      args: [...parameters],
      allowPositionals: true,
      options: {
        clients: text,
        think: text,
        draws: text,
        rounds: text,
        minutes: text,
        count: text,
        seed: text,
        "port-offset": text,
        tls: { type: "boolean" },
        help: { type: "boolean", short: "h" },
      },
    });
  } catch (error) {
    throw new UsageError(errorText(error));
  }
}
