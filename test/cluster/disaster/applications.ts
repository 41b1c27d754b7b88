import { writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import type { Test } from "tap";
import type { PostgresqlAddress } from "../../../bench/systems/postgresql-server.js";
import { exampleOf } from "../../docs/page.js";
import { environmentOf } from "../../support/postgres.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { until } from "../harness/wait.js";
import { type Caller, type Endpoints, startCallers } from "./callers.js";

// The applications that keep running through a restore, whether the nodes are processes, containers or pods.

const COLUMNS = "full_number,document_date,document_ref,status,sequence,tenant";

/** A REST caller, a gRPC caller, and a table for the `folio number-rows` that the test runs. They all share INV. */
export class Applications {
  readonly callers: readonly [rest: Caller, grpc: Caller];
  readonly #t: Test;
  readonly #database: PostgresqlAddress;
  readonly #db: pg.Pool;

  /** @param database an empty one, which gets the manual's table */
  static async start(t: Test, endpoints: Endpoints, database: PostgresqlAddress): Promise<Applications> {
    const applications = new Applications(t, endpoints, database);
    await applications.#db.query(exampleOf("number-afterwards.sql"));
    return applications;
  }

  private constructor(t: Test, endpoints: Endpoints, database: PostgresqlAddress) {
    this.#t = t;
    this.#database = database;
    this.#db = new pg.Pool(database).on("error", () => undefined);
    t.teardown(() => this.#db.end());
    this.callers = startCallers(t, endpoints);
  }

  /** Saves a final invoice, which waits for `number-rows`. */
  async sell(prefix = "INV"): Promise<void> {
    await this.#db.query("INSERT INTO invoices (prefix, final_at) VALUES ($1, clock_timestamp())", [prefix]);
  }

  untilNumbered(prefix = "INV"): Promise<void> {
    const waiting = "SELECT FROM invoices WHERE prefix = $1 AND number IS NULL";
    const what = `number-rows to number the invoices of ${prefix}`;
    return until(async () => (await this.#db.query(waiting, [prefix])).rowCount === 0, { what, pollMs: 200 });
  }

  /** Waits until each caller has finished the draw that it is in, and another one. */
  async callersGoOn(): Promise<void> {
    await Promise.all(this.callers.map((caller) => caller.untilSaved(caller.saved.size + 2)));
  }

  async allGoOn(): Promise<void> {
    await this.sell();
    await Promise.all([this.callersGoOn(), this.untilNumbered()]);
  }

  /** Each document's number. @param prefix leaves out the table's other sequences */
  async numbers(prefix = "%"): Promise<ReadonlyMap<string, string>> {
    const select = "SELECT id, number FROM invoices WHERE number IS NOT NULL AND prefix LIKE $1 ORDER BY number";
    const { rows } = await this.#db.query<{ id: string; number: string }>(select, [prefix]);
    const saved = this.callers.flatMap((caller) => [...caller.saved]);
    return new Map([
      ...rows.map(({ id, number }) => [id, number] as const),
      ...saved.map(([documentRef, { number }]) => [documentRef, number] as const),
    ]);
  }

  /**
   * Call this once the cluster is down.
   * @returns a function that asserts that both callers are told of the pause, and that nobody has got a number since.
   * With a prefix, it leaves out the table's other sequences
   */
  async expectPause(): Promise<(when: string, prefix?: "INV") => Promise<void>> {
    await this.sell();
    const before = { all: await this.numbers(), INV: await this.numbers("INV") };
    return async (when, prefix) => {
      await Promise.all(this.callers.map((caller) => caller.untilAnswered()));
      this.#t.same(
        await this.numbers(prefix),
        before[prefix ?? "all"],
        `nothing is drawn ${when}, and the callers are told why`,
      );
    };
  }

  /** Writes the table's list to billing.csv, as the manual does, and that of the callers to callers.csv. */
  async exportLists(folder: string): Promise<void> {
    const { code, stdout, stderr } = await folio("table list invoices", environmentOf(this.#database));
    if (code !== 0) throw new Error(stderr);
    writeFileSync(join(folder, "billing.csv"), stdout);
    const saved = this.callers.flatMap((caller) => [...caller.saved]);
    const rows = saved.map(([documentRef, { number, dated }]) => `${number},${dated},${documentRef},valid,INV,\n`);
    writeFileSync(join(folder, "callers.csv"), `${COLUMNS}\n${rows.join("")}`);
  }

  /** Stops the callers, and checks every number. @param others numbers that the test has drawn itself */
  async stopAndCheck(...others: readonly string[]): Promise<void> {
    await Promise.all(this.callers.map((caller) => caller.stop()));
    const all = [...(await this.numbers()).values(), ...others];
    this.#t.equal(new Set(all).size, all.length, `none of ${all.length} numbers repeats`);
    const changed: string[] = [];
    const ask = ([documentRef, number]: readonly [string, string]) =>
      // A draw can time out on a busy machine.
      until(async () => {
        const again = await this.callers[0].draw(documentRef).catch(() => undefined);
        if (again !== undefined && again.number !== number) changed.push(`${documentRef}: ${number}, ${again.number}`);
        return again !== undefined;
      });
    const documents = [...(await this.numbers("INV"))];
    while (documents.length > 0) await Promise.all(documents.splice(0, 4).map(ask));
    this.#t.same(changed, [], "a retry for any document gets the number that it had");
  }
}
