import { BinaryWriter } from "@bufbuild/protobuf/wire";
import type { Replica } from "../../../src/raft/replica/replica.js";
import type { TransactionResults } from "../../../src/raft/state-machine/transaction.js";
import type { Provenance } from "../../../src/sequence/command.js";
import { encodeCommand } from "../../../src/sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID } from "../../../src/sequence/machine/sequence-machine.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import { INVENTORY_MACHINE_ID } from "../../../src/shop/domain/inventory/machine/inventory-machine.js";
import { commandKindOf } from "../operations/catalogue.js";
import { JOINT, PRODUCT_ID, productCreation, stockChange } from "../operations/joint.js";
import { HOT } from "../operations/prefixes.js";
import { Histories } from "./histories.js";
import { isSuccess, type Outcome, outcomeOf } from "./outcome.js";
import type { OperationStep } from "./plan/plan.js";
import { isSetup, Setup } from "./setup.js";
import { StatusReads } from "./status-reads.js";
import type { World } from "./world.js";

/** One attempt at a client's call. */
interface Attempt {
  readonly id: string;
  readonly step: OperationStep;
  readonly number: number;
  readonly node: number;
  readonly invoked: number;
  /** The replica has reported an outcome, which it may do only once. */
  isEnded: boolean;
  /** The client has its answer, or has given up. */
  isClosed: boolean;
}

const REFUSED: CommandResult = { kind: "refused", code: "CONFLICT", field: "", detail: "" };
const PATIENCE_MS = 2500;
/** Ids for the extra calls that faults make, which aren't in the plan. */
const FIRST_EXTRA_ID = 500_000;
const EXTRA_CLIENT = 50;

/** The simulated clients. They call any node, sometimes give up, and retry where that is safe. */
export class Clients {
  readonly #world: World;
  readonly #open = new Map<string, Attempt>();
  /** The ids of attempts that failed with NOT_EXECUTED. They must never be applied. */
  readonly #refused = new Set<string>();
  readonly histories: Histories;
  readonly #setup: Setup;
  readonly #reads: StatusReads;
  /** The ids of the calls that succeeded. */
  readonly #answered = new Set<number>();
  readonly #writer = new BinaryWriter();
  #nextExtraId = FIRST_EXTRA_ID;
  #hasNewAnswer = false;
  #repeats = true;
  #targets: readonly number[] = [];

