import type { FastifyRequest } from "fastify";
import type { Logger } from "pino";
import type { Role } from "../auth/roles.js";

/**
 * The most denials logged per window. It applies to each required role separately, so that a flood of rejected draws
 * can't hide an attempt to change keys.
 */
const LINES_PER_WINDOW = 20;
const WINDOW_MS = 60_000;

/** A change that a caller was not allowed to make. */
export interface DeniedChange {
  /** The role that the call needs. */
  readonly role: Role;
  /** The client's address. */
  readonly caller: string;
  /** The owner of the key or token, if known. */
  readonly principal?: string | undefined;
  readonly request_id: string;
  readonly method: string;
  readonly url?: string | undefined;
  readonly code: string;
  /** The reason that the caller got. */
  readonly detail: string;
}

interface Window {
  lines: number;
  leftOut: number;
}

/** Logs denied changes. Beyond a limit for each minute, it only counts them. */
export class DenialLog {
  readonly #logger: Pick<Logger, "warn">;
  readonly #windowMs: number;
  readonly #windows = new Map<Role, Window>();

  constructor(logger: Pick<Logger, "warn">, windowMs = WINDOW_MS) {
    this.#logger = logger;
    this.#windowMs = windowMs;
  }

  /** Logs a denial at a plugin's port, which has its own error format. Reads are ignored. */
  answered(
    { id, method, routeOptions, principal: known }: FastifyRequest,
    {
      status,
      principal = known,
      ...why
    }: Omit<DeniedChange, "request_id" | "method" | "url"> & { readonly status: number },
  ): void {
    if (method === "GET" || (status !== 401 && status !== 403)) return;
    const who = principal ? { principal } : {};
    this.refused({ ...why, ...who, request_id: id, method, url: routeOptions.url });
  }

  refused(change: DeniedChange): void {
    const { role } = change;
    const window = this.#windows.get(role) ?? this.#open(role);
    if (window.lines < LINES_PER_WINDOW) {
      window.lines++;
      this.#logger.warn(change, "change refused");
      return;
    }
    window.leftOut++;
  }

  /** Starts a window. The same timer ends it and logs how many denials were left out, so that none goes uncounted. */
  #open(role: Role): Window {
    const window = { lines: 0, leftOut: 0 };
    this.#windows.set(role, window);
    setTimeout(() => this.#close(role, window), this.#windowMs).unref();
    return window;
  }

  #close(role: Role, { leftOut }: Window): void {
    this.#windows.delete(role);
    if (leftOut === 0) return;
    this.#logger.warn({ role, left_out: leftOut }, "more changes refused than are logged individually");
  }
}
