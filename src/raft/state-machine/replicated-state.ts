import { BinaryWriter } from "@bufbuild/protobuf/wire";
import {
  Batch,
  Group,
  type RaiseLevel,
  type RegisterSession,
  SessionCommand,
  StateHeader,
  type TaggedCommand,
} from "../../generated/folio/log/v1/log.js";
import { invariant } from "../../lib/assert.js";
import { encodeConfiguration, fromConfigurationRecord, toConfigurationRecord } from "../configuration-codec.js";
import type { Configuration, Entry, LogIndex, Position } from "../core/types.js";
import type { StateStore } from "../storage/state-store.js";
import { FIRST_LEVEL, NEWEST_LEVEL } from "./feature-levels.js";
import { Journal, type JournalEntry, readJournal } from "./journal.js";
import { isMemberStore, type JournalPlace, SessionTable } from "./sessions.js";
import { digestOf, type StateDigest } from "./state-digest.js";
import type { CommandContext, Machine } from "./state-machine.js";
import { atOnce, type Steps } from "./steps.js";
import { applyJointly, type JointResults } from "./transaction.js";

/** Commands of the replicated state itself (sessions, the level); mounted machines have numbers from 1 on. */
export const SESSION_MACHINE_ID = 0;

const HEADER_KEY = "h/header";
const NOTHING = new Uint8Array(0);
const ACTED = Uint8Array.of(1);
const OPEN: SessionLookup = { kind: "open" };

/** What the node itself waits for in an entry: it finds its own tags and answers from its own apply. */
export interface OwnOutcomes {
  /** The node's open session; 0 before it has one. */
  readonly session: number;
  /** The nonce of the node's registration. */
  readonly nonce: string;
  registered(session: number): void;
  /** The request acted in this entry, with this result: JointResults where it had several parts. */
  settled(request: number, result: unknown): void;
}

/** What the header row says, beside sessions and journal. */
interface Header {
  applied: Position;
  time: number;
  /** By how much commands set the time back, all in all. */
  setBackMs: number;
  configuration: Configuration | undefined;
  configurationIndex: LogIndex;
  level: number;
}

/** What became of a tag, as the session table and the journal tell it. */
export type SessionLookup =
  /** It acted: with the very result that its apply returned. */
  | { readonly kind: "acted"; readonly result: unknown }
  /** Below the mark: whether it acted is no longer known; it never acts (again). */
  | { readonly kind: "finished" }
  /** It did not act, and still may. */
  | { readonly kind: "open" }
  /** The session was closed, or never was: it never acts again, and whether it did is not known. */
  | { readonly kind: "closed" };

/**
 * The replicated state of one node: applies committed entries in order, once each, to the session
 * table, the mounted machines and the journal. Deterministic: its only inputs are entries.
 */
export class ReplicatedState {
  readonly #state: StateStore;
  readonly #writer = new BinaryWriter();
  readonly #machines: ReadonlyMap<number, Machine>;
  readonly #newestLevel: number;
  #sessions: SessionTable;
  #journal: Journal;
  #header: Header;
  /** The block read last by `recall`: one block answers for many commands. */
  #recalled: JournalEntry | undefined;
  /** Own requests that acted in the entry that is being applied, with their results: reported once the whole entry is applied. */
  #settled: [request: number, result: unknown][] = [];

