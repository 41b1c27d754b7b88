import { build, type Histogram } from "hdr-histogram-js";

/** A unary call as it goes over HTTP/2. */
export interface GrpcCall {
  readonly path: string;
  readonly frame: Buffer;
}

/**
 * The least concurrency during a warm-up. V8 only optimises code that has run often, which would take one caller
 * minutes, and until then a draw takes three times as long.
 */
const WARM_UP_IN_FLIGHT_MIN = 64;

export function warmUpInFlight(inFlight: number): number {
  return Math.max(inFlight, WARM_UP_IN_FLIGHT_MIN);
}

/** The time that an application takes to finish its document after the draw, in the loads that include it. */
export const WORK_MS = 5;

export function withWork(system: string): string {
  return `${system}, then ${WORK_MS} ms of work`;
}

export type Guard = "document" | "key" | "none";

/** A closed-loop load with a fixed number of requests in flight. */
export interface LoadPlan {
  readonly host: string;
  readonly port: number;
  /** The sequence to draw from. */
  readonly prefix: string;
  readonly inFlight: number;
  readonly seconds: number;
  /** What makes a draw safe to retry: a new, random `document_ref` (the default), an idempotency key (REST only), or nothing. */
  readonly guard?: Guard;
  /** HTTPS. REST only. */
  readonly isSecure?: boolean;
  /** REST only. */
  readonly headers?: Readonly<Record<string, string>>;
  /** A call to send instead of a draw from `prefix`. gRPC only. */
  readonly call?: GrpcCall;
}

export interface Percentiles {
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}

export interface LoadOutcome {
  /** Requests that succeeded. */
  readonly acknowledged: number;
  /** Requests that got an error or no response, not counting those in flight at the end. */
  readonly failed: number;
  /** The most requests whose outcome is unknown: those that failed or were in flight at the end. */
  readonly unknownMax: number;
  readonly seconds: number;
  readonly latencyMs: Percentiles;
}

/** An open-loop load: calls start at random times, whether or not earlier ones have returned. */
export interface ArrivalPlan {
  readonly ratePerSecond: number;
  readonly seconds: number;
}

export interface ArrivalOutcome extends LoadOutcome {
  readonly latencyMs: Percentiles & { readonly p999: number };
}

/** "stream": many draws on one gRPC stream. */
export const PROTOCOLS = ["rest", "grpc", "stream"] as const;
export type Protocol = (typeof PROTOCOLS)[number];

/** Draws numbers as fast as the server responds. */
export interface LoadGenerator {
  readonly name: string;
  readonly protocol: Protocol;
  run(plan: LoadPlan): Promise<LoadOutcome>;
}

export interface LoadStyle {
  readonly generator: LoadGenerator;
  readonly guard: Guard;
}

export const clientId = "bench";

export function drawUrl({ host, port, isSecure }: LoadPlan): string {
  return `${isSecure ? "https" : "http"}://${host}:${port}/api/v1/next`;
}

export function rate({ acknowledged, seconds }: LoadOutcome): number {
  return acknowledged / seconds;
}

/** The run with the median rate (the slower of two), unless a run's count is wrong: a median must not hide that. */
export function medianRun<Run extends { readonly outcome: LoadOutcome; readonly disagreement: string }>(
  runs: readonly Run[],
): Run {
  const sorted = runs.toSorted((a, b) => rate(a.outcome) - rate(b.outcome));
  return runs.find((run) => run.disagreement !== "") ?? (sorted[(runs.length - 1) >> 1] as Run);
}

/** A histogram of microseconds up to a minute, with three significant digits. */
export function latencyHistogram(): Histogram {
  return build({ lowestDiscernibleValue: 1, highestTrackableValue: 60_000_000, numberOfSignificantValueDigits: 3 });
}

export function toPercentiles(histogramUs: Histogram): Percentiles {
  const at = (percentile: number): number => histogramUs.getValueAtPercentile(percentile) / 1000;
  return { p50: at(50), p95: at(95), p99: at(99), max: histogramUs.maxValue / 1000 };
}

/** Checks a sequence's count against the acknowledged and unknown draws. @returns "" if it fits */
export function disagreement(
  generated: number,
  { acknowledged, unknownMax }: Pick<LoadOutcome, "acknowledged" | "unknownMax">,
): string {
  if (generated < acknowledged) return `LOST: ${acknowledged} acknowledged, ${generated} generated`;
  const most = acknowledged + unknownMax;
  return generated > most ? `TOO MANY: at most ${most} asked for, ${generated} generated` : "";
}

/** With more failures than this, a load's figures describe its errors rather than its work. */
const FAILED_SHARE_MAX = 0.01;

/** @returns "" if nearly all requests succeeded */
export function tooManyFailed({ acknowledged, failed }: Pick<LoadOutcome, "acknowledged" | "failed">): string {
  const sent = acknowledged + failed;
  if (sent === 0) return "FAILED: no request got a response";
  return failed > FAILED_SHARE_MAX * sent ? `FAILED: ${failed} of ${sent} requests` : "";
}
