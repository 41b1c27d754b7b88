import { findOtherDate } from "../../../sequence/public/queries.js";
import type { CommandResult, Draw, Drawn } from "../../../sequence/public/requests.js";
import type { Backend, DrawBackend, ProposeOptions } from "../backend.js";
import { afterCommit } from "../endpoint/after-commit.js";
import { proposeWithZoneAdvice } from "../endpoint/zone-advice.js";

/** A draw's result with the dates that only a retry needs to look up, because they may have been corrected. */
export interface DatedDraw extends Drawn {
  /** Set for a retry of a single draw: its number's date. `date` is the one that it was drawn with. */
  readonly currentDate?: string;
  /** Set if a retry names a different document date than its numbers have: their actual date. */
  readonly otherDate?: string;
}

/**
 * Adds `currentDate` and `otherDate` to the results of retries. The dates are looked up after apply rather than in it,
 * so this doesn't slow first attempts. Worker processes can't read the state, so their node
 * does this for them.
 */
export function withRetryDates(backend: Backend): DrawBackend {
  const lookUp = async (drawn: Drawn, { batch, documentDate }: Draw, options?: ProposeOptions): Promise<DatedDraw> => {
    // Every date differs from "", so a single draw always gets its number's.
    const query = { drawn, documentDate: batch ? documentDate : "" } as const;
    // A local read is enough: this node has applied the retry, and so also every date correction that came before it.
    const { answer: date } = await backend.query(findOtherDate, query, "local", options);
    if (date === undefined) return drawn;
    const isOther = documentDate !== "" && date !== documentDate;
    return { ...drawn, ...(!batch && { currentDate: date }), ...(isOther && { otherDate: date }) };
  };
  return {
    get isLeader() {
      return backend.isLeader;
    },
    propose: (command, options) => {
      const proposed = proposeWithZoneAdvice(backend, command, options);
      if (command.kind !== "draw" || !mayNeedDate(command)) return proposed;
      return proposed.then<CommandResult>((result) =>
        result.kind === "drawn" && result.replayed ? afterCommit(lookUp(result, command, options)) : result,
      );
    },
  };
}

/** Only a draw with a key or a document can be a retry. A batch's response has no date unless its request has one. */
function mayNeedDate({ batch, documentDate, documentRef, idempotencyKey }: Draw): boolean {
  return (idempotencyKey !== "" || documentRef !== "") && (!batch || documentDate !== "");
}
