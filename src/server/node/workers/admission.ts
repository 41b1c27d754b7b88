import type { Logger } from "pino";
import { InvariantViolation } from "../../../lib/assert.js";
import type { Draw } from "../../../sequence/public/requests.js";
import { ANONYMOUS, type Authorisation, type CallerAccess } from "../../api/auth/api-keys.js";
import type { DrawBackend } from "../../api/backend.js";
import { requireAdmitted, requireInScope } from "../../api/grpc/call-context.js";
import { type Caller, provenance } from "../../api/schema/caller.js";
import { keyLimitProblem, type Problem, toProblem } from "../../api/schema/problem.js";
import type { Credentials } from "./credentials.js";
import type { DrawResponse, ForwardedDraw, SerializedProblem } from "./messages.js";

export interface AdmissionOptions {
  readonly access: CallerAccess;
  readonly backend: DrawBackend;
  readonly logger: Logger;
  /** Ends the process after an invariant was violated. */
  readonly crash: (violation: InvariantViolation) => void;
}

/** The node's side of forwarded draws: authorizes each one and proposes it. */
export class Admission {
  readonly #options: AdmissionOptions;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  async draw({ id, command, credentials, deadlineMs, graceMs }: ForwardedDraw): Promise<DrawResponse> {
    const { access, backend, logger, crash } = this.#options;
    try {
      const pending = this.#authorise(credentials);
      let authorisation = pending instanceof Promise ? await pending : pending;
      let restMs = deadlineMs;
      if (access.needsCurrentKeys(authorisation, "drawer")) {
        const startedAt = performance.now();
        await access.catchUp(deadlineMs);
        authorisation = await this.#authorise(credentials);
        restMs &&= Math.max(1, restMs - (performance.now() - startedAt));
      }
      const admitted = this.#admit(authorisation);
      // Reject a draw outside the caller's sequences or sites. Apply would catch that for stored API keys, but not for
      // tokens.
      requireInScope(admitted, command, { access: "drawer" });
      const result = await backend.propose(withCaller(command, admitted), { deadlineMs: restMs, graceMs });
      return { id, result, atLeader: backend.isLeader === true };
    } catch (error) {
      if (error instanceof InvariantViolation) crash(error);
      const problem = toProblem(error);
      if (problem.code === "INTERNAL_ERROR") logger.error({ err: error }, "a draw failed");
      return { id, problem: serializeProblem(problem) };
    }
  }

  #authorise({ kind, text, source }: Credentials): Authorisation | Promise<Authorisation> {
    const { access } = this.#options;
    if (kind !== "token" || access.tokens === undefined)
      return access.authorise(text, "drawer", undefined, "entries", source);
    const [token = "", key] = text.split(" ");
    return access.tokens.bearer(token).then((bearer) => access.authorise(key, "drawer", bearer));
  }

  /** @throws Problem */
  #admit(authorisation: Authorisation): Authorisation & { readonly ok: true } {
    const admitted = requireAdmitted(authorisation);
    const waitsMs = this.#options.access.rateLimitDelay(admitted);
    if (waitsMs !== undefined) throw keyLimitProblem(admitted, waitsMs);
    return admitted;
  }
}

/**
 * Puts the authenticated caller into a draw's provenance. A keyed draw also gets the caller's earlier names
 * (`earlierPrincipals`), so that a retry is still recognised if the caller's name has changed since the first attempt.
 */
function withCaller(command: Draw, { earlierPrincipals, ...known }: Omit<Caller, "requestId">): Draw {
  const { requestId, traceparent } = command.provenance;
  const isRemembered = command.idempotencyKey !== "" && earlierPrincipals !== undefined;
  return {
    ...command,
    provenance: provenance(command.provenance, { ...known, requestId, traceparent }),
    ...(isRemembered ? { earlierPrincipals } : {}),
  };
}

function serializeProblem({ code, message, errors, principal = ANONYMOUS, retryAfterMs }: Problem): SerializedProblem {
  return { code, message, errors, principal, retryAfterMs };
}
