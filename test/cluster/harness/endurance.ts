import type { Test } from "tap";
import { anyPorts, type RunOptions, runScenario } from "../../../bench/endurance/run-scenario.js";
import type { Parameters, Scenario } from "../../../bench/endurance/scenario.js";
import { THINK_MS } from "./load.js";

const CALLERS = { clients: 8, thinkMs: THINK_MS };

/**
 * Runs a short version of an endurance test, and checks its findings but not its timing.
 * @param nodes its `run` can start the nodes inside the test's process
 */
export async function endures(
  t: Test,
  scenario: Scenario,
  parameters: Partial<Parameters>,
  nodes: Pick<RunOptions, "run"> = {},
): Promise<void> {
  const { tables, faults } = await runScenario(scenario, {
    parameters: { ...CALLERS, ...parameters },
    ...nodes,
    ports: anyPorts,
    say: (text) => t.comment(text),
  });
  t.same(faults, []);
  t.not(tables.flatMap(({ rows }) => rows).length, 0, "the run produced figures");
}
