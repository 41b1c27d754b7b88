import type { Command, Provenance } from "../../../src/sequence/command.js";
import type { LifeModel } from "../checkers/models/life.js";
import type { OperationStep } from "../engine/plan/plan.js";
import type { Random } from "../engine/random.js";

export const NOWHERE = { site: "", partition: "", documentType: "" } as const;

/** The inputs for planning a random call. */
export interface CallContext {
  readonly prefix: string;
  /** Wall clock at the beginning of the run, ms since the epoch. */
  readonly epochMs: number;
}

/** A kind of call that changes something: how to plan a random one, and the command it proposes. One file each. */
export interface CommandKind {
  readonly name: OperationStep["kind"];
  readonly weight: number;
  prefix(random: Random): string;
  /** Whether the call may carry an idempotency key. */
  readonly isKeyed: boolean;
  plan(random: Random, context: CallContext): OperationStep["settings"];
  /** undefined if there is nothing to send. */
  command(step: OperationStep, provenance: Provenance, lives: LifeModel): Command | undefined;
}

/** A kind of call that only reads. */
export interface ReadKind {
  readonly name: OperationStep["kind"];
  readonly weight: number;
  readonly linearizable: boolean;
}
