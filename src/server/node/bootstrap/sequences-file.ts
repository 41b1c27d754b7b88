import { createHash } from "node:crypto";
import { Type } from "typebox";
import { isMap, isScalar, LineCounter, type ParsedNode, parseDocument, type ScalarTag, type YAMLError } from "yaml";
import { errorText } from "../../../lib/thrown.js";
import {
  DEFINITION_SETTINGS,
  type Definition,
  defaultDefinition,
  SETTING_NAMES,
  type SettingChange,
  type SettingName,
} from "../../../sequence/public/definitions.js";
import {
  COUNTER_SETTINGS,
  draftDefinition,
  mapCounters,
  readCounterSettings,
} from "../../../sequence/public/formats.js";
import { localName, tenantOf } from "../../../sequence/public/names.js";
import { prefixRefusal } from "../../../sequence/public/requests.js";
import { flagField } from "../../api/schema/fields.js";
import { PUBLIC_NAMES, toSettingChange } from "../../api/schema/setting-names.js";
import { fieldCheck } from "../../api/schema/validator.js";
import { settingProperties } from "../../api/sequences/definition-schema.js";
import { readTextFile, SEQUENCES_MAX, SequencesFileError } from "./read-text.js";

/** A parsed YAML document that can locate its values' lines. */
export interface YamlText {
  /**
   * Maps, lists and strings only, so that a prefix 007 and a description 2026 stay as written. An explicit `null` is
   * null, and an empty value undefined.
   */
  readonly value: unknown;
  /**
   * The line number of a path of nested keys. If the path goes through a YAML alias, the line of the last key before
   * it.
   */
  lineOf(...names: readonly string[]): number;
}

/** Limits alias expansion, which could make a small file huge. */
const ALIASES_MAX = 1000;

/**
 * A YAML tag that parses `null` as null and an empty value as undefined. The failsafe schema would make both strings.
 */
const ABSENT: ScalarTag = {
  tag: "tag:yaml.org,2002:null",
  default: true,
  test: /^(?:null)?$/,
  resolve: (text) => (text === "" ? undefined : null),
};

const QUOTING_HINT = "put values that contain any of { } [ ] % : # & * ! in quotes";

/** Parses YAML, which includes JSON. @throws SequencesFileError */
function readYaml(text: string): YamlText {
  const lines = new LineCounter();
  const parse = () =>
    parseDocument<ParsedNode>(text, {
      schema: "failsafe",
      customTags: [ABSENT],
      merge: true,
      lineCounter: lines,
      prettyErrors: false,
      logLevel: "error",
    });
  const lineAt = (offset: number) => lines.linePos(offset).line;
  const document = withYamlErrors(parse);
  const [error] = document.errors;
  if (error !== undefined) throw new SequencesFileError(describeYamlError(error), lineAt(error.pos[0]));
  const value: unknown = withYamlErrors(() => document.toJS({ mapAsMap: true, maxAliasCount: ALIASES_MAX }));
  const lineOf = (...names: readonly string[]): number => {
    let offset = document.contents?.range[0] ?? 0;
    let node: unknown = document.contents;
    for (const name of names) {
      const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && key.value === name) : undefined;
      if (!isScalar(pair?.key)) break;
      offset = pair.key.range?.[0] ?? offset;
      node = pair.value;
    }
    return lineAt(offset);
  };
  return { value, lineOf };
}

/** Converts the library's various exceptions about aliases and deep nesting. */
function withYamlErrors<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) throw new SequencesFileError("it is nested too deeply");
    throw new SequencesFileError(`it is not valid YAML: ${errorText(error)}`);
  }
}

function describeYamlError({ code, message }: YAMLError): string {
  switch (code) {
    case "DUPLICATE_KEY":
      return "duplicate key";
    case "TAB_AS_INDENT":
      return "lines must be indented with spaces, not tabs";
    case "MULTIPLE_DOCS":
      return "the file must contain only one YAML document";
    default:
      return `it is not valid YAML (${message}); ${QUOTING_HINT}`;
  }
}

export interface FileEntry {
  readonly prefix: string;
  /** The settings that the file gives, by their REST names. Counters are strings, because they depend on the format. */
  readonly settings: Readonly<Record<string, unknown>>;
  /** The settings that are `null`, which is the same as leaving them out. */
  readonly nulls: readonly string[];
  /** The values that a portable export left out. The entry can then change a sequence, but not create it. */
  readonly leftOut: string | undefined;
  readonly line: number;
  /** The line of the setting that holds this field, such as ranges.0.start. */
  lineOf(field: string): number;
}

/** An entry whose counters have been converted to integers. */
export interface FileSequence extends FileEntry {
  readonly change: SettingChange;
  /** One for each counter whose digits have two readings. */
  readonly warnings: readonly string[];
}

