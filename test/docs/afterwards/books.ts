import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import type { Test } from "tap";
import type { PostgresqlAddress } from "../../../bench/systems/postgresql-server.js";
import type { FolioClient } from "../../../src/client/folio-client.js";
import type { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import type { Command } from "../../clients/language.js";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { ADMIN_KEY } from "../../cluster/harness/real-cluster.js";
import { until } from "../../cluster/harness/wait.js";
import { openClient } from "../../support/client.js";
import { environmentOf, postgres } from "../../support/postgres.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio as commandLine } from "../../tools/cli/harness/command-line.js";
import { compiledProgram, exampleOf } from "../page.js";

export const RECIPE = exampleOf("number-afterwards.mts");
export const FORMAT = { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" };
/** The guard only lets a test empty the table if it asks for that. Send it in one query with what follows. */
export const TRUNCATE_INVOICES = "SET LOCAL folio.allow = 'TRUNCATE'; TRUNCATE invoices";

/** The exports of number-afterwards.mts. */
export interface Recipe {
  readonly folio: FolioClient;
  readonly db: pg.Pool;
  numberInvoice(id: string): Promise<string>;
}

export interface Invoice {
  readonly id: string;
  readonly prefix: string;
  readonly number: string | null;
  readonly dated: string | null;
}

/** A PostgreSQL server with the recipe's table, and a cluster with the sequence INV. */
export class Books {
  readonly cluster: LocalCluster;
  readonly server: PostgresqlAddress;
  readonly db: pg.Pool;
  readonly folio: FolioClient;
  /** Replacements for the three addresses of `npm start`. */
  readonly addresses: readonly string[];
  readonly folder: string;

  /** Also points this process's environment at the database, for the examples. */
  static async open(t: Test, cluster: LocalCluster, database?: PostgresqlAddress): Promise<Books> {
    const server = database ?? (await postgres(t));
    Object.assign(process.env, environmentOf(server));
    const books = new Books(t, cluster, server);
    await books.db.query(exampleOf("number-afterwards.sql"));
    await books.folio.updateConfig("INV", FORMAT);
    return books;
  }

  private constructor(t: Test, cluster: LocalCluster, server: PostgresqlAddress) {
    this.cluster = cluster;
    this.server = server;
    this.addresses = [0, 1, 2].map((place) => cluster.grpc((place % cluster.ids.length) + 1));
    this.folio = openClient(t, { addresses: this.addresses, apiKey: ADMIN_KEY });
    this.folder = temporaryFolder(t);
    this.db = new pg.Pool().on("error", () => undefined);
    t.teardown(() => this.db.end());
  }

  /** Loads the recipe into this process. */
  async load(t: Test, source = RECIPE): Promise<Recipe> {
    return this.loadCompiled(t, await compiledProgram(t, source, this.addresses));
  }

  /** Loads another instance of a compiled recipe, with its own connections. */
  async loadCompiled(t: Test, program: string): Promise<Recipe> {
    const recipe = (await import(`${program}?${randomUUID()}`)) as Recipe;
    t.teardown(async () => {
      recipe.folio.close();
      await recipe.db.end();
    });
    return recipe;
  }

  /** Commits a final invoice. @returns its id */
  async commit(prefix = "INV", dated: string | null = null): Promise<string> {
    const insert = "INSERT INTO invoices (prefix, dated, final_at) VALUES ($1, $2, now()) RETURNING id";
    return (await this.db.query(insert, [prefix, dated])).rows[0].id;
  }

  async invoices(): Promise<readonly Invoice[]> {
    return (await this.db.query("SELECT id, prefix, number, dated::text FROM invoices ORDER BY number")).rows;
  }

  untilNumbered(id: string): Promise<void> {
    return until(async () => (await this.invoice(id))?.number !== null, { what: () => `${id} to have a number` });
  }

  async invoice(id: string): Promise<Invoice | undefined> {
    return (await this.invoices()).find((invoice) => invoice.id === id);
  }

  /** Commits a final invoice and locks its row, so that it can draw a number but not save it. */
  async commitLocked(t: Test, prefix = "INV") {
    const holder = new pg.Client().on("error", () => undefined);
    await holder.connect();
    t.teardown(() => holder.end());
    await holder.query("BEGIN");
    const lock = "SELECT id, pg_backend_pid() AS pid FROM invoices WHERE id = $1 AND number IS NULL FOR UPDATE";
    let locked: { id: string; pid: number } | undefined;
    // A running timer may number the invoice first.
    while (locked === undefined) [locked] = (await holder.query(lock, [await this.commit(prefix)])).rows;
    const { id, pid } = locked;
    const blocked = `FROM pg_stat_activity WHERE ${pid} = ANY (pg_blocking_pids(pid))`;
    return {
      id,
      untilWriteWaits: () => until(async () => (await this.db.query(`SELECT ${blocked}`)).rowCount !== 0),
      /** PostgreSQL would still execute a dead process's statement once it gets the lock. */
      dropWrites: () =>
        until(async () => (await this.db.query(`SELECT pg_terminate_backend(pid) ${blocked}`)).rowCount === 0),
      unlock: () => holder.query("ROLLBACK"),
    };
  }

  /** The variables that point `folio` at the cluster. */
  get env(): Record<string, string> {
    return { FOLIO_SERVER: this.cluster.ids.map((id) => this.cluster.rest(id)).join(), FOLIO_API_KEY: ADMIN_KEY };
  }

  command(...words: readonly string[]) {
    return commandLine(words, this.env);
  }

  /** Runs the SQL that `folio table guard` prints. */
  async guard(table: string, ...options: readonly string[]): Promise<void> {
    const { code, stdout, stderr } = await this.command("table", "guard", table, ...options);
    if (code !== 0) throw new Error(stderr);
    await this.db.query(stdout);
  }

  /** Runs `folio number-rows --once` in this process. */
  numberOnce(env: Readonly<Record<string, string>> = {}, table = "invoices") {
    return commandLine(["number-rows", table, "--once"], { ...this.env, ...env });
  }

  /** The command that runs `folio number-rows` as its own process. */
  numberRows(env: Readonly<Record<string, string>> = {}, nodeArguments: readonly string[] = [cliEntry]): Command {
    const parameters = [...nodeArguments, "number-rows", "invoices"];
    return { program: process.execPath, parameters, env: { ...this.env, ...env } };
  }

  /** Runs `folio reconcile` on a sequence's numbered invoices. */
  async reconcile(prefix: string) {
    const lines = (await this.invoices())
      .filter((invoice) => invoice.prefix === prefix && invoice.number !== null)
      .map(({ number, dated, id }) => `${number},${dated},${id}\n`);
    const list = join(this.folder, "invoices.csv");
    writeFileSync(list, `full_number,document_date,document_ref\n${lines.join("")}`);
    return this.command("reconcile", prefix, list);
  }
}
