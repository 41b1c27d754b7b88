import type { LinearizableRead, LocalRead } from "../../../bench/history/history.js";
import { OperatingFailure } from "../../../src/lib/errors.js";
import { isAbsent, readStatus } from "../../../src/sequence/public/queries.js";
import { NOWHERE } from "../operations/operation-kind.js";
import type { OperationStep } from "./plan/plan.js";
import type { World, WorldNode } from "./world.js";

interface Seen {
  readonly period: string;
  readonly epoch: number;
  readonly current: number;
}

/** The status of an unused series. All series that are read start at 1 with a step of 1. */
const NOTHING: Seen = { period: "", epoch: 0, current: 0 };

function microtasksDone(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** The clients' status queries. Linearizable ones first wait for the replica's read index; local ones run at once. */
export class StatusReads {
  readonly #world: World;
  readonly #note: (prefix: string, period: string, read: LinearizableRead | LocalRead) => void;
  readonly #answered: (id: number) => void;
  /** The pending linearizable reads: maps each read's id to its node. */
  readonly #open = new Map<string, number>();

  constructor(
    world: World,
    callbacks: {
      readonly note: (prefix: string, period: string, read: LinearizableRead | LocalRead) => void;
      /** Called once with the step's id when a linearizable read has been allowed to run. */
      readonly answered: (id: number) => void;
    },
  ) {
    this.#world = world;
    this.#note = callbacks.note;
    this.#answered = callbacks.answered;
  }

  perform(step: OperationStep): void {
    const node = this.#world.nodeAt(step.node);
    if (node.status !== "running") return;
    const invoked = this.#world.queue.nowMs;
    const id = `o${step.id}`;
    this.#world.trace?.note(`c${step.client}`, `${id} ${step.kind} ${step.prefix} at ${node.name}`);
    this.#world.queue.schedule(this.#world.clientRandom.between(0.05, 0.5), "input", node.time, () => {
      if (step.kind === "localStatus") {
        this.#look(node, step, invoked);
        return;
      }
      this.#open.set(id, node.id);
      node.replica?.read(step.deadlineMs, {
        ready: () => {
          if (!this.#open.delete(id)) this.#world.report("answers", `read ${id} got two responses`);
          this.#answered(step.id);
          this.#look(node, step, invoked);
        },
        fail: () => {
          this.#open.delete(id);
        },
      });
    });
  }

  nodeCrashed(node: number): void {
    for (const [id, at] of this.#open) if (at === node) this.#open.delete(id);
  }

  /** Runs the status query on the node's current state, and checks and records the result. */
  #look(node: WorldNode, step: OperationStep, invoked: number): void {
    const { replica, queries } = node;
    if (replica === undefined || queries === undefined) return;
    const session = `${step.client} ${node.name} life ${node.time.life}`;
    let appliedIndex = 0;
    let isFaulty = false;
    const answer = replica
      .reading(() => {
        appliedIndex = replica.appliedIndex;
        isFaulty = node.integrity === "faulty";
        const now = Math.max(node.time.wall(), replica.appliedTime);
        return queries.run(readStatus, { prefix: step.prefix, scope: NOWHERE }, now);
      })
      .then(
        (status) => {
          if (isFaulty) {
            if (node.integrity === "faulty") this.#world.divergence.answered(node, appliedIndex);
            return;
          }
          const seen = isAbsent(status)
            ? NOTHING
            : { period: status.period, epoch: status.epoch, current: status.currentCounter };
          this.#checkAgainstEffects(step, appliedIndex, seen);
          const times = { id: `o${step.id}`, invoked, returned: this.#world.queue.nowMs };
          const { period, epoch, current } = seen;
          this.#world.trace?.note(
            `c${step.client}`,
            `${times.id} ended: ${period} ${epoch}:${current} as of entry ${appliedIndex}`,
          );
          const { prefix } = step;
          if (step.kind === "status") this.#note(prefix, period, { kind: "read", ...times, epoch, current });
          else this.#note(prefix, period, { kind: "localRead", ...times, session, appliedIndex, epoch, current });
        },
        (error: unknown) => {
          if (!(error instanceof OperatingFailure)) node.thrown(error);
        },
      );
    // A node whose state is in doubt holds the read back for later simulation steps, so don't wait for it here.
    if (!replica.isDistrusted) this.#world.awaited(Promise.race([answer, microtasksDone()]));
  }

  /** Checks that the status reflects exactly the commands up to the node's applied index. */
  #checkAgainstEffects(step: OperationStep, appliedIndex: number, seen: Seen): void {
    const expected = this.#world.effects.series.at(step.prefix, seen.period, appliedIndex) ?? NOTHING;
    if (expected.epoch === seen.epoch && expected.current === seen.current) return;
    const text =
      `o${step.id} shows ${step.prefix} ${seen.period} at ${seen.epoch}:${seen.current} as of ` +
      `entry ${appliedIndex}; expected ${expected.epoch}:${expected.current}`;
    this.#world.report("state as of its index", text);
  }
}
