import type { AuditRecord } from "../../../audit-trail.js";
import type { Definition } from "../../../definition/definition.js";
import { isSameSlot, type NumberSlot, readNumber, slotsOfNumber, wrongCheckTest } from "../../../format/parse.js";
import { FOUND_MAX, type FoundNumber } from "../../../found-number.js";
import { compareMessageIds } from "../../../report/records.js";
import type { SlotState } from "../../../state/slot-states.js";
import { ANY, isOneSequence, selects, tenantOf } from "../../../tenants.js";
import type { Reading } from "../../reading.js";
import { documentDate, type SlotHistory, type SlotUse } from "../slots/slot-history.js";

// Finds the draws of a full number: the text gives its series and counter (sequence/format/parse.ts), and the slot's
// history gives the draws.

/** A deleted sequence doesn't record which versions issued numbers, so the last ones are tried. */
const FORMER_VERSIONS_MAX = 100;
const ANY_WIDTH = { widthLeast: 1, widthMost: 16 };

export interface TextSearch {
  readonly fullNumber: string;
  /** A prefix or pattern; undefined searches every sequence that could produce the text. */
  readonly prefix: string | undefined;
  /** Return only this many of the number's newest draws; absent: all. */
  readonly maxDraws?: number;
}

export async function findDraws(
  reading: Reading,
  history: SlotHistory,
  { fullNumber, prefix, maxDraws }: TextSearch,
): Promise<readonly FoundNumber[]> {
  const numbers: FoundNumber[] = [];
  // Numbers are stored in NFC, except those from before texts were normalized.
  for (const text of new Set([fullNumber, fullNumber.normalize("NFC")])) {
    for (const item of await candidates(reading, text, prefix)) {
      if (numbers.length >= FOUND_MAX) return numbers;
      numbers.push(...(await findInSequence(reading, history, { prefix: item, fullNumber: text, maxDraws })));
      await reading.pause();
    }
  }
  return numbers;
}

/** The slots that the text can name in the selected sequences, whether or not they were drawn. */
export async function slotsNamed(reading: Reading, { fullNumber, prefix: pattern }: TextSearch) {
  const text = fullNumber.normalize("NFC");
  const slots: (NumberSlot & { readonly prefix: string })[] = [];
  for (const prefix of (await candidates(reading, text, pattern)).slice(0, FOUND_MAX)) {
    slots.push(...slotsOf(reading, prefix, text).map((slot) => ({ ...slot, prefix })));
    await reading.pause();
  }
  return slots;
}

/**
 * Finds a sequence whose format matches the text except for its check digits; undefined if any sequence matches it
 * fully.
 */
export async function sequenceWithOtherCheck(
  reading: Reading,
  { fullNumber, prefix: pattern }: TextSearch,
): Promise<string | undefined> {
  const { tables } = reading;
  const text = fullNumber.normalize("NFC");
  let found: string | undefined;
  for (const prefix of (await candidates(reading, text, pattern)).slice(0, FOUND_MAX)) {
    if (slotsOf(reading, prefix, text).length > 0) return undefined;
    const ledger = tables.sequence(prefix)?.ledger;
    const forms = ledger === undefined ? [] : [ledger.form, ...ledger.pastForms];
    if (forms.some((form) => wrongCheckTest(tables.definitionVersion(prefix, form.version), form)(text)))
      found ??= prefix;
    await reading.pause();
  }
  return found;
}

/** The sequences among the selected ones that may have written the text. */
async function candidates(reading: Reading, text: string, pattern: string | undefined): Promise<readonly string[]> {
  const among = (tenant: string) => reading.machine.knownNumbers.of(tenant).writersOf(text, reading.pause);
  if (pattern === undefined) return [...(await among("")), ...(await among(ANY))];
  return isOneSequence(pattern)
    ? [pattern]
    : (await among(tenantOf(pattern))).filter((candidate) => selects(pattern, candidate));
}

/** Finds the draws of exactly this text in one sequence, oldest first. */
export async function findInSequence(
  reading: Reading,
  history: SlotHistory,
  { prefix, fullNumber, maxDraws }: { prefix: string; fullNumber: string; maxDraws?: number | undefined },
): Promise<readonly FoundNumber[]> {
  const found = new Map<string, FoundNumber>();
  for (const slot of slotsOf(reading, prefix, fullNumber)) {
    let numbers = await numbersAt(reading, history, prefix, slot, maxDraws);
    // After a change of format, the newest draws may have another text, and hide an older one that matches.
    const hasOtherText = numbers.some((number) => number.fullNumber !== fullNumber);
    if (hasOtherText && maxDraws !== undefined) numbers = await numbersAt(reading, history, prefix, slot);
    for (const number of numbers) {
      if (number.fullNumber === fullNumber) found.set(number.draw.messageId, number);
    }
  }
  return [...found.values()].sort((a, b) => compareMessageIds(a.draw.messageId, b.draw.messageId));
}

export async function numbersAt(
  reading: Reading,
  history: SlotHistory,
  prefix: string,
  slot: NumberSlot,
  maxDraws?: number,
): Promise<readonly FoundNumber[]> {
  return toNumbers(reading, prefix, slot, await history.of(prefix, slot, maxDraws));
}

export function toNumbers(
  reading: Reading,
  prefix: string,
  slot: NumberSlot,
  uses: readonly SlotUse[],
): readonly FoundNumber[] {
  const { period, scopeKey, counter } = slot;
  const series = reading.tables.series(prefix, period, scopeKey);
  return uses.map((use, index) => {
    const { draw, changes } = use;
    const next = uses[index + 1];
    // If the same epoch drew the slot again, this use must have ended with a release.
    const wasRedrawn = next !== undefined && next.epoch === use.epoch;
    const owner = reading.node.documentOwners?.find(({ machine }) => use.joinedMachines.includes(machine));
    return {
      fullNumber: reading.renderer(use)(counter),
      period,
      scopeKey,
      counter,
      state: wasRedrawn ? "released" : stateOf(use, reading.steadyTime),
      date: documentDate(use),
      site: use.scope.site,
      isCurrent: !wasRedrawn && series !== undefined && use.epoch >= series.epoch - series.keptEpochs,
      draw,
      changes,
      ...(use.epoch < (series?.forcedEpoch ?? 0) && { precedesForce: true as const }),
      ...(owner && { owner }),
    };
  });
}

/** The slots that the text can name in this sequence, or in a deleted one of its name. */
export function slotsOf(reading: Reading, prefix: string, fullNumber: string): readonly NumberSlot[] {
  const { tables } = reading;
  const sequence = tables.sequence(prefix);
  const versionOf = tables.definitionVersion.bind(tables);
  const slots = sequence === undefined ? [] : [...slotsOfNumber(sequence, versionOf, fullNumber)];
  for (const definition of formerDefinitions(reading, prefix)) {
    const slot = readNumber(definition, fullNumber, ANY_WIDTH);
    if (slot !== undefined && !slots.some((other) => isSameSlot(other, slot))) slots.push(slot);
  }
  return slots;
}

/** The definitions of deleted sequences of this name, newest first. */
export function formerDefinitions(reading: Reading, prefix: string): readonly Definition[] {
  const { tables } = reading;
  // This saves reading a row that most sequences don't have.
  if (tables.sequence(prefix)?.ledger.firstGeneration === 0) return [];
  const last = tables.formerSequence(prefix)?.version ?? 0;
  const length = Math.min(last, FORMER_VERSIONS_MAX);
  return Array.from({ length }, (_, age) => tables.definitionVersion(prefix, last - age));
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
