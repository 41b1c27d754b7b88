import { invariant } from "../../../lib/assert.js";
import { Batcher } from "../../../lib/batcher.js";
import type { CommandResult } from "../../../sequence/public/requests.js";
import type { Backend, DrawBackend, ProposeOptions } from "../../api/backend.js";
import type { FinishedRequest } from "../../api/observability/request-metrics.js";
import { Problem } from "../../api/schema/problem.js";
import type { SealedCredentials } from "./credentials.js";
import type { DrawResponse, ForwardedDraw, ToNode } from "./messages.js";

interface Waiting {
  readonly resolve: (result: CommandResult) => void;
  readonly reject: (problem: Problem) => void;
}

/** A worker's backend. It forwards draws to the node in batches, and resolves them from the node's responses. */
export class DrawForwarder implements DrawBackend {
  /** Whether the node was the leader at its latest response. */
  isLeader = false;
  readonly #waiting = new Map<number, Waiting>();
  readonly #batcher: Batcher<ForwardedDraw | FinishedRequest>;
  readonly #credentials: Pick<SealedCredentials, "open">;
  #lastId = 0;

  constructor(credentials: Pick<SealedCredentials, "open">, send: (message: ToNode) => void) {
    this.#credentials = credentials;
    this.#batcher = new Batcher((items) => {
      const draws: ForwardedDraw[] = [];
      const answered: FinishedRequest[] = [];
      for (const item of items) {
        if ("command" in item) draws.push(item);
        else answered.push(item);
      }
      send({ kind: "calls", draws, answered });
    });
  }

  propose(command: Parameters<Backend["propose"]>[0], options?: ProposeOptions): Promise<CommandResult> {
    invariant(command.kind === "draw", "a worker may forward only draws to the main process");
    this.#lastId += 1;
    const id = this.#lastId;
    // In a worker, the principal is the caller's encrypted key or token (credentials.ts). The node checks it.
    const credentials = this.#credentials.open(command.provenance.principal);
    this.#batcher.push({ id, command, credentials, deadlineMs: options?.deadlineMs, graceMs: options?.graceMs });
    return new Promise((resolve, reject) => this.#waiting.set(id, { resolve, reject }));
  }

  /** Reports a finished request, for the node's metrics. */
  answered(call: FinishedRequest): void {
    this.#batcher.push(call);
  }

  /** Resolves or rejects the waiting draws with a batch of responses from the node. */
  take(answers: readonly DrawResponse[]): void {
    for (const response of answers) {
      const waiting = this.#waiting.get(response.id);
      this.#waiting.delete(response.id);
      if ("result" in response) {
        this.isLeader = response.atLeader;
        waiting?.resolve(response.result);
      } else waiting?.reject(new Problem(response.problem.code, response.problem.message, response.problem));
    }
  }
}
