import type { CommandContext } from "../../../apply-context.js";
import { MOVING_SETTINGS, type MovedNumber } from "../../../change-advice.js";
import type { Configure } from "../../../command.js";
import { type Definition, isSameValue } from "../../../definition/definition.js";
import { periodOf } from "../../../definition/period.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import { localDate } from "../../../definition/time-zone.js";
import { standingOf, upcomingNumbers } from "../../../draws/next-draw.js";
import { SOME_SCOPE } from "../../../format/typos.js";
import { scopeValuesOf, seriesFields } from "../../../state/series-identity.js";
import { seriesRangeIn } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import type { SequenceTables } from "../../tables/tables.js";

// Finds out whether a change of a definition moves today's next number, by predicting it before and after a dry run.

/** How many sites are compared. A bound that moves any counter also moves the lowest, so those are chosen. */
const SCOPES_MAX = 20;

/** The sites, partitions or types to compare, and last one that has no counter; empty if the change can't move any. */
export async function scopesToWatch(reading: Reading, { prefix, change }: Configure): Promise<readonly ScopeValues[]> {
  const { tables, now } = reading;
  const definition = tables.sequence(prefix)?.definition;
  if (definition === undefined) return [];
  if (MOVING_SETTINGS.every((name) => isSameValue(change[name] ?? definition[name], definition[name]))) return [];
  const [field] = seriesFields(definition.scope);
  if (field === undefined) return [SOME_SCOPE];
  let lowest: { readonly counter: number; readonly scope: ScopeValues }[] = [];
  for await (const row of reading.rows(seriesRangeIn(prefix, todaysPeriod(definition, now)))) {
    const { scopeKey, current: counter } = seriesOfRow(row);
    const value = scopeValuesOf(definition.scope, scopeKey)?.[field];
    if (value === undefined) continue;
    lowest.push({ counter, scope: { ...SOME_SCOPE, [field]: value } });
    lowest = lowest.sort((a, b) => a.counter - b.counter).slice(0, SCOPES_MAX);
  }
  return [...lowest.map(({ scope }) => scope), SOME_SCOPE];
}

function todaysPeriod(definition: Definition, now: number): string {
  return periodOf(localDate(now, definition.zoneTransitions), definition);
}

/** Call it before the change, and the function that it returns afterwards. That returns the first number that moved. */
export function watchNextNumbers(
  tables: SequenceTables,
  prefix: string,
  scopes: readonly ScopeValues[],
  context: CommandContext,
): () => MovedNumber | undefined {
  const predict = () => scopes.map((scope) => nextNumber(tables, prefix, scope, context));
  const before = predict();
  return () => {
    for (const [at, to] of predict().entries()) {
      const from = before[at];
      if (from?.counter === undefined || to === undefined || from.counter === to.counter) continue;
      return to.counter === undefined ? { from: from.text, refusal: to.refusal } : { from: from.text, to: to.text };
    }
    return undefined;
  };
}

function nextNumber(tables: SequenceTables, prefix: string, scope: ScopeValues, context: CommandContext) {
  const sequence = tables.sequence(prefix);
  if (sequence === undefined) return undefined;
  const counter = standingOf(tables, { sequence, scope }, context).nextCounter;
  const { fullNumbers, refusal } = upcomingNumbers(tables, { sequence, scope }, { count: 1, isSample: true }, context);
  // A sequence that is inactive, for example, has a next counter but no text.
  return { counter, text: fullNumbers[0] ?? `counter ${counter}`, refusal: refusal?.detail };
}
