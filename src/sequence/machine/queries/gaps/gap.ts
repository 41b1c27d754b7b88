import type { AuditRecord } from "../../../audit-trail.js";
import type { CivilDate } from "../../../definition/civil-date.js";
import { declaresUnused } from "../../../definition-checks/profiles.js";
import { runFrom } from "../../../slots/slots.js";
import type { Series } from "../../../state/series.js";
import { sizeOf } from "../../../state/slot-ranges.js";
import type { SlotState } from "../../../state/slot-states.js";
import type { Reading } from "../../reading.js";
import type { SlotUse } from "../slots/slot-history.js";
import type { SlotScan, Stretch } from "../slots/stretches.js";

/** Consecutive slots with the same state and reason. */
export interface Gap {
  readonly prefix: string;
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
  readonly count: number;
  readonly state: SlotState;
  /** The first and last full number; undefined if they were never issued. */
  readonly numbers: { readonly first: string; readonly last: string } | undefined;
  /** The draw of their last holder. */
  readonly draw: AuditRecord | undefined;
  /** Changes since that draw, oldest first. The last one made them a gap, unless their reservation expired. */
  readonly changes: readonly AuditRecord[];
  /** For skipped numbers: their newest explanation, which replaces the reason of the change that skipped them. */
  readonly explanation?: AuditRecord;
  /** For unconfirmed numbers: their document date, after any corrections. */
  readonly date?: CivilDate;
  /** For unconfirmed numbers: the name of their `DocumentOwner`, if any. */
  readonly owner?: string;
  /**
   * For numbers that an imported list left out, if the profile requires declaring them: the date of the next listed
   * number.
   */
  readonly listedOn?: CivilDate;
}

/** Describes a stretch as a gap: its full numbers, its draw, and the commands that made it one. */
export async function gapOf(
  scan: SlotScan,
  series: Series,
  { first, last, step, state, mark, passing, explanation }: Stretch,
): Promise<Gap> {
  const { reading, history } = scan;
  const { prefix, period, scopeKey, epoch } = series;
  const slots = { prefix, period, scopeKey, epoch, first, last, count: sizeOf({ first, last, step }), state };
  const isDeclared = mustDeclareUnused(reading, prefix);
  const withoutTexts = {
    ...slots,
    numbers: undefined,
    draw: undefined,
    changes: passing === undefined ? [] : [await history.causeOf(series, passing)],
    ...(explanation && { explanation }),
  };
  if (mark === undefined && !isDeclared) return withoutTexts;
  const use = await (mark === undefined ? importAfter(scan, series, first) : history.latestUse(series, first));
  if (use === undefined) return withoutTexts;
  const render = reading.renderer(use);
  // The last change must be the gap's cause, and a void number's date may have been corrected since.
  const changes = use.changes.slice(0, use.changes.findLastIndex(({ kind }) => kind !== "dateCorrected") + 1);
  return {
    ...withoutTexts,
    numbers: { first: render(first), last: render(last) },
    ...(mark !== undefined && { draw: use.draw, changes }),
    ...(isDeclared && use.draw.kind === "takenOver" && { listedOn: use.date }),
  };
}

/** Whether the sequence's profile requires unused numbers to be reported to the tax authority. */
export function mustDeclareUnused(reading: Reading, prefix: string): boolean {
  const sequence = reading.tables.sequence(prefix);
  return sequence !== undefined && declaresUnused(sequence.definition);
}

/**
 * The number that follows a skipped slot, if it was imported: the list then left that slot out. Returns undefined for
 * slots before the series' first number, since the list merely starts after those.
 */
async function importAfter(
  { reading, history }: SlotScan,
  series: Series,
  skipped: number,
): Promise<SlotUse | undefined> {
  const [first, next] = [0, skipped].map((counter) => runFrom(reading.tables, series, counter)?.first);
  const use = next === undefined || next === first ? undefined : await history.latestUse(series, next);
  return use?.draw.kind === "takenOver" ? use : undefined;
}
