import type { IncomingHttpHeaders } from "node:http";
import { Type } from "typebox";
import { parseCondition, resolveExpectedVersion } from "../../../api/rest/etag.js";

/**
 * Users and orders have versions, like definitions of sequences: the ETag names the one that was read, and If-Match the
 * one to change.
 */

export const versionHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({ description: "The ETag that was read: 412 if there is another version now" }),
  ),
});

/** The version that the request's conditions require; undefined for any. @throws Problem */
export function seenVersion(headers: IncomingHttpHeaders, inForce: () => Promise<number>): Promise<number | undefined> {
  return resolveExpectedVersion(parseCondition(headers), inForce);
}
