import type { IncomingHttpHeaders } from "node:http2";

const UNIT_MS = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };
/** The header has at most eight digits. */
const AMOUNT_MAX = 99_999_999;
/** grpc-js keeps a timeout in 32 bits, so after about 25 days it wraps around. */
const READABLE_MS_MAX = 2 ** 31 - 1;

/** Removes a timeout that grpc-js would misread. No call lasts that long, because connections are replaced hourly. */
export function dropEndlessTimeout(headers: IncomingHttpHeaders): void {
  if ((readTimeoutMs(headers) ?? 0) > READABLE_MS_MAX) delete headers["grpc-timeout"];
}

/** Subtracts the time that a call has waited, because grpc-js only starts the timeout when it sees the call. */
export function shortenTimeout(headers: IncomingHttpHeaders, waitedMs: number): void {
  const timeoutMs = readTimeoutMs(headers);
  if (timeoutMs === undefined || timeoutMs > AMOUNT_MAX) return;
  headers["grpc-timeout"] = `${Math.max(0, Math.floor(timeoutMs - waitedMs))}m`;
}

/** @returns undefined if the header is missing, or malformed and therefore left to grpc-js */
function readTimeoutMs(headers: IncomingHttpHeaders): number | undefined {
  const match = /^(\d+)([HMSmun])$/.exec(String(headers["grpc-timeout"]));
  return match === null ? undefined : Number(match[1]) * UNIT_MS[match[2] as keyof typeof UNIT_MS];
}
