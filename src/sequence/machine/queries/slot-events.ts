import { type JournalEntry, type JournaledCommand, readJournal, type StateStore } from "../../../raft/machine.js";
import type { CommandPlace } from "../../apply-context.js";
import type { AuditRecord } from "../../audit-trail.js";
import type { CommandResult } from "../../command.js";
import type { CivilDate } from "../../definition/civil-date.js";
import type { Definition } from "../../definition/definition.js";
import type { ScopeValues } from "../../definition/template/template.js";
import type { NumberRange } from "../../result.js";
import type { ChangePosition, LastChange } from "../../slots/slots.js";
import type { DrawSkip } from "../../state/series.js";
import type { SlotRange } from "../../state/slot-ranges.js";
import { commandsFor } from "../audit/audit-rows.js";
import { type Pace, pacing } from "../audit/pace.js";
import type { Pause } from "../audit/reader.js";
import { auditRecord } from "../audit/record.js";
import { decodeResult } from "../codec/results.js";
import type { SequenceMachine } from "../sequence-machine.js";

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
 * Decodes commands for one query. It may ask for thousands of slots of the same entries, so each command is decoded
 * once.
 */
export class SlotEvents {
  readonly #state: StateStore;
  readonly #machine: SequenceMachine;
  readonly #pace: Pace;
  /** In order of use, least recent first. */
  readonly #entries = new Map<number, ReadEntry>();
  #kept = 0;

  constructor(state: StateStore, machine: SequenceMachine, pause: Pause) {
    this.#state = state;
    this.#machine = machine;
    this.#pace = pacing(pause, COMMANDS_PER_SLICE);
  }

  /**
   * Finds an entry's commands that drew or skipped any of these slots, in any series of the sequence. Only those are
   * decoded in full.
   */
  async naming(index: number, prefix: string, as: RangeNamed["as"], slots: NumberRange): Promise<readonly SlotEvent[]> {
    const read = this.#read(index);
    if (read === undefined) return [];
    let ranges = read.ranges.get(prefix);
    if (ranges === undefined) {
      ranges = commandsFor(prefix, read.entry, this.#machine).flatMap(rangesNamed);
      read.ranges.set(prefix, ranges);
    }
    const commands: SlotEvent[] = [];
    for (const range of ranges) {
      if (range.as !== as || range.first > slots.last || range.last < slots.first) continue;
      const event = await this.#eventOf(read, range.command);
      if (event !== undefined) commands.push(event);
    }
    return commands;
  }

  async at({ index, ordinal }: ChangePosition): Promise<SlotEvent | undefined> {
    const read = this.#read(index);
    const command = read?.entry.commands[ordinal];
    return read && command && this.#eventOf(read, command);
  }

  #read(index: number): ReadEntry | undefined {
    const known = this.#entries.get(index);
    if (known !== undefined) {
      this.#entries.delete(index);
      this.#entries.set(index, known);
      return known;
    }
    const entry = readJournal(this.#state, index);
    if (entry === undefined) return undefined;
    this.#kept += entry.commands.length;
    for (const [other, { entry: oldest }] of this.#entries) {
      if (this.#kept <= COMMANDS_KEPT) break;
      this.#entries.delete(other);
      this.#kept -= oldest.commands.length;
    }
    const read = { entry, events: [], ranges: new Map() };
    this.#entries.set(index, read);
    return read;
  }

  async #eventOf({ entry, events }: ReadEntry, command: JournaledCommand): Promise<SlotEvent | undefined> {
    const known = events[command.ordinal];
    if (known !== undefined) return known ?? undefined;
    const decoded = this.#decode(entry, command);
    events[command.ordinal] = decoded ?? null;
    await this.#pace();
    return decoded;
  }

  #decode(entry: JournalEntry, command: JournaledCommand): SlotEvent | undefined {
    const { machine, payload, record, ordinal } = command;
    if (machine !== this.#machine.id || record.length === 0) return undefined;
    // Retries leave no record.
    const audited = auditRecord(command, entry, this.#machine.history);
    if (audited === undefined) return undefined;
    const place: CommandPlace = { index: entry.index, ordinal, time: entry.time };
    const outcome = this.#machine.outcomeOf(payload, record, place);
    const taking = drawnNumbers(outcome);
    const earlier = taking?.reused ?? ("earlier" in outcome ? outcome.earlier : []);
    const joinedMachines = machinesJoinedTo(entry, ordinal);
    return { record: audited, taking, earlier, skipped: this.#skippedBy(outcome), joinedMachines };
  }

  #skippedBy(outcome: CommandResult): SlotEvent["skipped"] {
    if (!("skipped" in outcome) || outcome.skipped === undefined) return undefined;
    const { skipped, prefix } = outcome;
    if (outcome.kind !== "reset") return { ...skipped, step: drawnNumbers(outcome)?.definition.step ?? 1 };
    const { version = 0 } = outcome;
    // The oldest resets do not say which definition was in force.
    return { ...skipped, step: version === 0 ? 1 : this.#machine.history.definitionVersion(prefix, version).step };
  }
}

function machinesJoinedTo({ commands }: JournalEntry, ordinal: number): readonly number[] {
  const machines: number[] = [];
  for (let part = commands[ordinal + 1]; part?.joined; part = commands[part.ordinal + 1]) machines.push(part.machine);
  return machines;
}

function rangesNamed(command: JournaledCommand): readonly RangeNamed[] {
  const { $case, value } = decodeResult(command.record);
  const tagged = (as: RangeNamed["as"], ranges: readonly (NumberRange | undefined)[]) =>
    ranges.flatMap((range) => (range === undefined ? [] : [{ first: range.first, last: range.last, as, command }]));
  switch ($case) {
    case "drawn":
    case "reserved":
    case "confirmed":
      return [...tagged("drawn", value.ranges), ...tagged("skipped", [value.skipped])];
    case "takenOver":
      return [...tagged("drawn", [value.range]), ...tagged("skipped", [value.skipped])];
    case "reset":
      return tagged("skipped", [value.skipped]);
    default:
      return [];
  }
}

function drawnNumbers(outcome: CommandResult): DrawnNumbers | undefined {
  switch (outcome.kind) {
    case "drawn":
    case "reserved":
      return { ...outcome, reused: outcome.reused ?? [] };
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
