import type { NumberSlot } from "../../../format/parse.js";
import { markOf } from "../../../slots/slots.js";
import type { Reading } from "../../reading.js";
import { SlotEvents } from "./slot-events.js";
import { groupByUse, isFirstDraw, type SlotUse } from "./slot-history.js";

/** A few megabytes. An entry's numbers are usually confirmed at about the same time, but by many calls. */
const COMMANDS_KEPT = 2000;

/**
 * A shortcut around `SlotHistory` for the number that most confirms name: one that was drawn recently, and hasn't
 * changed since. Its whole history is its draw, which needs no scan and no pause.
 */
export class UnchangedSlots {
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
