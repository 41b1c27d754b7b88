import { unless } from "../../api-calls/errors.js";
import { Failure } from "../components/feedback.js";
import { count } from "../format.js";
import { linkTo } from "../router.js";
import { useLoaded, useShared } from "../state.js";
import { DEMO_SEQUENCE } from "./demos.js";

const EVERY_MS = 1000;

/** Where the demos' sequence stands. Its open gaps are the released numbers that haven't been drawn again. */
export function DemoFigures() {
  const { connection } = useShared();
  const prefix = DEMO_SEQUENCE;
  const load = async (signal: AbortSignal) => ({
    status: await unless(["NOT_FOUND"], connection.call("getStatus", { prefix }, { signal })),
  });
  const { value, error } = useLoaded(load, prefix, EVERY_MS);
  const { current_counter: current = 0, next_full_number: next, released = 0 } = value?.status ?? {};
  const figures = [
    ["Current number", value?.status?.total_generated ? count(current) : "none yet"],
    ["Next draw", next ?? "–"],
    ["Open gaps", released === 0 ? "none" : <a href={linkTo(["sequences", prefix])}>{count(released)} released</a>],
  ] as const;
  return (
    <>
      <dl class="figures">
        {figures.map(([name, figure]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value === undefined ? "…" : figure}</dd>
          </div>
        ))}
      </dl>
      <Failure error={error} />
    </>
  );
}
