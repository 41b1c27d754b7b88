import { StoredClock } from "../../../generated/folio/sequence/v1/sequence.js";

/** The value under `CLOCK_KEY`: the entry that last set the cluster's clock back. */
export function encodeClock(setBackIndex: number): Uint8Array {
  return StoredClock.encode({ setBackIndex }).finish();
}

export function decodeClock(bytes: Uint8Array): number {
  return StoredClock.decode(bytes).setBackIndex;
}
