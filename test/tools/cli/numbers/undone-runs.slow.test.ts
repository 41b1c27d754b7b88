import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import { FutureDateAdvice } from "../../../../src/server/api/sequences/future-date.js";
import { addDays } from "../../../sequence/model/reference/calendar.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../../../server/api/harness/rest.js";
import { stopClock } from "../../../support/clock.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../harness/command-line.js";

const TODAY = Date.UTC(2027, 0, 10, 9);
const LIMIT = /only remembers its last 62 dates/;

const datesFrom = (first: string, length: number) => Array.from({ length }, (_, day) => addDays(first, day));
const numbersFrom = (first: number, length: number) => Array.from({ length }, (_, place) => `N${first + place}`);

/** A gapless sequence that reuses numbers. */
async function billing(t: Test, level?: number) {
  stopClock(t, TODAY);
  const world = new NumberingWorld();
  const real = await domainBackend(t, world);
  Object.assign(world, { time: TODAY, level: level ?? world.level });
  const advice = new FutureDateAdvice(real);
  const backend: Backend = { ...real, propose: async (command) => advice.addTo(command, await real.propose(command)) };
  const { app } = await startTestServer(t, { backend });
  const env = { FOLIO_SERVER: await app.listen({ host: "127.0.0.1", port: 0 }), FOLIO_API_KEY: "admin-key" };
  const run = async (line: string | readonly string[]) => {
    const { code, stdout, stderr } = await folio(line, env);
    if (code !== 0) throw new Error(`folio ${line}: ${stderr}`);
    return stdout;
  };
  const get = async (path: string) =>
    Object((await call(app, { url: `/api/v1/${path}`, headers: ADMIN })).body[path.split("/")[0] ?? ""]);
  const post = async (path: string, payload: object) =>
    (await call(app, { method: "POST", url: `/api/v1/${path}`, headers: ADMIN, payload })).body;
  await run("config set INV --template N{SEQ} --profile gapless --chronological --gap-policy reuse");

  /** Numbers one invoice for each date. @returns their numbers, or the error's message */
  const number = async (dates: readonly string[]) => {
    const documents = dates.map((document_date) => ({ document_ref: `invoice-${document_date}`, document_date }));
    const { results, errors } = await post("documents", { prefix: "INV", documents });
    return Array.isArray(results) ? results.map((one) => one.full_number) : Object(errors)[0].message;
  };
  /** Settles all unconfirmed numbers from a file. */
  const settle = async (action: "confirm" | "release" | "void") => {
    const path = join(temporaryFolder(t), "run.csv");
    writeFileSync(path, await run("unconfirmed INV --before 2027-01-11T00:00:00Z -o csv"));
    await run([action, "INV", "--file", path, "--write", ...(action === "confirm" ? [] : ["--reason", "wrong run"])]);
  };
  const correct = async (numbers: readonly string[], document_date: string) => {
    for (const full_number of numbers) await post("dates/INV", { full_number, document_date, reason: "wrong date" });
  };
  /** Runs the two commands of the advice, and numbers the invoice of this date in between. */
  const follow = async (remedy: string, date: string) => {
    const [off = [], on = []] = [...remedy.matchAll(/: folio ([^.]+)/g)].map(([, line = ""]) =>
      line.split(" ").map((word) => word.replaceAll('"', "")),
    );
    await run(off);
    await number([date]);
    await run(on);
  };
  return { world, run, get, number, settle, correct, follow };
}

t.test("a month's run that was released from a file is numbered again without a gap", async (t) => {
  const { get, number, settle } = await billing(t);
  await number(datesFrom("2026-09-01", 70));
  await settle("confirm");
  const december = datesFrom("2026-12-01", 31);
  t.same(await number(december), numbersFrom(71, 31));
  await settle("release");
  t.same(await number(december), numbersFrom(71, 31));
  t.same(await get("gaps/INV"), []);
});

t.test("a confirmed run can be numbered again once it is void and has the run's first date", async (t) => {
  const { run, number, settle, correct } = await billing(t);
  const december = datesFrom("2026-12-01", 31);
  const wrong = await number(december);
  await settle("confirm");
  for (const one of wrong) await run(`void INV ${one} --reason prices`);
  t.match(await number(december), /the date of its last number$/);
  await correct(wrong, "2026-12-01");
  t.same(await number(december), numbersFrom(32, 31));
});

for (const undo of ["release", "void", "correct"] as const) {
  for (const level of [16, 17]) {
    t.test(`today's draws work again after a run with the wrong year at level ${level} (${undo})`, async (t) => {
      const { world, get, number, settle, correct, follow } = await billing(t, level);
      const wrong = await number(datesFrom("2027-12-01", 31));
      world.level = NEWEST_LEVEL;
      t.match(await number([""]), /N31 is dated 2027-12-31.*void it or correct its date/);
      await (undo === "correct" ? correct(wrong, "2026-12-31") : settle(undo));
      if (level === 16) {
        t.match(await number([""]), LIMIT);
        const [{ problem, remedy }] = await get("warnings");
        t.match(problem, LIMIT);
        await follow(remedy, "");
      }
      t.same(await number(["", "2027-01-10"]), numbersFrom(undo === "release" ? 1 : 32, 2));
      t.same(await get("warnings"), []);
    });
  }
}

for (const [level, length] of [
  [16, 10],
  [17, 70],
] as const) {
  t.test(`the error has a way out if a released run of ${length} dates exceeds level ${level}'s limit`, async (t) => {
    const { world, run, get, number, settle, follow } = await billing(t, level);
    await number(datesFrom("2026-09-01", 2));
    await run("release INV N1 --reason unused");
    await settle("confirm");
    const dates = datesFrom("2026-10-01", length);
    await number(dates);
    await settle("release");
    world.level = NEWEST_LEVEL;
    const error = await number(dates);
    t.match(error, LIMIT);
    t.same(await get("warnings"), [], "today's draws aren't blocked");
    t.match(error, "void any released number below the last one in use");
    await run("void INV N1 --reason unused");
    await follow(error, "2026-10-01");
    t.same(await number(dates), numbersFrom(3, length));
    t.match(await get("gaps/INV"), [{ first_counter: 1, count: 1 }]);
    t.has(JSON.parse(await run("config get INV")), { profile: "gapless", chronological: true, gap_policy: "reuse" });
  });
}

t.test("an error doesn't blame the limit while a number in use has that date", async (t) => {
  const { run, number } = await billing(t, 16);
  const [, ...later] = await number(datesFrom("2026-12-01", 9));
  for (const one of later) await run(`release INV ${one} --reason unused`);
  t.match(await number(["2026-11-30"]), /2026-12-01, the date of its last number$/);
});
