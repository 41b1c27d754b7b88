import type { Mutant } from "./mutant.js";

/** These break no invariant, and only show on thin or long links. test/raft/replica/thin-links.slow.test.ts plants them. */
export const FLOW_MUTANTS = {
  unpaced: {
    name: "everything is sent at once",
    bug: "unpaced",
    patches: [{ file: "src/raft/replica/flow/flow-control.js", find: "this.#open(from);", replace: "" }],
  },
  lateReply: {
    name: "a read's reply is ignored once the read was retried",
    bug: "late reply",
    patches: [
      {
        file: "src/raft/replica/requests/reads.js",
        find: "!this.#inFlight.has(outcome.readId)",
        replace: "outcome.readId !== this.#nextReadId - 1",
      },
    ],
  },
} as const satisfies Record<string, Mutant>;
