import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import type { TransactionCalls } from "../../../src/client/transactions/calls.js";
import type { Draws } from "../../../src/client/transactions/draws.js";
import { FolioTransactions } from "../../../src/client/transactions/folio-transactions.js";
import type { NumberFate, UnsettledNumber } from "../../../src/client/transactions/settle.js";
import type { Random } from "../../simulation/engine/random.js";
import { ANY_TIME, intercepted } from "./desk.js";

// An invoicing application on PostgreSQL, with faults at every step. The number's column has no unique index, so that
// a number that is saved twice shows.

export const TABLE = "CREATE TABLE invoices (id uuid PRIMARY KEY, number text, dropped boolean NOT NULL DEFAULT false)";

export interface Setting {
  readonly folio: TransactionCalls;
  readonly prefix: string;
  readonly date: string;
  readonly clientId: string;
  readonly pool: pg.Pool;
  /** Whether processes die and commits fail. Otherwise transactions only roll back. */
  readonly isRough: boolean;
  /** Counts something that happened. */
  readonly note: (event: string) => void;
}

/** A failure that the application causes on purpose. */
class Mishap extends Error {}
class SerializationFailure extends Mishap {}

const ignore = () => undefined;

/**
 * One process of the application, for one request. It dies as a killed one does: its database connection closes, and
 * none of its code runs again.
 */
export class Process {
  readonly #setting: Setting;
  readonly #random: Random;
  readonly #transactions: FolioTransactions;
  readonly #death: Promise<"died">;
  #die: (outcome: "died") => void = ignore;
  #isDead = false;
  #disconnect: () => void = ignore;

  constructor(setting: Setting, random: Random) {
    this.#setting = setting;
    this.#random = random;
    this.#death = new Promise((resolve) => {
      this.#die = resolve;
    });
    const folio = intercepted(setting.folio, async (name, send) => {
      // A delay lets other processes overtake this one. A release waits longer, so that the next attempt for the same
      // draft can draw before it.
      await sleep(random.integer(0, name === "release" ? 60 : 8));
      return this.#step(name, send);
    });
    this.#transactions = new FolioTransactions(folio, { clientId: setting.clientId, onProblem: ignore });
  }

  /** Creates one or two invoices with their numbers, in one transaction. */
  create(count: number) {
    return this.#live(async (draws, client) => {
      for (let made = 0; made < count; ) {
        await client.query("SAVEPOINT invoice");
        const drawn = await draws.next(this.#setting.prefix, { documentDate: this.#setting.date });
        const insert = "INSERT INTO invoices (id, number) VALUES ($1, $2)";
        await this.#step("the write", () => client.query(insert, [randomUUID(), drawn.fullNumber]));
        if (this.#happens("a savepoint's rollback", 0.15)) {
          await client.query("ROLLBACK TO SAVEPOINT invoice");
          await draws.discard(drawn);
        } else made += 1;
      }
    });
  }

  /** Numbers a committed draft. */
  post(id: string) {
    return this.#live(async (draws, client) => {
      const select = "SELECT FROM invoices WHERE id = $1 AND number IS NULL AND NOT dropped FOR UPDATE";
      if ((await client.query(select, [id])).rowCount === 0) return;
      const { prefix, date } = this.#setting;
      const { fullNumber } = await draws.next(prefix, { documentRef: id, documentDate: date });
      await this.#step("the write", () =>
        client.query("UPDATE invoices SET number = $2 WHERE id = $1", [id, fullNumber]),
      );
    });
  }

  /** Runs the job without an age limit, so that only `lookUp` protects the running transactions. */
  settle() {
    const settling = this.#transactions.settle(this.#setting.prefix, (number) => this.#lookUp(number), ANY_TIME);
    return Promise.race([settling, this.#death]);
  }

  async #lookUp({ fullNumber, documentRef, generatedAt }: UnsettledNumber): Promise<NumberFate> {
    const has = async (from: string, value: unknown) =>
      (await this.#setting.pool.query(`SELECT FROM ${from}`, [value])).rowCount !== 0;
    const mayBeSaved = await (documentRef === undefined
      ? has(
          `pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
            AND xact_start < $1::timestamptz + interval '50 milliseconds'`,
          generatedAt,
        )
      : has("invoices WHERE id = $1 AND number IS NULL AND NOT dropped", documentRef));
    if (await has("invoices WHERE number = $1", fullNumber)) return "saved";
    return mayBeSaved ? "pending" : "abandoned";
  }

  #live(work: (draws: Draws, client: pg.PoolClient) => Promise<void>): Promise<"done" | "failed" | "died"> {
    const body = async (draws: Draws, client: pg.PoolClient) => {
      await work(draws, client);
      if (this.#happens("a rollback", 0.25)) throw new Mishap();
      if (this.#happens("a repeated body", 0.15)) throw new SerializationFailure();
      // The transaction is now aborted, and PostgreSQL would answer COMMIT with a silent rollback.
      if (this.#happens("a caught SQL error", 0.05)) await client.query("SELECT 1 / 0").catch(ignore);
      await client.query("SELECT 1").catch((cause: unknown) => Promise.reject(new Mishap("aborted", { cause })));
    };
    const running = this.#transactions.run((withDraws) => this.#transaction(withDraws(body)));
    const ended = running.then(
      () => "done" as const,
      (error: Error) => (error instanceof Mishap || error.name === "FolioError" ? "failed" : Promise.reject(error)),
    );
    return Promise.race([ended, this.#death]);
  }

  /** What an ORM does: it commits, rolls back, and runs the body again after a serialization failure. */
  async #transaction(body: (client: pg.PoolClient) => Promise<void>): Promise<void> {
    const client = await this.#setting.pool.connect();
    let isBroken = true;
    this.#disconnect = () => {
      this.#disconnect = ignore;
      client.release(isBroken);
    };
    try {
      await client.query("BEGIN");
      try {
        await body(client);
      } catch (error) {
        const goesOn = this.#setting.isRough && this.#happens("a commit after a caught error", 0.1);
        await this.#step("ROLLBACK", () => client.query(goesOn ? "COMMIT" : "ROLLBACK"));
        isBroken = false;
        if (goesOn) return;
        throw error;
      }
      await this.#commit(client);
      isBroken = false;
    } catch (error) {
      if (!(error instanceof SerializationFailure)) throw error;
      this.#disconnect();
      return await this.#transaction(body);
    } finally {
      this.#disconnect();
    }
  }

  async #commit(client: pg.PoolClient): Promise<void> {
    const { isRough } = this.#setting;
    if (isRough && this.#happens("a lost COMMIT", 0.08)) throw new Mishap();
    await this.#step("COMMIT", () => client.query("COMMIT"));
    if (isRough && this.#happens("a lost response to COMMIT", 0.15)) throw new Mishap();
  }

  /** Takes a step, unless the process dies just before or after it. */
  async #step<Result>(name: string, take: () => Promise<Result>): Promise<Result> {
    await this.#survive(`death before ${name}`);
    const result = await take();
    await this.#survive(`death after ${name}`);
    return result;
  }

  async #survive(event: string): Promise<void> {
    this.#isDead ||= this.#setting.isRough && this.#happens(event, 0.04);
    if (!this.#isDead) return;
    this.#disconnect();
    this.#die("died");
    await new Promise(ignore);
  }

  #happens(event: string, probability: number): boolean {
    const happens = this.#random.chance(probability);
    if (happens) this.#setting.note(event);
    return happens;
  }
}

export function openPool(address: pg.PoolConfig, database: string): pg.Pool {
  return new pg.Pool({ ...address, database, max: 20 }).on("error", ignore);
}
