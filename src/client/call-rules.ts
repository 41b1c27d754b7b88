import { checkIdentifier, invalid, rejection } from "./arguments.js";
import type { ConfirmOptions, DrawOptions, IssuedNumber, ListedDocument, NumberName } from "./generated/options.js";
import type { Call, CallOptions } from "./transport.js";

/** The target of a confirm, release or void: numbers of a reservation, or a single number. */
type NamedNumber = Partial<NumberName> & { readonly reservationId?: string };

/**
 * @param number a reservation's id, or a single number
 * @param part one number of the reservation; if absent, all that are still reserved
 */
export function namedNumber(
  number: string | NumberName,
  { counter, fullNumber = "" }: { readonly counter?: number; readonly fullNumber?: string },
): NamedNumber {
  if (typeof number !== "string") {
    if (counter === undefined && fullNumber === "") return number;
    throw rejection("full_number", "counter and full_number need a reservation id");
  }
  // The node would read an empty id as "no reservation", and could settle a different number.
  if (number === "") throw invalid("reservationId", "must not be empty");
  return { reservationId: number, fullNumber, ...(counter === undefined ? {} : { counter }) };
}

/** A call that changes nothing, so it can always be retried. */
export function readCall(options: CallOptions): Call {
  return { repeatability: "read", options };
}

/** A change that has the same result however often it runs, so it can always be retried. */
export function idempotentCall(options: CallOptions): Call {
  return { repeatability: "idempotent", options };
}

/**
 * A change that must not run twice, so it is retried only if it certainly wasn't executed. That includes a reservation,
 * with or without a key.
 */
export function onceCall(options: CallOptions & Pick<DrawOptions, "idempotencyKey">): Call {
  checkIdentifier(options.idempotencyKey, "idempotencyKey");
  return { repeatability: "once", options };
}

/**
 * Decides whether a confirm, release or void may be retried. A reservation id or message id identifies one particular
 * draw, so a retry gets the original response. Without such an id, the number may have been released and drawn by
 * another caller in between, and a retry would affect that caller's number.
 */
export function settleCall(number: string | NumberName, options: ConfirmOptions): Call {
  checkIdentifier(options.documentRef, "documentRef");
  const namesDraw = typeof number === "string" || Boolean(number.messageId);
  return { repeatability: namesDraw ? "keyed" : "once", options };
}

/** A list may be retried if each of its numbers may. */
export function settleAllCall(numbers: readonly IssuedNumber[], options: CallOptions): Call {
  return { repeatability: numbers.every(({ messageId }) => messageId) ? "keyed" : "once", options };
}

/** Picks what makes a draw safe to retry: the caller's key, its document, or a generated key. An empty key turns retries off. */
export function drawCall(options: DrawOptions): Call {
  const { idempotencyKey: key, documentRef } = options;
  checkIdentifier(documentRef, "documentRef");
  checkIdentifier(key, "idempotencyKey");
  if (key !== undefined) return { repeatability: key === "" ? "once" : "keyed", draw: { key }, options };
  return { repeatability: "keyed", draw: namesDocument(documentRef) ? "document" : "lane", options };
}

/** A list of draws may always be retried, because nodes reject it unless every draw has a document. */
export function drawAllCall(documents: readonly ListedDocument[], options: CallOptions): Call {
  for (const { documentRef } of documents) checkIdentifier(documentRef, "documentRef");
  return { repeatability: "keyed", options };
}

/** Whether a draw has a document id that makes it safe to retry. Nodes trim the id, so a blank one counts as none. */
export function namesDocument(documentRef: string | undefined): boolean {
  return /\S/.test(documentRef ?? "");
}
