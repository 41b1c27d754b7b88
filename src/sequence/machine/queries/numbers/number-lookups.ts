import type { NumberSlot } from "../../../format/parse.js";
import type { FoundNumber } from "../../../found-number.js";
import { markOf } from "../../../slots/slots.js";
import { isOneSequence } from "../../../tenants.js";
import type { Reading } from "../../reading.js";
import { SlotEvents } from "../slots/slot-events.js";
import { groupByUse, isFirstDraw, SlotHistory, type SlotUse } from "../slots/slot-history.js";
import { findDraws, numbersAt, slotsOf, type TextSearch, toNumbers } from "./number-search.js";

/** A few megabytes. An entry's numbers are usually confirmed at about the same time, but by many calls. */
const COMMANDS_KEPT = 2000;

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

/**
 * A shortcut around `SlotHistory` for the number that most confirms name: one that was drawn recently, and hasn't
 * changed since. Its whole history is its draw, which needs no scan and no pause.
 */
class UnchangedSlots {
  /** Kept between queries, because a journal entry never changes unless the whole state is replaced. */
  #kept: { readonly entries: SlotEvents; readonly reloads: number } | undefined;

  /**
   * @returns what `SlotHistory.of` would; undefined if only that can tell
   * @throws StorageFailure when the state cannot be read
   */
  of(reading: Reading, prefix: string, slot: NumberSlot): readonly SlotUse[] | undefined {
    const { tables } = reading;
    const { reloads } = reading.machine;
    const series = tables.series(prefix, slot.period, slot.scopeKey);
    // An earlier epoch may have drawn the slot too, and every change of a slot leaves a mark.
    if (series?.epoch !== 0 || markOf(tables, series, slot.counter) !== undefined) return undefined;
    const index = tables.recentSlots.likelyEntry(series, slot.counter);
    if (index === undefined) return undefined;
    if (this.#kept?.reloads !== reloads)
      this.#kept = { entries: new SlotEvents(reading.detached(), COMMANDS_KEPT), reloads };
    const draws = this.#kept.entries.drawing(index, prefix, slot.counter).filter((event) => isFirstDraw(event, slot));
    return draws.length === 1 ? groupByUse(draws, 0) : undefined;
  }
}
