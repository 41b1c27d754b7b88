import { Gauge, type Registry } from "prom-client";
import { OperatingFailure } from "../../../lib/errors.js";
import type { CommandResult } from "../../../sequence/public/requests.js";
import { BufferedCounter, BufferedDurations, type Observe, type Series } from "./buffered-metrics.js";
import { ByPrefix } from "./by-prefix.js";

/** The outcome of a draw: the `status` label. */
export type DrawStatus = "success" | "replayed" | "refused" | "not_executed" | "outcome_unknown" | "failed";

export interface DrawOutcome {
  readonly prefix: string;
  /** The sequence was defined explicitly; undefined when the draw ended before that was known. */
  readonly explicit: boolean | undefined;
  readonly status: DrawStatus;
  /** The count of numbers for "success" and "replayed"; otherwise 1, for the request. */
  readonly count: number;
  readonly durationSeconds: number;
}

const STATUSES: readonly DrawStatus[] = ["success", "replayed", "refused", "not_executed", "outcome_unknown", "failed"];

export interface PrefixMetrics {
  readonly counters: Readonly<Record<DrawStatus, Series>>;
  readonly observe: Observe;
}

/** Counts draws. Labels are resolved once per prefix. */
export class DrawMetrics {
  readonly #byPrefix: ByPrefix<PrefixMetrics>;
  #waiting = 0;

  constructor(registry: Registry) {
    const generated = new BufferedCounter(registry, {
      name: "sequential_ids_generated_total",
      help: "Numbers issued (status success or replayed), and draws that issued no number (other statuses).",
      labelNames: ["prefix", "status"],
    });
    const duration = new BufferedDurations(registry, {
      name: "sequential_id_generation_duration_seconds",
      help: "Time from proposing a draw to its result, whatever the outcome.",
      labelNames: ["prefix"],
    });
    const waiting = new Gauge({
      name: "draws_waiting",
      help: "Draw requests in flight on this node.",
      collect: (): void => waiting.set(this.#waiting),
      registers: [registry],
    });
    this.#byPrefix = metricsByPrefix(generated, duration);
  }

  /** Counts a draw as waiting. Each call must be followed by a record of its outcome. */
  began(): void {
    this.#waiting += 1;
  }

  record(outcome: DrawOutcome): void {
    this.#waiting -= 1;
    const { counters, observe } = this.#byPrefix.of(outcome.prefix, outcome.explicit);
    counters[outcome.status].count += outcome.count;
    observe(outcome.durationSeconds);
  }
}

/** @param labels the values of any labels before `prefix` */
export function metricsByPrefix(
  numbers: BufferedCounter,
  durations: BufferedDurations,
  ...labels: readonly string[]
): ByPrefix<PrefixMetrics> {
  return new ByPrefix((prefix) => {
    // Every status starts at 0, or its first draw wouldn't show as an increase.
    const series = STATUSES.map((status) => [status, numbers.series(...labels, prefix, status)]);
    return { counters: Object.fromEntries(series), observe: durations.series(...labels, prefix) };
  });
}

export function statusOfRefusal(result: CommandResult | undefined): DrawStatus {
  return result?.kind === "refused" && result.code === "NOT_EXECUTED" ? "not_executed" : "refused";
}

export function statusOfFailure(error: unknown): DrawStatus {
  if (!(error instanceof OperatingFailure) || error.code === "INTERNAL_ERROR") return "failed";
  return error.code === "NOT_EXECUTED" ? "not_executed" : "outcome_unknown";
}
