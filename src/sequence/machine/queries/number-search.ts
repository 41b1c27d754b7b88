import type { StateStore } from "../../../raft/machine.js";
import type { AuditRecord } from "../../audit-trail.js";
import type { Definition } from "../../definition/definition.js";
import { isSameSlot, type NumberSlot, readNumber, slotsOfNumber, wrongCheckTest } from "../../format/parse.js";
import { type DocumentOwner, FOUND_MAX, type FoundNumber } from "../../queries/numbers.js";
import type { Query } from "../../query.js";
import { compareMessageIds } from "../../report/records.js";
import type { SlotState } from "../../state/slot-states.js";
import { ANY, isOneSequence, selects, tenantOf } from "../../tenants.js";
import type { Pause, ReadingNode } from "../audit/reader.js";
import type { SequenceMachine } from "../sequence-machine.js";
import { documentDate, SlotHistory, type SlotUse } from "./slot-history.js";
import { UnchangedSlots } from "./unchanged-slots.js";

/** A deleted sequence doesn't record which versions issued numbers, so the last ones are tried. */
const FORMER_VERSIONS_MAX = 100;
const ANY_WIDTH = { widthLeast: 1, widthMost: 16 };

/** The context of one query. `pause` throws once the caller has disconnected. */
export interface SlotReading {
  readonly slotHistory: SlotHistory;
  readonly pause: Pause;
}

/**
 * Finds the draws of a full number: the text gives its series and counter (sequence/format/parse.ts), and the slot's
 * history gives the draws. A lookup in a known sequence takes a few reads, and precedes every command that changes a
 * number. Concurrent lookups finish together, so that their commands share a log entry.
 */
export class NumberSearch {
  readonly #machine: SequenceMachine;
  readonly #state: StateStore;
  readonly #pause: Pause;
  readonly #owners: readonly DocumentOwner[];
  readonly #unchanged: UnchangedSlots;
  /**
   * How many lookups in a single sequence are running. They share one `SlotHistory` and its cache, until the last one
   * ends.
   */
  #runningLookups = 0;
  #shared: SlotHistory | undefined;

  constructor(state: StateStore, machine: SequenceMachine, { pause, documentOwners = [] }: ReadingNode) {
    this.#state = state;
    this.#machine = machine;
    this.#pause = pause;
    this.#owners = documentOwners;
    this.#unchanged = new UnchangedSlots(state, machine, pause);
  }

  /** @throws StorageFailure when the state cannot be read */
  find(query: Query<"number">, steadyTime: number, pause: Pause): Promise<readonly FoundNumber[]> {
    if (query.prefix !== undefined && isOneSequence(query.prefix)) {
      const unchanged = this.#findUnchanged(query.prefix, query.fullNumber, steadyTime);
      if (unchanged !== undefined) return Promise.resolve(unchanged);
      return this.#withSharedHistory(pause, (slotHistory) => this.#find(query, steadyTime, { slotHistory, pause }));
    }
    return this.#find(query, steadyTime, { slotHistory: new SlotHistory(this.#state, this.#machine, pause), pause });
  }

