import { Chart } from "../components/chart.js";
import { Empty, Failure } from "../components/feedback.js";
import { Records } from "../components/records.js";
import { count } from "../format.js";
import { useShared } from "../state.js";
import { useRecentDraws } from "./recent-draws.js";
import { type Point, useThroughput } from "./throughput.js";

const PLACES_MAX = 12;

/** Shows draws as they happen, with throughput and latency. */
export function LivePage() {
  const { connection } = useShared();
  const points = useThroughput(connection);
  const { draws, places, isSample, isFollowing, error } = useRecentDraws(connection);
  const times = points.map(({ time }) => time);
  const now = points.at(-1);
  return (
    <>
      <div class="title">
        <h1>Live</h1>
      </div>
      <Failure error={error} />
      <div class="columns">
        <section class="card">
          <h2>Numbers a second: {formatRate(now)}</h2>
          <Chart label="Numbers a second" times={times} values={points.map((point) => point.numbersPerSecond)} />
        </section>
        <section class="card">
          <h2>A draw takes {now?.latencyMs == null ? "…" : `${now.latencyMs.toFixed(1)} ms`}</h2>
          <Chart label="Milliseconds a draw" times={times} values={points.map((point) => point.latencyMs)} />
        </section>
      </div>
      <Places places={places} isSample={isSample} />
      <section class="card">
        <h2>Drawn now</h2>
        {draws.length === 0 && <Empty>{isFollowing ? "Nothing was drawn since this page was opened." : "…"}</Empty>}
        <Records records={draws} />
      </section>
    </>
  );
}

function formatRate(now: Point | undefined): string {
  if (now === undefined) return "…";
  return now.numbersPerSecond === null ? "–" : count(Math.round(now.numbersPerSecond));
}

function Places({ places, isSample }: { readonly places: ReadonlyMap<string, number>; readonly isSample: boolean }) {
  if (places.size === 0) return null;
  const busiest = [...places].sort(([, a], [, b]) => b - a).slice(0, PLACES_MAX);
  const most = busiest[0]?.[1] ?? 1;
  return (
    <section class="card">
      <h2>By site and partition</h2>
      {isSample && <p class="aside">More is drawn than a page can follow, so this is a sample.</p>}
      <ul class="bars">
        {busiest.map(([place, numbers]) => (
          <li key={place}>
            <span>{place}</span>
            <meter min={0} max={most} value={numbers}>
              {numbers}
            </meter>
            <span class="number">{count(numbers)}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