export interface SequencesFile {
  /** In the order of the file, but with tenants' sequences last, because they start from their shared definitions. */
  readonly sequences: readonly FileSequence[];
  /** The same for files with the same content, however they are formatted. */
  readonly hash: string;
}

const HASH_LENGTH = 12;

type Kind = (typeof DEFINITION_SETTINGS)[SettingName]["kind"];

/** The settings allowed under a prefix: those of POST /sequences/:prefix, and `left_out`. */
const kinds: ReadonlyMap<string, Kind> = new Map<string, Kind>([
  ...SETTING_NAMES.map((name) => [PUBLIC_NAMES[name].rest, DEFINITION_SETTINGS[name].kind] as const),
  ["allow_overlap", "flag"],
  ["left_out", "text"],
]);
const checkSettings = fieldCheck(
  Type.Object({
    ...settingProperties,
    allow_overlap: Type.Optional(flagField),
    left_out: Type.Optional(Type.String({ description: "a string" })),
  }),
);
const WHOLE_NUMBER = /^-?\d{1,16}$/;
const NEGATIVE = /^-\d+$/;
/** YAML's spellings of booleans. */
const FLAG = /^(?:true|True|TRUE|false|False|FALSE)$/;

/** @throws SequencesFileError */
export async function readSequencesFile(path: string): Promise<SequencesFile> {
  return parseSequences(await readTextFile(path));
}

/**
 * Parses `sequences:`, a map from prefixes to settings with their REST names.
 * @throws SequencesFileError for the first error; it names the line, sequence and field, and what was expected
 */
export function parseSequences(text: string): SequencesFile {
  const rank = ({ prefix }: FileEntry) => (tenantOf(prefix) === "" ? 0 : 1);
  const entries = [...parseEntries(text)].sort((a, b) => rank(a) - rank(b));
  const sequences = resolveEntries(entries, []);
  for (const { prefix, leftOut, lineOf } of sequences) {
    if (leftOut !== undefined)
      throw new SequencesFileError(`${prefix}: ${leftOutProblem(leftOut)}`, lineOf("left_out"));
  }
  return { sequences, hash: computeHash(sequences) };
}

/** Why a sequence isn't created from an entry with `left_out`. */
export function leftOutProblem(leftOut: string): string {
  return `a new sequence would lack what the export left out (${leftOut}). Replace left_out with this cluster's own values, or remove it to use the defaults`;
}

/** The first step of `parseSequences`, which needs no cluster. @throws SequencesFileError */
export function parseEntries(text: string): readonly FileEntry[] {
  try {
    const yaml = readYaml(text);
    return [...sequencesIn(yaml)].map(([prefix, given]) => parseEntry(prefix, given, yaml));
  } catch (error) {
    throw falseSpaceError(text) ?? error;
  }
}

/**
 * Reads each entry's counters in the format that its sequence gets if the entries are applied in this order.
 * @param stored the definitions that the cluster already has
 * @throws SequencesFileError
 */
export function resolveEntries(entries: readonly FileEntry[], stored: readonly Definition[]): FileSequence[] {
  const drafts = new Map(stored.map((definition) => [definition.prefix, definition]));
  return entries.map((entry) => {
    const { prefix, lineOf } = entry;
    const shared = drafts.get(localName(prefix));
    const base = drafts.get(prefix) ?? (shared?.perTenant ? { ...shared, prefix } : defaultDefinition(prefix, 0));
    const draft = draftDefinition(base, toSettingChange(entry.settings));
    drafts.set(prefix, draft);
    // Name no period, because a file must mean the same whenever it is read.
    const read = readCounterSettings(draft, entry.settings, "");
    if ("problem" in read) throw new SequencesFileError(`${prefix}: ${read.field} ${read.problem}`, lineOf(read.field));
    const { settings } = read;
    const warnings = read.warnings.map(({ field, warning }) => `line ${lineOf(field)}: ${prefix}: ${field} ${warning}`);
    requireValid({ ...entry, settings });
    return { ...entry, settings, change: toSettingChange(settings), warnings };
  });
}

