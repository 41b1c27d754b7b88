import { useEffect, useState } from "preact/hooks";
import type { Connection } from "../api/connection.js";
import { count, pluralize } from "../format.js";
import { useShared } from "../state.js";
import { Chart } from "./chart.js";
import { readMetrics, totalWork, type Work, workSince } from "./node-work.js";

const EVERY_MS = 1000;
const POINTS = 120;
const UNKNOWN = "unknown";

/** What the nodes did since their previous samples. */
interface Point {
  /** Seconds since 1970. */
  readonly time: number;
  /** How many nodes' metrics it covers. */
  readonly nodes: number;
  readonly work: Work;
  readonly numbersPerSecond: number;
}

/** Charts of the draw rate, the latency, and how many commands share a log entry. */
export function Throughput() {
  const { connection, cluster } = useShared();
  const points = usePoints(connection);
  const running = Math.max(1, cluster?.nodes.filter((node) => node.reachable).length ?? 0);
  // The first sample has no rate yet, but gives the charts their time axis.
  const now = points.length > 1 ? points.at(-1) : undefined;
  const total = totalWork(points.map(({ work }) => work));
  const isComplete = now !== undefined && now.nodes >= running;
  const withoutValue = now === undefined ? "…" : isComplete ? "–" : UNKNOWN;
  const noteWithoutValue = (idle: string) => (now === undefined || isComplete ? idle : coverage(now.nodes, running));
  const latency = latencyMs(total);
  const commands = commandsPerEntry(total);
  return (
    <div class="charts">
      <ChartCard
        title="Numbers per second"
        figure={now === undefined ? "…" : rateText(now.numbersPerSecond, isComplete)}
        note={noteWithoutValue(`${pluralize(total.numbers, "number")} in this chart`)}
        points={points}
        valueAt={({ nodes, numbersPerSecond }) => (nodes === 0 ? null : numbersPerSecond)}
      />
      <ChartCard
        title="Draw latency"
        figure={latency === null ? withoutValue : `${latency.toFixed(1)} ms`}
        note={latency === null ? noteWithoutValue("No recent draws") : `Average of ${pluralize(total.calls, "call")}`}
        points={points}
        valueAt={({ work }) => latencyMs(work)}
      />
      <ChartCard
        title="Commands per log entry"
        figure={commands === null ? withoutValue : commands.toFixed(1)}
        note={
          commands === null
            ? noteWithoutValue("Concurrent calls share one entry")
            : `${pluralize(total.commands, "command")} in ${pluralize(total.entries, "entry", "entries")}`
        }
        points={points}
        valueAt={({ work }) => commandsPerEntry(work)}
      />
    </div>
  );
}

function latencyMs({ calls, seconds }: Work): number | null {
  return calls === 0 ? null : (seconds / calls) * 1000;
}

function commandsPerEntry({ entries, commands }: Work): number | null {
  return entries === 0 ? null : commands / entries;
}

/** Each node counts only its own draws, so a sum that lacks a node is a lower bound. */
function rateText(numbersPerSecond: number, isComplete: boolean): string {
  const rate = Math.round(numbersPerSecond);
  if (isComplete) return count(rate);
  return rate === 0 ? UNKNOWN : `at least ${count(rate)}`;
}

function coverage(nodes: number, running: number): string {
  return nodes === 0 ? "Can't read the nodes' metrics" : `Metrics from ${nodes} of ${running} nodes`;
}

interface ChartCardProps {
  readonly title: string;
  readonly figure: string;
  readonly note: string;
  readonly points: readonly Point[];
  readonly valueAt: (point: Point) => number | null;
}

function ChartCard({ title, figure, note, points, valueAt }: ChartCardProps) {
  return (
    <section class="card">
      <h2>
        {title}: <span class="figure">{figure}</span>
      </h2>
      <p class="hint">{note}</p>
      <Chart label={title} times={points.map(({ time }) => time)} values={points.map(valueAt)} />
    </section>
  );
}

/** The last sample of each process. */
type Samples = Map<string, { readonly atMs: number; readonly work: Work }>;

function usePoints(connection: Connection): readonly Point[] {
  const [points, setPoints] = useState<readonly Point[]>([]);
  useEffect(() => {
    const samples: Samples = new Map();
    let timer: ReturnType<typeof setTimeout>;
    let isOver = false;
    const poll = async (): Promise<void> => {
      const bases = document.hidden ? [] : connection.bases;
      const changes = (await Promise.all(bases.map((base) => sampleNode(connection, base, samples)))).flat();
      const point = {
        time: Date.now() / 1000,
        nodes: changes.length,
        work: totalWork(changes.map(({ work }) => work)),
        numbersPerSecond: changes.reduce((sum, { work, seconds }) => sum + work.numbers / seconds, 0),
      };
      setPoints((before) => [...before, point].slice(-POINTS));
      for (const [process, { atMs }] of samples) {
        if (performance.now() - atMs > POINTS * EVERY_MS) samples.delete(process);
      }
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

/** Returns what a node has done since its previous sample, and in how many seconds; nothing if that is unknown. */
async function sampleNode(connection: Connection, base: string, samples: Samples) {
  // This fails if the node is down, or if MONITORING_KEYS hide its metrics.
  const reading = await connection.fetchTextFrom(base, "metrics").then(readMetrics, () => undefined);
  if (reading === undefined) return [];
  const process = `${base} ${reading.process}`;
  const before = samples.get(process);
  const atMs = performance.now();
  samples.set(process, { atMs, work: reading.work });
  const work = before && workSince(before.work, reading.work);
  return before && work ? [{ work, seconds: (atMs - before.atMs) / 1000 }] : [];
}
