import { performance } from "node:perf_hooks";
import { setTimeout as pause } from "node:timers/promises";
import type { Administration } from "../../../lib/administration.js";
import { errorText } from "../../../lib/thrown.js";
import type { Backend, MemberView } from "../backend.js";
import { type DemoNumbers, SCOPES } from "./drawer.js";
import { DEMO_NAMES, type DemoReport, pluralize } from "./report.js";
import { isCorrect, verdictStep, verdictText } from "./verdict.js";

const CALLERS = 16;
const BEFORE_MS = 1000;
const AFTER_MS = 2000;
const TIMELINE_INTERVAL_MS = 50;
const POLL_INTERVAL_MS = 5;
/** Elections take less than a second, so after this long the demonstration reports a failure. */
const GIVE_UP_MS = 15_000;

export interface Failover {
  readonly backend: Backend;
  readonly administration: Administration;
  readonly numbers: DemoNumbers;
  /**
   * The text that this demo's document references start with. It must be unique, because a reference that an earlier
   * demo used would get its old number back.
   */
  readonly run: string;
  /** Ends the node's process at once, as a power cut would. */
  readonly kill: (leader: MemberView) => Promise<void>;
}

/** Kills the leader while numbers are drawn, and shows that draws continue. */
export async function failoverDemo({ backend, administration, numbers, run, kill }: Failover): Promise<DemoReport> {
  const name = DEMO_NAMES.failover;
  const present = backend.cluster().nodes.filter(({ reachable, kind }) => reachable && kind === "voter").length;
  const refused = (summary: string) => ({ name, steps: [summary], sequences: [], success: false, summary });
  if (present < 3)
    return refused(`This needs three running nodes, and there ${present === 1 ? "is" : "are"} ${present}.`);
  const steps: string[] = [];
  const self = backend.cluster().nodeId;
  const handsOver = backend.cluster().leaderId === self;
  if (handsOver) {
    await administration.changeMembers({ kind: "transfer", id: undefined });
    steps.push(`Node ${self} is running this demo and can't be killed, so it transfers leadership first.`);
  }
  const leader = await leaderOtherThan(backend, [self]);
  if (leader === undefined) return refused("No other node took over leadership in time.");

  const ending = new AbortController();
  const startedMs = performance.now();
  const drawing = drawUntil(ending.signal, numbers, run);
  await pause(BEFORE_MS);
  steps.push(`Node ${leader.id} is the leader. ${CALLERS} callers draw numbers at node ${self}.`);
  const killedMs = performance.now();
  await kill(leader);
  steps.push(`Node ${leader.id} is killed without warning.`);
  const next = await leaderOtherThan(backend, [leader.id]);
  const electionMs = performance.now() - killedMs;
  if (next !== undefined) steps.push(`After ${Math.round(electionMs)} ms, node ${next.id} is the new leader.`);
  await pause(AFTER_MS);
  ending.abort();
  const { drawn, drawnAtMs, longestMs, failures } = await drawing;
  const endedMs = performance.now();

  const verdict = await numbers.check();
  const success = next !== undefined && failures.length === 0 && isCorrect(verdict);
  steps.push(`${pluralize(drawn.length, "number")} were drawn during the demo.`, verdictStep(verdict));
  steps.push(`No caller waited longer than ${Math.round(longestMs)} ms.`);
  if (failures.length > 0) steps.push(`ERROR: ${pluralize(failures.length, "call")} failed: ${failures[0]}`);
  const summary = success
    ? `The leader was killed, and draws resumed. The demo drew ${pluralize(drawn.length, "number")}: ${verdictText(verdict)}.`
    : "The leader was killed, and the failover did not succeed. See the steps for details.";
  const timeline = next && {
    interval_ms: TIMELINE_INTERVAL_MS,
    drawn: countPerInterval(drawnAtMs, startedMs, endedMs),
    killed_ms: Math.round(killedMs - startedMs),
    elected_ms: Math.round(killedMs - startedMs) + Math.round(electionMs),
    old_leader_id: leader.id,
    new_leader_id: next.id,
    ...(handsOver && { handed_over_by: self }),
  };
  return { name, steps, sequences: drawn, success, summary, ...(timeline && { timeline }) };
}

function countPerInterval(timesMs: readonly number[], fromMs: number, untilMs: number): number[] {
  const intervalOf = (timeMs: number) => Math.floor((timeMs - fromMs) / TIMELINE_INTERVAL_MS);
  const counts = new Array<number>(intervalOf(untilMs) + 1).fill(0);
  for (const interval of timesMs.map(intervalOf)) counts[interval] = (counts[interval] ?? 0) + 1;
  return counts;
}

async function leaderOtherThan(backend: Backend, others: readonly number[]): Promise<MemberView | undefined> {
  for (const giveUpMs = performance.now() + GIVE_UP_MS; performance.now() < giveUpMs; ) {
    const { leaderId, nodes, healthy } = backend.cluster();
    const leader = nodes.find(({ id }) => id === leaderId);
    if (leader !== undefined && healthy && !others.includes(leader.id)) return leader;
    await pause(POLL_INTERVAL_MS);
  }
  return undefined;
}

async function drawUntil(signal: AbortSignal, numbers: DemoNumbers, run: string) {
  const drawn: number[] = [];
  const drawnAtMs: number[] = [];
  const failures: string[] = [];
  let longestMs = 0;
  const call = async (_: unknown, caller: number): Promise<void> => {
    for (let count = 0; !signal.aborted; count++) {
      const startedMs = performance.now();
      try {
        drawn.push(
          await numbers.nextFor(`${run}-${caller}-${count}`, SCOPES[caller % SCOPES.length] ?? SCOPES[0], signal),
        );
        drawnAtMs.push(performance.now());
      } catch (error) {
        failures.push(errorText(error));
      }
      longestMs = Math.max(longestMs, performance.now() - startedMs);
    }
  };
  await Promise.all(Array.from({ length: CALLERS }, call));
  return { drawn, drawnAtMs, failures, longestMs };
}
