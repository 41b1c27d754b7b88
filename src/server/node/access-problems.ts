import type { Logger } from "pino";
import type { AccessProblem, ReportProblems } from "../../lib/access-problem.js";
import { systemClock } from "../../lib/system-clock.js";

/** A source's warnings are logged at most this often, even if they keep changing. */
const QUIET_MS = 30_000;
/** Nodes retry within seconds, so a handshake that hasn't failed for this long is no longer being tried. */
const HANDSHAKE_KEPT_MS = 60_000;
/** Anyone who reaches the peer port can make a handshake fail, under any node's name. */
const HANDSHAKES_MAX = 32;

interface Source {
  problems: readonly AccessProblem[];
  reportedAt: number;
  /** The current problems that are already in the log. */
  logged: readonly string[];
  loggedAt: number;
}

/** Keeps a node's current access problems for `folio doctor`, and logs each when it appears. */
export class AccessProblems {
  readonly #lasting = new Map<string, Source>();
  readonly #handshakes = new Map<string, Source>();
  readonly #logger: Pick<Logger, "warn">;
  readonly #now: () => number;

  /** @param now a monotonic clock, in ms */
  constructor(logger: Pick<Logger, "warn">, now: () => number = systemClock.monotonic) {
    this.#logger = logger;
    this.#now = now;
  }

  readonly report: ReportProblems = (name, problems) => this.#update(this.#lasting, name, problems);

  /** Like `report`, but these problems expire unless they are reported again. */
  readonly reportHandshake: ReportProblems = (name, problems) => {
    this.#expire();
    const isNew = !this.#handshakes.has(name);
    if (isNew && (problems.length === 0 || this.#handshakes.size >= HANDSHAKES_MAX)) return;
    this.#update(this.#handshakes, name, problems);
  };

  list(): readonly AccessProblem[] {
    this.#expire();
    return [...this.#lasting.values(), ...this.#handshakes.values()].flatMap(({ problems }) => problems);
  }

  #update(sources: Map<string, Source>, name: string, problems: readonly AccessProblem[]): void {
    const now = this.#now();
    const source = sources.get(name) ?? { problems, reportedAt: now, logged: [], loggedAt: Number.NEGATIVE_INFINITY };
    sources.set(name, source);
    source.problems = problems;
    source.reportedAt = now;
    const sentences = problems.map(({ problem }) => problem);
    source.logged = source.logged.filter((sentence) => sentences.includes(sentence));
    const fresh = problems.filter(({ problem }) => !source.logged.includes(problem));
    if (fresh.length === 0 || now - source.loggedAt < QUIET_MS) return;
    for (const { cause, problem, remedy } of fresh) this.#logger.warn({ cause }, `${problem}. To fix this: ${remedy}`);
    source.logged = sentences;
    source.loggedAt = now;
  }

  #expire(): void {
    for (const [name, { reportedAt }] of this.#handshakes) {
      if (this.#now() - reportedAt > HANDSHAKE_KEPT_MS) this.#handshakes.delete(name);
    }
  }
}
