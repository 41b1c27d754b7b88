import type { CommandPlace } from "../apply-context.js";
import { EMPTY_SCOPE, type ScopeValues } from "../definition/template/template.js";
import type { Draw, Drawn } from "./draw-request.js";
import type { NumberRange } from "./series.js";

/** What a retry needs to replay a draw. Keys, lanes and documents all store this record. */
export interface IdempotencyRecord {
  /** The request's business fields. */
  readonly fingerprint: string;
  /** The steady time at which the record expires, ms; undefined: never. */
  readonly expiresAt: number | undefined;
  /** The draw's position in the log, and its entry's time. */
  readonly place: CommandPlace;
  readonly definitionVersion: number;
  readonly epoch: number;
  readonly ranges: readonly NumberRange[];
  /** The entry that confirmed reserved numbers for a document; absent if they were drawn for it. */
  readonly confirmedIndex?: number;
  /**
   * The operation that used the key (sequence/draws/idempotency-keys.ts). Absent below level 4, where the row's key
   * implied it.
   */
  readonly call?: string;
}

/** The record for numbers that the command at this position drew. */
export function toIdempotencyRecord(
  fingerprint: string,
  drawn: Drawn,
  { index, ordinal, time }: CommandPlace,
): IdempotencyRecord {
  const { definition, epoch, ranges } = drawn;
  const place = { index, ordinal, time };
  return { fingerprint, expiresAt: undefined, place, definitionVersion: definition.version, epoch, ranges };
}

/** The namespace of an idempotency key, and the key itself. */
export interface KeyScope {
  readonly principal: string;
  /** "call" stands for any operation. A lane belongs to no sequence: its prefix is "". */
  readonly operation: "draw" | "batch" | "call" | "lane";
  readonly prefix: string;
  readonly key: string;
}

/** The fields that a retry under a key must repeat: all except the provenance and the key. Short for plain draws. */
export function keyFingerprint(draw: Draw): string {
  // A single number is contiguous either way.
  const size = draw.batch ? `${draw.count}${draw.contiguous ? " contiguous" : ""}` : "";
  return (
    size +
    textsOf([draw.scope.site, draw.scope.partition, draw.scope.documentType, draw.documentDate, draw.documentRef])
  );
}

/** The fields stored for a document. It doesn't matter whether they came in a single draw or a batch. */
export function documentFingerprint(draw: Pick<Draw, "count" | "scope" | "documentDate">): string {
  const size = draw.count === 1 ? "" : String(draw.count);
  return size + textsOf([draw.scope.site, draw.scope.partition, draw.scope.documentType, draw.documentDate]);
}

/** The request fields in a fingerprint. */
export interface RequestFields {
  readonly scope: ScopeValues;
  readonly documentDate: string;
  /** Only in the fingerprint of a draw's key; "" otherwise. */
  readonly documentRef: string;
  /** The count and the way of drawing, as the fingerprint spells them. */
  readonly size: string;
}

/** Parses a key's or a document's fingerprint. */
export function parseFingerprint(fingerprint: string): RequestFields {
  const end = fingerprint.indexOf("[");
  if (end === -1) return { scope: EMPTY_SCOPE, documentDate: "", documentRef: "", size: fingerprint };
  // Both kinds begin with these.
  const [site = "", partition = "", documentType = "", documentDate = "", documentRef = ""] = JSON.parse(
    fingerprint.slice(end),
  ) as string[];
  return { scope: { site, partition, documentType }, documentDate, documentRef, size: fingerprint.slice(0, end) };
}

/** "" if all texts are empty. Otherwise a JSON array, so that no two lists give the same text. */
function textsOf(texts: readonly string[]): string {
  return texts.every((text) => text === "") ? "" : JSON.stringify(texts);
}

export function messageIdOf(place: { readonly index: number; readonly ordinal: number }): string {
  return `${place.index}-${place.ordinal}`;
}

/** Which draw of a lane a numbered key stands for (../draws/lanes.ts). */
export interface LaneTurn {
  readonly turn: number;
  /** Differs between two copies of a client that continue from the same turn. */
  readonly nonce: string;
  readonly prefix: string;
}

/** The newest draw of a lane. Changed in place by apply. */
export interface Lane {
  /** The lane's name, a space, and its caller's name. */
  readonly id: string;
  newest: LaneTurn;
  memo: IdempotencyRecord;
}

export interface Lanes {
  /** An expired lane may or may not have been swept: apply must not depend on that. */
  get(id: string): Lane | undefined;
  put(id: string, lane: Lane): void;
}
