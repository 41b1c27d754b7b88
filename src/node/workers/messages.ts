import type { AnsweredCall } from "../../api/observability/request-metrics.js";
import type { FieldError, ProblemCode } from "../../api/schema/problem.js";
import type { Draw } from "../../sequence/command.js";
import type { CommandResult } from "../../sequence/result.js";

import type { Credentials } from "./credentials.js";

/** What a node and its front processes tell each other. Both are of one version: they begin and end together. */

/** The variable by which a process knows that it is a front process: others may be workers of a cluster of Node's, too. */
export const WORKER_MARKER = "FOLIO_FRONT";

export interface CarriedDraw {
  /** Of this draw among those of its process. */
  readonly id: number;
  /** The node puts its caller's name into it. */
  readonly command: Draw;
  readonly credentials: Credentials;
  /** From now on; undefined: the node's own. */
  readonly deadlineMs: number | undefined;
}

export interface CarriedProblem {
  readonly code: ProblemCode;
  readonly message: string;
  readonly errors: readonly FieldError[];
  /** The caller that got the answer, as far as the node knows. */
  readonly principal: string;
  readonly retryAfterMs: number | undefined;
}

export type CarriedAnswer =
  | { readonly id: number; readonly result: CommandResult; readonly atLeader: boolean }
  | { readonly id: number; readonly problem: CarriedProblem };

/** Where the node itself answers what is not a draw: paths of sockets. */
export interface InnerPorts {
  readonly rest: string;
  readonly grpc: string;
}

export type ToNode =
  /** The front process is ready for messages. */
  | { readonly kind: "starts" }
  /** Callers may connect. */
  | { readonly kind: "listens" }
  /** It cannot listen, and ends. */
  | { readonly kind: "fails"; readonly sentence: string }
  /** Callers go elsewhere from now on. */
  | { readonly kind: "sentAway" }
  /** For the node's log: two processes would write into each other's lines. */
  | { readonly kind: "line"; readonly line: string }
  | { readonly kind: "calls"; readonly draws: readonly CarriedDraw[]; readonly answered: readonly AnsweredCall[] };

export type ToWorker =
  | { readonly kind: "begin"; readonly nodeId: number; readonly inner: InnerPorts }
  | { readonly kind: "answers"; readonly answers: readonly CarriedAnswer[] }
  /** Callers are to go elsewhere. */
  | { readonly kind: "sendAway" }
  /** Calls under way are answered, and the process ends. */
  | { readonly kind: "close" };
