import type { ClientHttp2Session } from "node:http2";
import { setTimeout as pause } from "node:timers/promises";
import { spread } from "./grpc-frame.js";
import { callOn, sessionsTo } from "./http2-load.js";
import { type GrpcCall, latencyHistogram } from "./load.js";

/** The load uses as many connections as this many callers would. */
const CONNECTIONS_FOR = 64;
/** The load gives up with this many calls pending, since more would only use up memory. */
const UNANSWERED_MAX = 20_000;

export interface SteadyOutcome {
  readonly ratePerSecond: number;
  readonly answered: number;
  readonly failed: number;
  readonly latencyMs: { readonly p50: number; readonly p99: number; readonly p999: number; readonly max: number };
}

/**
 * Calls at a fixed rate, whether or not earlier ones were answered. What a call waits counts from when it was due, so a
 * pause of the server is seen by every caller that it would have met (no coordinated omission).
 */
export async function steadyLoad(
  at: { readonly host: string; readonly port: number },
  call: GrpcCall,
  { ratePerSecond, seconds }: { readonly ratePerSecond: number; readonly seconds: number },
): Promise<SteadyOutcome> {
  const sessions = await sessionsTo(at.host, at.port, spread(CONNECTIONS_FOR).connections);
  const histogram = latencyHistogram();
  const waiting = new Set<Promise<void>>();
  let failed = 0;
  const ask = async (session: ClientHttp2Session, due: number): Promise<void> => {
    const status = await callOn(session, call);
    if (status === "0") histogram.recordValue(Math.max(1, Math.round((performance.now() - due) * 1000)));
    else failed++;
  };
  const started = performance.now();
  const total = Math.round(ratePerSecond * seconds);
  let sent = 0;
  while (sent < total) {
    const due = Math.min(total, Math.ceil(((performance.now() - started) / 1000) * ratePerSecond));
    if (waiting.size + due - sent > UNANSWERED_MAX) break;
    for (; sent < due; sent++) {
      const session = sessions[sent % sessions.length] as ClientHttp2Session;
      const asked = ask(session, started + (sent / ratePerSecond) * 1000).finally(() => waiting.delete(asked));
      waiting.add(asked);
    }
    await pause(1);
  }
  await Promise.all(waiting);
  for (const session of sessions) session.close();
  const ms = (percentile: number): number => histogram.getValueAtPercentile(percentile) / 1000;
  return {
    ratePerSecond,
    answered: histogram.totalCount,
    failed: failed + total - sent,
    latencyMs: { p50: ms(50), p99: ms(99), p999: ms(99.9), max: histogram.maxValue / 1000 },
  };
}
