import { useEffect, useRef, useState } from "preact/hooks";
import { count } from "../format.js";
import { useShared } from "../state.js";
import { DEMO_SEQUENCE, Demo, type DemoReport } from "./demos.js";
import { type Aftermath, observe, pauseMs, type Sighting, type Timeline } from "./failover-course.js";

/** The status is polled once a second, so this covers a demo that runs until its timeout. */
const SIGHTINGS_MAX = 60;

interface Course extends Aftermath {
  readonly timeline: Timeline;
  /** When the leader was killed, on the page's clock. */
  readonly killedAtMs: number;
}

function advance(course: Course, sighting: Sighting): Course {
  return { ...course, ...observe(course, sighting, course.timeline.old_leader_id, course.killedAtMs) };
}

/** The demo that kills the leader, with a timeline of what happened. */
export function Failover() {
  const { cluster } = useShared();
  const [course, setCourse] = useState<Course>();
  // The killed node may be back before the demo ends, so keep the statuses that arrive meanwhile.
  const sightings = useRef<readonly Sighting[]>([]);
  useEffect(() => {
    if (cluster === undefined) return;
    const sighting = { atMs: performance.now(), cluster };
    sightings.current = [...sightings.current, sighting].slice(-SIGHTINGS_MAX);
    setCourse((before) => before && advance(before, sighting));
  }, [cluster]);
  const follow = (report: DemoReport | undefined): void => {
    const timeline = report?.timeline;
    setCourse(undefined);
    if (timeline === undefined) return;
    // The timeline ends when the report is sent.
    const killedAtMs = performance.now() - timeline.drawn.length * timeline.interval_ms + timeline.killed_ms;
    setCourse(sightings.current.reduce(advance, { timeline, killedAtMs }));
  };
  return (
    <Demo
      name="demoFailover"
      title="Kill the leader"
      about={`The leader is killed while callers draw from ${DEMO_SEQUENCE}, and drawing continues. Requires an administrator's key.`}
      isFeatured
      onReport={follow}
    >
      {course !== undefined && (
        <>
          <Events {...course} />
          <Picture {...course.timeline} />
        </>
      )}
    </Demo>
  );
}

function Events({ timeline, term, backMs }: Course) {
  const { old_leader_id: killed, new_leader_id: elected, handed_over_by: earlier } = timeline;
  const waitedMs = pauseMs(timeline);
  return (
    <ol class="timeline" aria-label="Timeline of the failover">
      {earlier !== undefined && (
        <li>
          <b>
            Node {earlier} handed over to node {killed}
          </b>{" "}
          because it runs this demo, and must stay up
        </li>
      )}
      <li class="bad">
        <b>Node {killed} died</b> while it was the leader
      </li>
      <li>
        <b>Node {elected} took over</b> after {count(timeline.elected_ms - timeline.killed_ms)} ms
        {term !== undefined && `, in term ${term}`}
      </li>
      {waitedMs === undefined ? (
        <li class="bad">
          <b>Draws didn't resume</b> before the demo ended
        </li>
      ) : (
        <li>
          <b>Callers waited</b> about {count(waitedMs)} ms
        </li>
      )}
      {backMs === undefined ? (
        <li class="pending">
          <b>Node {killed} isn't back yet</b> and rejoins once it is restarted
        </li>
      ) : (
        <li>
          <b>Node {killed} came back</b> within {count(Math.ceil(backMs / 1000))} s
        </li>
      )}
    </ol>
  );
}

/** Draws the numbers that were issued over time, above a band that shows which node was the leader. */
function Picture(timeline: Timeline) {
  const { drawn, interval_ms: intervalMs, killed_ms: killedMs, elected_ms: electedMs } = timeline;
  const totalMs = drawn.length * intervalMs;
  const electionMs = electedMs - killedMs;
  const highest = Math.max(1, ...drawn);
  return (
    <figure class="failover">
      <svg viewBox={`0 0 ${totalMs} ${highest}`} preserveAspectRatio="none" aria-hidden="true">
        <rect class="pause" x={killedMs} width={electionMs} height={highest} />
        {drawn.map((numbers, place) => (
          <rect key={place} x={place * intervalMs} y={highest - numbers} width={intervalMs * 0.8} height={numbers} />
        ))}
      </svg>
      <div style={{ gridTemplateColumns: `${killedMs}fr ${electionMs}fr ${totalMs - electedMs}fr` }}>
        <span>Node {timeline.old_leader_id} leads</span>
        <span class="pause" />
        <span>Node {timeline.new_leader_id} leads</span>
      </div>
      <figcaption class="hint">
        Each bar shows the numbers drawn in {intervalMs} ms. Red marks the time from the kill request until a new leader
        took over.
      </figcaption>
    </figure>
  );
}
