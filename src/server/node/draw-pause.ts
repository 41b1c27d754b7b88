import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import { DrawsPaused, OperatingFailure } from "../../lib/errors.js";
import { DRAWS_PAUSED, RESTORE_STEPS } from "../../lib/restore-rule.js";
import { caughtUp, type Replica } from "../../raft/host.js";
import type { SequenceMachine } from "../../sequence/public/host.js";
import { localName } from "../../sequence/public/names.js";
import { listPaused } from "../../sequence/public/queries.js";
import type { Command } from "../../sequence/public/requests.js";
import type { Backend } from "../api/backend.js";
import { commandFailure } from "./replica-calls.js";

type PausedReplica = Pick<Replica, "isStarting" | "read" | "view">;
type PausedMachine = Pick<SequenceMachine, "isPaused" | "takesNumbers">;

/**
 * The node proposes no command that takes numbers from a sequence that a restore has paused. Apply knows nothing of
 * this, because the logs of earlier releases have such commands.
 */
export class DrawPause {
  readonly #replica: PausedReplica;
  readonly #machine: PausedMachine;

  constructor(replica: PausedReplica, machine: PausedMachine) {
    this.#replica = replica;
    this.#machine = machine;
  }

  /**
   * Whether the command may be proposed at once. Otherwise it goes through `proposeUnlessPaused`.
   *
   * Only an offline restore or recovery starts a pause, before any running node has registered its session. So a
   * node that has a session has seen the start, and draws in a healthy cluster need no round trip to find out.
   */
  letsPass(command: Command): boolean {
    if (command.kind !== "draw" && command.kind !== "reserve" && command.kind !== "confirm") return true;
    return !this.#replica.isStarting && !this.#machine.isPaused(command.prefix);
  }

  /**
   * Catches up, and then decides. An empty node may be about to learn of a restore, and a follower may be about
   * to learn that the sequence has resumed.
   * @param propose gets what is left of the deadline
   * @throws OperatingFailure NOT_EXECUTED if draws are paused, or the node couldn't catch up in time
   */
  async proposeUnlessPaused<Result>(
    command: Command,
    deadlineMs: number,
    propose: (restMs: number) => Promise<Result>,
  ): Promise<Result> {
    const endsAt = performance.now() + deadlineMs;
    try {
      await caughtUp(this.#replica, deadlineMs);
    } catch (error) {
      throw commandFailure(this.#replica, error);
    }
    const isPaused = "prefix" in command && this.#machine.isPaused(command.prefix);
    if (isPaused && this.#machine.takesNumbers(command)) throw new DrawsPaused();
    return propose(Math.max(1, endsAt - performance.now()));
  }
}

/** A scrape reads no more paused sequences than this. Those without a tenant come first. */
const SEQUENCES_MAX = 1000;

/** The names of the paused sequences, without their tenants. */
export async function pausedNames(backend: Pick<Backend, "cluster" | "query">): Promise<readonly string[]> {
  if (backend.cluster().pause === undefined) return [];
  try {
    const { answer } = await backend.query(listPaused, { after: "", limit: SEQUENCES_MAX }, "local");
    return [...new Set(answer?.sequences.map(({ prefix }) => localName(prefix)))];
  } catch (error) {
    // A node that can't read its state must still give its other metrics.
    if (error instanceof OperatingFailure) return [];
    throw error;
  }
}

const LOG_CHECK_MS = 1000;

/** Logs when the pause begins and ends. A node that isn't ready may still be replaying a pause that is long over. */
export async function logPause(backend: Pick<Backend, "cluster">, logger: Logger, signal: AbortSignal): Promise<void> {
  let wasPaused = false;
  while (!signal.aborted) {
    const { ready, pause } = backend.cluster();
    const areDrawsPaused = pause !== undefined;
    if (ready && areDrawsPaused !== wasPaused) {
      if (areDrawsPaused) logger.warn(`${DRAWS_PAUSED} The steps are in ${RESTORE_STEPS}`);
      else logger.info("The pause has ended, and draws have resumed.");
      wasPaused = areDrawsPaused;
    }
    await wait(LOG_CHECK_MS, undefined, { ref: false, signal }).catch(() => undefined);
  }
}
