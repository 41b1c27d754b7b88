import { isAttemptId } from "../../sequence/public/names.js";
import type { FoundNumbers } from "./responses.js";

// Helps a person to find the document that has a number. The command line and the console share this.

type Found = FoundNumbers["numbers"][number];
type Draw = Pick<Found, "document_ref" | "client_id" | "correlation_id">;

/** A draw's document id, for a table. An attempt's id is left out, because no application can look it up. */
export function documentCell({ document_ref: id }: Draw): string {
  return isAttemptId(id) ? "drawn in a transaction" : id;
}

/** Names the system and the request that drew, if the caller sent them. */
export function originText({ client_id: client, correlation_id: correlation }: Draw): string {
  return [client && `client ${client}`, correlation && `correlation id ${correlation}`].filter(Boolean).join(", ");
}

/** For example "document 4711", or "drawn in a transaction, client billing". */
export function drawText(draw: Draw): string {
  const { document_ref: id } = draw;
  const document = id === "" || isAttemptId(id) ? documentCell(draw) || "no document" : `document ${id}`;
  return [document, originText(draw)].filter(Boolean).join(", ");
}

/**
 * The latest draw of a number: `found` itself, unless the number was released and drawn again.
 * @param all the results of a search, which lists each number's draws oldest first
 */
export function latestDraw(found: Found, all: readonly Found[]): Found {
  const fields = ["prefix", "period", "scope_key", "epoch", "counter"] as const;
  if (found.state !== "released") return found;
  return all.findLast((other) => fields.every((field) => other[field] === found[field])) ?? found;
}
