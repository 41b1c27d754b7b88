import type { JournalEntry } from "../../../raft/machine.js";
import type { AuditRecord, EventRecord, FormattedNumber } from "../../audit-trail.js";
import type { CommandResult } from "../../result.js";
import type { Written } from "../../settlement/result.js";
import type { NumberRange } from "../../state/series.js";
import type { Reading } from "../reading.js";
import type { EventSearch, JournalPage } from "./reader.js";

/** A page has at most this many numbers. A larger draw is split into parts. */
const NUMBERS_PER_PAGE = 1000;
const PART = /^(\d{1,16})-(\d{1,9})-(\d{1,9})$/;
const ORDINAL_MAX = 999_999_999;

/** The numbers that a command issued. */
interface HandedOut extends Written {
  readonly ranges: readonly NumberRange[];
}

/**
 * Adds the issued numbers to events. Each part of a large draw is its own event. In all parts but the last, the message
 * id includes the count so far, as in `12-0-1000`, so that a client can resume with the next number.
 */
export class EventNumbers {
  /** The last entry read. Consecutive events mostly share one. */
  #entry: JournalEntry | undefined;

  /** @param read reads a page without the numbers */
  async page(
    reading: Reading,
    query: EventSearch,
    read: (query: EventSearch) => Promise<JournalPage>,
  ): Promise<JournalPage> {
    const partCursor = PART.exec(query.after)?.slice(1).map(Number) ?? [];
    const [index = 0, ordinal = 0, count = 0] = partCursor;
    // To resume inside a split draw, read from the message id just before it, and skip the numbers already delivered.
    const beforeSplitEvent = ordinal === 0 ? `${index - 1}-${ORDINAL_MAX}` : `${index}-${ordinal - 1}`;
    const page = await read(partCursor.length === 0 ? query : { ...query, after: beforeSplitEvent });
    const records: EventRecord[] = [];
    let room = NUMBERS_PER_PAGE;
    for (const record of page.records) {
      const skipped = record.messageId === `${index}-${ordinal}` ? count : 0;
      const { numbers, isLast } = this.#numbersOf(reading, record, { skipped, room });
      room -= numbers.length;
      if (isLast) {
        records.push(numbers.length === 0 ? record : { ...record, numbers });
        continue;
      }
      const messageId = `${record.messageId}-${skipped + numbers.length}`;
      if (numbers.length > 0) records.push({ ...record, messageId, numbers });
      const next = records.at(-1)?.messageId ?? query.after;
      return { ...page, records, next, reached: next };
    }
    return { ...page, records };
  }

  #numbersOf(
    reading: Reading,
    record: AuditRecord,
    { skipped, room }: { readonly skipped: number; readonly room: number },
  ): { readonly numbers: readonly FormattedNumber[]; readonly isLast: boolean } {
    const outcome = this.#outcomeOf(reading, record);
    const handedOut = outcome && handedOutBy(outcome);
    if (handedOut === undefined) return { numbers: [], isLast: true };
    const { definition, ranges } = handedOut;
    const render = reading.renderer(handedOut);
    const numbers: FormattedNumber[] = [];
    let before = skipped;
    for (const { first, last } of ranges) {
      const count = (last - first) / definition.step + 1;
      for (let place = before; place < count; place++) {
        if (numbers.length === room) return { numbers, isLast: false };
        const counter = first + place * definition.step;
        numbers.push({ counter, fullNumber: render(counter) });
      }
      before = Math.max(0, before - count);
    }
    return { numbers, isLast: true };
  }

  #outcomeOf(reading: Reading, { messageId }: AuditRecord): CommandResult | undefined {
    const [index = 0, ordinal = 0] = messageId.split("-").map(Number);
    if (this.#entry?.index !== index) this.#entry = reading.entry(index);
    const entry = this.#entry;
    const command = entry?.commands[ordinal];
    if (entry === undefined || command === undefined) return undefined;
    return reading.machine.outcomeOf(command.payload, command.record, { index, ordinal, time: entry.time });
  }
}

/** undefined if the event issued no new number. */
function handedOutBy(outcome: CommandResult): HandedOut | undefined {
  switch (outcome.kind) {
    case "drawn":
    case "reserved":
      return outcome;
    case "takenOver":
      return outcome.repeated ? undefined : outcome;
    case "confirmed":
      return outcome.drawn && outcome.written !== undefined
        ? { ...outcome.written, ranges: outcome.ranges }
        : undefined;
    default:
      return undefined;
  }
}
