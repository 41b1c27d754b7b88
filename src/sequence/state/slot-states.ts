/**
 * A slot is a counter value in one epoch of a series. It is in exactly one of these states at any time, and changes by this table
 * only. docs/documents.md shows the same table to users, which a test compares.
 */
export const SLOT_STATES = {
  /** The series has not come to it yet. */
  unreached: ["issued", "reserved", "skipped"],
  /** Drawn for a caller. */
  issued: ["confirmed", "released", "void"],
  /** Drawn for a while: it is released by itself once its time is over. */
  reserved: ["confirmed", "released", "void"],
  /** In use for good. */
  confirmed: ["void"],
  /** Given back: drawn again under the gap policy `reuse`, an explained gap under `keep`. */
  released: ["issued", "reserved", "void"],
  /** Passed over; a reset back may bring the series before it again, and an import may fill it. */
  skipped: ["unreached", "issued"],
  /** A gap for good, with a reason. */
  void: [],
} as const satisfies Readonly<Record<string, readonly string[]>>;

export type SlotState = keyof typeof SLOT_STATES;

/** States that a slot which was drawn can be in. Their places are stored: new ones go to the end. */
export const MARKED_STATES = ["issued", "reserved", "confirmed", "released", "void"] as const;
export type MarkedState = (typeof MARKED_STATES)[number];

export function mayBecome(from: SlotState, to: SlotState): boolean {
  const next: readonly SlotState[] = SLOT_STATES[from];
  return next.includes(to);
}
