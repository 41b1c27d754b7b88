import { useEffect, useState } from "preact/hooks";
import type { AuditEntry } from "../../api-calls/responses.js";
import { asError } from "../../lib/thrown.js";
import { CallFailure, type Connection } from "../api/connection.js";
import { Chart } from "../components/chart.js";
import { Empty, Failure } from "../components/feedback.js";
import { Records } from "../components/records.js";
import { count } from "../format.js";
import { useShared } from "../state.js";
import { DemoDraws } from "./demo-draws.js";
import { Patterns, usePattern } from "./patterns.js";

const SCOPES_MAX = 12;

/** Shows draws as they happen. */
export function LivePage({ query }: { readonly query: URLSearchParams }) {
  const prefix = usePattern(query);
  const { connection, pages } = useShared();
  const { draws, scopes, isSample, isFollowing, error } = useRecentDraws(connection, prefix);
  return (
    <>
      <div class="title">
        <h1>Live</h1>
        <Patterns page="live" shown={prefix} />
      </div>
      <Failure error={error} />
      {prefix === "" && <Throughput />}
      {prefix === "" && pages.some(({ name }) => name === "demos") && <DemoDraws />}
      <Scopes scopes={scopes} isSample={isSample} />
      <section class="card">
        <h2>Recent draws</h2>
        {draws.length === 0 && <Empty>{isFollowing ? "No draws since this page was opened." : "…"}</Empty>}
        <Records records={draws} />
      </section>
    </>
  );
}

/** Charts of the draw rate and latency. They cover all sequences, so the page hides them when it is filtered. */
function Throughput() {
  const points = useThroughput(useShared().connection);
  const times = points.map(({ time }) => time);
  // The first sample has no rate yet, but gives the charts their time axis.
  const now = points.length > 1 ? points.at(-1) : undefined;
  return (
    <div class="columns">
      <section class="card">
        <h2>Numbers per second: {formatRate(now)}</h2>
        <Chart label="Numbers per second" times={times} values={points.map((point) => point.numbersPerSecond)} />
      </section>
      <section class="card">
        <h2>Draw latency: {now?.latencyMs == null ? "–" : `${now.latencyMs.toFixed(1)} ms`}</h2>
        <Chart label="Draw latency in milliseconds" times={times} values={points.map((point) => point.latencyMs)} />
      </section>
    </div>
  );
}

function formatRate(now: Point | undefined): string {
  if (now === undefined) return "…";
  return now.numbersPerSecond === null ? "–" : count(Math.round(now.numbersPerSecond));
}

function Scopes({ scopes, isSample }: { readonly scopes: ReadonlyMap<string, number>; readonly isSample: boolean }) {
  if (scopes.size === 0) return null;
  const busiest = [...scopes].sort(([, a], [, b]) => b - a).slice(0, SCOPES_MAX);
  const max = busiest[0]?.[1] ?? 1;
  return (
    <section class="card">
      <h2>By site and partition, since this page was opened</h2>
      {isSample && <p class="aside">There are too many draws to show them all, so this is a sample.</p>}
      <ul class="bars">
        {busiest.map(([scope, numbers]) => (
          <li key={scope}>
            <span>{scope}</span>
            <meter min={0} max={max} value={numbers}>
              {numbers}
            </meter>
            <span class="number">{count(numbers)}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** The long poll must end before the connection's read timeout. */
const WAIT_SECONDS = 2;
const PAGE = 500;
const SHOWN_MAX = 40;
const RETRY_MS = 1000;

export interface RecentDraws {
  /** The first poll has returned a cursor, so every later draw will be seen. */
  readonly isFollowing: boolean;
  /** Newest first. */
  readonly draws: readonly AuditEntry[];
  /** How many numbers each site and partition has drawn since the page was opened. */
  readonly scopes: ReadonlyMap<string, number>;
  /** The page fell behind the draws, so `scopes` is only a sample. */
  readonly isSample: boolean;
  readonly error: Error | undefined;
}

const NOTHING: RecentDraws = { isFollowing: false, draws: [], scopes: new Map(), isSample: false, error: undefined };

/** Follows draws as they happen. The cursor is valid on every node, so none is missed when a node dies. */
function useRecentDraws(connection: Connection, prefix: string): RecentDraws {
  const [recent, setRecent] = useState(NOTHING);
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const follow = async (): Promise<void> => {
      let after = "latest";
      let earlier: readonly AuditEntry[] | undefined;
      while (!signal.aborted) {
        try {
          const { events, next } = await eventsAfter(after, prefix, connection, signal);
          // Read after the first cursor, so that no draw falls between the two.
          earlier ??= await latestDraws(prefix, connection, signal);
          const opening = { ...NOTHING, draws: earlier };
          // After falling behind, skip to the newest events.
          const isBehind = events.length === PAGE;
          after = isBehind ? "latest" : next;
          setRecent((before) => appendDraws(before.isFollowing ? before : opening, events, isBehind));
        } catch (error) {
          if (signal.aborted) return;
          after = cursorAfterError(error, after);
          setRecent((before) => ({ ...before, error: asError(error) }));
          await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        }
      }
    };
    setRecent(NOTHING);
    void follow();
    return () => controller.abort();
  }, [connection, prefix]);
  return recent;
}

/** Reads only one page, so it may miss draws that lie far back in the audit trail. */
async function latestDraws(prefix: string, connection: Connection, signal: AbortSignal) {
  const request = { kind: "drawn", prefix, order: "desc", limit: SHOWN_MAX, with_numbers: true } as const;
  return (await connection.call("listAllRecords", request, { signal })).records;
}

function eventsAfter(after: string, prefix: string, connection: Connection, signal: AbortSignal) {
  // The call with `latest` only fetches the cursor to start from, so it needn't wait.
  const wait = after === "latest" ? {} : { wait_seconds: WAIT_SECONDS };
  return connection.call("listEvents", { kind: "drawn", prefix, after, limit: PAGE, ...wait }, { signal });
}

/** The cursor for the next poll. If the cluster rejected ours, as it may after a restore, start at the newest event. */
function cursorAfterError(error: unknown, after: string): string {
  return error instanceof CallFailure && error.status === 400 ? "latest" : after;
}

function appendDraws(before: RecentDraws, events: readonly AuditEntry[], isBehind: boolean): RecentDraws {
  const isSample = before.isSample || isBehind;
  const following = { isFollowing: true, isSample, error: undefined };
  if (events.length === 0) return { ...before, ...following };
  const scopes = new Map(before.scopes);
  for (const event of events) {
    const scope = [event.site, event.partition].filter(Boolean).join(" / ") || "no site";
    scopes.set(scope, (scopes.get(scope) ?? 0) + (event.count ?? 1));
  }
  // The draws that the page opened with can arrive again as events.
  const older = before.draws.filter((draw) => !events.some((event) => event.message_id === draw.message_id));
  return { ...following, draws: [...events.toReversed(), ...older].slice(0, SHOWN_MAX), scopes };
}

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
function useThroughput(connection: Connection): readonly Point[] {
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
      setPoints((before) => [...before, point].slice(-POINTS));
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
  const isMeasured = seconds > 0 && changes.some((change) => change !== undefined);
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
