import { spawn } from "node:child_process";
import pg from "pg";
import t, { type Test } from "tap";
import { FolioRestClient } from "../../../../src/client/rest/client.js";
import type { Api } from "../../../../src/tools/api-calls/calls.js";
import { byName } from "../../../../src/tools/cli/base/connection.js";
import { Database } from "../../../../src/tools/number-rows/database.js";
import { readDatabaseSettings } from "../../../../src/tools/number-rows/database-settings.js";
import type { Layout } from "../../../../src/tools/number-rows/layout.js";
import { Numbering } from "../../../../src/tools/number-rows/numbering.js";
import { Waits } from "../../../../src/tools/number-rows/waits.js";
import { ADMIN_KEY, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { once, until, WAIT_MS } from "../../../cluster/harness/wait.js";
import { Books } from "../../../docs/afterwards/books.js";
import { exampleOf } from "../../../docs/page.js";
import { withoutPostgres } from "../../../support/postgres.js";

const INVOICES: Layout = { name: "invoices" };

type TableTest = (t: Test, books: Books) => Promise<void>;

/** @returns a function that adds a test. The tests share one database and one node, and each starts with a new table. */
export function tableTests(title: string, env: NodeJS.ProcessEnv = {}) {
  const tests: (readonly [name: string, run: TableTest, skip: string | false])[] = [];
  t.test(title, { skip: withoutPostgres() }, async (t) => {
    const books = await Books.open(t, await inProcessCluster(t, { nodes: 1, env }));
    for (const [name, run, skip] of tests) {
      await books.db.query(`DROP TABLE IF EXISTS invoices CASCADE; ${exampleOf("number-afterwards.sql")}`);
      await t.test(name, { skip }, (t) => run(t, books));
    }
  });
  return (name: string, run: TableTest, skip: string | false = false) => void tests.push([name, run, skip]);
}

/** Commits final invoices. @returns their ids, in the order of `final_at` */
export async function commitMany({ db }: Books, count: number, prefix = "INV", dated: string | null = null) {
  const insert = `INSERT INTO invoices (prefix, dated, final_at)
    SELECT $1, $2, now() + place * interval '1 microsecond' FROM generate_series(1, $3) place RETURNING id`;
  return (await db.query<{ id: string }>(insert, [prefix, dated, count])).rows.map(({ id }) => id);
}

export async function waitingIds({ db }: Books): Promise<readonly string[]> {
  const select = "SELECT id FROM invoices WHERE coalesce(number, '') = '' AND final_at IS NOT NULL ORDER BY final_at";
  return (await db.query(select)).rows.map(({ id }) => id);
}

/** Runs statements in a transaction that stays open. @returns a function that rolls it back */
export async function holdOpen(t: Test, statements: string): Promise<() => Promise<unknown>> {
  const holder = new pg.Client().on("error", () => undefined);
  await holder.connect();
  t.teardown(() => holder.end());
  await holder.query(`BEGIN; ${statements}`);
  return () => holder.query("ROLLBACK");
}

/** Starts the command as its own process. */
export function startCopy(t: Test, books: Books, settings: Record<string, string> = {}, ...options: readonly string[]) {
  const { program, parameters, env } = books.numberRows(settings);
  const child = spawn(program, [...parameters, ...options], { env: { ...process.env, ...env } });
  t.teardown(() => child.kill("SIGKILL"));
  let log = "";
  child.stderr.on("data", (chunk) => {
    log += chunk;
  });
  const closed = once(child, "close");
  return {
    lines: () => log.split("\n").slice(0, -1),
    untilLogged: (text: string) => until(() => log.includes(text), { what: () => `${text} in ${log}` }),
    async stop(): Promise<unknown> {
      child.kill("SIGTERM");
      return (await closed)[0];
    },
  };
}

/** One copy of the command in this process, which numbers a page at a time, and has a clock that the test moves. */
export class SteppedCopy {
  /** Its log, without the lines of its start. */
  readonly lines: string[] = [];
  /** The names of its calls to Folio. */
  readonly calls: string[] = [];
  /** Runs before each call to Folio, and can fail it. */
  beforeCall: (name: string, request: object) => unknown = () => undefined;
  nowMs = 0;
  readonly numbering: Numbering;

  constructor(
    t: Test,
    books: Books,
    { apiKey = ADMIN_KEY, lockWaitMsMax = WAIT_MS, idleMs = WAIT_MS, layout = INVOICES } = {},
  ) {
    const env = { ...process.env };
    const database = new Database(() => readDatabaseSettings(env), idleMs);
    t.teardown(() => database.close());
    const client = byName(new FolioRestClient({ servers: [books.cluster.rest(1)], apiKey, deadlineMs: WAIT_MS }));
    const folio: Api = {
      call: async (name, request, options) => {
        this.calls.push(name);
        await this.beforeCall(name, request);
        return client.call(name, request, options);
      },
    };
    const now = () => this.nowMs;
    const waits = new Waits(now, (line) => /^(numbering|warning:) /.test(line) || this.lines.push(line));
    const stop = new AbortController().signal;
    this.numbering = new Numbering({ layout, database, folio, waits, stop, now, lockWaitMsMax });
  }

  /** Numbers pages until no row is left. @returns the lines that this logged */
  async catchUp(): Promise<readonly string[]> {
    const before = this.lines.length;
    while ((await this.numbering.step()) !== "done");
    return this.lines.slice(before);
  }

  /** Lets time pass, and numbers what is then tried again. */
  async after(passedMs: number): Promise<readonly string[]> {
    this.nowMs += passedMs;
    return [...(await this.catchUp()), ...(await this.catchUp())];
  }

  /** Does something once, between the page's read and its first draw. */
  beforeFirstDraw(act: () => Promise<unknown>): void {
    this.beforeCall = async (name) => {
      if (name !== "numberDocuments") return;
      this.beforeCall = () => undefined;
      await act();
    };
  }
}
