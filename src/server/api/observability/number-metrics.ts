import type { Registry } from "prom-client";
import {
  type Command,
  type CommandResult,
  type Confirm,
  type Draw,
  type NumberRange,
  type Reserve,
  sizeOf,
} from "../../../sequence/public/requests.js";
import { BufferedCounter, BufferedDurations, type Series } from "./buffered-metrics.js";
import type { ByPrefix } from "./by-prefix.js";
import {
  type DrawStatus,
  metricsByPrefix,
  type PrefixMetrics,
  statusOfFailure,
  statusOfRefusal,
} from "./draw-metrics.js";
import { drawOrigin, LABELLED_MAX } from "./draw-origins.js";

type Source = "reservation" | "transaction";
/** undefined: another part of the command's transaction kept it from running. */
type Result = CommandResult | undefined;

/**
 * Counts what happens to numbers outside plain draws. The metrics for issued numbers mirror those of draws. Their extra
 * label `source` lets one selector cover both, since PromQL's functions need series that differ in more than their name.
 */
export class NumberMetrics {
  readonly #bySource: Readonly<Record<Source, ByPrefix<PrefixMetrics>>>;
  readonly #bySite: BufferedCounter;
  readonly #byPerson: BufferedCounter;
  readonly #settled: Readonly<Record<"confirmed" | "released" | "voided", Series>>;

  constructor(registry: Registry) {
    const numbers = new BufferedCounter(registry, {
      name: "indirect_numbers_total",
      help: "Numbers issued by reservations and transactions (status success or replayed), and calls that failed (other statuses).",
      labelNames: ["source", "prefix", "status"],
    });
    const durations = new BufferedDurations(registry, {
      name: "indirect_number_duration_seconds",
      help: "Time from proposing a reservation, its confirmation or a transaction with a draw to its result.",
      labelNames: ["source", "prefix"],
    });
    this.#bySource = {
      reservation: metricsByPrefix(numbers, durations, "reservation"),
      transaction: metricsByPrefix(numbers, durations, "transaction"),
    };
    const byOrigin = (name: string, labels: readonly string[]) => {
      const help = `Numbers issued by reservations and transactions, by ${labels.join(" and ")}.`;
      return new BufferedCounter(registry, { name, help, labelNames: ["source", ...labels] }, LABELLED_MAX);
    };
    this.#bySite = byOrigin("indirect_numbers_by_site_total", ["site", "partition"]);
    this.#byPerson = byOrigin("indirect_numbers_by_person_total", ["person"]);
    const settled = new BufferedCounter(registry, {
      name: "numbers_settled_total",
      help: "Numbers that were confirmed, released or voided.",
      labelNames: ["state"],
    });
    this.#settled = {
      confirmed: settled.series("confirmed"),
      released: settled.series("released"),
      voided: settled.series("void"),
    };
  }

  /** Call it as soon as a command is proposed. A draw only belongs here if it is part of a transaction. */
  readonly measure = (command: Command, result: Promise<Result>): void => {
    if (command.kind === "draw") this.#measureIssue("transaction", command, result);
    else if (command.kind === "reserve" || (command.kind === "confirm" && command.reservation !== "")) {
      this.#measureIssue("reservation", command, result);
    }
    result.then(this.#countSettled, () => undefined);
  };

  readonly #countSettled = (result: Result): void => {
    if (result?.kind !== "confirmed" && result?.kind !== "released" && result?.kind !== "voided") return;
    if (!result.repeated) this.#settled[result.kind].count += countOf(result.ranges, result.written?.definition.step);
  };

  #measureIssue(source: Source, { prefix, provenance }: Draw | Reserve | Confirm, proposed: Promise<Result>): void {
    const startedMs = performance.now();
    const record = (status: DrawStatus, count: number, explicit?: boolean) => {
      const { counters, observe } = this.#bySource[source].of(prefix, explicit);
      counters[status].count += count;
      observe((performance.now() - startedMs) / 1000);
    };
    const recordResult = (result: Result) => {
      const issued = issuedBy(result);
      // A draw that didn't run, as for an order that is out of stock, is timed but hasn't failed.
      if (issued === undefined) return record(statusOfRefusal(result), result === undefined ? 0 : 1);
      const { definition, scope, ranges, replayed } = issued;
      const count = countOf(ranges, definition.step);
      record(replayed ? "replayed" : "success", count, definition.explicit);
      if (replayed || count === 0) return;
      const { site, partition, person } = drawOrigin({ scope, provenance });
      this.#bySite.series(source, site, partition).count += count;
      this.#byPerson.series(source, person).count += count;
    };
    proposed.then(recordResult, (error: unknown) => record(statusOfFailure(error), 1));
  }
}

/** A reservation takes its numbers when it is made, or with late binding when it is confirmed. */
function issuedBy(result: Result) {
  if (result?.kind === "drawn" || result?.kind === "reserved") return result;
  if (result?.kind !== "confirmed" || result.written === undefined) return undefined;
  return { ...result.written, ranges: result.drawn ? result.ranges : [], replayed: result.repeated };
}

function countOf(ranges: readonly NumberRange[], step = 1): number {
  return ranges.reduce((count, { first, last }) => count + sizeOf({ first, last, step }), 0);
}
