import { spawn } from "node:child_process";
import type { Test } from "tap";
import type { Command } from "../../clients/language.js";
import { once, until } from "../../cluster/harness/wait.js";
import { yearsAgo } from "../../support/clock.js";
import { type Books, FORMAT, TRUNCATE_INVOICES } from "./books.js";

// The checks that the recipe must pass in each language. Each takes a command that runs the example's timer.

const LAST_YEAR = `${yearsAgo(1)}-12-31`;

/** The command that runs a compiled example's timer. */
export function timerOf(program: string, ...nodeOptions: readonly string[]): Command {
  const source = `(await import(${JSON.stringify(program)})).runTimer()`;
  return { program: process.execPath, parameters: [...nodeOptions, "--input-type=module", "--eval", source] };
}

export function startTimer(t: Test, { program, parameters, cwd, env }: Command) {
  const child = spawn(program, parameters, { cwd, env: { ...process.env, ...env } });
  let log = "";
  child.stderr.on("data", (chunk) => {
    log += chunk;
  });
  const closed = once(child, "close");
  const kill = async () => {
    child.kill("SIGKILL");
    await closed;
  };
  t.teardown(kill);
  /** Waits for something that the timer does, and fails with its log if it exits first. */
  const achieve = (goal: Promise<void>) =>
    Promise.race([goal, closed.then(() => Promise.reject(new Error(`the timer exited: ${log}`)))]);
  return { kill, achieve, log: () => log };
}

export interface Timer extends Command {
  /** It leaves a locked row to its next run. Other timers wait for the lock, and log their timeout. */
  readonly skipsLocked?: true;
}

export async function survivesCrash(t: Test, books: Books, timer: Timer): Promise<void> {
  const { db, folio } = books;
  await db.query(TRUNCATE_INVOICES);
  const [draft] = (await db.query("INSERT INTO invoices (prefix) VALUES ('INV') RETURNING id")).rows;
  const crashed = await books.commitLocked(t);
  const first = startTimer(t, timer);
  const untilDrawn = () => until(async () => (await folio.find("INV", crashed.id)) !== undefined);
  await first.achieve(timer.skipsLocked ? untilDrawn() : crashed.untilWriteWaits());
  await first.kill();
  await crashed.dropWrites();
  await crashed.unlock();
  // An UPDATE that skips the row can't be seen waiting, so one may still have been on its way.
  if (!timer.skipsLocked) t.has(await books.invoice(crashed.id), { number: null }, "the process died before its write");
  const [number] = (await folio.find("INV", crashed.id))?.fullNumbers ?? [];
  t.ok(number, "and after its draw");

  const overnight = await books.commit();
  const { fullNumber } = await folio.next("INV", { documentRef: overnight, documentDate: LAST_YEAR });
  const { currentCounter } = await folio.status("INV");
  const second = startTimer(t, timer);
  for (const id of [crashed.id, overnight]) await second.achieve(books.untilNumbered(id));
  await second.kill();
  t.has(await books.invoice(crashed.id), { number }, "the next process saves that number");
  t.has(await books.invoice(overnight), { number: fullNumber, dated: LAST_YEAR }, "an older draw keeps its date");
  t.has(await books.invoice(draft.id), { number: null }, "a draft gets no number");
  t.has(await folio.status("INV"), { currentCounter }, "nothing else was drawn");
}

export async function skipsStuckInvoices(t: Test, books: Books, timer: Timer): Promise<void> {
  await books.db.query(TRUNCATE_INVOICES);
  const rejected = await books.commit("INV", "1999-01-01");
  const redated = await books.commit("INV", `${yearsAgo(1)}-12-30`);
  const { fullNumber } = await books.folio.next("INV", { documentRef: redated, documentDate: LAST_YEAR });
  const chosen = await books.commit("INV", LAST_YEAR);
  const locked = await books.commitLocked(t);
  const last = await books.commit();

  const running = startTimer(t, timer);
  for (const id of [chosen, last]) await running.achieve(books.untilNumbered(id));
  await running.achieve(until(() => [rejected, redated].every((id) => running.log().includes(id))));
  await running.kill();
  await locked.unlock();
  t.match(await books.invoice(chosen), { number: `INV${yearsAgo(1)}-`, dated: LAST_YEAR }, "a chosen date is used");
  t.has(await books.invoice(redated), { number: null, dated: `${yearsAgo(1)}-12-30` }, "a new date isn't undone");
  t.match(running.log(), `${redated} was changed after it drew ${fullNumber}, dated ${LAST_YEAR}`);
  t.match(running.log(), `invoice ${rejected} is still waiting: `, "the rejected invoice is logged");
  t.notMatch(running.log(), /^\s+(at |File ")/m, "without a stack trace");
  if (!timer.skipsLocked) t.match(running.log(), locked.id, "the locked invoice is logged");
}

/** At any hour, at least one of these zones has another date than UTC. */
const FAR_ZONES = { EAST: "Pacific/Kiritimati", WEST: "Pacific/Pago_Pago" };

export async function datesInSequenceZone(t: Test, books: Books, timer: Timer): Promise<void> {
  await books.db.query(TRUNCATE_INVOICES);
  for (const [prefix, timeZone] of Object.entries(FAR_ZONES)) {
    await books.folio.updateConfig(prefix, { ...FORMAT, timeZone });
    await books.commit(prefix);
  }
  const running = startTimer(t, timer);
  for (const { id } of await books.invoices()) await running.achieve(books.untilNumbered(id));
  await running.kill();
  for (const [prefix, timeZone] of Object.entries(FAR_ZONES)) {
    const [invoice] = (await books.invoices()).filter((one) => one.prefix === prefix);
    const drawn = await books.folio.find(prefix, String(invoice?.id));
    t.equal(invoice?.dated, dayIn(timeZone, drawn?.generatedAt ?? ""), `the date is that of ${timeZone}`);
  }
}

export function dayIn(timeZone: string, time: Date | string): string {
  return new Date(time).toLocaleDateString("sv", { timeZone });
}
