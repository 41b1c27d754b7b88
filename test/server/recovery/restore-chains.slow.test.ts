import t from "tap";
import { playChain } from "./restore-chain.js";

/** A chain is a random history in which a cluster is restored repeatedly. `playChain` describes it if it fails. */
const CHAINS = 200;

t.test(
  "no chain of restores repeats a number if each distance is large enough, or leaves a gap after complete lists",
  async (t) => {
    let failure: string | undefined;
    for (let seed = 0; seed < CHAINS && failure === undefined; seed++) failure = await playChain(seed);
    t.equal(failure, undefined);
  },
);
