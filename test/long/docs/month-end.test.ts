import { spawn } from "node:child_process";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { folio as command } from "../../cli/harness/command-line.js";
import { ADMIN_KEY, realCluster } from "../../cluster/harness/real-cluster.js";
import { within } from "../../cluster/harness/wait.js";
import type { InvoiceService } from "../../docs/invoice-service.js";
import { compiledProgram, exampleOf } from "../../docs/page.js";
import { Random } from "../../simulation/engine/random.js";
import { postgres, withoutPostgres } from "../../support/postgres.js";

// Runs the manual's example invoice service (invoices.mts) against PostgreSQL and a real cluster, through a month of
// failures. `settleInvoices` is its nightly job, which confirms or voids the numbers that those failures left unconfirmed.

const SEED = Number(process.env["FOLIO_MONTH_SEED"] ?? 1);
const COMPANIES = ["acme", "globex", "initech"];
/** A cutoff so far ahead that even numbers drawn just now count as old. */
const ANY_TIME = "2999-01-01T00:00:00Z";
const now = new Date();
const MONTH = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - 1, 15)).toISOString().slice(0, 7);

/** The update that saves the number fails while the invoice has this amount. */
const FAILING = "13.00";

/** Runs one of the service's functions in a process that is killed as soon as Folio has answered `call`, or just before it is sent. */
async function killedAt(
  program: string,
  when: "before" | "after",
  call: string,
  name: string,
  ...values: readonly unknown[]
) {
  const source = `const [program, when, call, name, values] = process.argv.slice(1);
    const service = await import(program);
    const send = service.folio[call].bind(service.folio);
    service.folio[call] = async (...request) => {
      if (when === "after") await send(...request);
      process.kill(process.pid, "SIGKILL");
    };
    await service[name](...JSON.parse(values));
    process.exit(1);`;
  const parameters = ["--input-type=module", "-e", source, program, when, call, name, JSON.stringify(values)];
  const child = spawn(process.execPath, parameters, { stdio: ["ignore", "ignore", "inherit"] });
  const ended = new Promise((resolve) => child.once("exit", (_, signal) => resolve(signal)));
  const signal = await within("the service to be killed", ended).finally(() => child.kill("SIGKILL"));
  if (signal !== "SIGKILL") throw new Error(`${name} never reached ${call}`);
}

async function start(t: Test) {
  const [cluster, server] = await Promise.all([realCluster(t), postgres(t)]);
  const servers = cluster.ids.map((id) => cluster.rest(id)).join();
  const run = (line: string | readonly string[]) => command(line, { FOLIO_SERVER: servers, FOLIO_API_KEY: ADMIN_KEY });
  const { key } = JSON.parse((await run("keys create billing --role operator")).stdout);
  for (const [name, value] of Object.entries(server)) process.env[`PG${name.toUpperCase()}`] = String(value);
  process.env["FOLIO_API_KEY"] = key;
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const program = await compiledProgram(t, exampleOf("invoices.mts"), addresses);
  const service = (await import(program)) as InvoiceService;
  t.teardown(async () => {
    service.folio.close();
    await service.db.end();
  });
  await service.db.query(exampleOf("invoices.sql"));
  await service.db.query(`ALTER TABLE invoices ADD CONSTRAINT broken CHECK (number IS NULL OR amount <> ${FAILING})`);
  await service.setUp();
  for (const company of [...COMPANIES, ...COMPANIES]) await service.signUp(company, `${company} Ltd`);
  return { cluster, run, program, service };
}

