import type { CommandContext } from "../apply-context.js";
import type { CommandKind } from "../command-kind.js";
import type { Definition } from "../definition/definition.js";
import type { Provenance } from "../state/provenance.js";
import { type NumberRange, nextCounter, roomFrom, type Series, type SeriesReset } from "../state/series.js";
import type { Restore, SequenceState } from "../state/state.js";
import { CLUSTER } from "../text.js";

// A restore can only advance the series that it knows. The lost data may have had others, so each of those skips the
// safety distance at its first draw, until an administrator ends that.

/** Follows the resets of a restore or recovery. Not available through the API. */
export interface NoteRestore extends Omit<Restore, "time"> {
  readonly kind: "noteRestore";
  readonly provenance: Provenance;
  readonly reason: string;
}

/** Lets new series begin at their start again. */
export interface EndSkipping {
  readonly kind: "endSkipping";
  readonly provenance: Provenance;
  readonly reason: string;
}

export interface SkippingEnded {
  readonly kind: "skippingEnded";
  readonly wasSkipping: boolean;
}

/** The reason in the audit record of a draw that skipped. It is hashed, so it must never change. */
export const SKIP_REASON = "safety distance of a restore: the lost data may have used these numbers";
const PREDECESSORS_MAX = 100;

const RESTORE_FIELDS = { count: "integer", reason: "text" } as const;
const END_FIELDS = { reason: "text" } as const;

export const NOTE_RESTORE: CommandKind<NoteRestore, { readonly kind: "restoreNoted" }, typeof RESTORE_FIELDS> = {
  result: "restoreNoted",
  needs: "skipsAfterRestore",
  toMessage: (note) => ({ ...note, predecessors: [...note.predecessors], extras: [...note.extras] }),
  fromMessage: (message, provenance) => ({ kind: "noteRestore", provenance, ...message }),
  apply: applyNote,
  toRecord: () => ({}),
  fromRecord: () => ({ kind: "restoreNoted" }),
  audit: { fields: RESTORE_FIELDS, detailsOf: (_record, { distance, reason }) => ({ count: distance, reason }) },
};

export const END_SKIPPING: CommandKind<EndSkipping, SkippingEnded, typeof END_FIELDS> = {
  result: "skippingEnded",
  needs: "skipsAfterRestore",
  toMessage: (command) => command,
  fromMessage: (message, provenance) => ({ kind: "endSkipping", provenance, ...message }),
  apply: applyEnd,
  toRecord: (ended) => ended,
  fromRecord: (record) => ({ kind: "skippingEnded", ...record }),
  audit: { fields: END_FIELDS, detailsOf: ({ wasSkipping }, { reason }) => (wasSkipping ? { reason } : undefined) },
};

/** Distances add up: a series that was first used in the lost data began after the earlier distance. */
function applyNote(state: SequenceState, note: NoteRestore, { time, index }: CommandContext) {
  const earlier = state.restore();
  state.putRestore({
    time,
    predecessors: [...new Set([...note.predecessors, ...(earlier?.predecessors ?? [])])].slice(0, PREDECESSORS_MAX),
    distance: note.distance + (earlier?.distance ?? 0),
    extras: [...note.extras, ...(earlier?.extras ?? [])],
  });
  state.indexAudit(CLUSTER, index);
  return { kind: "restoreNoted" } as const;
}

function applyEnd(state: SequenceState, _command: EndSkipping, { index }: CommandContext): SkippingEnded {
  const restore = state.restore();
  if (!isSkipping(restore)) return { kind: "skippingEnded", wasSkipping: false };
  state.putRestore({ ...restore, distance: 0, extras: [] });
  state.indexAudit(CLUSTER, index);
  return { kind: "skippingEnded", wasSkipping: true };
}

export function isSkipping(restore: Restore | undefined): restore is Restore {
  return restore !== undefined && (restore.distance > 0 || restore.extras.length > 0);
}

/** With force, the administrator has accepted that numbers repeat, and expects the next one to follow the new value. */
export function waiveSkipIfForced(state: SequenceState, series: Series, { newEpoch, isNewSeries }: SeriesReset): void {
  if (!newEpoch || isNewSeries || !isSkipping(state.restore())) return;
  series.wasRestored = true;
  series.firstAfterRestore = series.current + 1;
}

/** How many slots the series must skip before its next draw. */
export function pendingDistance(restore: Restore | undefined, prefix: string, series: Series | undefined): number {
  if (restore === undefined || series?.wasRestored === true) return 0;
  return restore.extras.reduce((sum, extra) => (extra.prefix === prefix ? sum + extra.slots : sum), restore.distance);
}

/** The slots that the series' next draw skips, as far as they fit below the maximum; undefined if there are none. */
export function pendingSkip(
  state: Pick<SequenceState, "restore">,
  definition: Definition,
  series: Series | undefined,
  floor: number,
): NumberRange | undefined {
  const distance = pendingDistance(state.restore(), definition.prefix, series);
  const first = distance === 0 ? undefined : nextCounter(definition, series?.current, floor);
  if (first === undefined) return undefined;
  return { first, last: first + (Math.min(distance, roomFrom(definition, first)) - 1) * definition.step };
}
