import { Argument } from "@commander-js/extra-typings";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { MEMBERS_WRITE } from "../effects.js";
import { WRITE_CODES } from "../exit-codes.js";
import { writeLine, writeRecord } from "../output/output.js";

const DEMOS = {
  basic: "demoBasic",
  concurrent: "demoConcurrent",
  gaps: "demoGaps",
  "load-test": "demoLoadTest",
  failover: "demoFailover",
} as const;
/** Long enough for any demonstration, even on a slow machine. */
const DEADLINE_MS = 60_000;

const DEMO_CSV = ["name", "steps", "sequences", "success", "summary", "timestamp"];

export function demoCommand() {
  const command = defineCommand("demo", {
    effect: MEMBERS_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      0: "the demo ran; its summary has the result",
      1: "a draw was rejected, an unexpected error occurred, or the output could not be saved",
      3: "the node doesn't serve demos",
      4: "the leader could not be stopped",
    },
  })
    .description("run a demo (requires DEMO_ENABLED); failover kills the leader (administrators)")
    .addArgument(new Argument("<name>", "the demo to run").choices(Object.keys(DEMOS) as (keyof typeof DEMOS)[]));
  return addServerOptions(command, ["folio demo basic", "FOLIO_API_KEY=admin-demo folio demo failover"]).action(
    async (name, options) => {
      const body = await connect({ deadline: DEADLINE_MS, ...options }).call(DEMOS[name], {});
      if (options.output !== "table") return writeRecord(options.output, body, DEMO_CSV);
      for (const step of body.steps) writeLine(step);
      writeLine(`\n${body.summary}`);
    },
  );
}
