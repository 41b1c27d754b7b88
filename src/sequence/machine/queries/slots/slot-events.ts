import type { JournalEntry, JournaledCommand } from "../../../../raft/machine.js";
import type { CommandPlace } from "../../../apply-context.js";
import { type AuditKind, type AuditRecord, isOfCluster } from "../../../audit-trail.js";
import type { CommandResult } from "../../../command.js";
import type { CivilDate } from "../../../definition/civil-date.js";
import type { Definition } from "../../../definition/definition.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import type { NumberRange } from "../../../result.js";
import type { ChangePosition, LastChange } from "../../../slots/slots.js";
import type { DrawSkip } from "../../../state/series.js";
import type { SlotRange } from "../../../state/slot-ranges.js";
import { commandsFor } from "../../audit/audit-rows.js";
import { auditEntryOf, toAuditRecord } from "../../audit/record.js";
import { decodeCommand } from "../../codec/commands.js";
import { decodeResult, outcomeOf } from "../../codec/results.js";
import type { Pace, Reading } from "../../reading.js";
import { SEQUENCE_MACHINE_ID } from "../../sequence-machine.js";

/** A command's effect on slots. */
export interface SlotEvent {
  readonly record: AuditRecord;
  /** The numbers that the command drew. */
  readonly taking: DrawnNumbers | undefined;
  /** For slots that had been drawn before this command: the log position of each one's previous change. */
  readonly earlier: readonly LastChange[];
  /** The slots that the command skipped. */
  readonly skipped: (SlotRange & Pick<DrawSkip, "end">) | undefined;
  /** If the command began a transaction: the state machines of its other parts. */
  readonly joinedMachines: readonly number[];
}

export interface DrawnNumbers {
  readonly epoch: number;
  readonly definition: Definition;
  readonly date: CivilDate;
  readonly scope: ScopeValues;
  readonly period: string;
  readonly ranges: readonly NumberRange[];
  readonly reused: readonly LastChange[];
}

/** A cached journal entry, with what has been decoded from it so far. */
interface ReadEntry {
  readonly entry: JournalEntry;
  /** Indexed by the command's position in the entry. undefined: not decoded yet; null: it has no audit record. */
  readonly events: (SlotEvent | null | undefined)[];
  /** By prefix. */
  readonly ranges: Map<string, readonly RangeNamed[]>;
}

/** Slots that a command's record names. */
interface RangeNamed extends NumberRange {
  readonly command: JournaledCommand;
  readonly as: "drawn" | "skipped";
}

/** How many commands are decoded before yielding to the event loop. That takes a fraction of a millisecond. */
const COMMANDS_PER_SLICE = 64;
/** Limits the cache of entries to some tens of megabytes. */
const COMMANDS_KEPT = 20_000;

/**
 * Decodes the journal's commands. A query may ask for thousands of slots of the same entries, so each command is
 * decoded once.
 */
export class SlotEvents {
  readonly #reading: Reading;
  readonly #pace: Pace;
  /** In order of use, least recent first. */
  readonly #entries = new Map<number, ReadEntry>();
  readonly #commandsKept: number;
  #kept = 0;

  constructor(reading: Reading, commandsKept = COMMANDS_KEPT) {
    this.#reading = reading;
    this.#commandsKept = commandsKept;
    this.#pace = reading.pace(COMMANDS_PER_SLICE);
  }

  /**
   * Finds an entry's commands that drew or skipped any of these slots, in any series of the sequence. Only those are
   * decoded in full.
   */
  async naming(index: number, prefix: string, as: RangeNamed["as"], slots: NumberRange): Promise<readonly SlotEvent[]> {
    const read = this.#read(index);
    if (read === undefined) return [];
    const events: SlotEvent[] = [];
    for (const { command } of this.#rangesIn(read, prefix, as, slots)) {
      const event = await this.#pacedEventOf(read, command);
      if (event !== undefined) events.push(event);
    }
    return events;
  }

  /** Like `naming` for the draws of one counter, but without pauses. Few of an entry's commands have that counter. */
  drawing(index: number, prefix: string, counter: number): readonly SlotEvent[] {
    const read = this.#read(index);
    if (read === undefined) return [];
    const ranges = this.#rangesIn(read, prefix, "drawn", { first: counter, last: counter });
    return ranges.flatMap(({ command }) => this.#eventOf(read, command) ?? []);
  }

  #rangesIn(read: ReadEntry, prefix: string, as: RangeNamed["as"], { first, last }: NumberRange) {
    let ranges = read.ranges.get(prefix);
    if (ranges === undefined) {
      ranges = commandsFor(prefix, read.entry).flatMap(rangesNamed);
      read.ranges.set(prefix, ranges);
    }
    return ranges.filter((range) => range.first <= last && range.last >= first && range.as === as);
  }

