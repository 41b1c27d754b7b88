import { OperatingFailure } from "../lib/errors.js";
import { caughtUp, type Replica } from "../raft/host.js";
import type { SequenceMachine } from "../sequence/public/host.js";
import type { Command } from "../sequence/public/requests.js";

export const DRAWS_PAUSED =
  "Draws are paused after a restore or recovery, until an administrator runs folio finish-restore.";

type PausedReplica = Pick<Replica, "isStarting" | "read" | "view">;
type PausedMachine = Pick<SequenceMachine, "isSkipping" | "takesNumbers">;

/**
 * Enforces PAUSE_AFTER_RESTORE: the node proposes no command that takes numbers while the cluster is skipping. Apply
 * knows nothing of this, so every node needs the setting.
 */
export class DrawPause {
  readonly #replica: PausedReplica;
  readonly #machine: PausedMachine;

  constructor(replica: PausedReplica, machine: PausedMachine) {
    this.#replica = replica;
    this.#machine = machine;
  }

  /** Whether draws are paused, according to this node's state. */
  get isPaused(): boolean {
    return this.#machine.isSkipping;
  }

  /**
   * Whether the command may be proposed at once. Otherwise it goes through `proposeUnlessPaused`.
   *
   * Only an offline restore or recovery starts the skipping, before any running node has registered its session. So a
   * node that has a session has seen the start, and draws in a healthy cluster need no round trip to find out.
   */
  letsPass({ kind }: Command): boolean {
    if (!this.#machine.isSkipping && !this.#replica.isStarting) return true;
    return kind !== "draw" && kind !== "reserve" && kind !== "confirm";
  }

  /**
   * Catches up, and then decides. An empty node may be about to learn of a restore, and a follower that is still
   * skipping may be about to learn that the skipping has ended.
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
      // The caller sent no read, so prefer the reason that the node gives for failing a command.
      const { refusal } = this.#replica.view();
      throw refusal === "" ? error : new OperatingFailure("NOT_EXECUTED", refusal, 1000);
    }
    if (this.isPaused && this.#machine.takesNumbers(command)) {
      throw new OperatingFailure("NOT_EXECUTED", DRAWS_PAUSED, 1000);
    }
    return propose(Math.max(1, endsAt - performance.now()));
  }
}
