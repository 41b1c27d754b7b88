import type { Backend, DrawBackend, ProposeOptions } from "../../api/backend.js";
import type { AnsweredCall } from "../../api/observability/request-metrics.js";
import { Problem } from "../../api/schema/problem.js";
import { invariant } from "../../lib/assert.js";
import { Batcher } from "../../lib/batcher.js";
import type { CommandResult } from "../../sequence/result.js";
import type { CarriedCredentials } from "./credentials.js";
import type { CarriedAnswer, CarriedDraw, ToNode } from "./messages.js";

interface Waiting {
  readonly resolve: (result: CommandResult) => void;
  readonly reject: (problem: Problem) => void;
}

/** A worker's backend. It forwards draws to the node in batches, and resolves them from the node's responses. */
export class DrawForwarder implements DrawBackend {
  /** Whether the node was the leader at its latest response. */
  isLeader = false;
  readonly #waiting = new Map<number, Waiting>();
  readonly #batcher: Batcher<CarriedDraw | AnsweredCall>;
  readonly #credentials: Pick<CarriedCredentials, "open">;
  #lastId = 0;

  constructor(credentials: Pick<CarriedCredentials, "open">, send: (message: ToNode) => void) {
    this.#credentials = credentials;
    this.#batcher = new Batcher((items) => {
      const draws: CarriedDraw[] = [];
      const answered: AnsweredCall[] = [];
      for (const item of items) {
        if ("command" in item) draws.push(item);
        else answered.push(item);
      }
      send({ kind: "calls", draws, answered });
    });
  }

  propose(command: Parameters<Backend["propose"]>[0], options?: ProposeOptions): Promise<CommandResult> {
    invariant(command.kind === "draw", "only draws are forwarded to the node");
    this.#lastId += 1;
    const id = this.#lastId;
    const credentials = this.#credentials.open(command.provenance.principal);
    this.#batcher.push({ id, command, credentials, deadlineMs: options?.deadlineMs });
    return new Promise((resolve, reject) => this.#waiting.set(id, { resolve, reject }));
  }

  /** Reports a finished request, for the node's metrics. */
  answered(call: AnsweredCall): void {
    this.#batcher.push(call);
  }

  take(answers: readonly CarriedAnswer[]): void {
    for (const answer of answers) {
      const waiting = this.#waiting.get(answer.id);
      this.#waiting.delete(answer.id);
      if ("result" in answer) {
        this.isLeader = answer.atLeader;
        waiting?.resolve(answer.result);
      } else waiting?.reject(new Problem(answer.problem.code, answer.problem.message, answer.problem));
    }
  }
}
