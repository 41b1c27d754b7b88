import type { Backend, DrawBackend } from "./port.js";
import type { RestApp } from "./rest/edge.js";
import type { DrawAnswers } from "./wire/answers.js";
import type { RpcName, RpcNamed } from "./wire/rpc.js";

/** What the edges need to carry out commands; one for each edge. */
export interface CommandPort {
  readonly backend: Backend;
  readonly answers: DrawAnswers;
}

/** Draws are proposed and nothing else. */
export interface DrawPort {
  readonly backend: DrawBackend;
  readonly answers: DrawAnswers;
}

/** How callers give a command, and what they are answered: a file in commands/ for each kind that the domain has. */
export interface EdgeCommand<Name extends RpcName = RpcName> {
  /** Adds its routes below /api/v1; /openapi.json is made of their schemas. */
  routes(app: RestApp, port: CommandPort): void;
  /** Its RPCs of sequentialid.SequentialIDService. */
  rpcs(port: CommandPort): { readonly [One in Name]: RpcNamed<One> };
}
