import type { Test } from "tap";
import type { Command } from "../../../../src/sequence/command.js";
import { Problem } from "../../../../src/server/api/schema/problem.js";
import { WAIT_MS } from "../../../cluster/harness/wait.js";
import { Random } from "../../../simulation/engine/random.js";
import { WRITE } from "./import-fixture.js";
import { BY_COMPANY, tenantOffice } from "./tenant-office.js";

interface Row {
  readonly tenant: string;
  readonly number: string;
  readonly date: string;
  readonly document: string;
  readonly isVoid: boolean;
}

/** The error that interrupts an import. The client doesn't retry FORBIDDEN, so the import fails at once. */
export const CUT_OFF = new Problem("FORBIDDEN", "cut off");
/** Raises the deadline. On a busy machine, importing 1 000 numbers could time out, and interrupt a test unplanned. */
export const LONG_DEADLINE = ["--deadline", String(WAIT_MS)];

/** Two years of one tenant's invoices, with holes and voids. */
function rowsOf(random: Random, tenant: string, length: number): Row[] {
  const lastYear = random.integer(0, length - 1);
  let counter = 0;
  return Array.from({ length }, (_, index) => {
    const year = index < lastYear ? 2025 : 2026;
    counter = (index === lastYear ? 0 : counter) + (random.chance(0.02) ? 3 : 1);
    const date = new Date(Date.UTC(year, 0, 13 + Math.floor(counter / 10))).toISOString().slice(0, 10);
    const number = `INV${year}-${String(counter).padStart(4, "0")}`;
    return { tenant, number, date, document: `order-${index}`, isVoid: random.chance(0.01) };
  });
}

/**
 * Returns a function that picks the commands to fail. At random, it either fails a single command in the middle of a
 * request, or every request after the first few, as if the user had pressed Ctrl-C.
 */
function interruption(random: Random, rows: number, calls: number): (command: Command) => Error | undefined {
  if (random.chance(0.5)) {
    let left = random.integer(0, rows - 1);
    return () => (left-- === 0 ? CUT_OFF : undefined);
  }
  const allowed = random.integer(1, calls - 1);
  const seen = new Set<string>();
  return ({ provenance: { requestId } }) => {
    if (seen.size < allowed) seen.add(requestId);
    return seen.has(requestId) ? undefined : CUT_OFF;
  };
}

/**
 * Interrupts `folio import` up to three times, draws in between, and runs it again.
 * @param dropsListEnds plants a bug: no import announces the end of its list
 * @returns what went wrong
 */
export async function playInterruptedImport(t: Test, seed: number, dropsListEnds = false): Promise<readonly string[]> {
  const random = new Random(seed, "import");
  const { script, list, world, callRest, failCommands } = await tenantOffice(t, { tenant_required: true });
  if (dropsListEnds) {
    const apply = world.apply.bind(world);
    world.apply = (command) => apply(command.kind === "takeOver" ? { ...command, ends: [] } : command);
  }
  const sizes = seed % 2 === 0 ? [random.integer(1001, 2300)] : [40, 3, 25, random.chance(0.3) ? 1100 : 60, 2];
  const rows = sizes.flatMap((size, index) => rowsOf(random, `t${index}`, size));
  const cells = (row: Row) => [row.tenant, row.number, row.date, row.document, row.isVoid ? "void" : "paid"];
  const file = list("Company,Invoice no.,Date,Order,Status", ...rows.map((row) => cells(row).join()));
  const target = [
    sizes.length === 1 ? "t0:INV" : "*:INV",
    file,
    ...BY_COMPANY,
    "--void",
    "Status=void",
    ...LONG_DEADLINE,
  ];
  const faults: string[] = [];
  const drawn = new Set<string>();
  const redrawn = new Set<string>();
  for (let round = random.integer(1, 3); round > 0; round--) {
    failCommands(interruption(random, rows.length, Math.max(2, sizes.length)));
    await script(["import", ...target, ...WRITE]);
    failCommands();
    for (let draws = 0; draws < 8; draws++) {
      const row = random.pick(random.chance(0.5) ? rows : rows.slice(-10));
      const document = random.chance(0.5) && !row.isVoid ? row.document : `new-${round}-${draws}`;
      const request = {
        prefix: `${row.tenant}:INV`,
        document_ref: document,
        document_date: `${row.date.slice(0, 4)}-11-20`,
      };
      // A tenant that the import hasn't reached gets a 404.
      const { status, body } = await callRest("POST", "/next", request);
      const text = String(body["full_number"]);
      if (status !== 200 || (document === row.document && text === row.number)) continue;
      if (rows.some(({ tenant, number }) => tenant === row.tenant && number === text))
        faults.push(`${row.tenant} drew ${text}, which is in the list`);
      drawn.add(`${row.tenant}:INV absent ${text}`);
      if (document === row.document) redrawn.add(`${document} drew ${text}`);
    }
  }
  if (faults.length > 0) return faults;
  for (const run of ["the rerun", "one more run"]) {
    const { code, stderr } = await script(["import", ...target, ...WRITE]);
    if (code !== 0) faults.push(`${run} failed: ${stderr}`);
    for (const text of redrawn) if (!stderr.includes(text)) faults.push(`${run} didn't say that ${text}`);
  }
  const found = findingsOf((await script(["reconcile", ...target])).stdout);
  const differences = [...found.filter((one) => !drawn.has(one)), ...[...drawn].filter((one) => !found.includes(one))];
  return [...faults, ...differences.map((one) => `reconcile and the new draws differ in: ${one}`)];
}

/** Parses the output of `folio reconcile` into one line per number, such as "t0:INV absent INV2026-0007". */
function findingsOf(stdout: string): readonly string[] {
  type Finding = { prefix?: string; kind: string; first_full_number: string; count: number };
  return (JSON.parse(stdout).findings as Finding[]).flatMap(({ prefix = "t0:INV", kind, first_full_number, count }) => {
    const [start, first] = first_full_number.split("-");
    const counters = Array.from({ length: count }, (_, index) => String(Number(first) + index).padStart(4, "0"));
    return counters.map((counter) => `${prefix} ${kind} ${start}-${counter}`);
  });
}