t.test(
  `the example ends a month with every number accounted for (seed ${SEED})`,
  { skip: withoutPostgres() },
  async (t) => {
    const { cluster, run, program, service } = await start(t);
    const { db, folio } = service;
    const random = new Random(SEED, "month");
    const draft = async (company: string, amount = "10.00", dated = `${MONTH}-${random.integer(10, 28)}`) => {
      const id = random.id().replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
      await service.saveDraft(company, { id, amount, dated });
      return id;
    };
    // Leaves a draft whose number was drawn, but not saved because the transaction rolled back.
    const rolledBack = async (company: string, dated?: string) => {
      const id = await draft(company, FAILING, dated);
      await t.rejects(service.issue(company, id), { message: /constraint "broken"/ });
      await db.query("UPDATE invoices SET amount = 10 WHERE id = $1", [id]);
      return id;
    };
    const killed = async (company: string, when: "before" | "after", call: string) => {
      const id = await draft(company);
      await killedAt(program, when, call, "issue", company, id);
      return id;
    };
    const abandon = (id: string) => db.query("UPDATE invoices SET dropped = true WHERE id = $1", [id]);
    const settle = () => service.settleInvoices({ drawnBefore: ANY_TIME });
    const nothing = { confirmed: [], voided: [], pending: [], problems: [] };
    const numberOf = async (id: string) =>
      (await db.query("SELECT number FROM invoices WHERE id = $1", [id])).rows[0]?.number;
    const unconfirmed = async () => JSON.parse((await run(`unconfirmed *:INV --before ${ANY_TIME}`)).stdout);

    await t.test("a month of rollbacks, killed processes, dropped drafts and a killed leader", async (t) => {
      const mishaps: readonly ((company: string) => Promise<unknown>)[] = [
        rolledBack,
        async (company) => service.issue(company, await rolledBack(company)),
        async (company) => abandon(await rolledBack(company)),
        async (company) => service.drop(company, await rolledBack(company), "the order was cancelled"),
        (company) => killed(company, "after", "next"),
        (company) => killed(company, "before", "confirmBatch"),
        async (company) => abandon(await killed(company, "after", "next")),
        async (company) =>
          killedAt(program, "before", "release", "drop", company, await rolledBack(company), "cancelled"),
      ];
      const plan = COMPANIES.flatMap((company) => mishaps.map((mishap) => ({ company, mishap, place: random.unit() })));
      for (const { company, mishap } of plan.sort((a, b) => a.place - b.place)) {
        for (let count = random.integer(1, 4); count > 0; count--) await service.issue(company, await draft(company));
        await mishap(company);
      }
      t.equal((await unconfirmed()).numbers.length, 6 * COMPANIES.length, "six of the mishaps leave a number behind");
      const { stderr } = await run(`close *:INV ${MONTH} --hard --dry-run`);
      t.match(stderr, /6 numbers of .* were drawn but never confirmed/);
      t.equal(stderr.match(/Unconfirmed: /g)?.length, 6 * COMPANIES.length);

      const { leader_id: leader } = JSON.parse((await run("members")).stdout);
      const busy: (readonly [string, string])[] = [];
      for (let count = 0; count < 60; count++) {
        const company = random.pick(COMPANIES);
        busy.push([company, await draft(company)]);
      }
      const issuing = busy.map(([company, id]) => service.issue(company, id));
      const outcomes = Promise.allSettled(issuing);
      await issuing[random.integer(0, 10)];
      await cluster.kill(leader);
      await outcomes;
      await cluster.restart(leader);
    });

    await t.test(
      "the nightly job leaves recent numbers and live drafts alone, and survives being killed",
      async (t) => {
        t.same(await service.settleInvoices(), nothing);
        await killedAt(program, "after", "void", "settleInvoices", { drawnBefore: ANY_TIME });
        const { voided, pending, problems } = await settle();
        t.same([voided.length, problems], [3 * COMPANIES.length - 1, []]);
        t.ok(pending.length >= 2 * COMPANIES.length, "two of the mishaps leave a live draft");
        for (const { prefix, documentRef = "", fullNumber } of pending) {
          t.equal(await service.issue(prefix.replace(":INV", ""), documentRef), fullNumber);
        }
        t.match(await unconfirmed(), { numbers: [], next: null });
      },
    );

    await t.test("the job leaves the number of an invoice that is being issued", async (t) => {
      const id = await draft("acme");
      const { next } = folio;
      folio.next = async (...call) => {
        folio.next = next;
        const drawn = await folio.next(...call);
        t.match(await settle(), { ...nothing, pending: [{ documentRef: id }] });
        return drawn;
      };
      const number = await service.issue("acme", id);
      t.match(await folio.find("acme:INV", id), { fullNumbers: [number], state: "confirmed" });
    });

    await t.test("a form that is resubmitted while its number is being voided doesn't get that number", async (t) => {
      const id = await rolledBack("globex");
      await abandon(id);
      const { void: send } = folio;
      folio.void = async (...call) => {
        folio.void = send;
        await service.submitted("globex", { id, amount: "10.00" });
        return folio.void(...call);
      };
      t.match(await settle(), { ...nothing, voided: [{ documentRef: id }] });
      t.equal(await numberOf(id), null);
    });

    await t.test("a redated draft stops, and keeps its number once an operator corrects the date", async (t) => {
      const company = random.pick(COMPANIES);
      const id = await rolledBack(company, `${MONTH}-20`);
      const drawn = (await folio.find(`${company}:INV`, id))?.fullNumbers[0];
      await db.query("UPDATE invoices SET dated = $2 WHERE id = $1", [id, `${MONTH}-09`]);
      await t.rejects(service.issue(company, id.toUpperCase()), {
        reason: "other_date",
        message: RegExp(`${MONTH}-20`),
      });
      t.match(await run(`correct-date ${company}:INV ${drawn} ${MONTH}-09 --reason redated`), { code: 0 });
      t.equal(await service.issue(company, id), drawn);
    });

    await t.test("after a restore of the database, confirmed numbers are neither redated nor voided", async (t) => {
      const plan = [`${MONTH}-15`, `${Number(MONTH.slice(0, 4)) - 1}-12-30`].map((dated) => ({
        dated,
        company: random.pick(COMPANIES),
      }));
      const drafts = () =>
        Promise.all(plan.map(async (one) => ({ ...one, id: await draft(one.company, "10.00", one.dated) })));
      // The backup has two of the invoices as drafts, and lacks the other two.
      const invoices = await drafts();
      await db.query("CREATE TABLE backup AS TABLE invoices");
      invoices.push(...(await drafts()));
      const numbers = new Map<string, string | undefined>();
      for (const { company, id } of invoices) numbers.set(id, await service.issue(company, id));
      await db.query("TRUNCATE invoices; INSERT INTO invoices TABLE backup");

      const newestRecord = async () => (await folio.audit({ newestFirst: true, limit: 1 })).records;
      const before = await newestRecord();
      const redate = (id: string, day: string) => db.query("UPDATE invoices SET dated = $2 WHERE id = $1", [id, day]);
      for (const { company, id, dated } of invoices) {
        const form = { id, amount: "10.00", dated: `${MONTH}-${random.integer(16, 28)}` };
        await redate(id, form.dated);
        await t.rejects(service.submitted(company, form), { code: "CONFLICT", reason: "confirmed" });
        await t.rejects(service.issue(company, id, ["confirmed"]), { reason: "other_date", message: RegExp(dated) });
        t.same(await settle(), nothing);
        await redate(id, dated);
        t.equal(await service.issue(company, id, ["confirmed"]), numbers.get(id));
      }
      t.same(await newestRecord(), before, "nothing changed in Folio");
    });

    await t.test("the books match, every gap has a reason, and the month closes and verifies", async (t) => {
      const folder = t.testdir();
      const list = join(folder, "invoices.csv");
      writeFileSync(list, await service.invoiceList());
      t.match(await run(["reconcile", "*:INV", list, "--tenant-column", "company"]), { code: 0 });
      const { gaps } = JSON.parse((await run("gaps *:INV")).stdout) as { gaps: { reason: string }[] };
      t.same([gaps.length, gaps.filter(({ reason }) => reason === "")], [4 * COMPANIES.length + 1, []]);
      const closed = await run(["close", "*:INV", MONTH, "--hard", "--yes", "--folder", folder]);
      t.equal(closed.code, 0);
      t.notMatch(closed.stderr, /confirmed/);
      t.equal(readdirSync(folder).filter((name) => name.endsWith(".json")).length, COMPANIES.length);
      for (const company of COMPANIES) {
        const verified = await run(["verify", join(folder, `${company}@INV-${MONTH}.json`)]);
        t.match(JSON.parse(verified.stdout), { valid: true, checked_reports: 1 });
        const { rowCount } = await db.query(
          "SELECT FROM invoices WHERE company = $1 AND number IS NOT NULL AND dated >= $2",
          [company, `${MONTH}-01`],
        );
        const report = JSON.parse((await run(`report ${company}:INV ${MONTH}`)).stdout);
        t.match(report, { mode: "hard", unconfirmed: 0, in_use: rowCount });
        t.comment(`${company}: ${report.in_use} invoices, ${report.void} void, ${report.released} released`);
      }
    });

    await t.test("the job voids neither another system's numbers nor those whose rows are lost", async (t) => {
      await folio.next("acme:INV", { documentRef: "paper-7", clientId: "shop" });
      await db.query("DELETE FROM invoices WHERE id = $1", [await rolledBack("acme", now.toISOString().slice(0, 10))]);
      t.match(await settle(), { ...nothing, problems: [{ message: /was the database restored/ }] });
      t.equal((await unconfirmed()).numbers.length, 2);
    });
  },
);
