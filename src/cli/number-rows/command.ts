import { Option } from "@commander-js/extra-typings";
import { exitCode } from "../../api-calls/exit-code.js";
import { defaultRetryLimits } from "../../client/failover.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { port } from "../base/option-values.js";
import { stopSignals } from "../base/signals.js";
import { REPEATABLE_WRITE } from "../effects.js";
import { UNAVAILABLE, WRITE_CODES } from "../exit-codes.js";
import { writeRecord } from "../output/output.js";
import { Database } from "./database.js";
import { readDatabaseSettings, setupFailure } from "./database-settings.js";
import { DRY_RUN_STATEMENT_MS, dryRun, isReady, writeDryRun } from "./dry-run.js";
import { columnNames, type Layout, prefixName } from "./layout.js";
import { serveMetrics } from "./metrics.js";
import { Numbering, pageMsMax } from "./numbering.js";
import { Waits } from "./waits.js";

/** How long the last page may take after a signal. Docker kills a container after 10 s. */
const STOP_MS = 5000;
/** PostgreSQL's timeouts can't be longer than 24 days. */
const IDLE_MS_MAX = 86_400_000;
const LOOPBACK = "127.0.0.1";

const HELP = `
The table or view needs the columns id, prefix, number, final_at and dated, and may have site, partition and
document_type. If yours have other names, use --columns. Set DATABASE_URL, or PGHOST, PGUSER and so on.
Stop every copy of this command before any import, and before you change its table, --columns or --prefix.
docs/number-rows.md has the steps.`;

const log = (line: string) => void process.stderr.write(`${line}\n`);

const EXAMPLES = [
  "folio number-rows invoices --dry-run",
  "folio number-rows invoices --metrics-port 9470",
  "folio number-rows sales --prefix INV --columns id=uuid,number=invoice_no --touch updated_at",
  "folio number-rows billing.invoices_to_number --once",
];

function declareNumberRows() {
  const command = defineCommand("number-rows", {
    effect: REPEATABLE_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      0: "stopped by a signal; with --once, every row has its number",
      2: "invalid command or database settings, or the table can't be numbered",
      4: "with --once, some rows are still waiting; with --dry-run, a sequence would draw nothing, or could repeat a number",
      6: `with --once or --dry-run, the database is down or read-only, or ${UNAVAILABLE}; safe to retry`,
    },
  })
    .description("number the final rows of a PostgreSQL table, until stopped")
    .argument("<table>", "the table or view, written as in SQL")
    .option(
      "--columns <pairs>",
      "your own column names, such as id=uuid,number=invoice_no; site= leaves that column out",
      columnNames,
    )
    .option("--prefix <prefix>", "the sequence of every row, for a table without a prefix column", prefixName)
    .option("--touch <column>", "set this timestamp when saving a number, in UTC if it has no time zone")
    .option("--dry-run", "show what would be numbered and which indexes are missing, and exit")
    .option("--once", "number the rows that are waiting now, print how many, and exit")
    .addOption(
      new Option("--metrics-port <port>", "serve /metrics and /health on this port").argParser(port).conflicts("once"),
    )
    .option("--metrics-host <address>", `the address that the metrics listen on; default: ${LOOPBACK}`)
    .addHelpText("after", HELP);
  return addServerOptions(command, EXAMPLES);
}

type Options = OptionsOf<typeof declareNumberRows>;

export function numberRowsCommand() {
  return declareNumberRows().action(async (name, options) => {
    if (options.metricsHost !== undefined && options.metricsPort === undefined) {
      throw setupFailure("--metrics-host needs --metrics-port");
    }
    const layout = { name, columns: options.columns, prefix: options.prefix, touch: options.touch };
    const idleMs = Math.min(pageMsMax(options.deadline ?? defaultRetryLimits.deadlineMs), IDLE_MS_MAX);
    const env = { ...process.env };
    const statementMs = options.dryRun ? DRY_RUN_STATEMENT_MS : undefined;
    const database = new Database(() => readDatabaseSettings(env), idleMs, statementMs);
    try {
      if (!options.dryRun) return await numberRows(layout, database, idleMs, options);
      const report = await dryRun(database, connect(options), layout);
      writeDryRun(options.output, report);
      if (!isReady(report)) process.exitCode = exitCode.conflict;
    } finally {
      database.close();
    }
  });
}

async function numberRows(layout: Layout, database: Database, idleMs: number, options: Options): Promise<void> {
  const { once, metricsPort, metricsHost } = options;
  const folio = connect(options);
  const waits = new Waits(() => performance.now(), log);
  const { stop, release } = stopOnSignal(once ? exitCode.conflict : exitCode.ok);
  const countsWaiting = metricsPort !== undefined;
  const numbering = new Numbering({ layout, database, folio, waits, stop, lockWaitMsMax: 2 * idleMs, countsWaiting });
  let closeMetrics: (() => void) | undefined;
  try {
    if (metricsPort !== undefined) {
      // An empty host, as from an unset variable, would listen on every address.
      const address = { host: metricsHost || LOOPBACK, port: metricsPort };
      closeMetrics = await serveMetrics({ ...address, table: layout.name, status: () => numbering.status });
    }
    if (!once) return await numbering.run();
    const waiting = await numbering.runOnce();
    writeRecord(options.output, { numbered: numbering.numbered, waiting }, ["numbered", "waiting"]);
    if (waiting > 0) process.exitCode = exitCode.conflict;
  } finally {
    closeMetrics?.();
    waits.reportUnused();
    release();
  }
}

/** A signal lets the current page finish. If that hangs, exiting is safe too: its rows get the same numbers next time. */
function stopOnSignal(codeIfUnfinished: number) {
  const controller = new AbortController();
  const giveUp = () => {
    log("stopped before the last page was saved; the next start finishes it");
    process.exit(codeIfUnfinished);
  };
  const onSignal = () => {
    controller.abort();
    setTimeout(giveUp, STOP_MS).unref();
  };
  for (const signal of stopSignals) process.on(signal, onSignal);
  const release = () => {
    for (const signal of stopSignals) process.off(signal, onSignal);
  };
  return { stop: controller.signal, release };
}
