import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import type { Command } from "../../../../src/sequence/command.js";
import { type PauseOptions, pauseSequences } from "../../../../src/sequence/machine/restore/pause-sequences.js";
import { NOBODY } from "../../../sequence/world.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { person } from "./terminal-user.js";

export const HEADER = "full_number,document_date,document_ref,status,sequence,tenant";
export const ENDED = { code: 0, stdout: /\nAll lists agree with Folio\. The pause has ended\.\n$/ };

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
    /** Treats the state as a backup, and restores it. @param known what an archive shows beyond it */
    async restore({ distance = 1000, known = [] }: Partial<Pick<PauseOptions, "distance" | "known">> = {}) {
      const node = {
        machine: world.machine,
        end: { index: world.index },
        flush: () => world.flush(),
        run: async (commands: readonly Command[]) => world.entry(commands).results,
      };
      const window = { from: world.time, to: world.time, now: world.time };
      await pauseSequences(node, world.state, { distance, known, provenance: NOBODY, reason: "restored", window });
    },
    /** Runs the command in a script, with text as its output. */
    finish: (rows: readonly string[] | Buffer, ...options: string[]) =>
      script(["finish-restore", file(rows), "-o", "table", ...options]),
    /** The sequences that exist, and are paused. */
    paused: async (): Promise<readonly string[]> =>
      Object((await callRest("GET", "/cluster/paused")).body).sequences.map(({ prefix }: { prefix: string }) => prefix),
    isPaused: async () => (await callRest("GET", "/cluster/skipping")).body["skipping"],
  };
}