/** Matches a no-break or other special space in a line's indentation, or next to its key's colon. */
const FALSE_SPACE = /^ *(?:- *)?(?:[\w."'][\w.:"'-]* *)?([\u00a0\u2000-\u200b\u202f\u3000])/;

/**
 * Text from a web page or a word processor often has no-break spaces. YAML takes them for letters, so its own error
 * would describe something that the user can't see.
 */
function falseSpaceError(text: string): SequencesFileError | undefined {
  for (const [index, line] of text.split("\n").entries()) {
    const code = FALSE_SPACE.exec(line)?.[1]?.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
    if (code === undefined) continue;
    const what = `it has a no-break or other special space (U+${code}): replace it with an ordinary space`;
    return new SequencesFileError(what, index + 1);
  }
  return undefined;
}

function sequencesIn({ value, lineOf }: YamlText): ReadonlyMap<string, unknown> {
  const expected = "expected a sequences: key with an entry for each prefix, such as INV:";
  if (!(value instanceof Map)) throw new SequencesFileError(expected);
  for (const name of value.keys()) {
    if (name !== "sequences")
      throw new SequencesFileError(`unexpected key ${shown(name)}; ${expected}`, lineOf(String(name)));
  }
  const sequences: unknown = value.get("sequences");
  if (!(sequences instanceof Map) || sequences.size === 0) throw new SequencesFileError(expected, lineOf("sequences"));
  if (sequences.size > SEQUENCES_MAX) {
    throw new SequencesFileError(`it has ${sequences.size} sequences; expected at most ${SEQUENCES_MAX}`);
  }
  return sequences;
}

function parseEntry(prefix: unknown, given: unknown, { lineOf }: YamlText): FileEntry {
  const line = lineOf("sequences", String(prefix));
  const problem = typeof prefix === "string" ? prefixRefusal(prefix) : undefined;
  if (typeof prefix !== "string" || problem !== undefined) {
    throw new SequencesFileError(
      `${shown(prefix)} is not a valid prefix: ${problem?.detail ?? "it must be a string"}`,
      line,
    );
  }
  const fault = (name: string, what: string) =>
    new SequencesFileError(`${prefix}: ${what}`, lineOf("sequences", prefix, name));
  if (given !== undefined && given !== null && !(given instanceof Map)) {
    throw new SequencesFileError(`${prefix}: expected settings below it, such as format_template: "%s%06d"`, line);
  }
  const settings: Record<string, unknown> = {};
  const nulls: string[] = [];
  for (const [name, value] of (given ?? new Map()) as ReadonlyMap<unknown, unknown>) {
    const kind = typeof name === "string" ? kinds.get(name) : undefined;
    if (typeof name !== "string" || kind === undefined) {
      throw fault(
        String(name),
        `${shown(name)} is not a valid setting; expected one of ${[...kinds.keys()].join(", ")}`,
      );
    }
    if (value === undefined) throw fault(name, `${name} has no value; write "" for an empty string`);
    if (value === null) nulls.push(name);
    else settings[name] = typed(name, value);
  }
  const { left_out: leftOut, ...kept } = settings;
  const entry = {
    prefix,
    settings: kept,
    leftOut: leftOut?.toString(),
    nulls,
    line,
    lineOf: (field: string) => lineOf("sequences", prefix, field.replace(/[./].*/, "")),
  };
  requireValid({ ...entry, settings: mapCounters(settings, standIn) });
  return entry;
}

/** The value to validate while a counter's format is unknown. A special space fails now, so that the error names it. */
function standIn(text: string): number {
  if (WHOLE_NUMBER.test(text)) return Number(text);
  return /^[\u00a0\u2000-\u200b\u202f\u3000]+\d+$/.test(text) ? Number.NaN : 1;
}

function requireValid({ prefix, settings, lineOf }: FileEntry): void {
  const [error] = checkSettings(settings);
  if (error === undefined) return;
  const what = `${prefix}: ${error.message}${hintFor(settings[error.field])}`;
  throw new SequencesFileError(what, lineOf(error.field));
}

/** Converts a string to its setting's type. A value that doesn't fit is left for validation to reject. */
function typed(name: string, value: unknown): unknown {
  const kind = kinds.get(name);
  if (kind === "ranges" && Array.isArray(value)) return value.map(typedRange);
  // A map or a list where a single value belongs. Validation rejects `{}`, and `hintFor` then suggests quotes.
  if (typeof value !== "string") return {};
  if (COUNTER_SETTINGS.includes(name) && !NEGATIVE.test(value)) return value;
  if (kind === "integer" && WHOLE_NUMBER.test(value)) return Number(value);
  if (kind === "flag" && FLAG.test(value)) return value.toLowerCase() === "true";
  return value;
}

function typedRange(range: unknown): unknown {
  if (!(range instanceof Map)) return range;
  const fields = [...range].map(([name, value]) => [String(name), typed(name, value)] as const);
  return Object.fromEntries(fields.sort(byName));
}

/** Suggests quotes for a value that was parsed as a map, as an unquoted template such as {PREFIX} is in YAML. */
function hintFor(value: unknown): string {
  return typeof value === "object" && !Array.isArray(value) ? "; put values that begin with { or [ in quotes" : "";
}

function shown(name: unknown): string {
  return JSON.stringify(typeof name === "string" ? name.slice(0, 100) : name) ?? "nothing";
}

function computeHash(sequences: readonly FileSequence[]): string {
  const content = sequences.map(({ prefix, settings }) => [prefix, Object.entries(settings).sort(byName)] as const);
  const text = JSON.stringify(content.sort(byName));
  return createHash("sha256").update(text).digest("hex").slice(0, HASH_LENGTH);
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}
