// `folio table`: the commands that only read a table. They call no cluster.

import { once } from "node:events";
import { Command, InvalidArgumentError } from "@commander-js/extra-typings";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { HOUR_MS } from "../../../lib/time.js";
import { ANY, isPrefix } from "../../../sequence/public/names.js";
import { LIST_COLUMNS } from "../../lists/number-lists/table-list.js";
import { Database, type Query, WHOLE_TABLE_STATEMENT_MS } from "../../number-rows/database.js";
import { readDatabaseSettings } from "../../number-rows/database-settings.js";
import { listTable, periodFormat } from "../../number-rows/list.js";
import { planGuard } from "../../number-rows/plan-guard.js";
import { period } from "../base/dates.js";
import { defineCommand } from "../base/define-command.js";
import { LISTING } from "../effects.js";
import { LOCAL_CODES } from "../exit-codes.js";
import { writeCsv } from "../output/output.js";
import { addTableOptions, layoutOf } from "./options.js";

const OUTCOMES = {
  effect: LISTING,
  exitCodes: {
    ...LOCAL_CODES,
    2: "invalid command or database settings, or the options don't fit the table",
    6: "the database is down, or ended the query; discard the output, and retry",
  },
};

const GUARD_HELP = `
It only reads the table. Put the SQL into a migration, or run it as the table's owner. Every column of a final row
is then frozen, unless you name it here. A table that has a guard keeps its lists, unless you give new ones.
Set DATABASE_URL, or PGHOST, PGUSER and so on. docs/reference/number-rows.md#the-guard has the rules.

Examples:
  $ folio table guard invoices --free status,paid_at --fill-once pdf > guard.sql
  $ folio table guard sales --columns id=uuid,number=invoice_no --touch updated_at --free ''`;

const LIST_HELP = `
The list is CSV, for folio import, reconcile and finish-restore. Each row's status is valid, void or waiting.
Set DATABASE_URL, or PGHOST, PGUSER and so on.

Examples:
  $ folio table list invoices > billing.csv
  $ folio table list invoices --sequence '*:INV' --period 2026-12 > december.csv
  $ folio table list sales --columns id=uuid,number=invoice_no --where "invoice_no NOT LIKE 'R-%'" > old.csv`;

const warn = (text: string) => void process.stderr.write(`warning: ${escapeInvisible(text)}\n`);

export function tableCommand() {
  return new Command("table")
    .description("protect or list a PostgreSQL table that number-rows numbers")
    .addCommand(guardCommand())
    .addCommand(listCommand());
}

function guardCommand() {
  const command = defineCommand("guard", OUTCOMES).description("print the SQL that protects a table's final rows");
  return addTableOptions(command)
    .option("--touch <column>", "the column of number-rows --touch, which is then free")
    .option("--free <columns>", "the columns that can always change, or ''; required without a guard", addNames)
    .option("--fill-once <columns>", "the columns that can be set later, while they are empty", addNames)
    .addHelpText("after", GUARD_HELP)
    .action(async (name, options) => {
      const { sql, warnings } = await read((query) => planGuard(query, layoutOf(name, options), options));
      for (const warning of warnings) warn(warning);
      process.stdout.write(sql);
    });
}

function listCommand() {
  const command = defineCommand("list", OUTCOMES).description("write a table's numbers and waiting rows as CSV");
  return addTableOptions(command)
    .option(
      "--sequence <prefix>",
      "only this sequence, such as INV or acme:INV; '*:INV' is every tenant's",
      sequenceName,
    )
    .option(
      "--period <period>",
      "only the numbers dated in this period, such as 2026-12; no waiting rows",
      calendarPeriod,
    )
    .option("--where <condition>", "an SQL condition for the numbered rows, to leave out an older format")
    .addHelpText("after", LIST_HELP)
    .action((name, options) =>
      read(async (query) => {
        let hasHeader = false;
        await listTable(query, layoutOf(name, options), options, async (rows) => {
          writeCsv(rows, LIST_COLUMNS, hasHeader);
          hasHeader = true;
          if (process.stdout.writableNeedDrain) await once(process.stdout, "drain");
        });
        const standby = await query("SELECT WHERE pg_is_in_recovery()");
        if (standby.length > 0) warn("this is a standby, so the list lacks whatever it hasn't replayed yet");
      }),
    );
}

async function read<Result>(body: (query: Query) => Promise<Result>): Promise<Result> {
  const env = { ...process.env };
  // The transaction is idle while a slow reader takes the output.
  const database = new Database(() => readDatabaseSettings(env), HOUR_MS, WHOLE_TABLE_STATEMENT_MS);
  try {
    return await database.transaction(body, "READ ONLY");
  } finally {
    database.close();
  }
}

function addNames(text: string, earlier: readonly string[] = []): readonly string[] {
  const names = text.split(",").map((name) => name.trim());
  return [...earlier, ...names.filter((name) => name !== "")];
}

function sequenceName(text: string): string {
  if (isPrefix(text.startsWith(`${ANY}:`) ? `tenant${text.slice(ANY.length)}` : text)) return text;
  throw new InvalidArgumentError(
    "It must be a sequence's prefix, such as INV or acme:INV, or '*:INV' for all tenants.",
  );
}

function calendarPeriod(text: string): string {
  const parsed = period(text);
  if (periodFormat(parsed) !== undefined) return parsed;
  throw new InvalidArgumentError("Expected a period such as 2026-12, 2026, 2026-Q4, 2026-W47 or 2026-12-18.");
}
