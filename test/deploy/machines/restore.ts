import type { Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import type { Billing } from "./billing.js";
import type { Machine } from "./machine.js";
import { type NumberRows, ROWS_DATABASE } from "./number-rows.js";
import { IDS, type Site, step } from "./site.js";

// The runbook's steps. No step stops a caller, so the callers keep trying to number their invoices throughout.

export interface Callers {
  readonly billing: Billing;
  readonly numberRows: NumberRows;
}

interface Variation {
  /** The sequences to name after `--complete`, beside that of `number-rows`. */
  readonly complete?: readonly string[];
  /** Runs once no node is left that could catch up with archiving. */
  readonly whenStopped?: () => void;
  /** Runs once the first node is restored. */
  readonly beforeOthers?: () => Promise<void>;
}

/** Exports billing.csv and rows.csv. */
export async function exportLists({ workstation }: Site): Promise<void> {
  const command = step(/^folio table list /);
  await workstation.run(command);
  await workstation.run(`DATABASE_URL='${ROWS_DATABASE}' ${command.replace("billing.csv", "rows.csv")}`);
}

export const withBothLists = (command: string) => command.replace("billing.csv", "billing.csv rows.csv");

/** Runs a step that must fail. @returns what it prints, and last its exit code */
const failureOf = (machine: Machine, script: string) => machine.run(`{ ${script}\n} 2>&1 || echo "exit code $?"`);

const NOT_MOVED = /^Nothing was moved.*\nexit code 1$/;

/** Step 1. */
async function stopNodes(site: Site): Promise<void> {
  for (const id of IDS) await site.machine(id).run(step(/disable --now/));
}

/** Gives both callers invoices to number. @returns a function that checks that they have drawn nothing since */
async function saveInvoices(t: Test, { billing, numberRows }: Callers): Promise<() => Promise<void>> {
  const drawn = async () => [billing.drawCount(), await numberRows.numbers()];
  const before = await drawn();
  await billing.saveEachKind();
  await numberRows.sell();
  return async () => {
    const rejections = billing.rejections();
    await until(() => billing.rejections() > rejections || billing.drawCount() !== before[0]);
    t.same(await drawn(), before, "the callers have drawn nothing so far");
  };
}

async function repeatStepFour(t: Test, machine: Machine): Promise<void> {
  const folders = () => machine.run("sudo sh -c 'cd /var/lib/folio; ls -d log before-restore-*'");
  const before = await folders();
  t.match(await failureOf(machine, step(/before-restore/)), NOT_MOVED);
  t.equal(await folders(), before, "a repeated step moves nothing from under a running node");
}

/** Steps 4 to 8. @returns the output of the first import */
async function finish(
  t: Test,
  site: Site,
  callers: Callers,
  first: number,
  checkPause: () => Promise<void>,
  complete: readonly string[] = [],
) {
  const { workstation } = site;
  const { billing, numberRows } = callers;
  const others = IDS.filter((id) => id !== first).map((id) => site.machine(id));
  for (const machine of others) {
    await machine.run(step(/before-restore/));
    // The node isn't ready yet, so systemd calls it "activating".
    t.match(await failureOf(machine, step(/before-restore/)), NOT_MOVED, "nothing is moved while a node is starting");
  }
  const findings = await failureOf(workstation, step(/folio backup/));
  t.match(findings, /draws are paused since the restore.*exit code 1$/s, "doctor says that draws are paused");
  t.same((await site.membersWith(3)).voters, IDS);
  for (const machine of others) await repeatStepFour(t, machine);

  await numberRows.replaceKey();
  await exportLists(site);
  const command = `${step(/finish-restore/)} --yes -o table`;
  const incomplete = await failureOf(workstation, command);
  t.match(incomplete, /\bROWS\b.*exit code 4$/s, "a forgotten list keeps the draws paused");
  await checkPause();
  await workstation.run(`${withBothLists(command)} --complete ${["ROWS", ...complete].join()}`);

  await billing.numbered();
  t.same(billing.repeats(), [], "the application goes on by itself, and no number was issued twice");
  await numberRows.numbered();
  const numbers = await numberRows.numbers();
  t.equal(new Set(numbers).size, numbers.length, "number-rows goes on too");
  t.same(JSON.parse(await workstation.run("folio gaps ROWS -o json")).gaps, [], "its complete sequence has no gap");
  for (const id of IDS) t.equal(await site.machine(id).run("sudo systemctl is-enabled folio"), "enabled");
  return incomplete;
}

/** Takes the steps of "Restore". */
export async function restore(
  t: Test,
  site: Site,
  callers: Callers,
  { complete, whenStopped, beforeOthers }: Variation = {},
): Promise<void> {
  await stopNodes(site);
  whenStopped?.();
  const checkPause = await saveInvoices(t, callers);
  await site.machine(1).run(step(/--dry-run/));
  await site.machine(1).run(step(/--replace/));
  await checkPause();
  await beforeOthers?.();
  const output = await finish(t, site, callers, 1, checkPause, complete);
  t.match(output, /^Imported: [1-9]/m, "the restored cluster lacked the last numbers");
}

/** Takes the steps of "Continue without a majority". */
export async function recover(t: Test, site: Site, callers: Callers, survivor: number): Promise<void> {
  await stopNodes(site);
  const checkPause = await saveInvoices(t, callers);
  await site.machine(survivor).run(step(/folio recover/).replace("--new-cluster", "--new-cluster --yes"));
  await checkPause();
  await finish(t, site, callers, survivor, checkPause);
}
