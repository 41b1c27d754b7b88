import { eachRow, type JournalEntry, type StateStore } from "../../../raft/machine.js";
import type { Definition } from "../../definition/definition.js";
import type { NumberFormat } from "../../definition/definition-template.js";
import { isSameFormat } from "../../definition/overlap-index.js";
import { lastIssued } from "../../slots/fills.js";
import { NO_FLOOR, type Series, type SeriesRef } from "../../state/series.js";
import { scopeKeyOf } from "../../state/series-identity.js";
import { ALL_SERIES } from "../codec/row-keys.js";
import { seriesOfRow } from "../codec/rows.js";
import { SequenceMachine } from "../sequence-machine.js";
import { newestFirst, type Use, usesOf } from "./journal-uses.js";

/** How far one series got in some state. A restore must continue above that. */
export interface Reach extends SeriesRef {
  /** The highest counter that was or may have been issued. */
  readonly highest: number;
  /** The highest counter that a draw or an import really issued after the restore point; NO_FLOOR if none did. */
  readonly issued: number;
  /** The sequence's definition in that state; undefined if it was deleted. */
  readonly definition: Definition | undefined;
  /** How many slots `highest` is from the sequence's start. */
  readonly slots: number;
  /**
   * Whether the series drew, confirmed or imported after the restore point. That can be true even if `highest` hasn't
   * moved, when it used numbers that were released or reserved at that point.
   */
  readonly hasDrawn: boolean;
  /** The formats of those draws. */
  readonly formats: readonly FormatReach[];
}

interface FormatReach {
  readonly format: NumberFormat;
  /** The highest counter that was drawn in it. */
  readonly highest: number;
}

export function counterId({ prefix, period, scopeKey }: SeriesRef): string {
  return `${prefix}/${period}/${scopeKey}`;
}

/**
 * Reads every series of a flushed state, including those of deleted sequences.
 * @param journal is read from `last` back to an entry that the restored data has too. Those draws count even if a
 * forced reset or a deletion has since made the state forget them
 */
export async function readReaches(
  state: StateStore,
  journal?: { readonly last: number; readonly isRestored: (entry: JournalEntry) => boolean },
): Promise<readonly Reach[]> {
  const machine = new SequenceMachine(state);
  const reaches = new Map<string, Reach>();
  // Raises a series' reach to at least `counter`. Without a `use`, that comes from the series' row.
  const note = (name: SeriesRef, counter: number, issued: number, use?: Use) => {
    const { prefix, period, scopeKey } = name;
    const definition = machine.tables.sequence(prefix)?.definition;
    const { start = 1, step = 1 } = definition ?? {};
    const before = reaches.get(counterId(name));
    const highest = Math.max(counter, before?.highest ?? counter);
    reaches.set(counterId(name), {
      prefix,
      period,
      scopeKey,
      highest,
      issued: Math.max(issued, before?.issued ?? issued),
      definition,
      slots: Math.max(1, Math.ceil((highest - start) / step) + 1),
      hasDrawn: (use !== undefined && use.kind !== "reset") || before?.hasDrawn === true,
      formats: addFormat(before?.formats ?? [], use && usedFormat(use), counter),
    });
  };
  // Only the journal shows whether the restored data has a row's numbers too, perhaps from before a counter restarted.
  const issuedIn = (series: Series) => (journal === undefined ? lastIssued(machine.tables, series) : NO_FLOOR);
  for await (const row of eachRow(state, ALL_SERIES)) {
    const series = seriesOfRow(row);
    const last = Math.max(series.guard, series.listEnd?.counter ?? series.guard);
    if (last >= 0) note(series, last, issuedIn(series));
  }
  for (const entry of newestFirst(state, journal?.last ?? 0)) {
    if (journal?.isRestored(entry) !== false) break;
    for (const use of usesOf(machine, entry)) {
      for (const last of lastCounters(use)) note(seriesOf(use), last, use.kind === "reset" ? NO_FLOOR : last, use);
    }
  }
  return [...reaches.values()];
}

function addFormat(formats: readonly FormatReach[], format: NumberFormat | undefined, counter: number) {
  if (format === undefined) return formats;
  const known = formats.find((other) => isSameFormat(other.format, format));
  if (known !== undefined && known.highest >= counter) return formats;
  return [...formats.filter((other) => other !== known), { format, highest: counter }];
}

/** Keeps the furthest position of each series across these histories. */
export function mergeReaches(reaches: readonly Reach[]): readonly Reach[] {
  const merged = new Map<string, Reach>();
  for (const reach of reaches) {
    const other = merged.get(counterId(reach)) ?? reach;
    merged.set(counterId(reach), {
      ...reach,
      highest: Math.max(reach.highest, other.highest),
      issued: Math.max(reach.issued, other.issued),
      definition: (reach.highest >= other.highest ? reach : other).definition,
      slots: Math.max(reach.slots, other.slots),
      hasDrawn: reach.hasDrawn || other.hasDrawn,
      formats: [...new Set([...reach.formats, ...other.formats])],
    });
  }
  return [...merged.values()];
}

export function byPrefix<Item extends SeriesRef>(all: readonly Item[]): ReadonlyMap<string, readonly Item[]> {
  const groups = new Map<string, Item[]>();
  for (const reach of all) {
    const group = groups.get(reach.prefix) ?? [];
    group.push(reach);
    groups.set(reach.prefix, group);
  }
  return groups;
}

/** The series that are ahead of the restored state, or have drawn since. */
export function beyond(reaches: readonly Reach[], restored: readonly Reach[]): readonly Reach[] {
  const highest = new Map(restored.map((reach) => [counterId(reach), reach.highest]));
  return reaches.filter((reach) => reach.hasDrawn || reach.highest > (highest.get(counterId(reach)) ?? -1));
}

function lastCounters(use: Use): readonly number[] {
  return use.kind === "reset" ? [use.newValue] : use.ranges.map(({ last }) => last);
}

function usedFormat(use: Use): NumberFormat | undefined {
  if (use.kind === "reset") return undefined;
  return use.kind === "confirmed" ? use.written?.definition : use.definition;
}

function seriesOf(use: Use): SeriesRef {
  const scopeKey = "definition" in use ? scopeKeyOf(use.definition.scope, use.scope) : (use.scopeKey ?? "");
  return { prefix: use.prefix, period: use.period, scopeKey };
}
