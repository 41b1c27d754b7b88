/** The numbers that a key may settle if it is restricted to a site. */

import type { Confirm, Release, Void } from "../../../../src/sequence/command.js";
import type { Books, Holding, Reasons } from "./books.js";

/** From this level on, a site's key can settle numbers of a counter that all sites share. */
export const DRAWN_SITE_LEVEL = 17;

/** The only caller that sends a key. */
export const TILL = { name: "till", site: "HQ", keyId: "a".repeat(16) };

type Settling = Confirm | Release | Void;

/** The draw that the command names, or else its number's latest. */
export function namedDraw(books: Books, { prefix, scopeKey, counter, messageId }: Settling): Holding | undefined {
  const uses = books.holdings(prefix).filter((one) => one.counter === counter && one.series.scopeKey === scopeKey);
  return uses.findLast(({ drawId }) => messageId === "" || drawId === messageId);
}

export function siteReasons(books: Books, command: Settling): Reasons {
  if (command.provenance.keyId === undefined) return {};
  return {
    "FORBIDDEN: it was drawn for another site": namedDraw(books, command)?.scope.site !== TILL.site,
    "FORBIDDEN: an older level doesn't know its site": command.scopeKey === "" && command.drawnSite === undefined,
  };
}
