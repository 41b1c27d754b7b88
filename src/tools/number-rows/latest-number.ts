// Checks a sequence's latest number in the table against Folio. If they disagree, new numbers could repeat old ones.

import { comparableDocument } from "../../sequence/public/names.js";
import type { Api } from "../api-calls/calls.js";
import { unless } from "../api-calls/errors.js";
import type { FoundNumbers } from "../api-calls/responses.js";
import type { NumberedRow } from "./read.js";
import { isRejection } from "./rejections.js";

const UNKNOWN_CAUSES =
  "Either old numbers were never imported, or Folio was restored, or this is the wrong cluster, or that row's number " +
  "didn't come from Folio, such as a provisional one or a paper invoice's";
const OTHER_DOCUMENT_CAUSES =
  "Either this is the wrong cluster, so check FOLIO_SERVER, or your application drew that number with another id, " +
  "as FolioTransactions can. Only in that case, pass the time at which it stopped doing so as --switched-at";

export interface Disagreement {
  readonly problem: string;
  readonly causes: string;
  /** Folio has the number, but for another document. */
  readonly isOtherDocument: boolean;
}

export interface LatestCheck {
  /** The name of the table's column for ids. */
  readonly idName: string;
  /** Rows that were final before this time, in ms since 1970, may have drawn with other ids. */
  readonly switchedAtMs: number | undefined;
}

export async function checkLatest(
  folio: Api,
  prefix: string,
  { id, number, finalAtMs }: NumberedRow,
  { idName, switchedAtMs }: LatestCheck,
): Promise<Disagreement | undefined> {
  const draws = await findDraws(folio, prefix, number);
  const subject = `the table's number ${number} (${idName} ${id})`;
  if (draws.length === 0) {
    return { problem: `Folio doesn't know ${subject}`, causes: UNKNOWN_CAUSES, isOtherDocument: false };
  }
  if (switchedAtMs !== undefined && finalAtMs < switchedAtMs) return undefined;
  // Old numbers may have been imported with other ids, or with none.
  if (draws.some((draw) => draw.imported || comparableDocument(draw.document_ref) === comparableDocument(id)))
    return undefined;
  return {
    problem: `Folio drew ${subject} for another document`,
    causes: OTHER_DOCUMENT_CAUSES,
    isOtherDocument: true,
  };
}

/** Whether a restore has paused the sequence, so that an import may still bring back its latest number. */
export async function isPaused(folio: Api, prefix: string): Promise<boolean> {
  const status = await unless(["NOT_FOUND"], folio.call("getStatus", { prefix }));
  // The restore may have lost the whole sequence.
  return (status === undefined ? (await folio.call("getCluster", {})).draws_paused : status.paused) === true;
}

export async function isKnown(folio: Api, prefix: string, number: string): Promise<boolean> {
  return (await findDraws(folio, prefix, number)).length > 0;
}

async function findDraws(folio: Api, prefix: string, number: string): Promise<FoundNumbers["numbers"]> {
  try {
    const found = await folio.call("findNumbers", { prefix, full_number: number });
    return "numbers" in found ? found.numbers : [];
  } catch (error) {
    // A number with wrong check digits is invalid rather than missing.
    if (isRejection(error) && (error.code === "NOT_FOUND" || error.field === "full_number")) return [];
    throw error;
  }
}
