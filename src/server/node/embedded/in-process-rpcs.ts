import type { FolioErrorCode } from "../../../client/error.js";
import { DrawsPaused } from "../../../lib/errors.js";
import { isRole, mayActAs, type Role } from "../../api/auth/roles.js";
import type { Backend, CheckpointSigner } from "../../api/backend.js";
import { closeOnAbort } from "../../api/endpoint/close-on-abort.js";
import type { Rpc, StreamingRpc } from "../../api/endpoint/rpc.js";
import { EventFeed } from "../../api/events/feed.js";
import { sequenceRpcs } from "../../api/grpc-service.js";
import { Problem, toProblem } from "../../api/schema/problem.js";

/** The principal that the audit trail records for calls from the host program. */
export const PROGRAM = "program";

/** Why a call failed, as plain data: it may have to cross from one thread to another. */
export interface Failure {
  readonly code: FolioErrorCode;
  readonly message: string;
  readonly field: string;
  readonly retryAfterMs: number | undefined;
  /** Draws are paused after a restore. */
  readonly isPaused: boolean;
}

/** The options of one attempt. */
export interface Attempt {
  readonly requestId: string;
  readonly timeoutMs: number;
  /** Undefined unless the program has asked for one with `withRole`. */
  readonly role: Role | undefined;
}

export interface InProcessRpcsOptions {
  readonly backend: Backend;
  readonly signer: CheckpointSigner;
  readonly version: string;
}

/** Unary and streaming handlers, by their names in the generated code. */
type Rpcs = Readonly<Record<string, Partial<Rpc<unknown, unknown> & StreamingRpc<unknown, unknown>>>>;

/** Runs the gRPC handlers for the host program: the same checks and responses, without a port. */
export class InProcessRpcs {
  readonly #rpcs: Rpcs;
  readonly #feed: EventFeed;
  readonly #closing = new AbortController();

  constructor({ backend, signer, version }: InProcessRpcsOptions) {
    this.#feed = new EventFeed(backend);
    const { signal: closing } = this.#closing;
    // A gRPC server signals `leaving` when it starts to drain, and `closing` at the end. Here both happen at once.
    const sources = { backend, feed: this.#feed, signer, version, leaving: closing, closing };
    this.#rpcs = { ...sequenceRpcs(sources) } as unknown as Rpcs;
  }

  /** Rejects with a Failure. */
  async run(rpc: string, request: unknown, { requestId, timeoutMs, role: chosen }: Attempt): Promise<unknown> {
    // `access` is either the role that the RPC requires, or a word such as "open" that requires none.
    const needed = this.#rpcs[rpc]?.access ?? "open";
    // An administrator's draws ignore a soft close, so a program has to ask for that.
    const role = chosen ?? (needed === "drawer" ? "drawer" : "administrator");
    const caller = { principal: PROGRAM, requestId, isAdministrator: role === "administrator" };
    try {
      if (isRole(needed) && !mayActAs(role, needed))
        throw new Problem("FORBIDDEN", `this call requires the role ${needed}, not ${role}`);
      const context = { caller, proposeOptions: { deadlineMs: Math.max(1, Math.floor(timeoutMs)) } };
      return await this.#rpcs[rpc]?.run?.(request, context);
    } catch (error) {
      throw toFailure(error);
    }
  }

  /** Throws a Failure. Aborting the signal frees the stream, even if it isn't read again. */
  stream(rpc: string, request: unknown, signal: AbortSignal): AsyncGenerator<unknown, void, undefined> {
    return closeOnAbort(this.#responses(rpc, request, signal), signal);
  }

  async *#responses(rpc: string, request: unknown, signal: AbortSignal): AsyncGenerator<unknown, void, undefined> {
    try {
      yield* this.#rpcs[rpc]?.stream?.(request, signal) ?? [];
    } catch (error) {
      throw toFailure(error);
    }
  }

  stop(): void {
    this.#feed.stop();
    this.#closing.abort();
  }
}

export function toFailure(error: unknown): Failure {
  const { code, message, errors, retryAfterSeconds, cause } = toProblem(error);
  const retryAfterMs = retryAfterSeconds === undefined ? undefined : retryAfterSeconds * 1000;
  return { code, message, field: errors[0]?.field ?? "", retryAfterMs, isPaused: cause instanceof DrawsPaused };
}
