import type { CommandPlace } from "../apply-context.js";
import { EMPTY_SCOPE, type ScopeValues } from "../definition/template/template.js";
import type { Draw, Drawn } from "./draw-request.js";
import type { NumberRange } from "./series.js";

/** What a draw that may be repeated has to answer again: under an idempotency key, or for a document. */
export interface IdempotencyRecord {
  /** The request's business fields. */
  readonly fingerprint: string;
  /** Steady time from which on the memo counts as absent, ms; undefined: never. */
  readonly expiresAt: number | undefined;
  /** Where the draw stands in the log, and the entry's time. */
  readonly place: CommandPlace;
  readonly definitionVersion: number;
  readonly epoch: number;
  readonly ranges: readonly NumberRange[];
  /** The entry that confirmed them for a document; absent: they were drawn for it. */
  readonly confirmedIndex?: number;
  /**
   * Under a key: what was called, and for which sequence (sequence/draws/idempotency-keys.ts). Absent before level 4, when the row's place implied it.
   */
  readonly call?: string;
}

/** The memo of numbers that the command at this place drew. */
export function memoOf(fingerprint: string, drawn: Drawn, { index, ordinal, time }: CommandPlace): IdempotencyRecord {
  const { definition, epoch, ranges } = drawn;
  const place = { index, ordinal, time };
  return { fingerprint, expiresAt: undefined, place, definitionVersion: definition.version, epoch, ranges };
}

/** Whose key it is, and for what. */
export interface KeyScope {
  readonly principal: string;
  /** "call" stands for any operation. A lane belongs to no sequence: its prefix is "". */
  readonly operation: "draw" | "batch" | "call" | "lane";
  readonly prefix: string;
  readonly key: string;
}

/** The business fields under a key: all but who asked, on whose behalf, and under which key. Short for plain draws. */
export function keyFingerprint(draw: Draw): string {
  // A single number is contiguous either way.
  const size = draw.batch ? `${draw.count}${draw.contiguous ? " contiguous" : ""}` : "";
  return (
    size +
    textsOf([draw.scope.site, draw.scope.partition, draw.scope.documentType, draw.documentDate, draw.documentRef])
  );
}

/** For a document, how it was asked for does not matter, only what for and how many. */
export function documentFingerprint(draw: Pick<Draw, "count" | "scope" | "documentDate">): string {
  const size = draw.count === 1 ? "" : String(draw.count);
  return size + textsOf([draw.scope.site, draw.scope.partition, draw.scope.documentType, draw.documentDate]);
}

/** What the first draw was asked for. */
export interface AskedFor {
  readonly scope: ScopeValues;
  readonly documentDate: string;
  /** Only in the fingerprint of a draw's key; "" otherwise. */
  readonly documentRef: string;
  /** As the fingerprint has it: the number of numbers, and how they were to be drawn. */
  readonly size: string;
}

/** Reads it from a fingerprint of either kind. */
export function askedFor(fingerprint: string): AskedFor {
  const end = fingerprint.indexOf("[");
  if (end === -1) return { scope: EMPTY_SCOPE, documentDate: "", documentRef: "", size: fingerprint };
  // Both kinds begin with these.
  const [site = "", partition = "", documentType = "", documentDate = "", documentRef = ""] = JSON.parse(
    fingerprint.slice(end),
  ) as string[];
  return { scope: { site, partition, documentType }, documentDate, documentRef, size: fingerprint.slice(0, end) };
}

/** "" when all are empty; begins with a bracket otherwise, so that nothing runs together. */
function textsOf(texts: readonly string[]): string {
  return texts.every((text) => text === "") ? "" : JSON.stringify(texts);
}

export function messageIdOf(place: { readonly index: number; readonly ordinal: number }): string {
  return `${place.index}-${place.ordinal}`;
}
