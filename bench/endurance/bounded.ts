import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { errorText } from "../../src/lib/thrown.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { compareTally, drawFor, NOTHING, type Tally } from "./fill.js";
import { type Footprint, measureFootprint } from "./footprint.js";
import { largest } from "./pauses.js";
import { agreedLeader, clusterOf, until } from "./rest-calls.js";
import { compareStates } from "./same-state.js";
import type { Findings, Parameters, Scenario } from "./scenario.js";

const MEBIBYTE = 1_048_576;
const LOG_LIMIT_BYTES = 4 * MEBIBYTE;
/**
 * A log exceeds its limit by the entries that arrive until the next flush, which takes seconds on a busy machine.
 */
const ENTRIES_BESIDE_MAX = 2000;
/**
 * The most disk space that the log may use. LevelDB keeps deleted data until it compacts: at most twelve tables of 4
 * MiB in level 0 (then it blocks writers), 10 MiB in level 1, two write buffers, and a running compaction's output.
 */
const LOG_BYTES_MAX = LOG_LIMIT_BYTES + 80 * MEBIBYTE;
/** How much memory may grow from the middle third of the run to the last. The first third is the warm-up. */
const MEMORY_GROWTH_MAX = 1.25;
const MEMORY_SLACK_BYTES = 48 * MEBIBYTE;
const PREFIX = "SG";
const SLICE_SECONDS = 10;
/** The run lasts until each log has received this many times its limit. */
const FILLINGS = 3;
/** The most that a slow machine may extend the run. After that, the run is reported as too short. */
const EXTRA_SECONDS = 60;

/** The footprints of all nodes at one moment. */
type Sample = readonly Footprint[];

/** Samples all nodes repeatedly until the work is done, at least once. */
async function sampledDuring(work: Promise<unknown>, sample: () => Promise<Sample>, everyMs: number) {
  let isOver = false;
  const over = () => {
    isOver = true;
  };
  work.then(over, over);
  const samples: Sample[] = [];
  do {
    samples.push(await sample());
    await pause(everyMs);
  } while (!isOver);
  return samples;
}

/** Draws for the given time, and then until every log would have been filled a few times. */
async function drawEnough(
  cluster: LocalCluster,
  { seconds, count: limit }: Pick<Parameters, "seconds" | "count">,
  say: (text: string) => void,
): Promise<Tally> {
  const endsAt = performance.now() + seconds * 1000;
  const secondsLeft = () => (endsAt - performance.now()) / 1000;
  const hasFilled = async () => {
    const { applied_index: index } = await clusterOf(cluster, await agreedLeader(cluster));
    return index >= FILLINGS * limit;
  };
  let tally = NOTHING;
  while (secondsLeft() > 0 || (secondsLeft() > -EXTRA_SECONDS && !(await hasFilled()))) {
    const slice = Math.min(SLICE_SECONDS, Math.max(1, Math.round(secondsLeft())));
    tally = await drawFor(cluster, PREFIX, slice, tally, "key");
    say(`${tally.acknowledged} numbers drawn, ${Math.max(0, Math.round(secondsLeft()))} s are left`);
  }
  return tally;
}

/** Checks that every log shrinks to its limit once the draws stop and the state is flushed. */
async function checkLogsAtRest(cluster: LocalCluster, dataDir: string, limit: number): Promise<string[]> {
  let entries: readonly number[] = [];
  const isCut = async () => {
    const footprints = await Promise.all(cluster.ids.map((id) => measureFootprint(cluster, id, dataDir)));
    entries = footprints.map((node) => node.entries);
    return entries.every((count) => count <= limit);
  };
  try {
    await until("every log is cut to its limit", isCut);
    return [];
  } catch (error) {
    return [`${errorText(error)}: they hold ${entries.join(", ")} entries, with LOG_ENTRIES_MAX=${limit}`];
  }
}

/** The largest of a figure over all nodes, in a third of the run. */
function largestIn(samples: readonly Sample[], third: 0 | 1 | 2, figure: (node: Footprint) => number): number {
  const size = samples.length / 3;
  const own = samples.slice(Math.floor(third * size), Math.floor((third + 1) * size));
  return largest(own.flatMap((nodes) => nodes.map(figure)));
}

function faultsIn(samples: readonly Sample[], { limit, index }: { limit: number; index: number }): string[] {
  const faults: string[] = [];
  const most = (figure: (node: Footprint) => number) => largest(samples.flatMap((nodes) => nodes.map(figure)));
  const entries = most((node) => node.entries);
  const logBytes = most((node) => node.logBytes);
  if (index < FILLINGS * limit) faults.push(`the run was too short: its ${index} entries filled no log`);
  if (entries > limit + ENTRIES_BESIDE_MAX)
    faults.push(`a log grew to ${entries} entries, with LOG_ENTRIES_MAX=${limit}`);
  if (logBytes > LOG_BYTES_MAX) faults.push(`a log's folder grew to ${inMb(logBytes)} MB`);
  const memory = (third: 1 | 2) => largestIn(samples, third, (node) => node.ownBytes);
  if (memory(2) > memory(1) * MEMORY_GROWTH_MAX + MEMORY_SLACK_BYTES) {
    faults.push(`a node's memory grew from ${inMb(memory(1))} to ${inMb(memory(2))} MB in the last third of the run`);
  }
  return faults;
}

function inMb(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

export const bounded: Scenario = {
  name: "bounded",
  about: "a long run with a small limit of the log: its entries and files stay bounded, and so does memory",
  defaults: { seconds: 300, count: 1000 },
  async run({ parameters, say, folder, cluster: startCluster }): Promise<Findings> {
    const dataDir = join(folder, "bounded");
    const limit = parameters.count;
    const env = {
      LOG_ENTRIES_MAX: String(limit),
      LOG_BYTES_MAX: String(LOG_LIMIT_BYTES),
      LOG_TAIL_ENTRIES: String(Math.floor(limit / 5)),
    };
    const cluster = await startCluster({ nodes: 3, dataDir, env });
    const drawing = drawEnough(cluster, parameters, say);
    const sample = () => Promise.all(cluster.ids.map((id) => measureFootprint(cluster, id, dataDir)));
    const samples = await sampledDuring(drawing, sample, Math.min(1000, parameters.seconds * 20));
    const tally = await drawing;
    const uncut = await checkLogsAtRest(cluster, dataDir, limit);
    const { total, faults } = await compareTally(cluster, PREFIX, tally);
    const states = await compareStates(cluster);
    const figure = (name: string, value: (node: Footprint) => number, text: (value: number) => string) => [
      name,
      ...([0, 1, 2] as const).map((third) => text(largestIn(samples, third, value))),
    ];
    return {
      tables: [
        {
          title:
            `${total} numbers drawn singly in ${states.index} entries within ${parameters.seconds} s; ` +
            `LOG_ENTRIES_MAX=${limit}, LOG_BYTES_MAX=${LOG_LIMIT_BYTES}; ${samples.length} samples`,
          head: ["the most of any node", "first third", "second", "last"],
          rows: [
            figure("entries in the log", (node) => node.entries, String),
            figure("files of the log, MB", (node) => node.logBytes, inMb),
            figure("files of the state, MB", (node) => node.stateBytes, inMb),
            figure("memory of its own, MB", (node) => node.ownBytes, inMb),
          ],
        },
      ],
      faults: [...uncut, ...faults, ...faultsIn(samples, { limit, index: states.index }), ...states.faults],
      misses: [],
    };
  },
};
