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
 * A sequence that comes to be with this definition. Where an earlier one of its name was deleted, it goes on with the
 * versions of that one, and its series with the epochs: what is journalled of either stays apart.
 */
export function foundedBy(state: SequenceState, definition: Definition, level: number): Sequence {
  const { prefix } = definition;
  const former = state.formerSequence(prefix);
  const founded = former === undefined ? definition : { ...definition, version: former.version + 1 };
  const template = templateOf(founded);
  const ledger = emptyLedger(prefix, template.width, former);
  // Documents of the one that was deleted may stand under any spelling.
  const hasEqualTexts = level >= EQUAL_TEXT_LEVEL && former === undefined;
  return { definition: founded, template, ledger: { ...ledger, hasEqualTexts }, closings: [], series: undefined };
}
