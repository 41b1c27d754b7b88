import type { IncomingHttpHeaders } from "node:http";
import { Type } from "typebox";
import { conditionOf, expectedVersionOf } from "../../../api/rest/etag.js";

/** Users and orders have versions, as definitions of sequences do: an ETag says which one was read, and If-Match which one is meant. */

export const versionHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({ description: "The ETag that was read: 412 if there is another version now" }),
  ),
});

/** @returns undefined: whichever there is @throws Problem */
export function seenVersion(headers: IncomingHttpHeaders, inForce: () => Promise<number>): Promise<number | undefined> {
  return expectedVersionOf(conditionOf(headers), inForce);
}
