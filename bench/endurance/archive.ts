import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { restoreFrom } from "./backup-commands.js";
import { drawFor, fill, NOTHING } from "./fill.js";
import { statusOf } from "./rest-calls.js";
import type { Findings, Scenario, ScenarioContext } from "./scenario.js";

const PREFIX = "SG";
const RATE_LOSS_MAX = 0.05;
const RESTORE_SECONDS_MAX = 60;
const WARM_UP_SECONDS = 3;

/** A new folder for an archive. */
function archiveIn({ folder }: ScenarioContext, name: string): string {
  mkdirSync(join(folder, name));
  return join(folder, name);
}

/** Draws per second of a new cluster. @param archive "" for none */
async function measureRate(context: ScenarioContext, archive: string): Promise<number> {
  const { seconds } = context.parameters;
  const cluster = await context.cluster({ nodes: 3, env: { BACKUP_TO: archive } });
  await drawFor(cluster, "WARM", Math.min(seconds, WARM_UP_SECONDS), NOTHING);
  const { acknowledged } = await drawFor(cluster, PREFIX, seconds, NOTHING);
  await cluster.stop();
  return acknowledged / seconds;
}

async function measureRestore(context: ScenarioContext) {
  const archive = archiveIn(context, "filled");
  const cluster = await context.cluster({ nodes: 3, env: { BACKUP_TO: archive } });
  const { total, faults } = await fill(cluster, PREFIX, context.parameters.draws, context.say);
  await cluster.stop();
  const dataDir = join(context.folder, "restored");
  const ports = await context.ports(1);
  const begun = performance.now();
  await restoreFrom(archive, { dataDir: join(dataDir, "node-1"), peerPort: ports(1).peer, safetyDistance: 1000 });
  const seconds = (performance.now() - begun) / 1000;
  const { total_generated: restored } = await statusOf(await context.cluster({ nodes: 1, dataDir, ports }), 1, PREFIX);
  return {
    total,
    seconds,
    faults: restored < total ? [...faults, `${restored} of ${total} numbers were restored`] : faults,
  };
}

const median = (values: readonly number[]) => values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;

export const archive: Scenario = {
  name: "archive",
  about: "what an archive in a folder costs in draws per second, and how long restoring it takes",
  defaults: { draws: 1_000_000, rounds: 5, seconds: 15 },
  tls: "never",
  async run(context): Promise<Findings> {
    const rates = { without: [] as number[], with: [] as number[] };
    for (let round = 0; round < context.parameters.rounds; round++) {
      // The order alternates, because the machine's speed drifts.
      for (const kind of round % 2 === 0 ? (["without", "with"] as const) : (["with", "without"] as const)) {
        const rate = await measureRate(context, kind === "with" ? archiveIn(context, `archive-${round}`) : "");
        rates[kind].push(rate);
        context.say(`${rate.toFixed(0)} draws a second ${kind} an archive`);
      }
    }
    const loss = 1 - median(rates.with) / median(rates.without);
    const { total, seconds, faults } = await measureRestore(context);
    const spread = (values: readonly number[]) =>
      `${Math.min(...values).toFixed(0)} to ${Math.max(...values).toFixed(0)}`;
    return {
      tables: [
        {
          title: `draws per second: the archive costs ${(100 * loss).toFixed(1)} %`,
          head: ["archive", "median", "range"],
          rows: Object.entries(rates).map(([kind, values]) => [kind, median(values).toFixed(0), spread(values)]),
        },
        { title: "restore", head: ["numbers", "seconds"], rows: [[total, seconds.toFixed(1)]] },
      ],
      faults,
      misses: [
        ...(loss > RATE_LOSS_MAX ? [`the archive costs more than ${100 * RATE_LOSS_MAX} % of the rate`] : []),
        ...(seconds > RESTORE_SECONDS_MAX ? [`the restore took more than ${RESTORE_SECONDS_MAX} s`] : []),
      ],
    };
  },
};
