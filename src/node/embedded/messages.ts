import type { Attempt, Failure } from "./in-process-rpcs.js";

/** What a program and the thread of its node tell each other. `id` tells calls apart. */

export type ToNode =
  | {
      readonly kind: "run";
      readonly id: number;
      readonly rpc: string;
      readonly request: unknown;
      readonly attempt: Attempt;
    }
  | { readonly kind: "open"; readonly id: number; readonly rpc: string; readonly request: unknown }
  /** Of a stream: the next response; none is read ahead. */
  | { readonly kind: "more"; readonly id: number }
  /** The caller has stopped reading a stream. */
  | { readonly kind: "leave"; readonly id: number }
  | { readonly kind: "stop" };

export type FromNode =
  | { readonly kind: "started" }
  | { readonly kind: "answered"; readonly id: number; readonly response: unknown }
  /** Of a stream: there is no more. */
  | { readonly kind: "ended"; readonly id: number }
  | { readonly kind: "failed"; readonly id: number; readonly failure: Failure }
  | { readonly kind: "log"; readonly line: string }
  /** It could not start, or can no longer be trusted. */
  | { readonly kind: "broken"; readonly message: string; readonly field: string };

export interface NodeStart {
  /** By the names of docs/configuration.md. */
  readonly settings: Readonly<Record<string, string>>;
  readonly hasLog: boolean;
}
