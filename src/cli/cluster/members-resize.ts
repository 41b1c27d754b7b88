import { setTimeout as pause } from "node:timers/promises";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import type { Cluster, Member } from "../../admin/responses.js";
import { FolioError } from "../../client/error.js";
import type { RestCall } from "../../client/rest/client.js";
import { type ConnectionOptions, connect } from "../base/connection.js";
import { WAIT_MS, waitForMembers } from "./members-wait.js";

const RETRY_PAUSE_MS = 200;
/** Failures that an election or a concurrent change can cause. The next round starts from the members as they are then. */
const TRANSIENT: readonly string[] = ["CONFLICT", "NOT_FOUND", "NOT_EXECUTED", "OUTCOME_UNKNOWN"];

/**
 * Leaves the cluster with exactly `size` ready voters: those with the lowest ids. Each step first waits until all of them
 * are ready, so shrinking never uses up the failures that the smaller cluster can tolerate.
 *
 * @returns the leader's view of the resized cluster
 * @throws CommandFailure that says what is missing at the deadline
 */
export async function resize(size: number, options: ConnectionOptions): Promise<Cluster> {
  const endsAt = performance.now() + (options.deadline ?? WAIT_MS);
  for (;;) {
    const deadline = Math.max(1, Math.round(endsAt - performance.now()));
    const view = await waitForMembers({ ...options, deadline }, (view) => staying(view, size));
    const ids = voters(view).map((voter) => voter.id);
    if (ids.length === size) return view;
    const obstacle =
      ids.length < size
        ? `start ${size - ids.length} more with JOIN or AUTO_REJOIN`
        : await attempt(nextStep(ids, size, view.leader_id ?? 0), options);
    if (obstacle === undefined) continue;
    if (performance.now() + RETRY_PAUSE_MS >= endsAt) {
      throw new CommandFailure(exitCode.notExecuted, `the voters are ${ids.join(", ")}, expected ${size}: ${obstacle}`);
    }
    await pause(RETRY_PAUSE_MS);
  }
}

/** In ascending order of id, as the cluster lists them. */
function voters(view: Cluster): readonly Member[] {
  return view.nodes.filter((member) => member.kind === "voter");
}

/** Includes learners with lower ids: one that is replacing a lost voter isn't ready until it has its vote back. */
function staying(view: Cluster, size: number): readonly Member[] {
  const last = voters(view).slice(0, size).at(-1);
  return last === undefined ? [] : view.nodes.slice(0, view.nodes.indexOf(last) + 1);
}

type Step = Pick<RestCall, "method" | "path" | "body">;

function nextStep(voterIds: readonly number[], size: number, leaderId: number): Step {
  if (voterIds.indexOf(leaderId) >= size) return { method: "POST", path: "/cluster/leader", body: { id: voterIds[0] } };
  return { method: "DELETE", path: `/cluster/members/${voterIds.at(-1)}` };
}

/** @returns why the step failed for now; undefined if it succeeded */
async function attempt(step: Step, options: ConnectionOptions): Promise<string | undefined> {
  try {
    await connect(options).call({ ...step, repeatability: "once" });
    return undefined;
  } catch (error) {
    if (error instanceof FolioError && TRANSIENT.includes(error.code)) return error.message;
    throw error;
  }
}
