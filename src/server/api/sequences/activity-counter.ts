import { localDate, type ZoneTransition } from "../../../sequence/public/definitions.js";

/**
 * The length of a time slot (not a counter's slot). With 15 minutes, midnight in every time zone falls on a boundary.
 */
const SLOT_MS = 15 * 60_000;
const SLOTS_PER_HOUR = 4;
export const TALLIED_HOURS = 24;
/** Covers the longest day, which has 25 hours, plus the slot that has just begun. */
const SLOTS = (TALLIED_HOURS + 1) * SLOTS_PER_HOUR + 1;

/** Counts each sequence's numbers over the last day, in slots of 15 minutes. */
export class DrawTally {
  /** By prefix and slot. A sparse map, because most sequences are active in only a few slots. */
  readonly #counts = new Map<string, Map<number, number>>();
  /** The latest slot, counted from 1970. */
  #latest = 0;

  /** The start of the window that is still counted. */
  beginsAt(): number {
    return (this.#latest - SLOTS + 1) * SLOT_MS;
  }

  /** Advances the window to `now`, and drops the slots that fall out of it. */
  advance(now: number): void {
    const latest = slotAt(now);
    if (latest <= this.#latest) return;
    this.#latest = latest;
    for (const [prefix, counts] of this.#counts) {
      for (const slot of counts.keys()) if (slot <= latest - SLOTS) counts.delete(slot);
      if (counts.size === 0) this.#counts.delete(prefix);
    }
  }

  add(prefix: string, time: number, count: number): void {
    this.advance(time);
    if (time < this.beginsAt()) return;
    const counts = this.#counts.get(prefix) ?? new Map<number, number>();
    this.#counts.set(prefix, counts);
    counts.set(slotAt(time), (counts.get(slotAt(time)) ?? 0) + count);
  }

  /** The counts of each hour, with the current one last. */
  byHour(prefix: string): number[] {
    const hours = Array.from({ length: TALLIED_HOURS }, () => 0);
    const runningHour = Math.floor(this.#latest / SLOTS_PER_HOUR);
    for (const [slot, count] of this.#counts.get(prefix) ?? []) {
      const index = TALLIED_HOURS - 1 - (runningHour - Math.floor(slot / SLOTS_PER_HOUR));
      if (index >= 0) hours[index] = (hours[index] ?? 0) + count;
    }
    return hours;
  }

  /** The count since midnight in the sequence's time zone. */
  today(prefix: string, zone: readonly ZoneTransition[]): number {
    const day = (slot: number) => JSON.stringify(localDate(slot * SLOT_MS, zone));
    const today = day(this.#latest);
    let sum = 0;
    for (const [slot, count] of this.#counts.get(prefix) ?? []) if (day(slot) === today) sum += count;
    return sum;
  }
}

function slotAt(time: number): number {
  return Math.floor(time / SLOT_MS);
}
