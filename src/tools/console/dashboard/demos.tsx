import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Body } from "../../api-calls/responses.js";
import { linkTo } from "../router.js";
import { useShared } from "../state.js";
import { useWrite, WriteFailure } from "../writes/use-write.js";

export const DEMO_SEQUENCE = "INVOICE";

/** Long enough for any demonstration, even on a slow machine. */
const TIMEOUT_MS = 60_000;

const DEMOS = [
  {
    name: "demoBasic",
    title: "Six documents",
    about: "Two sites draw from one sequence: each gets the next free number.",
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

export type DemoReport = Body<"demoBasic">;

/** The demonstrations that stop no node. */
export function Demos() {
  return (
    <div class="demos">
      {DEMOS.map((demo) => (
        <Demo key={demo.name} {...demo} />
      ))}
    </div>
  );
}

interface DemoProps {
  readonly name: (typeof DEMOS)[number]["name"] | "demoFailover";
  readonly title: string;
  readonly about: string;
  readonly isFeatured?: boolean;
  /** Is told of each report, and gets undefined when the next run starts. */
  readonly onReport?: (report: DemoReport | undefined) => void;
  /** Shown above the report's summary. */
  readonly children?: ComponentChildren;
}

/** A card that runs a demonstration, and shows its report. */
export function Demo({ name, title, about, isFeatured, onReport, children }: DemoProps) {
  const { connection } = useShared();
  const [report, setReport] = useState<DemoReport>();
  const write = useWrite();
  const isRunning = write.isBusy;
  const show = (shown: DemoReport | undefined): void => {
    setReport(shown);
    onReport?.(shown);
  };
  const run = () =>
    write.run(async () => {
      show(undefined);
      show(await connection.call(name, {}, { timeoutMs: TIMEOUT_MS, isSingleUse: true }));
    });
  return (
    <section class="card demo">
      <div class="demo-head">
        <h2>{title}</h2>
        <button
          type="button"
          class={isFeatured ? "primary" : ""}
          disabled={isRunning || write.isLocked}
          aria-label={isRunning ? undefined : `Run: ${title}`}
          onClick={() => void run()}
        >
          {isRunning ? "Running …" : "Run"}
        </button>
        <p class="hint">{about}</p>
      </div>
      <WriteFailure write={write} />
      {write.isLocked && <a href={linkTo(["sequences", DEMO_SEQUENCE])}>Show the current state</a>}
      <div aria-live="polite">
        {children}
        {report !== undefined && <Report {...report} />}
      </div>
    </section>
  );
}

function Report({ success, summary, steps }: DemoReport) {
  return (
    <div class="demo-report">
      <p class={success ? "good-text" : "bad-text"}>{summary}</p>
      <details open={!success}>
        <summary>Steps</summary>
        <ol class="steps">
          {steps.map((step, index) => (
            <li key={index} class={/ERROR|FAILED/.test(step) ? "bad-text" : ""}>
              {step}
            </li>
          ))}
        </ol>
      </details>
    </div>
  );
}
