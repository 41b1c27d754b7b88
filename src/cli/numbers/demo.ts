import { Argument, Command } from "commander";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { CSV_COLUMNS } from "../output/csv-columns.js";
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

export function demoCommand(): Command {
  const command = new Command("demo")
    .description("run a demo (requires DEMO_ENABLED); failover kills the leader (administrators)")
    .addArgument(new Argument("<name>", "the demo to run").choices(Object.keys(DEMOS)));
  return addServerOptions(command, ["folio demo basic", "FOLIO_API_KEY=admin-demo folio demo failover"]).action(
    async (name: keyof typeof DEMOS, options: ConnectionOptions) => {
      const body = await connect({ deadline: DEADLINE_MS, ...options }).call(DEMOS[name], {});
      if (options.output !== "table") return writeRecord(options.output, body, CSV_COLUMNS.demo);
      for (const step of body.steps) writeLine(step);
      writeLine(`\n${body.summary}`);
    },
  );
}
