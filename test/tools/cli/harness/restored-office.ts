import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { NOBODY } from "../../../sequence/world.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { person } from "./terminal-user.js";

export const HEADER = "full_number,document_date,document_ref,status,sequence,tenant";
export const ENDED = { code: 0, stdout: /\nAll lists agree with Folio\. The skipping has ended\.\n$/ };

/** The row of INV's number with this counter. Its document is d1, d2 and so on. */
export function invoice(counter: number, { date = "2026-11-02", document = `d${counter}`, status = "valid" } = {}) {
  return `INV${date.slice(0, 4)}-${String(counter).padStart(4, "0")},${date},${document},${status},INV,`;
}

/** The rows of INV from `first` to `last`. */
export function invoices(first: number, last: number, more: Parameters<typeof invoice>[1] = {}): string[] {
  return Array.from({ length: last - first + 1 }, (_, index) => invoice(first + index, more));
}

/** An in-memory node on 20 November 2026, with the yearly sequence INV, for the tests of `folio finish-restore`. */
export async function restoredOffice(t: Test) {
  const user = await person(t);
  const { world, script, callRest } = user;
  const folder = temporaryFolder(t);
  const file = (content: readonly string[] | Buffer, name = "billing.csv") => {
    writeFileSync(join(folder, name), Buffer.isBuffer(content) ? content : `${[HEADER, ...content].join("\n")}\n`);
    return join(folder, name);
  };
  return {
    ...user,
    file,
    /** Runs a command that must succeed. */
    async folio(line: string) {
      const { code, stdout, stderr } = await script(line);
      if (code !== 0) throw new Error(`folio ${line}: ${stderr}`);
      return JSON.parse(stdout);
    },
    /** Draws a number for each row's document and date. */
    draw(rows: readonly string[]) {
      for (const row of rows) {
        const [fullNumber, documentDate = "", documentRef = "", , sequence = "", tenant] = row.split(",");
        const drawn = world.number(tenant ? `${tenant}:${sequence}` : sequence, { documentDate, documentRef });
        if (drawn !== fullNumber) throw new Error(`drew ${drawn} for ${row}`);
      }
    },
    /** Starts the skipping, as a restore does. Each counter then skips at its next draw. */
    restore() {
      const skip = { since: world.index + 1, distance: 1000, lost: [] };
      world.apply({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, reason: "restored" });
    },
    /** Runs the command in a script, with text as its output. */
    finish: (rows: readonly string[] | Buffer, ...options: string[]) =>
      script(["finish-restore", file(rows), "-o", "table", ...options]),
    isSkipping: async () => (await callRest("GET", "/cluster/skipping")).body["skipping"],
  };
}
