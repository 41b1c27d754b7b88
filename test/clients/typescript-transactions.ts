import {
  type DrawnNumber,
  type Draws,
  type FolioClient,
  FolioTransactions,
  type NumberFate,
  type NumberProblem,
  type UnsettledNumber,
} from "../../src/client/index.js";
import { propertiesOf } from "../../src/lib/properties.js";
import type { Fields } from "./language.js";

/** A failure of the application or its database. */
class Planted extends Error {}

const HOOKS = {
  committing: "committing",
  committed: "committed",
  rolled_back: "rolledBack",
  commit_rejected: "commitRejected",
} as const;

function plainProblem({ cause, ...problem }: NumberProblem): Fields {
  return { ...problem, requestId: propertiesOf(cause)["requestId"] };
}

function scriptedIsSaved(rows: readonly string[]) {
  return ({ fullNumber }: { readonly fullNumber: string }) => {
    const row = rows[Number(fullNumber.slice(1)) - 1];
    if (row === "fails") throw new Planted("the database is down");
    if (row === "hangs") return new Promise<never>(() => undefined);
    return row === "bug" ? (undefined as never) : Promise.resolve(row === "saved");
  };
}

/** The TypeScript driver's calls for transactions.ts, which describes them. Its fields are in camelCase. */
export class TransactionCalls {
  readonly #transactions: FolioTransactions;
  readonly #problems: NumberProblem[] = [];
  readonly #drawn = new Map<unknown, DrawnNumber>();
  #draws: Draws;

  constructor(client: FolioClient, { clientId, onProblemFails, rows, ...options }: Fields) {
    const onProblem = (problem: NumberProblem) => {
      this.#problems.push(problem);
      if (onProblemFails) throw new Planted("onProblem");
    };
    const isSaved = Array.isArray(rows) ? scriptedIsSaved(rows) : undefined;
    this.#transactions = new FolioTransactions(client, { ...options, clientId: String(clientId), isSaved, onProblem });
    this.#draws = this.#transactions.begin();
  }

  async call(call: string, { attempt: _, ...fields }: Fields): Promise<unknown> {
    if (call === "problems") return this.#problems.splice(0).map(plainProblem);
    if (call === "next") return this.#next(this.#draws, fields);
    if (call === "discard") return this.#draws.discard(this.#drawn.get(fields["fullNumber"]) as DrawnNumber);
    if (call === "hook") return this.#draws[HOOKS[fields["hook"] as keyof typeof HOOKS]]();
    if (call === "run") return this.#run(fields["draws"] as Fields[], fields["fails"] as string[]);
    if (call === "settle") return this.#settle(fields);
    if (call !== "begin") throw new Error(`there is no call ${call}`);
    this.#draws = this.#transactions.begin();
    return null;
  }

  async #next(draws: Draws, { prefix, ...options }: Fields): Promise<DrawnNumber> {
    const drawn = await draws.next(String(prefix), options);
    this.#drawn.set(drawn.fullNumber, drawn);
    return drawn;
  }

  async #run(wanted: readonly Fields[], fails: readonly string[]): Promise<Fields> {
    const outcome = { numbers: [] as string[], calls: [] as string[], error: "" };
    const step = (name: string) => {
      outcome.calls.push(name);
      if (fails.includes(name)) throw new Planted(name);
    };
    const body = async (draws: Draws) => {
      for (const fields of wanted) outcome.numbers.push((await this.#next(draws, fields)).fullNumber);
      step("body");
    };
    const rollBack = (error: unknown) => {
      step("rollback");
      throw error;
    };
    try {
      await this.#transactions.run((withDraws) => withDraws(body)().then(() => step("commit"), rollBack));
    } catch (error) {
      if (!(error instanceof Planted)) throw error;
      outcome.error = error.message;
    }
    return outcome;
  }

  async #settle({ prefix, fates, ...options }: Fields): Promise<Fields> {
    const asked: UnsettledNumber[] = [];
    const lookUp = (number: UnsettledNumber) => {
      asked.push(number);
      const answers = propertiesOf(fates)[number.fullNumber] as string[];
      const answer = answers.length > 1 ? answers.shift() : answers[0];
      if (answer === "fails") throw new Planted("the database is down");
      return answer as NumberFate;
    };
    const { problems, ...lists } = await this.#transactions.settle(String(prefix), lookUp, options);
    const numbers = Object.entries(lists).map(([name, list]) => [name, list.map(({ fullNumber }) => fullNumber)]);
    return { ...Object.fromEntries(numbers), problems: problems.map(plainProblem), asked };
  }
}
