import { InvalidArgumentError, Option } from "@commander-js/extra-typings";
import { defaultRetryLimits } from "../../../client/failover.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { Database, WHOLE_TABLE_STATEMENT_MS } from "../../number-rows/database.js";
import { readDatabaseSettings, setupFailure } from "../../number-rows/database-settings.js";
import { dryRun, isReady } from "../../number-rows/dry-run.js";
import type { Layout } from "../../number-rows/layout.js";
import { serveMetrics } from "../../number-rows/metrics.js";
import { Numbering, pageMsMax } from "../../number-rows/numbering.js";
import { Waits } from "../../number-rows/waits.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { port } from "../base/option-values.js";
import { stopSignals } from "../base/signals.js";
import { REPEATABLE_WRITE } from "../effects.js";
import { UNAVAILABLE, WRITE_CODES } from "../exit-codes.js";
import { writeRecord } from "../output/output.js";
import { writeDryRun } from "./dry-run-report.js";
import { addTableOptions, layoutOf } from "./options.js";

/** How long the last page may take after a signal. Docker kills a container after 10 s. */
const STOP_MS = 5000;
/** PostgreSQL's timeouts can't be longer than 24 days. */
const IDLE_MS_MAX = 86_400_000;
const LOOPBACK = "127.0.0.1";
const INSTANT = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/;

const HELP = `
The table or view needs the columns id, prefix, number, final_at and dated, and may have site, partition and
document_type. If yours have other names, use --columns. Set DATABASE_URL, or PGHOST, PGUSER and so on.
The table also needs the guard that folio table guard prints.
Stop every copy of this command before you import old numbers, and before you change its table, --columns or --prefix.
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
      2: "invalid command or database settings, or the table can't be numbered, or lacks its guard",
      4: "with --once, some rows are still waiting; with --dry-run, the table lacks its guard, or a sequence would draw nothing or could repeat a number",
      6: `with --once or --dry-run, the database is down or read-only, or ${UNAVAILABLE}; safe to retry`,
    },
  }).description("number the final rows of a PostgreSQL table, until stopped");
  const withOptions = addTableOptions(command)
    .option("--touch <column>", "set this timestamp when saving a number, in UTC if it has no time zone")
    .option("--unguarded", "number a table without a guard, if you can't alter it or a view computes its final_at")
    .option(
      "--switched-at <time>",
      "rows that were final before this time, such as 2026-12-01T08:00:00Z, may have drawn with other ids",
      pastInstant,
    )
    .option("--dry-run", "show what would be numbered and which indexes are missing, and exit")
    .option("--once", "number the rows that are waiting now, print how many, and exit")
    .addOption(
      new Option("--metrics-port <port>", "serve /metrics and /health on this port").argParser(port).conflicts("once"),
    )
    .option("--metrics-host <address>", `the address that the metrics listen on; default: ${LOOPBACK}`)
    .addHelpText("after", HELP);
  return addServerOptions(withOptions, EXAMPLES);
}

/** The option stays in a service's settings, so it takes no time whose meaning depends on the day or the machine. */
function pastInstant(text: string): number {
  const timeMs = INSTANT.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(timeMs))
    throw new InvalidArgumentError("Expected a time with its zone, such as 2026-12-01T08:00:00Z.");
  if (timeMs > Date.now())
    throw new InvalidArgumentError("It is in the future, so a wrong cluster wouldn't be noticed.");
  return timeMs;
}

type Options = OptionsOf<typeof declareNumberRows>;

export function numberRowsCommand() {
  return declareNumberRows().action(async (name, options) => {
    if (options.metricsHost !== undefined && options.metricsPort === undefined) {
      throw setupFailure("--metrics-host needs --metrics-port");
    }
    const layout = { ...layoutOf(name, options), isUnguarded: options.unguarded, switchedAtMs: options.switchedAt };
    const idleMs = Math.min(pageMsMax(options.deadline ?? defaultRetryLimits.deadlineMs), IDLE_MS_MAX);
    const env = { ...process.env };
    const statementMs = options.dryRun ? WHOLE_TABLE_STATEMENT_MS : undefined;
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
  const now = () => performance.now();
  const waits = new Waits(now, log);
  const { stop, release } = stopOnSignal(once ? exitCode.conflict : exitCode.ok);
  const countsWaiting = metricsPort !== undefined;
  const numbering = new Numbering({
    layout,
    database,
    folio,
    waits,
    stop,
    now,
    lockWaitMsMax: 2 * idleMs,
    countsWaiting,
  });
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
