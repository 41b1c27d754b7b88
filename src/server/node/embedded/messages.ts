import type { Attempt, Failure } from "./in-process-rpcs.js";

/** The messages between a program and its node's thread. `id` identifies the call. */

export type ToNode =
  | {
      readonly kind: "run";
      readonly id: number;
      readonly rpc: string;
      readonly request: unknown;
      readonly attempt: Attempt;
    }
  | { readonly kind: "open"; readonly id: number; readonly rpc: string; readonly request: unknown }
  /** Requests a stream's next response. Nothing is read ahead. */
  | { readonly kind: "more"; readonly id: number }
  /** The caller has stopped reading a stream. */
  | { readonly kind: "leave"; readonly id: number }
  | { readonly kind: "backup"; readonly id: number; readonly path: string }
  | { readonly kind: "stop" };

export type FromNode =
  | { readonly kind: "started"; readonly hasPorts: boolean }
  | { readonly kind: "answered"; readonly id: number; readonly response: unknown }
  /** The stream has ended. */
  | { readonly kind: "ended"; readonly id: number }
  | { readonly kind: "failed"; readonly id: number; readonly failure: Failure }
  | { readonly kind: "log"; readonly line: string }
  /** The node could not start, or had a fatal error. */
  | { readonly kind: "broken"; readonly message: string; readonly field: string };

/** What the node's thread gets when it starts. `hasLog` says whether the program wants its log lines. */
export interface NodeStart {
  /** Keyed by the names in docs/configuration.md. */
  readonly settings: Readonly<Record<string, string>>;
  readonly hasLog: boolean;
}
