import { randomInt, randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runProgram } from "../lib/child.js";
import { clientId, drawUrl, type Guard, type LoadGenerator, type LoadOutcome, type LoadPlan } from "./load.js";

const graceMs = 20_000;

/**
 * The Lua script for wrk. It prints the results itself, because wrk's report is rounded and lacks the 95th
 * percentile.
 */
function script(prefix: string, guard: Guard): string {
  return `
wrk.method = "POST"
wrk.body = '${JSON.stringify({ prefix, client_id: clientId })}'
wrk.headers["Content-Type"] = "application/json"
${guard === "none" ? "" : guardScript(guard)}
function done(summary, latency, requests)
  local e = summary.errors
  io.write(string.format('RESULT {"requests":%d,"us":%d,"p50":%d,"p95":%d,"p99":%d,"max":%d,"status":%d,"lost":%d}\\n',
    summary.requests, summary.duration, latency:percentile(50), latency:percentile(95), latency:percentile(99),
    latency.max, e.status, e.connect + e.read + e.write + e.timeout))
end
`;
}

/** Gives each request an id as long as a UUID. It begins with random digits, and a counter makes it unique. */
function guardScript(guard: Exclude<Guard, "none">): string {
  const key = `wrk.headers["Idempotency-Key"] = id`;
  const document = `wrk.body = opening .. ',"document_ref":"' .. id .. '"}'`;
  return `
local opening = wrk.body:sub(1, -2)
local drawn = 0
math.randomseed(${randomInt(2 ** 31)})
local function digits() return math.random(0, 0x7fffffff) end
function request()
  drawn = drawn + 1
  local id = string.format("%08x%08x-${randomUUID().slice(0, 8)}-%010x", digits(), digits(), drawn)
  ${guard === "key" ? key : document}
  return wrk.format()
end
`;
}

interface WrkResult {
  readonly requests: number;
  readonly us: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
  /** Responses with an error status. */
  readonly status: number;
  readonly lost: number;
}

export function parseWrk(output: string, inFlight: number): LoadOutcome {
  const line = /^RESULT (\{.*\})$/m.exec(output)?.[1];
  if (line === undefined) throw new Error(`wrk printed no result: ${output}`);
  const result = JSON.parse(line) as WrkResult;
  const failed = result.status + result.lost;
  return {
    acknowledged: result.requests - result.status,
    failed,
    unknownMax: failed + inFlight,
    seconds: result.us / 1e6,
    latencyMs: { p50: result.p50 / 1000, p95: result.p95 / 1000, p99: result.p99 / 1000, max: result.max / 1000 },
  };
}

/** REST by wrk: its client costs so little that the server is what is measured. */
export const wrkLoad: LoadGenerator = {
  name: "wrk",
  protocol: "rest",
  async run(plan: LoadPlan): Promise<LoadOutcome> {
    const { prefix, inFlight, seconds, headers = {}, guard = "document" } = plan;
    const folder = mkdtempSync(join(tmpdir(), "folio-wrk-"));
    try {
      const path = join(folder, "draw.lua");
      // Headers go into the script instead of the command line, where the process list would show the API key.
      const lines = Object.entries(headers).map(([name, value]) => `wrk.headers["${name}"] = ${JSON.stringify(value)}`);
      writeFileSync(path, [script(prefix, guard), ...lines].join("\n"));
      const url = drawUrl(plan);
      const parameters = ["-t", "1", "-c", String(inFlight), "-d", `${seconds}s`, "--timeout", "10s", "-s", path, url];
      return parseWrk(await runProgram("wrk", parameters, seconds * 1000 + graceMs), inFlight);
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
};
