import type { NumberSlot } from "../../../format/parse.js";
import type { FoundNumber } from "../../../found-number.js";
import { isOneSequence } from "../../../tenants.js";
import type { Reading } from "../../reading.js";
import { SlotHistory } from "../slots/slot-history.js";
import { UnchangedSlots } from "../slots/unchanged-slots.js";
import { findDraws, numbersAt, slotsOf, type TextSearch, toNumbers } from "./number-search.js";

type Numbers = readonly FoundNumber[];

/**
 * A lookup in a known sequence takes a few reads, and precedes every command that changes a number. Concurrent lookups
 * share what they read and finish together, so that their commands share a log entry.
 */
export class NumberLookups {
  readonly #unchanged = new UnchangedSlots();
  /** How many lookups in a single sequence are running. They share one `SlotHistory`, until the last one ends. */
  #runningLookups = 0;
  #shared: SlotHistory | undefined;

  /** Finds the draws of a full number. @throws StorageFailure when the state cannot be read */
  find(reading: Reading, query: TextSearch): Promise<Numbers> {
    const { prefix, fullNumber } = query;
    if (prefix === undefined || !isOneSequence(prefix)) return findDraws(reading, new SlotHistory(reading), query);
    const unchanged = this.#findUnchanged(reading, prefix, fullNumber);
    if (unchanged !== undefined) return Promise.resolve(unchanged);
    return this.#withSharedHistory(reading, (history) => findDraws(reading, history, query));
  }

  /** Finds the draws of a slot. @throws StorageFailure when the state cannot be read */
  findSlot(
    reading: Reading,
    { prefix, maxDraws }: { readonly prefix: string; readonly maxDraws?: number },
    slot: NumberSlot,
  ): Promise<Numbers> {
    return this.#withSharedHistory(reading, (history) => numbersAt(reading, history, prefix, slot, maxDraws));
  }

  /** @returns what `findDraws` would; undefined if only that can tell */
  #findUnchanged(reading: Reading, prefix: string, fullNumber: string): Numbers | undefined {
    const [slot, other] = slotsOf(reading, prefix, fullNumber);
    if (slot === undefined || other !== undefined || fullNumber !== fullNumber.normalize("NFC")) return undefined;
    const uses = this.#unchanged.of(reading, prefix, slot);
    const numbers = uses && toNumbers(reading, prefix, slot, uses);
    return numbers?.[0]?.fullNumber === fullNumber ? numbers : undefined;
  }

  async #withSharedHistory(reading: Reading, lookUp: (history: SlotHistory) => Promise<Numbers>): Promise<Numbers> {
    this.#shared ??= new SlotHistory(reading.detached());
    this.#runningLookups++;
    try {
      await reading.pause();
      return await lookUp(this.#shared);
    } finally {
      this.#runningLookups--;
      if (this.#runningLookups === 0) this.#shared = undefined;
    }
  }
}
