import type { CommandResult, Draw, Drawn } from "../../sequence/public/requests.js";
import type { Backend, DrawBackend, ProposeOptions } from "../backend.js";
import { afterCommit } from "../endpoint/after-commit.js";
import { proposeWithZoneAdvice } from "../endpoint/zone-advice.js";

/** A draw's result, which tells a caller that retries with a new date that its numbers have a different one. */
export interface DatedDraw extends Drawn {
  /** Set if a retry names a different document date than its numbers have: their actual date. */
  readonly otherDate?: string;
}

/**
 * Adds `otherDate` to the results of retries. The date is looked up after apply rather than in it, so this works at
 * every level and doesn't slow first attempts. Worker processes can't read the state, so their node does this for them.
 */
export function withRetryDates(backend: Backend): DrawBackend {
  const lookUp = async (drawn: Drawn, { documentDate }: Draw, options?: ProposeOptions): Promise<DatedDraw> => {
    // A local read is enough: this node has applied the retry, and so also every date correction that came before it.
    const { answer } = await backend.query({ kind: "otherDate", drawn, documentDate }, "local", options);
    return answer.date === undefined ? drawn : { ...drawn, otherDate: answer.date };
  };
  return {
    get isLeader() {
      return backend.isLeader;
    },
    propose: (command, options) => {
      const proposed = proposeWithZoneAdvice(backend, command, options);
      if (command.kind !== "draw" || command.documentDate === "") return proposed;
      return proposed.then<CommandResult>((result) =>
        result.kind === "drawn" && result.replayed ? afterCommit(lookUp(result, command, options)) : result,
      );
    },
  };
}
