import { invariant } from "../../lib/assert.js";
import type { Applied, CommandContext, Machine, PrepareResult } from "./state-machine.js";

/** From this level on a command may have several parts. */
export const JOINT_LEVEL = 3;

/** What became of a command of several parts, by machine; of a part that did nothing there is none. */
export type JointResults = ReadonlyMap<number, unknown>;

interface Part {
  readonly machine: Machine;
  readonly payload: Uint8Array;
}

interface Judged extends Part, PrepareResult {
  readonly context: CommandContext;
}

/**
 * Applies the parts of one command, each by a machine of its own: all of them act, or none. Machines change their rows in place and
 * have no way back, so all parts are judged before the first is applied. As each machine has one part at most, none depends on
 * rows that another one is about to change; a part's output reaches the later ones as text.
 *
 * Where a part repeats an earlier command, or else refuses, it alone is applied, for its result and its record.
 * @param context of the first part; the others have the ordinals that follow
 * @returns one for each part, undefined where it did nothing
 */
export function applyJointly(parts: readonly Part[], context: CommandContext): readonly (Applied | undefined)[] {
  invariant(new Set(parts.map(({ machine }) => machine)).size === parts.length, "a machine has one part of a command");
  const judged: Judged[] = [];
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