  /** @returns what `#find` would; undefined if only that can tell */
  #findUnchanged(prefix: string, fullNumber: string, steadyTime: number): readonly FoundNumber[] | undefined {
    const [slot, other] = this.slotsOf(prefix, fullNumber);
    if (slot === undefined || other !== undefined || fullNumber !== fullNumber.normalize("NFC")) return undefined;
    const uses = this.#unchanged.of(prefix, slot);
    const numbers = uses && this.#toNumbers(prefix, slot, uses, steadyTime);
    return numbers?.[0]?.fullNumber === fullNumber ? numbers : undefined;
  }

  /** Finds the draws of a slot. @throws StorageFailure when the state cannot be read */
  findSlot(
    { prefix, maxDraws }: Pick<Query<"counter">, "prefix" | "maxDraws">,
    slot: NumberSlot,
    steadyTime: number,
    pause: Pause,
  ): Promise<readonly FoundNumber[]> {
    return this.#withSharedHistory(pause, (uses) => this.numbersAt(uses, prefix, slot, steadyTime, maxDraws));
  }

  async #withSharedHistory(pause: Pause, lookUp: (slotHistory: SlotHistory) => Promise<readonly FoundNumber[]>) {
    this.#shared ??= new SlotHistory(this.#state, this.#machine, this.#pause);
    this.#runningLookups++;
    try {
      await pause();
      return await lookUp(this.#shared);
    } finally {
      this.#runningLookups--;
      if (this.#runningLookups === 0) this.#shared = undefined;
    }
  }

  async #find(
    { fullNumber, prefix, maxDraws }: Query<"number">,
    steadyTime: number,
    { slotHistory, pause }: SlotReading,
  ): Promise<readonly FoundNumber[]> {
    const numbers: FoundNumber[] = [];
    // Numbers are stored in NFC, except those from before texts were normalized.
    for (const text of new Set([fullNumber, fullNumber.normalize("NFC")])) {
      for (const item of await this.#candidates(text, prefix, pause)) {
        if (numbers.length >= FOUND_MAX) return numbers;
        numbers.push(...(await this.findIn(slotHistory, { prefix: item, fullNumber: text, maxDraws }, steadyTime)));
        await pause();
      }
    }
    return numbers;
  }

  /** The slots that the text can name in the selected sequences, whether or not they were drawn. */
  async slotsNamed({ fullNumber, prefix: pattern }: Query<"number">, pause: Pause) {
    const text = fullNumber.normalize("NFC");
    const slots: (NumberSlot & { readonly prefix: string })[] = [];
    for (const prefix of (await this.#candidates(text, pattern, pause)).slice(0, FOUND_MAX)) {
      slots.push(...this.slotsOf(prefix, text).map((slot) => ({ ...slot, prefix })));
      await pause();
    }
    return slots;
  }

  /**
   * Finds a sequence whose format matches the text except for its check digits; undefined if any sequence matches it
   * fully.
   */
  async withOtherCheck({ fullNumber, prefix: pattern }: Query<"number">, pause: Pause): Promise<string | undefined> {
    const { tables } = this.#machine;
    const text = fullNumber.normalize("NFC");
    let found: string | undefined;
    for (const prefix of (await this.#candidates(text, pattern, pause)).slice(0, FOUND_MAX)) {
      if (this.slotsOf(prefix, text).length > 0) return undefined;
      const ledger = tables.sequence(prefix)?.ledger;
      const forms = ledger === undefined ? [] : [ledger.form, ...ledger.pastForms];
      if (forms.some((form) => wrongCheckTest(tables.definitionVersion(prefix, form.version), form)(text)))
        found ??= prefix;
      await pause();
    }
    return found;
  }

  /** The sequences among the selected ones that may have written the text. */
  async #candidates(text: string, pattern: string | undefined, pause: Pause): Promise<readonly string[]> {
    const among = (tenant: string) => this.#machine.knownNumbers.of(tenant).writersOf(text, pause);
    if (pattern === undefined) return [...(await among("")), ...(await among(ANY))];
    return isOneSequence(pattern)
      ? [pattern]
      : (await among(tenantOf(pattern))).filter((candidate) => selects(pattern, candidate));
  }

  /** Finds the draws of exactly this text in one sequence, oldest first. */
  async findIn(
    uses: SlotHistory,
    { prefix, fullNumber, maxDraws }: { prefix: string; fullNumber: string; maxDraws?: number | undefined },
    steadyTime: number,
  ): Promise<readonly FoundNumber[]> {
    const found = new Map<string, FoundNumber>();
    for (const slot of this.slotsOf(prefix, fullNumber)) {
      let numbers = await this.numbersAt(uses, prefix, slot, steadyTime, maxDraws);
      // After a change of format, the newest draws may have another text, and hide an older one that matches.
      const hasOtherText = numbers.some((number) => number.fullNumber !== fullNumber);
      if (hasOtherText && maxDraws !== undefined) numbers = await this.numbersAt(uses, prefix, slot, steadyTime);
      for (const number of numbers) {
        if (number.fullNumber === fullNumber) found.set(number.draw.messageId, number);
      }
    }
    return [...found.values()].sort((a, b) => compareMessageIds(a.draw.messageId, b.draw.messageId));
  }

  async numbersAt(
    history: SlotHistory,
    prefix: string,
    slot: NumberSlot,
    steadyTime: number,
    maxDraws?: number,
  ): Promise<readonly FoundNumber[]> {
    return this.#toNumbers(prefix, slot, await history.of(prefix, slot, maxDraws), steadyTime);
  }

  #toNumbers(prefix: string, slot: NumberSlot, uses: readonly SlotUse[], steadyTime: number): readonly FoundNumber[] {
    const { period, scopeKey, counter } = slot;
    const series = this.#machine.tables.series(prefix, period, scopeKey);
    return uses.map((use, index) => {
      const { definition, date, scope, draw, changes } = use;
      const next = uses[index + 1];
      // If the same epoch drew the slot again, this use must have ended with a release.
      const wasRedrawn = next !== undefined && next.epoch === use.epoch;
      const owner = this.#owners.find(({ machine }) => use.joinedMachines.includes(machine));
      return {
        fullNumber: this.#machine.history.renderers.renderer(definition, date, scope)(counter),
        period,
        scopeKey,
        counter,
        state: wasRedrawn ? "released" : stateOf(use, steadyTime),
        date: documentDate(use),
        isCurrent: !wasRedrawn && series !== undefined && use.epoch >= series.epoch - series.keptEpochs,
        draw,
        changes,
        ...(use.epoch < (series?.forcedEpoch ?? 0) && { precedesForce: true as const }),
        ...(owner && { owner }),
      };
    });
  }

  /** The slots that the text can name in this sequence, or in a deleted one of its name. */
  slotsOf(prefix: string, fullNumber: string): readonly NumberSlot[] {
    const { tables } = this.#machine;
    const sequence = tables.sequence(prefix);
    const versionOf = tables.definitionVersion.bind(tables);
    const slots = sequence === undefined ? [] : [...slotsOfNumber(sequence, versionOf, fullNumber)];
    for (const definition of this.formerDefinitions(prefix)) {
      const slot = readNumber(definition, fullNumber, ANY_WIDTH);
      if (slot !== undefined && !slots.some((other) => isSameSlot(other, slot))) slots.push(slot);
    }
    return slots;
  }

  /** The definitions of deleted sequences of this name, newest first. */
  formerDefinitions(prefix: string): readonly Definition[] {
    const { tables } = this.#machine;
    // This saves reading a row that most sequences don't have.
    if (tables.sequence(prefix)?.ledger.firstGeneration === 0) return [];
    const last = tables.formerSequence(prefix)?.version ?? 0;
    const length = Math.min(last, FORMER_VERSIONS_MAX);
    return Array.from({ length }, (_, age) => tables.definitionVersion(prefix, last - age));
  }
}

/** @param steadyTime decides whether a reservation has expired */
function stateOf({ draw, changes, freeAt }: SlotUse, steadyTime: number): SlotState {
  const { kind } = changes.findLast((change) => change.kind !== "dateCorrected") ?? draw;
  if (kind === "reserved") return freeAt <= steadyTime ? "released" : "reserved";
  return STATES[kind] ?? "issued";
}

/** The state of a slot after each kind of record. */
const STATES: { readonly [Kind in AuditRecord["kind"]]?: SlotState } = {
  confirmed: "confirmed",
  released: "released",
  voided: "void",
};
