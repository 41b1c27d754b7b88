import { runAgain } from "./again.js";

/** Tells the process that runs the scenarios that it has a network of its own. */
const MARK = "FOLIO_ENDURANCE_NETWORK";

/** Whether interfaces may be made and cut here: nobody else has them. */
export function hasOwnNetwork(): boolean {
  return process.env[MARK] === "own";
}

/** How a program is run in a network namespace of its own, where it may do what else only root may. */
const inOwnNetwork = { env: { [MARK]: "own" }, within: ["unshare", "--map-root-user", "--net"] } as const;

/** Runs this very program once more, there. @returns the exit code */
export function runInOwnNetwork(): Promise<number> {
  return runAgain(inOwnNetwork.env, inOwnNetwork.within);
}
