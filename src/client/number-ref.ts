import { FolioError } from "./error.js";
import type { NumberName } from "./generated/options.js";
import type { Call, CallOptions } from "./transport.js";

/** Numbers of a reservation, or one by itself. */
export type NamedNumber = Partial<NumberName> & { readonly reservationId?: string };

/**
 * @param number a reservation's id, or a number by itself
 * @param part one number of the reservation; absent: all that are reserved still
 */
export function namedNumber(
  number: string | NumberName,
  { counter, fullNumber = "" }: { readonly counter?: number; readonly fullNumber?: string },
): NamedNumber {
  if (typeof number !== "string") {
    if (counter === undefined && fullNumber === "") return number;
    throw new FolioError("VALIDATION_ERROR", "counter and full_number are options of a reservation only", {
      field: "full_number",
    });
  }
  // Empty, it would stand for none, and another number could be meant.
  if (number === "") {
    throw new FolioError("VALIDATION_ERROR", "reservation_id must not be empty", { field: "reservation_id" });
  }
  return { reservationId: number, fullNumber, ...(counter === undefined ? {} : { counter }) };
}

/** A retry gets the original answer, so it is safe unless it could affect another caller's number. */
export function settling(number: string | NumberName, options: CallOptions): Call {
  const isOwn = typeof number === "string" || number.messageId !== undefined;
  return { repeatability: isOwn ? "read" : "once", options };
}
