import { FolioError } from "../../../src/client/error.js";
import type { TransactionCalls } from "../../../src/client/transactions/calls.js";
import type { NumberProblem } from "../../../src/client/transactions/changes.js";
import { FolioTransactions } from "../../../src/client/transactions/folio-transactions.js";
import { TestFolio } from "../../../src/server/node/embedded/testing.js";

/** A cutoff so far ahead that even numbers drawn just now count as old. */
export const ANY_TIME = { drawnBefore: "2999-01-01T00:00:00Z" };

export type CallName = keyof TransactionCalls;

/** Passes each call of a client through `around`, which may delay it, fail it or change its result. */
export function intercepted(
  folio: TransactionCalls,
  around: (name: CallName, send: () => Promise<unknown>) => Promise<unknown>,
): TransactionCalls {
  return new Proxy(folio, {
    get:
      (_, name: CallName) =>
      (...values: unknown[]) =>
        around(name, () => Reflect.apply(folio[name], folio, values)),
  });
}

/** Folio in memory with a sequence N that reuses released numbers, and the transactions of one database. */
export async function desk() {
  const folio = new TestFolio({ now: "2026-05-04T10:00:00Z" });
  await folio.updateConfig("N", { template: "N{SEQ:1}", gapPolicy: "reuse", documentRequired: true });
  const problems: NumberProblem[] = [];
  const calls: CallName[] = [];
  /** Replaces calls by name. */
  const faults: { [Name in CallName]?: (send: () => Promise<unknown>) => Promise<unknown> } = {};
  const client = intercepted(folio, (name, send) => {
    calls.push(name);
    return (faults[name] ?? send)(send);
  });
  const onProblem = (problem: NumberProblem) => void problems.push(problem);
  const transactions = new FolioTransactions(client, { clientId: "billing", onProblem });
  /** The state of each number of N, in order. */
  const states = async (): Promise<string[]> => {
    const { currentCounter } = await folio.status("N");
    const all = Array.from({ length: currentCounter }, () => "confirmed");
    for (const gap of (await folio.gaps("N")).gaps) all.fill(gap.state, gap.firstCounter - 1, gap.lastCounter);
    for (const entry of (await folio.unconfirmed("N", { ...ANY_TIME, limit: 1000 })).numbers) {
      all.fill("issued", entry.firstCounter - 1, entry.lastCounter);
    }
    return all;
  };
  return { folio, transactions, problems, calls, faults, states };
}

export function down(): Promise<never> {
  return Promise.reject(new FolioError("NOT_EXECUTED", "no node answers"));
}
