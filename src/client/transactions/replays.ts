import { FolioError } from "../error.js";
import type { DrawnNumber } from "../generated/records.js";
import type { Caller } from "./calls.js";

/**
 * Why the number that a stored id already has may be the wrong one to save.
 * - "repeated": the same transaction has drawn it before.
 * - "confirmed": an earlier transaction saved it, or it was imported.
 * - "other_date": it has a different date than this draw gave.
 */
export type ReplayReason = "repeated" | "confirmed" | "other_date";

/** In the order in which they are checked. */
export const REPLAY_REASONS: readonly ReplayReason[] = ["repeated", "confirmed", "other_date"];

/** Stops a draw for a stored id, unless the draw lists the reason in `accept`. Its code is CONFLICT. */
export class ReplayError extends FolioError {
  constructor(
    readonly reason: ReplayReason,
    /** The number that the document has. With "other_date", its `documentDate` is the number's date. */
    readonly number: Readonly<DrawnNumber>,
    documentRef: string,
  ) {
    const causes = {
      repeated: "which this transaction has already drawn. Two documents may have the same id",
      confirmed: "which is already in use. The id may have been copied from another document, or the database restored",
      other_date: `which is dated ${number.documentDate}. Give the document that date, or correct or void the number`,
    };
    const message = `the document ${documentRef} has ${number.fullNumber}, ${causes[reason]}`;
    super("CONFLICT", `${message}. To use the number anyway, add "${reason}" to accept`, { field: "document_ref" });
  }
}

/** Whether a replayed number is confirmed or imported. */
export async function isInUse(caller: Caller, replayed: DrawnNumber, documentRef: string): Promise<boolean> {
  const { prefix, fullNumber, messageId } = replayed;
  const found = await caller.folio.find(prefix, documentRef, caller.limits);
  if (found?.batchId !== messageId) {
    const message = `${fullNumber} was voided or released while the document ${documentRef} drew it: try again`;
    throw new FolioError("CONFLICT", message, { field: "document_ref" });
  }
  return found.state !== "issued" || found.imported === true;
}
