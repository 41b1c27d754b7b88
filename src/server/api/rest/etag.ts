import type { IncomingHttpHeaders } from "node:http";
import { Type } from "typebox";
import { invalidField, Problem } from "../schema/problem.js";

// Conditional requests (RFC 9110 §13) on definitions, whose ETag is their version.

export const conditionHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({
      description: "Apply the change only if the current version is one of these; * matches any existing definition",
    }),
  ),
  "if-none-match": Type.Optional(
    Type.String({ description: "Send * to apply the change only if there is no definition yet" }),
  ),
});

/** The conditional headers of a request that reads a definition. */
export const readingHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({ description: "A list of ETags, or *. Returns 412 unless one of them is current" }),
  ),
  "if-none-match": Type.Optional(
    Type.String({ description: "A list of ETags, or *. Returns 304 if one of them is current" }),
  ),
});

export function versionTag(version: number): string {
  return `"${version}"`;
}

export interface Condition {
  /**
   * The versions of which one must be current, where 0 means no definition. "any": a definition must exist. undefined:
   * no condition.
   */
  readonly wanted: readonly number[] | "any" | undefined;
  /** The header that set the condition, for errors. */
  readonly header: string;
}

/**
 * Parses the condition of a change. ETags are as GET returns them, but a single one may lack its quotes.
 * @throws Problem VALIDATION_ERROR
 */
export function parseCondition(headers: IncomingHttpHeaders): Condition {
  const { "if-match": ifMatch, "if-none-match": ifNoneMatch } = headers;
  if (ifNoneMatch === undefined) return { wanted: parseIfMatch(ifMatch), header: "If-Match" };
  if (ifNoneMatch !== "*")
    throw invalidField("If-None-Match", "*, which creates the definition only if it doesn't exist yet");
  if (ifMatch !== undefined) throw invalidField("If-None-Match", "omitted when If-Match is set");
  return { wanted: [0], header: "If-None-Match" };
}

const ENTITY_TAG = /(?:W\/)?"[\x21\x23-\x7e\x80-\xff]*"/g;
/** An ETag that Folio could have issued: a version, with or without quotes. */
const OWN_TAG = /^"?([1-9][0-9]{0,14})"?$/;
/** A placeholder that can't occur in a header. */
const TAG_MARK = "\u0000";

/** Tags are compared strongly (RFC 9110 §13.1.1): weak tags, and tags that aren't versions, match nothing. */
function parseIfMatch(ifMatch: string | undefined): Condition["wanted"] {
  if (ifMatch === undefined) return undefined;
  if (ifMatch.trim() === "*") return "any";
  if (/^[0-9]{1,15}$/.test(ifMatch)) return versionsIn([ifMatch]);
  // A tag may hold commas, and elements of a list may be empty.
  const elements = ifMatch
    .replace(ENTITY_TAG, TAG_MARK)
    .split(",")
    .map((element) => element.trim());
  const tags = ifMatch.match(ENTITY_TAG);
  if (tags === null || !elements.every((element) => element === "" || element === TAG_MARK)) {
    throw invalidField("If-Match", '* or a list of ETags from GET responses, such as "3"');
  }
  return versionsIn(tags);
}

function versionsIn(tags: readonly string[]): number[] {
  return tags.flatMap((tag) => OWN_TAG.exec(tag)?.slice(1).map(Number) ?? []);
}

/**
 * Chooses the version that the command expects. Apply compares only one version, so a list is resolved here first. If
 * another change comes in between, apply still rejects the command.
 * @param current reads the current version; undefined: there is no definition
 * @returns undefined: any version
 * @throws Problem PRECONDITION_FAILED
 */
export async function resolveExpectedVersion(
  { wanted, header }: Condition,
  current: () => Promise<number | undefined>,
): Promise<number | undefined> {
  if (wanted === undefined) return undefined;
  if (wanted !== "any" && wanted.length === 1) return wanted[0];
  const found = await current();
  if (found !== undefined) {
    // `If-Match: *` isn't checked again in apply. If the sequence is deleted before then, the change recreates it.
    if (wanted === "any") return undefined;
    if (wanted.includes(found)) return found;
  }
  throw preconditionFailed(header, found);
}

/**
 * If-Match also applies to reads, so that a client learns when its version is outdated.
 * @throws Problem VALIDATION_ERROR or PRECONDITION_FAILED
 */
export function requireIfMatch(current: number, headers: IncomingHttpHeaders): void {
  const wanted = parseIfMatch(headers["if-match"]);
  if (wanted !== undefined && wanted !== "any" && !wanted.includes(current))
    throw preconditionFailed("If-Match", current);
}

function preconditionFailed(header: string, found: number | undefined): Problem {
  const message = `${header} doesn't match the current version: ${found === undefined ? "there is no definition yet" : `it is ${found}`}`;
  return new Problem("PRECONDITION_FAILED", message, { errors: [{ field: header, expected: "met", message }] });
}

/** Whether the client has this version already. If-None-Match compares ETags weakly. */
export function isUnchanged(version: number, headers: IncomingHttpHeaders): boolean {
  const cached = headers["if-none-match"]?.split(",") ?? [];
  return cached.some((tag) => tag.trim() === "*" || tag.trim().replace(/^W\//, "") === versionTag(version));
}
