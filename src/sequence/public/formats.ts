// The entry point for code that writes or reads full numbers (../README.md).

// Full numbers

export { dateFits, type NumberPlace, type PlacedCounter, placeOfCounter, placeReader } from "../draws/locate-number.js";
export { type LookAlike, lookAlikeReader, type MeantNumber } from "../format/look-alikes.js";
export { numberReader, readNumber, wrongCheckTest } from "../format/parse.js";
export { NumberRenderers, numberRenderer, type RenderNumber } from "../format/render.js";

// Counters as people type them

export {
  COUNTER_SETTINGS,
  type CounterReading,
  draftDefinition,
  mapCounters,
  plainCounter,
  readCounterSettings,
  readTypedCounter,
  type TargetSeries,
  type TypedCounter,
  typedCounters,
  unambiguousCounter,
} from "../format/typed-counter.js";

// Templates and their parts

export {
  lettersOf,
  type NumberFormat,
  numberHead,
  readTemplate,
  shownCounter,
  templateOf,
} from "../definition/definition-template.js";
export { referenceLimit } from "../definition/reference-length.js";
export { lastWithDigits, writeCounter } from "../definition/template/counter.js";
export { readLetters, writeLetters } from "../definition/template/letters.js";
export { readNotation, TEMPLATE_LENGTH_MAX } from "../definition/template/parser.js";
