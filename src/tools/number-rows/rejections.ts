import { RestError } from "../../client/rest/core.js";
import { errorCause } from "../api-calls/errors.js";

/** With these, Folio rejects what was asked. Other errors, and those of a gateway, are outages. */
const REJECTION_STATUSES = [400, 403, 404, 409, 413, 422];
/** These causes are about the call's form, such as a wrong path in the address. They say nothing about a row. */
const MALFORMED_CAUSES: readonly unknown[] = ["noRoute", "unknownField", "invalidWord"];

export function isRejection(error: unknown): error is RestError {
  if (!(error instanceof RestError) || !error.isProblem) return false;
  return REJECTION_STATUSES.includes(error.status) && !MALFORMED_CAUSES.includes(errorCause(error));
}
