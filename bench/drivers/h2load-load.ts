import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runProgram } from "../lib/child.js";
import { getNext, spread } from "./grpc-frame.js";
import { type LoadGenerator, type LoadOutcome, type LoadPlan, latencyHistogram, toPercentiles } from "./load.js";

const graceMs = 20_000;

/**
 * Parses h2load's log, which has a line per request: its start (µs since the epoch), HTTP status and duration (µs).
 * h2load ignores gRPC's trailers, so only the sequence's status shows whether the draws succeeded.
 */
export function parseH2load(log: string, seconds: number, inFlight: number): LoadOutcome {
  const histogram = latencyHistogram();
  let failed = 0;
  for (const line of log.split("\n")) {
    if (line === "") continue;
    const [, status, durationUs] = line.split("\t");
    if (status === "200") histogram.recordValue(Math.max(1, Number(durationUs)));
    else failed += 1;
  }
  return {
    acknowledged: histogram.totalCount,
    failed,
    unknownMax: failed + inFlight,
    seconds,
    latencyMs: toPercentiles(histogram),
  };
}

/** Unary gRPC by h2load, which costs less than any JavaScript client. It repeats one request, so it sends no documents. */
export const h2loadLoad: LoadGenerator = {
  name: "h2load",
  protocol: "grpc",
  async run({ host, port, prefix, inFlight, seconds, call = getNext(prefix, "none") }: LoadPlan): Promise<LoadOutcome> {
    const folder = mkdtempSync(join(tmpdir(), "folio-h2load-"));
    try {
      const data = join(folder, "request");
      const log = join(folder, "log");
      writeFileSync(data, call.frame);
      const { connections, streams } = spread(inFlight);
      // biome-ignore format: several to a line
      const parameters = [
        "-D", String(seconds), "-t", "1", "-c", String(connections), "-m", String(streams),
        "-d", data, "-H", "content-type: application/grpc", "-H", "te: trailers",
        "--log-file", log, `http://${host}:${port}${call.path}`,
      ];
      await runProgram("h2load", parameters, seconds * 1000 + graceMs);
      return parseH2load(readFileSync(log, "utf8"), seconds, connections * streams);
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
};
