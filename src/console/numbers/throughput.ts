import { useEffect, useState } from "preact/hooks";
import type { Connection } from "../api/connection.js";

const EVERY_MS = 1000;
const POINTS = 120;

/** One sample of all nodes. */
export interface Point {
  /** Seconds since 1970. */
  readonly time: number;
  /** null: no node reported metrics. */
  readonly numbersPerSecond: number | null;
  /** The average latency of a draw; null if there were none. */
  readonly latencyMs: number | null;
}

/** How fast the cluster draws, from the metrics of its nodes. */
export function useThroughput(connection: Connection): readonly Point[] {
  const [points, setPoints] = useState<readonly Point[]>([]);
  useEffect(() => {
    const seen = new Map<string, DrawnSoFar>();
    let last = 0;
    let timer: ReturnType<typeof setTimeout>;
    let isOver = false;
    const poll = async (): Promise<void> => {
      const changes = document.hidden
        ? []
        : await Promise.all(connection.bases.map((base) => sampleNode(connection, base, seen)));
      const now = Date.now() / 1000;
      const point = toPoint(changes, now, now - last);
      if (last > 0) setPoints((before) => [...before, point].slice(-POINTS));
      last = now;
      if (!isOver) timer = setTimeout(() => void poll(), EVERY_MS);
    };
    void poll();
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [connection]);
  return points;
}

async function sampleNode(
  connection: Connection,
  base: string,
  seen: Map<string, DrawnSoFar>,
): Promise<DrawnSoFar | undefined> {
  try {
    const now = drawnSoFar(await connection.fetchTextFrom(base, "metrics"));
    const before = seen.get(base);
    seen.set(base, now);
    return before === undefined ? undefined : drawnSince(before, now);
  } catch {
    // The node is down, or MONITORING_KEYS hide its metrics.
    return undefined;
  }
}

function toPoint(changes: readonly (DrawnSoFar | undefined)[], time: number, seconds: number): Point {
  const sum = { numbers: 0, calls: 0, seconds: 0 };
  for (const change of changes) {
    sum.numbers += change?.numbers ?? 0;
    sum.calls += change?.calls ?? 0;
    sum.seconds += change?.seconds ?? 0;
  }
  const latencyMs = sum.calls === 0 ? null : (sum.seconds / sum.calls) * 1000;
  const isMeasured = changes.some((change) => change !== undefined);
  return { time, numbersPerSecond: isMeasured ? sum.numbers / seconds : null, latencyMs };
}

/** How much a node has drawn since it started, read from its metrics. */
interface DrawnSoFar {
  readonly numbers: number;
  /** The number of draw calls; `seconds` is their total duration. */
  readonly calls: number;
  readonly seconds: number;
}

const LINE = /^(\w+)\{([^}]*)\} (\S+)/;

/** Parses just enough of the Prometheus text format to add up the draws of all sequences. */
function drawnSoFar(text: string): DrawnSoFar {
  const sums = { numbers: 0, calls: 0, seconds: 0 };
  for (const line of text.split("\n")) {
    const [, name, labels = "", value] = LINE.exec(line) ?? [];
    if (name === "sequential_ids_generated_total" && labels.includes('status="success"')) sums.numbers += Number(value);
    if (name === "sequential_id_generation_duration_seconds_count") sums.calls += Number(value);
    if (name === "sequential_id_generation_duration_seconds_sum") sums.seconds += Number(value);
  }
  return sums;
}

/** The difference between two samples of one node. After a restart its counters begin at zero. */
function drawnSince(before: DrawnSoFar, now: DrawnSoFar): DrawnSoFar {
  if (now.calls < before.calls || now.numbers < before.numbers) return now;
  return {
    numbers: now.numbers - before.numbers,
    calls: now.calls - before.calls,
    seconds: now.seconds - before.seconds,
  };
}
