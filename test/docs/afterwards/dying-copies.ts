import { type ChildProcess, spawn } from "node:child_process";
import { text } from "node:stream/consumers";
import type { Test } from "tap";
import type { Command } from "../../clients/language.js";
import { until } from "../../cluster/harness/wait.js";
import type { Random } from "../../simulation/engine/random.js";
import { gateway } from "../../tools/cli/harness/gateway.js";
import type { Books } from "./books.js";

const STEPS = ["before the draw", "during the draw", "after the draw", "during the save"] as const;
type Step = (typeof STEPS)[number];

/** Runs each command, kills it at a step of one of its first pages, and starts it again. */
export async function startDyingCopies(t: Test, { cluster }: Books, random: Random, commands: readonly Command[]) {
  const deaths = new Set<Step>();
  const failures: string[] = [];
  const stopping = new AbortController();
  let turn = random.integer(1, STEPS.length);

  const keepRunning = async ({ program, parameters, env }: Command) => {
    let life: { readonly child: ChildProcess; readonly step: Step; safeLists: number } | undefined;
    // Its calls to Folio show which step it has reached.
    const server = await gateway(t, async ({ method }, _body, forward) => {
      const isFatal = method === "POST" && life !== undefined && life.safeLists-- <= 0;
      const doomed = isFatal ? life : undefined;
      const reach = (step: Step) => doomed?.step === step && doomed.child.kill("SIGKILL");
      if (reach("before the draw")) return new Response(null, { status: 502 });
      const response = forward(cluster.rest(random.pick(cluster.ids))).then(buffered);
      reach("during the draw");
      const result = await response.catch(() => new Response(null, { status: 502 }));
      reach("after the draw");
      setTimeout(() => reach("during the save"), random.integer(1, 10));
      return result;
    });
    while (!stopping.signal.aborted) {
      const options = { env: { ...process.env, ...env, FOLIO_SERVER: server } };
      const child = spawn(program, parameters, options);
      const step = STEPS[turn++ % STEPS.length] as Step;
      life = { child, step, safeLists: random.integer(0, 5) };
      const kill = () => child.kill("SIGKILL");
      stopping.signal.addEventListener("abort", kill);
      const [log] = await Promise.all([text(child.stderr), new Promise((resolve) => child.once("close", resolve))]);
      stopping.signal.removeEventListener("abort", kill);
      if (child.signalCode !== "SIGKILL") failures.push(`a copy exited: ${log.slice(-1000)}`);
      else if (!stopping.signal.aborted) deaths.add(step);
    }
  };
  const running = commands.map(keepRunning);
  return {
    failures,
    untilKilledAtEachStep: () => until(() => deaths.size === STEPS.length),
    stop() {
      stopping.abort();
      return Promise.all(running);
    },
  };
}

/** Reads the whole body, since its node may be killed while it sends it. */
async function buffered(response: Response): Promise<Response> {
  return new Response(await response.arrayBuffer(), response);
}
