import { AUDIT_KINDS, type AuditKind } from "./audit-trail.js";
import { kindOfResult } from "./command.js";
import type { AuditValues } from "./command-kind.js";
import { calledSetting, SETTING_NAMES } from "./definition/definition.js";
import type { Provenance } from "./state/provenance.js";
import type { NumberRange } from "./state/series.js";

/** What the audit trail tells of a command, before it is a record. */
export interface AuditEntry {
  readonly messageId: string;
  readonly kind: AuditKind;
  readonly prefix: string;
  readonly provenance: Provenance;
  /** By the names that the command's file gives them. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Where a record stands. */
export interface RecordPlace {
  /** In its sequence's chain, from 1 on; 0: in none, as it is of before there were chains. */
  readonly record: number;
  /** When its entry was stamped, as `instantText` writes it. */
  readonly instant: string;
}

/**
 * A record of the audit trail as a line of JSON: what its sequence's chain hashes, and what an export holds. An old record is
 * rendered again whenever it is read, so what was written once stays as it is, letter by letter: a later field is left out where
 * it is empty, and whatever else changes asks for the level that the audit row names.
 */
export function canonicalAuditLine(
  { messageId, kind, prefix, provenance, fields }: AuditEntry,
  { record, instant }: RecordPlace,
): string {
  let text = `{"record":${record},"message_id":"${messageId}","kind":"${kind}","prefix":"${prefix}","time":"${instant}"`;
  for (const [name, begin] of PROVENANCE) {
    if (provenance[name] !== "") text += begin + quoted(provenance[name]);
  }
  for (const { name, begin, write } of FIELDS.get(kind) ?? []) {
    const value = fields[name];
    if (value !== undefined && value !== "") text += begin + write(value);
  }
  return `${text}}`;
}

/** RFC 3339, UTC. @param time ms since the epoch */
export function instantText(time: number): string {
  return new Date(time).toISOString();
}

const PROVENANCE = (["principal", "clientId", "generatedBy", "correlationId", "requestId"] as const).map(
  (name) => [name, beginOf(name)] as const,
);

interface ProvenField {
  readonly name: string;
  readonly begin: string;
  write(value: unknown): string;
}

const WRITERS: { readonly [Kind in keyof AuditValues]: (value: AuditValues[Kind]) => string } = {
  text: quoted,
  integer: String,
  flag: String,
  range: rangeText,
  ranges: (ranges) => `[${ranges.map(rangeText).join(",")}]`,
  settings: settingsText,
};

/** Derived fields that a later version may compute differently, so they aren't hashed. */
const OPINIONS: ReadonlySet<string> = new Set(["remaining"]);

/** Those of each kind of event. Sorted, so that it does not matter where a command's file names one. */
const FIELDS = new Map(AUDIT_KINDS.map((kind) => [kind, fieldsOf(kind)]));

function fieldsOf(kind: AuditKind): readonly ProvenField[] {
  const proven = Object.entries(kindOfResult(kind).audit?.fields ?? {}).filter(([name]) => !OPINIONS.has(name));
  const fields = proven.map(([name, type]) => ({
    name,
    begin: beginOf(name),
    write: WRITERS[type] as ProvenField["write"],
  }));
  return fields.sort((one, other) => (one.begin < other.begin ? -1 : 1));
}

function beginOf(name: string): string {
  return `,"${snakeCase(name)}":`;
}

/** Most texts are ASCII, and need no escapes. */
const PLAIN = /^[ !#-[\]-~]*$/;

function quoted(text: string): string {
  return PLAIN.test(text) ? `"${text}"` : JSON.stringify(text);
}

function rangeText({ first, last }: NumberRange): string {
  return `{"first_counter":${first},"last_counter":${last}}`;
}

/** By the names that callers know. */
const CALLED: ReadonlyMap<string, string> = new Map(SETTING_NAMES.map((name) => [name, calledSetting(name)]));

function settingsText(settings: Readonly<Record<string, unknown>>): string {
  const members = Object.entries(settings).map(([name, value]) => `"${CALLED.get(name)}":${JSON.stringify(value)}`);
  return `{${members.sort().join(",")}}`;
}

function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