  constructor(world: World) {
    this.#world = world;
    this.histories = new Histories(world.plan);
    this.#reads = new StatusReads(world, {
      note: (prefix, period, read) => this.histories.read(prefix, period, read),
      answered: (id) => this.#answered.add(id),
    });
    this.#setup = new Setup({
      plan: world.plan,
      perform: (step) => this.#attempt(step, 1, step.node),
      begins: (prefix, base) => this.histories.begins(prefix, base),
    });
  }

  /** Stops all retries. */
  stopRepeating(): void {
    this.#repeats = false;
  }

  /** Sends retries to these nodes, in ascending order; to any node if the list is empty. */
  callAgainAt(targets: readonly number[]): void {
    this.#targets = targets;
  }

  /** Whether the call succeeded and its client got the response. */
  isAnswered(id: number): boolean {
    return this.#answered.has(id);
  }

  /** Whether the client is waiting for the response to a command. */
  isWaiting(client: number): boolean {
    return [...this.#open.values()].some(({ step }) => step.client === client);
  }

  /** Whether the sequence is ready for draws. If not, a client starts setting it up. */
  prepares(step: Pick<OperationStep, "prefix" | "node" | "client" | "atMs">): boolean {
    const isReady = this.#setup.isReady(step.prefix);
    if (!isReady) this.#setup.begin(step);
    return isReady;
  }

  /** Whether any call has succeeded since this method was last called. */
  hasNewAnswer(): boolean {
    const hasNewAnswer = this.#hasNewAnswer;
    this.#hasNewAnswer = false;
    return hasNewAnswer;
  }

  perform(step: OperationStep): void {
    if (!this.prepares(step)) return;
    if (step.kind === "status" || step.kind === "localStatus") this.#reads.perform(step);
    else this.#attempt(step, 1, step.node);
  }

  setClockBack(): void {
    const { queue, clientRandom, nodes } = this.#world;
    this.perform({
      id: this.#nextExtraId++,
      atMs: queue.nowMs,
      client: EXTRA_CLIENT,
      node: clientRandom.integer(1, nodes.length),
      kind: "setClockBack",
      prefix: "",
      key: "",
      deadlineMs: 1500,
      attemptsMax: 4,
      settings: {},
    });
  }

  /** Makes an extra draw at this node, or at another member if this node isn't one. */
  drawAt(node: number): void {
    this.perform({
      id: this.#nextExtraId++,
      atMs: this.#world.queue.nowMs,
      client: EXTRA_CLIENT,
      node,
      kind: "draw",
      prefix: HOT,
      key: "",
      deadlineMs: 1500,
      attemptsMax: 1,
      settings: { count: 1, contiguous: true, documentRef: "", documentDate: "" },
    });
  }

  #attempt(step: OperationStep, number: number, nodeNumber: number): void {
    const { queue, trace, clientRandom } = this.#world;
    const id = `o${step.id}.${number}`;
    const node = this.#world.nodeAt(nodeNumber);
    const attempt: Attempt = { id, step, number, node: node.id, invoked: queue.nowMs, isEnded: false, isClosed: false };
    trace?.note(
      `c${step.client}`,
      `${id} ${step.kind} ${step.prefix}${step.key && ` key ${step.key}`} at ${node.name}`,
    );
    if (node.status !== "running") {
      this.#close(attempt, { kind: "notExecuted" }, undefined);
      return;
    }
    this.#open.set(id, attempt);
    queue.schedule(clientRandom.between(0.05, 0.5), "input", node.time, () => this.#arrive(attempt));
    this.#world.later(step.deadlineMs + PATIENCE_MS, () => this.#close(attempt, { kind: "unknown" }, undefined));
  }

  /** The request has reached the node, which now proposes its command. */
  #arrive(attempt: Attempt): void {
    const { step, id } = attempt;
    const kind = commandKindOf(step.kind);
    const replica = this.#world.node(attempt.node).replica;
    if (kind === undefined || replica === undefined) return;
    const provenance: Provenance = {
      principal: "anonymous",
      clientId: `c${step.client}`,
      generatedBy: "",
      correlationId: id,
      requestId: "",
    };
    const command = kind.command(step, provenance, this.#world.effects.lives);
    const isJoint = step.kind === JOINT.name;
    if (command === undefined) {
      this.#end(attempt);
      this.#answer(attempt, "NOT_EXECUTED");
      return;
    }
    const product = isJoint ? this.#world.node(attempt.node).stock?.tables.product(PRODUCT_ID) : undefined;
    if (isJoint && product === undefined) {
      this.#createProduct(attempt, replica);
      return;
    }
    const payload = encodeCommand(command, this.#writer);
    const joined =
      product === undefined ? [] : [{ machine: INVENTORY_MACHINE_ID, payload: stockChange(step, product) }];
    replica.propose({ machine: SEQUENCE_MACHINE_ID, payload, joined }, step.deadlineMs, {
      // Every other call has a grace period, as gRPC calls with short deadlines do.
      graceMs: step.id % 2 === 0 ? PATIENCE_MS / 2 : 0,
      resolve: (returned) => {
        this.#end(attempt);
        const node = this.#world.node(attempt.node);
        if (node.integrity === "faulty") {
          // A faulty node may respond wrongly for up to a second, so record the outcome as unknown.
          this.#world.divergence.answered(node, replica.appliedIndex);
          this.#answer(attempt, "OUTCOME_UNKNOWN");
          return;
        }
        const result = isJoint ? (returned as TransactionResults).get(SEQUENCE_MACHINE_ID) : returned;
        // The draw has no result if the stock change was a retry or was rejected. checkers/models/transaction.ts checks
        // those cases.
        if (result !== undefined) this.#world.effects.answered(id, result);
        this.#answer(attempt, (result as CommandResult | undefined) ?? REFUSED);
      },
      fail: (code) => {
        this.#end(attempt);
        if (code === "NOT_EXECUTED") this.#refused.add(id);
        this.#answer(attempt, code);
      },
    });
  }

  /** Creates the missing product instead of running the call, and reports NOT_EXECUTED so that the client retries. */
  #createProduct(attempt: Attempt, replica: Replica): void {
    const ended = () => {
      this.#end(attempt);
      this.#answer(attempt, "NOT_EXECUTED");
    };
    const command = { machine: INVENTORY_MACHINE_ID, payload: productCreation() };
    replica.propose(command, attempt.step.deadlineMs, { resolve: ended, fail: ended });
  }

  #end(attempt: Attempt): void {
    if (attempt.isEnded) this.#world.report("answers", `${attempt.id} got two responses`);
    attempt.isEnded = true;
  }

  /** Delivers the response to the client after a short delay. During the chaos phase, 2 % of responses are lost. */
  #answer(attempt: Attempt, answer: CommandResult | string): void {
    const { clientRandom } = this.#world;
    const outcome = outcomeOf(attempt.step, answer);
    if (this.#world.isChaos && clientRandom.chance(0.02)) return;
    this.#world.later(clientRandom.between(0.05, 0.5), () => this.#close(attempt, outcome, answer));
  }

  #close(attempt: Attempt, outcome: Outcome, answer: CommandResult | string | undefined): void {
    if (attempt.isClosed) return;
    attempt.isClosed = true;
    const { id, step, invoked, number } = attempt;
    const { queue, trace } = this.#world;
    this.#open.delete(id);
    if (trace !== undefined) {
      const text = typeof answer === "object" ? JSON.stringify(outcome) : (answer ?? outcome.kind);
      trace.note(`c${step.client}`, `${id} ended: ${text}`);
    }
    const isKnown = isSuccess(outcome);
    if (isKnown) {
      this.#answered.add(step.id);
      this.#hasNewAnswer = true;
    }
    const isSure = isKnown || outcome.kind === "refused";
    if (isSure || number >= step.attemptsMax) this.#setup.ended(step, outcome);
    else this.#repeatLater(attempt);
    if (isSetup(step)) return;
    const returned = isKnown ? queue.nowMs : Number.POSITIVE_INFINITY;
    this.histories.command(step, id, outcome, { invoked, returned });
  }

  #repeatLater({ step, node, number }: Attempt): void {
    const { clientRandom, nodes } = this.#world;
    const next = this.#targets.find((id) => id > node) ?? this.#targets[0] ?? (node % nodes.length) + 1;
    this.#world.later(clientRandom.between(20, 400), () => {
      if (this.#repeats) this.#attempt(step, number + 1, next);
    });
  }

  /** Marks the calls to a crashed node as having an unknown outcome. */
  nodeCrashed(node: number): void {
    this.#reads.nodeCrashed(node);
    for (const attempt of this.#open.values()) {
      if (attempt.node !== node || attempt.isClosed) continue;
      this.#world.later(this.#world.clientRandom.between(0.05, 5), () =>
        this.#close(attempt, { kind: "unknown" }, undefined),
      );
    }
  }

  /**
   * Final check: every call to a running node has completed, and no call that failed with NOT_EXECUTED was applied.
   * Clients give up on the calls that are still open.
   */
  checkEnded(isAlive: (node: number) => boolean): void {
    const { effects, report } = this.#world;
    for (const id of this.#refused) {
      const effect = effects.of(id);
      if (effect !== undefined)
        report("certain refusal", `${id} failed with NOT_EXECUTED, but was applied in entry ${effect.index}`);
    }
    for (const attempt of this.#open.values()) {
      this.#close(attempt, { kind: "unknown" }, undefined);
      if (!attempt.isEnded && isAlive(attempt.node))
        report("every call ends", `${attempt.id} at n${attempt.node} never completed`);
    }
  }
}
