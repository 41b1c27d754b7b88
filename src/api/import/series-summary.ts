import { type Static, Type } from "typebox";
import { invariant } from "../../lib/assert.js";
import { numberRenderer } from "../../sequence/format/render.js";
import type { CommandResult, NumberRange } from "../../sequence/result.js";
import { scopeKeyOf } from "../../sequence/state/series-identity.js";
import { type SlotRange, sizeOf, within } from "../../sequence/state/slot-ranges.js";

export type Taken = Extract<CommandResult, { readonly kind: "takenOver" }>;

export const importedSeriesSchema = Type.Object({
  period: Type.String(),
  scope_key: Type.String({ description: "Whose counter it is, such as site=SIN" }),
  first_full_number: Type.String(),
  last_full_number: Type.String(),
  count: Type.Integer(),
  missing: Type.Integer({ description: "How many numbers before and between them remain gaps" }),
});

/** Summarises an import by series, in the order of their first numbers. */
export function summarizeSeries(taken: readonly Taken[]): Static<typeof importedSeriesSchema>[] {
  const series = new Map<string, [Taken, ...Taken[]]>();
  for (const one of taken) {
    const key = `${one.period}/${scopeKeyOf(one.definition.scope, one.scope)}`;
    const others = series.get(key);
    if (others === undefined) series.set(key, [one]);
    else others.push(one);
  }
  return [...series.values()].map((all) => {
    const [first] = all;
    const last = all.at(-1) ?? first;
    return {
      period: first.period,
      scope_key: scopeKeyOf(first.definition.scope, first.scope),
      first_full_number: written(first, rangeOf(first).first),
      last_full_number: written(last, rangeOf(last).last),
      count: all.reduce((sum, one) => sum + listedCount(one), 0),
      missing: countMissing(all, rangeOf(last).last),
    };
  });
}

/** Counts a command's numbers, both new and known. */
export function listedCount(taken: Taken): number {
  return sizeOf({ ...rangeOf(taken), step: taken.definition.step });
}

function rangeOf({ ranges, listed }: Taken): NumberRange {
  const range = listed ?? ranges[0];
  invariant(range !== undefined, "numbers that were taken over follow each other");
  return range;
}

function written({ definition, date, scope }: Taken, counter: number): string {
  return numberRenderer(definition, date, scope)(counter);
}

/** The skipped slots up to the list's last number, except those that the list went on to fill. */
function countMissing(list: readonly Taken[], last: number): number {
  let missing = 0;
  let hole: SlotRange | undefined;
  for (const { skipped, ranges, repeated, definition } of list) {
    const { step } = definition;
    for (const range of repeated ? [] : ranges) {
      const filled = hole && within(hole, range);
      if (filled !== undefined) missing -= sizeOf(filled);
    }
    if (skipped === undefined) continue;
    hole = within({ ...skipped, step }, { first: 0, last });
    if (hole !== undefined) missing += sizeOf(hole);
  }
  return missing;
}
