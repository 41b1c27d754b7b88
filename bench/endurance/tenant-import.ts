import { writeFile } from "node:fs/promises";
import { loadavg } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { runProgram } from "../lib/child.js";
import { change, getJson } from "./rest-calls.js";
import { ADMIN_KEY } from "./run-scenario.js";
import type { Findings, Scenario } from "./scenario.js";

const TARGET_SECONDS = 300;
const COMMAND_MS = 3_600_000;
const POLL_MS = 100;

/** Ids that sort as the file lists them. */
const tenantAt = (index: number) => `org_${String(index).padStart(6, "0")}`;
const numberAt = (counter: number) => `BILL-${String(counter).padStart(6, "0")}`;
/** Tenants end at different numbers, so that a mix-up shows. */
const firstCounter = (index: number) => 1 + (index % 7);

/** Each number has a date and its own document, as in a billing system's table. Tenants use the same document ids. */
function oldInvoices(tenants: number, numbers: number): string {
  const lines = ["Company,Invoice no.,Date,Order"];
  for (let row = 0; row < numbers; row++) {
    const date = new Date(Date.UTC(2025, 0, 1 + (row % 365))).toISOString().slice(0, 10);
    for (let index = 0; index < tenants; index++) {
      lines.push(`${tenantAt(index)},${numberAt(firstCounter(index) + row)},${date},order-${row}`);
    }
  }
  return `${lines.join("\n")}\n`;
}

function runImport(cluster: LocalCluster, file: string, signal?: AbortSignal): Promise<string> {
  const words = ["import", "*:BILL", file, "--tenant-column", "Company", "--write", "--reason", "old system"];
  const env = {
    ...process.env,
    FOLIO_API_KEY: ADMIN_KEY,
    FOLIO_SERVER: cluster.ids.map((id) => cluster.rest(id)).join(),
  };
  const main = fileURLToPath(import.meta.resolve("#folio"));
  return runProgram(process.execPath, [main, ...words], COMMAND_MS, {
    env,
    killSignal: "SIGKILL",
    ...(signal && { signal }),
  });
}

/** Kills the command as soon as this tenant's sequence exists. @returns whether it was still running */
async function interruptAt(cluster: LocalCluster, file: string, tenant: string): Promise<boolean> {
  const controller = new AbortController();
  const timer = setInterval(async () => {
    const response = await fetch(`${cluster.rest(1)}/api/v1/config/${tenant}:BILL`, { method: "HEAD" }).catch(
      () => undefined,
    );
    if (response?.ok) controller.abort();
  }, POLL_MS);
  try {
    await runImport(cluster, file, controller.signal);
    return false;
  } catch (error) {
    if (!controller.signal.aborted) throw error;
    return true;
  } finally {
    clearInterval(timer);
  }
}

interface Page {
  readonly sequences: readonly { prefix: string; status: { next_full_number: string; total_generated: number } }[];
  readonly next: string | null;
}

async function checkNextNumbers(cluster: LocalCluster, tenants: number, numbers: number): Promise<string[]> {
  const found = new Map<string, string>();
  for (let after = ""; ; ) {
    const page = await getJson<Page>(
      `${cluster.rest(2)}/api/v1/sequences?prefix=*:BILL&with_status=true&limit=1000${after}`,
    );
    for (const { prefix, status } of page.sequences)
      found.set(prefix, `${status.next_full_number} after ${status.total_generated} numbers`);
    if (page.next === null) break;
    after = `&after=${page.next}`;
  }
  const faults = found.size === tenants ? [] : [`there are ${found.size} tenants instead of ${tenants}`];
  for (let index = 0; index < tenants && faults.length < 10; index++) {
    const [prefix, expected] = [
      `${tenantAt(index)}:BILL`,
      `${numberAt(firstCounter(index) + numbers)} after ${numbers} numbers`,
    ];
    if (found.get(prefix) !== expected)
      faults.push(`${prefix} continues with ${found.get(prefix)} instead of ${expected}`);
  }
  return faults;
}

export const tenantImport: Scenario = {
  name: "tenant-import",
  about:
    "5 000 tenants' old numbers are imported from one file; on a second cluster, the import is killed and run again",
  defaults: { count: 5000, draws: 100 },
  tls: "never",
  async run({ parameters: { count, draws }, folder, cluster: startCluster, say }): Promise<Findings> {
    const file = join(folder, "invoices.csv");
    await writeFile(file, oldInvoices(count, draws));
    const faults: string[] = [];
    const misses: string[] = [];
    const rows: (string | number)[][] = [];
    for (const run of ["in one go", "after an interruption"]) {
      say(run);
      const cluster = await startCluster({ nodes: 3 });
      const definition = { format_template: "{PREFIX}-{SEQ:6}", per_tenant: true, tenant_required: true };
      await change("POST", `${cluster.rest(1)}/api/v1/sequences/BILL`, definition);
      if (run !== "in one go" && !(await interruptAt(cluster, file, tenantAt(Math.floor(count / 2))))) {
        misses.push("the import ended before it could be interrupted");
      }
      const started = performance.now();
      const { sequences } = JSON.parse(await runImport(cluster, file)) as { sequences: { outcome: string }[] };
      const seconds = (performance.now() - started) / 1000;
      const imported = sequences.filter(({ outcome }) => outcome === "done").length;
      rows.push([run, imported, sequences.length - imported, seconds.toFixed(0), loadavg()[0]?.toFixed(1) ?? ""]);
      if (seconds > TARGET_SECONDS) misses.push(`the import ${run} took more than ${TARGET_SECONDS} s`);
      faults.push(...(await checkNextNumbers(cluster, count, draws)));
      await cluster.stop();
    }
    const head = ["run", "tenants imported", "already complete", "seconds", "load average"];
    return {
      tables: [{ title: `${count} tenants with ${draws} numbers each, into three nodes`, head, rows }],
      faults,
      misses,
    };
  },
};
