import { type Definition, defaultDefinition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { emptyLedger, type Sequence } from "../state/ledger.js";
import { EQUAL_TEXT_LEVEL } from "../state/normalize.js";
import { DEFAULT_SETTINGS } from "../state/settings.js";
import type { SequenceState } from "../state/state.js";

/** This cluster's default definition for a new prefix. */
export function initialDefinition(state: SequenceState, prefix: string, time: number): Definition {
  const initial = defaultDefinition(prefix, time);
  const { timeZone, zoneTransitions } = state.settings() ?? DEFAULT_SETTINGS;
  return timeZone === "" ? initial : { ...initial, timeZone, zoneTransitions, hasChosenZone: true };
}

/**
 * Builds a new sequence. If one of its name was deleted, the new one continues its version numbers and epochs, so their
 * journal records stay apart.
 */
export function buildSequence(state: SequenceState, definition: Definition, level: number): Sequence {
  const { prefix } = definition;
  const former = state.formerSequence(prefix);
  const founded = former === undefined ? definition : { ...definition, version: former.version + 1 };
  const template = templateOf(founded);
  const ledger = emptyLedger(prefix, template.width, former);
  // Documents of a deleted sequence may be stored under any spelling.
  const hasEqualTexts = level >= EQUAL_TEXT_LEVEL && former === undefined;
  return { definition: founded, template, ledger: { ...ledger, hasEqualTexts }, closings: [], series: undefined };
}
