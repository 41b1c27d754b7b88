import type { BinaryWriter } from "@bufbuild/protobuf/wire";
import { StoredMarks, StoredPool, StoredReservation } from "../../../generated/folio/sequence/v1/sequence.js";
import { invariant } from "../../../lib/assert.js";
import { EMPTY_SCOPE, presentScope } from "../../definition/template/template.js";
import type { Pool } from "../../slots/pool.js";
import type { SlotMark } from "../../slots/slots.js";
import type { Reservation } from "../../state/reservation.js";
import { MARKED_STATES } from "../../state/slot-states.js";

/** Encodes and decodes marks, pools and reservations. A `writer` is left empty for reuse. */

export function encodeMarks(marks: readonly SlotMark[], writer?: BinaryWriter): Uint8Array {
  const stored = marks.map(({ first, last, state, life, change, freeAt }) => ({
    first,
    last,
    state: MARKED_STATES.indexOf(state),
    lifeIndex: life.index,
    lifeOrdinal: life.ordinal,
    ...change,
    freeAt,
  }));
  return StoredMarks.encode({ marks: stored, step: marks[0]?.step ?? 0 }, writer).finish();
}

export function decodeMarks(bytes: Uint8Array): SlotMark[] {
  const { marks, step } = StoredMarks.decode(bytes);
  return marks.map(({ first, last, state: place, lifeIndex, lifeOrdinal, index, ordinal, freeAt }) => {
    const state = MARKED_STATES[place];
    invariant(state !== undefined, () => `a slot has a state that this node knows, not number ${place}`);
    const life = { index: lifeIndex, ordinal: lifeOrdinal };
    return { first, last, step, state, life, change: { index, ordinal }, freeAt };
  });
}

export function encodePool({ ranges }: Pool, writer?: BinaryWriter): Uint8Array {
  return StoredPool.encode({ ranges }, writer).finish();
}

export function decodePool(bytes: Uint8Array): Pool {
  return { ranges: StoredPool.decode(bytes).ranges, earliest: undefined };
}

export function encodeReservation(reservation: Reservation, writer?: BinaryWriter): Uint8Array {
  const { scope, drawn, settled } = reservation;
  const stored = {
    ...reservation,
    scope: presentScope(scope),
    drawn: drawn && { ...drawn, ...drawn.place, ranges: [...drawn.ranges] },
    settled: settled && { ...settled, confirmed: settled.outcome === "confirmed", ranges: [...settled.ranges] },
  };
  return StoredReservation.encode(stored, writer).finish();
}

export function decodeReservation(bytes: Uint8Array): Reservation {
  const { scope = EMPTY_SCOPE, decomposed, drawn, settled, ...stored } = StoredReservation.decode(bytes);
  return {
    ...stored,
    scope,
    decomposed,
    drawn: drawn && numbersOf(drawn),
    settled: settled && {
      outcome: settled.confirmed ? "confirmed" : "released",
      ranges: settled.ranges,
      documentRef: settled.documentRef,
    },
  };
}

function numbersOf({ index, ordinal, ...drawn }: NonNullable<StoredReservation["drawn"]>): Reservation["drawn"] {
  return { ...drawn, place: { index, ordinal } };
}
