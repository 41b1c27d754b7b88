import { invariant } from "../../lib/assert.js";
import type { Applied, CommandContext, Machine, PrepareResult } from "./state-machine.js";

/** A transaction's results by machine id. A part that did nothing has none. */
export type TransactionResults = ReadonlyMap<number, unknown>;

interface Part {
  readonly machine: Machine;
  readonly payload: Uint8Array;
}

interface PreparedPart extends Part, PrepareResult {
  readonly context: CommandContext;
}

/**
 * Applies the parts of a transaction, each by a different machine: all of them act, or none. Every part is prepared
 * before the first is applied. That is enough because each machine has at most one part, so none depends on rows that
 * another will change. A part's output reaches the later ones as text.
 *
 * If a part is a retry, or else refuses, only that part is applied, for its result and its record.
 * @param context that of the first part; the others have the following ordinals
 * @returns one result per part; undefined for a part that did nothing
 */
export function applyTransaction(parts: readonly Part[], context: CommandContext): readonly (Applied | undefined)[] {
  invariant(new Set(parts.map(({ machine }) => machine)).size === parts.length, "a machine has one part of a command");
  const judged: PreparedPart[] = [];
  for (const { machine, payload } of parts) {
    const earlierOutputs = judged.flatMap(({ verdict, output }) => (verdict === "acts" ? output : []));
    const own = { ...context, ordinal: context.ordinal + judged.length, earlierOutputs };
    const judgement = machine.prepare?.(payload, own);
    invariant(judgement !== undefined, () => `machine ${machine.name} takes part in commands of several parts`);
    judged.push({ ...judgement, machine, payload, context: own });
  }
  const decisive =
    judged.find(({ verdict }) => verdict === "repeats") ?? judged.find(({ verdict }) => verdict === "refuses");
  return judged.map((part) => {
    const { machine, payload, context: own } = part;
    if (decisive === undefined || decisive === part) return machine.apply(payload, own);
    return decisive.verdict === "refuses" ? machine.abort?.(payload, own, decisive.output) : undefined;
  });
}
