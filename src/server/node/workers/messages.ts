import type { CommandResult, Draw } from "../../../sequence/public/requests.js";
import type { ProposeOptions } from "../../api/backend.js";
import type { FinishedRequest } from "../../api/observability/request-metrics.js";
import type { FieldError, ProblemCode } from "../../api/schema/problem.js";

import type { Credentials } from "./credentials.js";

/** The messages between a node and its workers. Both run the same version, because they start and stop together. */

export interface ForwardedDraw extends Pick<ProposeOptions, "deadlineMs" | "graceMs"> {
  /** Unique within the worker. */
  readonly id: number;
  /** The node fills in the caller's name. */
  readonly command: Draw;
  readonly credentials: Credentials;
}

export interface SerializedProblem {
  readonly code: ProblemCode;
  readonly message: string;
  readonly errors: readonly FieldError[];
  /** The caller, as far as the node knows it. */
  readonly principal: string;
  readonly retryAfterMs: number | undefined;
}

export type DrawResponse =
  | { readonly id: number; readonly result: CommandResult; readonly atLeader: boolean }
  | { readonly id: number; readonly problem: SerializedProblem };

/** The Unix sockets on which the node serves everything except draws. */
export interface InnerPorts {
  readonly rest: string;
  readonly grpc: string;
}

export type ToNode =
  /** The worker is ready for messages. */
  | { readonly kind: "starts" }
  | { readonly kind: "listens" }
  /** The worker can't listen, and exits. */
  | { readonly kind: "fails"; readonly sentence: string }
  /** The worker has told its clients to move to other nodes. */
  | { readonly kind: "clientsDisconnected" }
  /** A line for the node's log. Two processes writing to it directly would interleave. */
  | { readonly kind: "line"; readonly line: string }
  | { readonly kind: "calls"; readonly draws: readonly ForwardedDraw[]; readonly answered: readonly FinishedRequest[] };

export type ToWorker =
  | { readonly kind: "begin"; readonly nodeId: number; readonly inner: InnerPorts }
  | { readonly kind: "answers"; readonly answers: readonly DrawResponse[] }
  /** Tell clients to move to other nodes. */
  | { readonly kind: "disconnectClients" }
  /** Finish the requests in flight, and exit. */
  | { readonly kind: "close" };