  async at({ index, ordinal }: ChangePosition): Promise<SlotEvent | undefined> {
    const read = this.#read(index);
    const command = read?.entry.commands[ordinal];
    return read && command && this.#pacedEventOf(read, command);
  }

  #read(index: number): ReadEntry | undefined {
    const known = this.#entries.get(index);
    if (known !== undefined) {
      this.#entries.delete(index);
      this.#entries.set(index, known);
      return known;
    }
    const entry = this.#reading.entry(index);
    if (entry === undefined) return undefined;
    this.#kept += entry.commands.length;
    for (const [other, { entry: oldest }] of this.#entries) {
      if (this.#kept <= this.#commandsKept) break;
      this.#entries.delete(other);
      this.#kept -= oldest.commands.length;
    }
    const read = { entry, events: [], ranges: new Map() };
    this.#entries.set(index, read);
    return read;
  }

  async #pacedEventOf(read: ReadEntry, command: JournaledCommand): Promise<SlotEvent | undefined> {
    const isDecoded = read.events[command.ordinal] !== undefined;
    const event = this.#eventOf(read, command);
    if (!isDecoded) await this.#pace();
    return event;
  }

  #eventOf({ entry, events }: ReadEntry, command: JournaledCommand): SlotEvent | undefined {
    if (events[command.ordinal] === undefined) events[command.ordinal] = this.#decode(entry, command) ?? null;
    return events[command.ordinal] ?? undefined;
  }

  #decode(entry: JournalEntry, { machine, payload, record, ordinal }: JournaledCommand): SlotEvent | undefined {
    const { history } = this.#reading.machine;
    if (machine !== SEQUENCE_MACHINE_ID || record.length === 0) return undefined;
    const result = decodeResult(record);
    if (isOfCluster(result.$case as AuditKind)) return undefined;
    const command = decodeCommand(payload);
    const place: CommandPlace = { index: entry.index, ordinal, time: entry.time };
    // Rejections and retries leave no record.
    const audited = auditEntryOf(command, result, place, history);
    if (audited === undefined) return undefined;
    const outcome = outcomeOf(command, result, place, history);
    const taking = drawnNumbers(outcome);
    const earlier = taking?.reused ?? ("earlier" in outcome ? outcome.earlier : []);
    const joinedMachines = machinesJoinedTo(entry, ordinal);
    return {
      record: toAuditRecord(audited, entry.time),
      taking,
      earlier,
      skipped: this.#skippedBy(outcome),
      joinedMachines,
    };
  }

  #skippedBy(outcome: CommandResult): SlotEvent["skipped"] {
    if (!("skipped" in outcome) || outcome.skipped === undefined) return undefined;
    const { skipped, prefix } = outcome;
    if (outcome.kind !== "reset") return { ...skipped, step: drawnNumbers(outcome)?.definition.step ?? 1 };
    const { version = 0 } = outcome;
    // The oldest resets do not say which definition was in force.
    return {
      ...skipped,
      step: version === 0 ? 1 : this.#reading.machine.history.definitionVersion(prefix, version).step,
    };
  }
}

function machinesJoinedTo({ commands }: JournalEntry, ordinal: number): readonly number[] {
  const machines: number[] = [];
  for (let part = commands[ordinal + 1]; part?.joined; part = commands[part.ordinal + 1]) machines.push(part.machine);
  return machines;
}

function rangesNamed(command: JournaledCommand): readonly RangeNamed[] {
  const { $case, value } = decodeResult(command.record);
  const tagged = (drawn: readonly (NumberRange | undefined)[], skipped: NumberRange | undefined) => {
    const named: RangeNamed[] = [];
    for (const range of drawn) if (range) named.push({ first: range.first, last: range.last, as: "drawn", command });
    if (skipped) named.push({ first: skipped.first, last: skipped.last, as: "skipped", command });
    return named;
  };
  switch ($case) {
    case "drawn":
    case "reserved":
    case "confirmed":
      return tagged(value.ranges, value.skipped);
    case "takenOver":
      return tagged([value.range], value.skipped);
    case "reset":
      return tagged([], value.skipped);
    default:
      return [];
  }
}

function drawnNumbers(outcome: CommandResult): DrawnNumbers | undefined {
  switch (outcome.kind) {
    case "drawn":
    case "reserved": {
      const { epoch, definition, date, scope, period, ranges, reused = [] } = outcome;
      return { epoch, definition, date, scope, period, ranges, reused };
    }
    case "takenOver":
      return outcome.repeated ? undefined : { ...outcome, reused: [] };
    case "confirmed": {
      const { written, drawn } = outcome;
      return drawn && written !== undefined ? { ...outcome, ...written, reused: [] } : undefined;
    }
    default:
      return undefined;
  }
}
