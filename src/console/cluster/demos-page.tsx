import { useState } from "preact/hooks";
import type { Body } from "../../api-calls/responses.js";
import { Empty } from "../components/feedback.js";
import { linkTo } from "../router.js";
import { useShared } from "../state.js";
import { useWrite, WriteFailure } from "../writes/use-write.js";
import { FailoverPicture } from "./failover-picture.js";

export const DEMO_SEQUENCE = "INVOICE";

/** Long enough for any demonstration, even on a slow machine. */
const TIMEOUT_MS = 60_000;

const DEMOS = [
  {
    name: "demoFailover",
    title: "Kill the leader",
    about: "The leader is killed while numbers are drawn, and drawing continues. Requires an administrator's key.",
  },
  {
    name: "demoBasic",
    title: "Six documents",
    about: "Two sites draw from one sequence: the numbers stay consecutive.",
  },
  {
    name: "demoConcurrent",
    title: "All at once",
    about: "Four callers draw a hundred numbers at the same time: none is issued twice.",
  },
  {
    name: "demoGaps",
    title: "An abandoned invoice",
    about: "Its number is released, and the next invoice gets it: no gap is left.",
  },
  { name: "demoLoadTest", title: "Load", about: "Ten callers draw a thousand numbers as fast as they can." },
] as const;

/** Runs demonstrations against the cluster. */
export function DemosPage() {
  const { cluster, may } = useShared();
  if (cluster?.serves_demos === false) return <Empty>Demos are turned off on this node (DEMO_ENABLED).</Empty>;
  return (
    <>
      <div class="title">
        <h1>Demos</h1>
        <p class="aside">They draw from the sequence {DEMO_SEQUENCE}.</p>
      </div>
      <ul class="demos">
        {DEMOS.filter(({ name }) => name !== "demoFailover" || may("administrator")).map((demo) => (
          <Demo key={demo.name} {...demo} />
        ))}
      </ul>
    </>
  );
}

function Demo({ name, title, about }: (typeof DEMOS)[number]) {
  const { connection } = useShared();
  const [report, setReport] = useState<Body<"demoBasic">>();
  const write = useWrite();
  const isRunning = write.isBusy;
  const run = () =>
    write.run(async () => setReport(await connection.call(name, {}, { timeoutMs: TIMEOUT_MS, isSingleUse: true })));
  return (
    <li class={name === "demoFailover" ? "card featured" : "card"}>
      <h2>{title}</h2>
      <p>{about}</p>
      <div class="actions">
        {write.isLocked && (
          <a class="button" href={linkTo(["sequences", DEMO_SEQUENCE])}>
            Show the current state
          </a>
        )}
        <button
          type="button"
          class={name === "demoFailover" ? "primary" : ""}
          disabled={isRunning || write.isLocked}
          aria-label={isRunning ? undefined : `Run: ${title}`}
          onClick={() => void run()}
        >
          {isRunning ? "Running …" : "Run"}
        </button>
      </div>
      <WriteFailure write={write} />
      {report !== undefined && (
        <div aria-live="polite">
          <p class={report.success ? "good-text" : "bad-text"}>{report.summary}</p>
          {report.timeline && <FailoverPicture timeline={report.timeline} />}
          <ol class="steps">
            {report.steps.map((step, index) => (
              <li key={index} class={/ERROR|FAILED/.test(step) ? "bad-text" : ""}>
                {step}
              </li>
            ))}
          </ol>
        </div>
      )}
    </li>
  );
}
