import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import { installClient, start } from "./applications.js";
import { startDatabase } from "./database.js";
import { type Site, SLOWLY } from "./site.js";

// An application that numbers its invoices after the commit, and that no operator stops: it keeps trying to draw
// throughout a disaster and its restore.

const ROUNDS_MAX = 5000;

/** Prints "NUMBER ID" for each draw, and each error to stderr. */
const TIMER = `import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { folio } from "./connect.mjs";

const sql = (text) => execFileSync("psql", [process.env.DATABASE_URL, "-XqAtc", text], { encoding: "utf8" });
for (let round = 0; round < ${ROUNDS_MAX} && !existsSync("stop-billing"); round++) {
  try {
    const waiting = sql("SELECT id, prefix, dated FROM invoices WHERE number IS NULL ORDER BY final_at");
    for (const [id, prefix, date] of waiting.split("\\n").filter(Boolean).map((row) => row.split("|"))) {
      const { fullNumber, dated } = await folio.next(prefix, { documentRef: id, documentDate: date || undefined });
      console.log(fullNumber, id);
      sql(\`UPDATE invoices SET number = '\${fullNumber}', dated = '\${dated}' WHERE id = '\${id}'\`);
    }
  } catch (error) {
    console.error(error.message);
  }
  await pause(500);
}
folio.close();
`;

const LAST_YEAR = "date_trunc('year', now())::date - 10";

export type Billing = Awaited<ReturnType<typeof startBilling>>;

/** Starts the application with the sequences INV and CN, and sets DATABASE_URL on the workstation. */
export async function startBilling(t: Test, site: Site) {
  const { workstation } = site;
  const sql = await startDatabase(t, site, "billing");
  workstation.profile += "\nexport DATABASE_URL='postgres://folio@/billing?host=/mnt/test/billing'";
  for (const prefix of ["INV", "CN"]) {
    await workstation.run(
      `folio config set ${prefix} --template '{PREFIX}{YYYY}-{SEQ:4}' --reset-rule yearly --days-back 400`,
    );
  }
  await installClient(workstation);
  writeFileSync(join(workstation.home, "timer.mjs"), TIMER);
  const timer = start(workstation, "billing", "node timer.mjs");

  const save = (prefix: string, count: number, dated = "NULL") =>
    sql(`INSERT INTO invoices (prefix, final_at, dated)
      SELECT '${prefix}', clock_timestamp(), ${dated} FROM generate_series(1, ${count})`);
  const numbered = () =>
    until(async () => (await sql("SELECT 1 FROM invoices WHERE number IS NULL")).length === 0, SLOWLY);
  /** Saves documents for three counters: this year's of both sequences, and last year's invoices. */
  const saveEachKind = async () => {
    await save("INV", 5);
    await save("CN", 3);
    await save("INV", 3, LAST_YEAR);
  };
  return {
    save,
    saveEachKind,
    /** Waits until every invoice has a number. */
    numbered,
    drawCount: () => timer.numbers.length,
    /** How many draws were rejected because of the pause. */
    rejections: () => timer.errors.match(/finish-restore/g)?.length ?? 0,

    /** Draws numbers that the archive gets, and then others that it lacks. The first time, these start last year's counter. */
    async drawUnarchived(cutArchive: () => Promise<unknown>): Promise<void> {
      await save("INV", 4);
      await save("CN", 2);
      await numbered();
      await site.archived();
      await cutArchive();
      await saveEachKind();
      await numbered();
    },

    /** The numbers that the application has received for more than one invoice. */
    repeats(): readonly string[] {
      const numbers = [...new Set(timer.numbers)].map((line) => line.split(" ")[0] ?? "");
      return numbers.filter((number, index) => numbers.indexOf(number) !== index);
    },

    /** The series, such as INV2026, whose invoices aren't numbered from 1 without a gap. */
    gaps: () =>
      sql(`SELECT split_part(number, '-', 1) FROM invoices
        GROUP BY 1 HAVING max(split_part(number, '-', 2)::int) <> count(*)`),

    async stop(): Promise<void> {
      writeFileSync(join(workstation.home, "stop-billing"), "");
      await until(() => timer.exitCode !== undefined);
    },
  };
}