  /**
   * @param newestLevel that this node knows
   * @throws InvariantViolation if two machines claim one number, or the state goes by a level that this node does not know.
   */
  constructor(state: StateStore, machines: readonly Machine[], newestLevel: number = NEWEST_LEVEL) {
    this.#state = state;
    this.#newestLevel = newestLevel;
    this.#machines = new Map(machines.map((machine) => [machine.id, machine]));
    invariant(this.#machines.size === machines.length, "every mounted machine has a number of its own");
    invariant(!this.#machines.has(SESSION_MACHINE_ID), "number 0 is the session table's");
    ({ sessions: this.#sessions, journal: this.#journal, header: this.#header } = readStored(state));
    this.#requireKnown(this.#header.level);
  }

  /** The store's content was replaced: everything that was read from it is read again. */
  reload(): void {
    ({ sessions: this.#sessions, journal: this.#journal, header: this.#header } = readStored(this.#state));
    this.#requireKnown(this.#header.level);
    this.#recalled = undefined;
    for (const machine of this.#machines.values()) machine.reload();
  }

  /** The newest applied entry. */
  get applied(): Position {
    return this.#header.applied;
  }

  /** What the cluster's time goes on from: that of the newest applied entry, ms since the epoch, or less where a command set it back. */
  get time(): number {
    return this.#header.time;
  }

  /** By how much commands set the time back, all in all: with it, time never goes back. */
  get setBackMs(): number {
    return this.#header.setBackMs;
  }

  /** What apply decides by from the next command on (feature-levels.ts). */
  get level(): number {
    return this.#header.level;
  }

  /** A node that continued without knowing the level would diverge from the others. */
  #requireKnown(level: number): void {
    invariant(
      level <= this.#newestLevel,
      () =>
        `the cluster goes by level ${level}, and this version of Folio knows levels up to ${this.#newestLevel}: ` +
        "start the version that the other nodes run",
    );
  }

  /** The newest applied configuration; undefined before the first. */
  get configuration(): Configuration | undefined {
    return this.#header.configuration;
  }

  /** Of everything applied so far; equal on all nodes at one index. Costs a hash over a hundred bytes. */
  get digest(): StateDigest {
    const { applied, time, configuration, configurationIndex } = this.#header;
    return digestOf({
      applied,
      time,
      journalHead: this.#journal.headHash,
      configuration: configuration === undefined ? NOTHING : encodeConfiguration(configuration),
      configurationIndex,
      sessions: this.#sessions.size,
    });
  }

  /** What became of a tag, for a waiter whose entry was not applied here but came with a snapshot. */
  recall(session: number, request: number): SessionLookup {
    const admission = this.#sessions.admit(session, request);
    if (admission.kind === "execute") return OPEN;
    if (admission.kind !== "repeated") return admission;
    return { kind: "acted", result: this.#resultAt(admission.place) };
  }

  #resultAt({ index, ordinal }: JournalPlace): unknown {
    if (this.#recalled?.index !== index) this.#recalled = readJournal(this.#state, index);
    invariant(this.#recalled !== undefined, "what acted stands in the journal");
    const { commands, time } = this.#recalled;
    const resultOf = (place: number) => {
      const command = commands[place];
      invariant(command !== undefined, "what acted stands in the journal");
      const { machine, payload, record } = command;
      return this.#machine(machine).outcomeOf(payload, record, { index, ordinal: place, time });
    };
    if (commands[ordinal + 1]?.joined !== true) return resultOf(ordinal);
    const results = new Map<number, unknown>();
    for (let place = ordinal; place === ordinal || commands[place]?.joined === true; place++) {
      const part = commands[place];
      if (part !== undefined && part.record.length > 0) results.set(part.machine, resultOf(place));
    }
    return results satisfies JointResults;
  }

  #machine(id: number): Machine {
    const machine = this.#machines.get(id);
    invariant(machine !== undefined, () => `machine ${id} is mounted here as on the node that proposed`);
    return machine;
  }

  isSessionOpen(session: number): boolean {
    return this.#sessions.isOpen(session);
  }

  /** Returns how many commands the entry held. */
  apply(entry: Entry, own: OwnOutcomes): number {
    return atOnce(this.applying(entry, own));
  }

  /**
   * As `apply`, a command with each step, or a part of a long one. Until the last one the state is in the middle of an entry: its rows are there, and
   * its block of the journal is not. The caller must not write, compare or replace it meanwhile, or apply another entry.
   */
  *applying(entry: Entry, own: OwnOutcomes): Steps<number> {
    const { applied } = this.#header;
    invariant(entry.index === applied.index + 1, () => `entry ${entry.index} is applied after ${applied.index}`);
    invariant(entry.term >= applied.term, "terms never go back in what is applied");
    let commands = 0;
    if (entry.body.kind === "command") commands = yield* this.#applyBatch(entry.index, entry.body.payload, own);
    else if (entry.body.kind === "configuration") this.#applyConfiguration(entry.index, entry.body.configuration);
    this.#header.applied = { index: entry.index, term: entry.term };
    for (const [request, result] of this.#settled.splice(0)) own.settled(request, result);
    return commands;
  }

  /** A node that left the cluster, or came back under its id with another store, acts no more under an old session. */
  #applyConfiguration(index: LogIndex, configuration: Configuration): void {
    this.#header.configuration = configuration;
    this.#header.configurationIndex = index;
    this.#sessions.closeStrangers(configuration.members);
  }

  *#applyBatch(index: LogIndex, payload: Uint8Array, own: OwnOutcomes): Steps<number> {
    const batch = Batch.decode(payload);
    // A leader whose clock is behind its predecessor's stamps too low: time stands still, it never goes back.
    const time = Math.max(batch.time, this.#header.time);
    this.#header.time = time;
    const { setBackMs } = this.#header;
    const clock = { time, steadyTime: time + setBackMs, stamp: batch.time };
    const results: Uint8Array[] = [];
    for (const groupBytes of batch.groups) {
      const group = Group.decode(groupBytes);
      this.#sessions.raiseLowWater(group.session, group.lowWater);
      const { session, commands } = group;
      for (const [place, command] of commands.entries()) {
        if (command.joined === true) continue;
        if (results.length > 0) yield;
        const context = { index, ordinal: results.length, ...clock, level: this.#header.level };
        if (commands[place + 1]?.joined !== true) {
          results.push(yield* this.#applyCommand(context, session, command, own));
        } else results.push(...this.#applyParts(context, session, partsAt(commands, place), own));
      }
    }
    for (const machine of this.#machines.values()) machine.endEntry?.();
    this.#journal.append({ index, time, payload, results });
    return results.length;
  }

  *#applyCommand(
    context: CommandContext,
    session: number,
    command: TaggedCommand,
    own: OwnOutcomes,
  ): Steps<Uint8Array> {
    if (command.machine === SESSION_MACHINE_ID) return this.#applyOwnCommand(context.index, command.payload, own);
    if (this.#sessions.admit(session, command.request).kind !== "execute") return NOTHING;
    const machine = this.#machine(command.machine);
    const { result, record, nextTime } =
      machine.applying === undefined
        ? machine.apply(command.payload, context)
        : yield* machine.applying(command.payload, context);
    if (nextTime !== undefined) this.#setBack(nextTime);
    this.#sessions.acted(session, command.request, { index: context.index, ordinal: context.ordinal });
    if (session === own.session) this.#settled.push([command.request, result]);
    return record;
  }

  /** One tag for all of them: whatever acts at most once does so as a whole. */
  #applyParts(context: CommandContext, session: number, parts: Parts, own: OwnOutcomes): Uint8Array[] {
    const [{ request }] = parts;
    if (this.#sessions.admit(session, request).kind !== "execute") return parts.map(() => NOTHING);
    const applied = applyJointly(
      parts.map(({ machine, payload }) => ({ machine: this.#machine(machine), payload })),
      context,
    );
    const results = new Map<number, unknown>();
    for (const [place, part] of parts.entries()) {
      const outcome = applied[place];
      if (outcome === undefined) continue;
      results.set(part.machine, outcome.result);
      if (outcome.nextTime !== undefined) this.#setBack(outcome.nextTime);
    }
    this.#sessions.acted(session, request, { index: context.index, ordinal: context.ordinal });
    if (session === own.session) this.#settled.push([request, results satisfies JointResults]);
    return applied.map((outcome) => outcome?.record ?? NOTHING);
  }

  /** From the next entry on: this one has one time for all its commands. */
  #setBack(time: number): void {
    invariant(time <= this.#header.time, "a command sets the time back, never ahead");
    this.#header.setBackMs += this.#header.time - time;
    this.#header.time = time;
  }

  #applyOwnCommand(index: LogIndex, payload: Uint8Array, own: OwnOutcomes): Uint8Array {
    const { body } = SessionCommand.decode(payload);
    invariant(body !== undefined, "a command of the replicated state is of a kind that this version knows");
    return body.$case === "raiseLevel" ? this.#raiseLevel(body.value) : this.#register(index, body.value, own);
  }

  /** Several leaders may propose the same one: the first counts. */
  #raiseLevel({ level }: RaiseLevel): Uint8Array {
    this.#requireKnown(level);
    if (level <= this.#header.level) return NOTHING;
    this.#header.level = level;
    return ACTED;
  }

  #register(index: LogIndex, registration: RegisterSession, own: OwnOutcomes): Uint8Array {
    const { configuration } = this.#header;
    // Before the first configuration there are no members to check against; no cluster has registrations there.
    if (configuration !== undefined && !isMemberStore(configuration.members, registration)) return NOTHING;
    const session = this.#sessions.register({ index, ...registration });
    if (registration.nonce === own.nonce) own.registered(session);
    return session === index ? ACTED : NOTHING;
  }

  /** Puts everything that is only in memory into the state store's overlay, for the next checkpoint. */
  flush(): void {
    for (const machine of this.#machines.values()) machine.flush();
    const { applied, time, setBackMs, configuration, configurationIndex, level } = this.#header;
    // Versions that know no levels would go on by the first one.
    if (level > FIRST_LEVEL) this.#state.requireLevels();
    const header = {
      appliedIndex: applied.index,
      appliedTerm: applied.term,
      time,
      setBackMs,
      journalHead: this.#journal.headHash,
      configuration: configuration && toConfigurationRecord(configuration),
      configurationIndex,
      sessions: this.#sessions.stored(),
      level: level === FIRST_LEVEL ? 0 : level,
    };
    this.#state.put(HEADER_KEY, StateHeader.encode(header, this.#writer).finish());
  }
}

type Parts = readonly [TaggedCommand, ...TaggedCommand[]];

/** The command that begins there, and what is joined to it. */
function partsAt(commands: readonly TaggedCommand[], place: number): Parts {
  const first = commands[place];
  invariant(first !== undefined, "a command begins there");
  const parts: [TaggedCommand, ...TaggedCommand[]] = [first];
  for (let next = place + 1; commands[next]?.joined === true; next++) parts.push(commands[next] as TaggedCommand);
  return parts;
}

/** What the header row holds; empty beginnings where there is none yet. */
function readStored(state: StateStore): { sessions: SessionTable; journal: Journal; header: Header } {
  const bytes = state.get(HEADER_KEY);
  const stored = bytes === undefined ? undefined : StateHeader.decode(bytes);
  return {
    sessions: new SessionTable(stored?.sessions ?? []),
    journal: new Journal(state, stored?.journalHead ?? NOTHING),
    header: {
      applied: { index: stored?.appliedIndex ?? 0, term: stored?.appliedTerm ?? 0 },
      time: stored?.time ?? 0,
      setBackMs: stored?.setBackMs ?? 0,
      configuration: stored?.configuration && fromConfigurationRecord(stored.configuration),
      configurationIndex: stored?.configurationIndex ?? 0,
      level: Math.max(FIRST_LEVEL, stored?.level ?? 0),
    },
  };
}
