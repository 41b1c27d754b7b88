import { propertiesOf } from "../../lib/properties.js";
import { checkObject, invalid } from "../arguments.js";
import { requireDeadline } from "../failover.js";
import type { IssuedNumber } from "../generated/options.js";
import type { Caller, TransactionCalls } from "./calls.js";
import type { NumberProblem } from "./changes.js";
import { Attempt, type Draws } from "./draws.js";
import { run, type WithDraws } from "./run.js";
import { type LookUp, type Settlement, type SettleOptions, settle } from "./settle.js";

export interface FolioTransactionsOptions {
  /** Names the database that stores the numbers. Every database that draws from a sequence needs its own name. */
  readonly clientId: string;
  /**
   * Says whether a committed row has a rolled-back number, which is then confirmed instead of released. It needs its
   * own connection, outside the application's transaction and pool.
   */
  readonly isSaved?: ((number: Required<IssuedNumber>) => boolean | PromiseLike<boolean>) | undefined;
  /** Gets each number that couldn't be confirmed or released. By default, problems are written to the console. */
  readonly onProblem?: ((problem: NumberProblem) => void) | undefined;
  /** The timeout for each call to Folio or to `isSaved`. Defaults to the client's deadline. */
  readonly deadlineMs?: number;
}

const OPTIONS = { clientId: "text!", isSaved: "ignored", onProblem: "ignored", deadlineMs: "number" };

/** Ties draws to the transactions of one database, with any driver. Create one, and keep it. */
export class FolioTransactions {
  readonly #caller: Caller;
  readonly #onProblem: (problem: NumberProblem) => void;

  constructor(folio: TransactionCalls, options: FolioTransactionsOptions) {
    if (typeof propertiesOf(folio)["confirmBatch"] !== "function") {
      throw invalid("folio", "must be a client, a started node or a TestFolio. Is an await missing?");
    }
    const { clientId, deadlineMs } = checkObject(options, OPTIONS);
    if (clientId === "" || clientId !== clientId.trim()) {
      throw invalid("clientId", "must name your database, without surrounding spaces");
    }
    if (deadlineMs !== undefined) requireDeadline(deadlineMs);
    this.#onProblem = options.onProblem ?? logProblem;
    if (typeof this.#onProblem !== "function") throw invalid("onProblem", "must be a function");
    const isSaved = options.isSaved ?? undefined;
    if (isSaved !== undefined && typeof isSaved !== "function") throw invalid("isSaved", "must be a function");
    this.#caller = { folio, clientId, isSaved, limits: deadlineMs === undefined ? {} : { deadlineMs } };
  }

  /**
   * Runs one outermost transaction. Its numbers are confirmed after the commit, and released after a certain rollback.
   * Returns or throws what the transaction did, even if Folio fails afterwards.
   * @example
   * await transactions.run((withDraws) => db.transaction(withDraws(async (draws, tx) => {
   *   const { fullNumber } = await draws.next("INV");
   *   await tx.insert(invoices).values({ number: fullNumber });
   * })));
   */
  run<Result>(transact: (withDraws: WithDraws) => Result | PromiseLike<Result>): Promise<Result> {
    return run(() => this.#begin(), transact);
  }

  /** Starts the draws of one attempt, whose hooks you call yourself. It makes no call to Folio. */
  begin(): Draws {
    return this.#begin();
  }

  /**
   * Settles the numbers that crashes and failed commits left unconfirmed: it confirms the saved ones, and voids the
   * abandoned ones. It only touches numbers with this `clientId`, and is safe to interrupt and repeat.
   * @param prefix a sequence, or a pattern such as *:INV
   */
  settle(prefix: string, lookUp: LookUp, options: SettleOptions = {}): Promise<Settlement> {
    return settle(this.#caller, prefix, lookUp, options);
  }

  #begin(): Attempt {
    return new Attempt(this.#caller, (problem) => {
      // A failure of `onProblem`, also a later one, must not hide the transaction's result or the problem.
      (async () => this.#onProblem(problem))().catch((error: unknown) => logProblem(problem, error));
    });
  }
}

function logProblem({ kind, message }: NumberProblem, ...more: readonly unknown[]): void {
  // biome-ignore lint/suspicious/noConsole: the only log that every JavaScript runtime has
  console[kind === "conflict" ? "error" : "warn"]("%s", `folio-numbers: ${message}`, ...more);
}
