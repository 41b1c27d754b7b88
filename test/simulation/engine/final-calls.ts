import { LIFE, RESERVE_AND_CONFIRM } from "../operations/life.js";
import { COLD, FORCED, HOT, JUMPING, LIVING, PERIODIC, STEPPED } from "../operations/prefixes.js";
import type { OperationStep } from "./plan/plan.js";
import type { SimulatedNode } from "./simulated-node.js";
import type { Simulation } from "./simulation.js";

const FINAL_ID = 1_000_000;
const FINAL_CLIENT = 99;
/** After recovery, a draw from each of these sequences must succeed. */
const DRAWING = [HOT, FORCED, ...JUMPING, ...COLD, ...PERIODIC, ...STEPPED] as const;

/** The calls that check the cluster after the chaos phase. Their ids don't collide with the plan's. */
export class FinalCalls {
  readonly #simulation: Simulation;
  #nextId = FINAL_ID;
  readonly #draws: OperationStep[] = [];
  readonly #reads = new Map<number, SimulatedNode>();
  #missing = new Set<string>();

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
  }

  /**
   * Draws with a document id, so that retries are safe. An idempotency key could be rejected if the key table is full.
   */
  draw(prefix: string, node: SimulatedNode): void {
    const settings = { count: 1, contiguous: true, documentRef: `final-${this.#nextId}`, documentDate: "" };
    const step = this.#step("draw", { prefix, node, attemptsMax: 200, settings });
    if (!this.#simulation.clients.prepares(step)) return;
    this.#draws.push(step);
    this.#simulation.clients.perform(step);
  }

  /** Draws from every series as soon as possible. */
  drawFromAll(): void {
    this.#missing = new Set(DRAWING);
    this.drawMissing();
  }

  /** Draws from the sequences that haven't had their final draw, because they had to be configured first. */
  drawMissing(): void {
    for (const prefix of this.#missing) {
      const before = this.#draws.length;
      this.draw(prefix, this.#simulation.faultRandom.pick(this.#simulation.serving()));
      if (this.#draws.length > before) this.#missing.delete(prefix);
    }
  }

  /** How many of the draws have succeeded. */
  get answeredCount(): number {
    return this.#draws.filter(({ id }) => this.#simulation.clients.isAnswered(id)).length;
  }

  /** How many draws were made, or are still to be made. */
  get count(): number {
    return this.#draws.length + this.#missing.size;
  }

  /**
   * Confirms a new reservation in each of the model's sequences. The plan's random steps seldom do: the reservation that
   * they pick has usually expired or been settled.
   */
  async confirmReservations(): Promise<void> {
    const simulation = this.#simulation;
    for (const prefix of LIVING) {
      for (const step of RESERVE_AND_CONFIRM) {
        if (simulation.violation !== undefined) return;
        const node = simulation.faultRandom.pick(simulation.serving());
        const call = this.#step(LIFE.name, { prefix, node, attemptsMax: 1, settings: { step } });
        simulation.clients.perform(call);
        await simulation.runUntil(call.atMs + call.deadlineMs, () => !simulation.clients.isWaiting(FINAL_CLIENT));
      }
    }
  }

  /**
   * Reads each series' status, going round the members. There are more series than members, so every member is asked.
   */
  readAll(): void {
    const members = this.#simulation.serving();
    const first = this.#simulation.faultRandom.integer(0, members.length - 1);
    for (const [place, prefix] of DRAWING.entries()) {
      const node = members[(first + place) % members.length] as SimulatedNode;
      const step = this.#step("status", { prefix, node, attemptsMax: 1, settings: {} });
      this.#reads.set(step.id, node);
      this.#simulation.clients.perform(step);
    }
  }

  /** Checks that every node that still serves has answered its read. */
  checkReads(): void {
    const members = this.#simulation.serving();
    for (const [id, node] of this.#reads) {
      if (this.#simulation.clients.isAnswered(id) || !members.includes(node)) continue;
      this.#simulation.report(
        "liveness",
        `${node.name} did not respond to the linearizable read o${id} after the cluster healed`,
      );
      return;
    }
  }

  #step(
    kind: OperationStep["kind"],
    call: { readonly prefix: string; readonly node: SimulatedNode } & Pick<OperationStep, "attemptsMax" | "settings">,
  ): OperationStep {
    const { node, ...rest } = call;
    const atMs = this.#simulation.queue.nowMs;
    return { ...rest, id: this.#nextId++, atMs, client: FINAL_CLIENT, node: node.id, kind, key: "", deadlineMs: 5000 };
  }
}
