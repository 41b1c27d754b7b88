import { runAgain } from "./respawn.js";

/** Tells the scenarios' process that it has its own network namespace. */
const MARK = "FOLIO_ENDURANCE_NETWORK";

/** Whether this process has its own network namespace, in which it can create and cut interfaces. */
export function hasOwnNetwork(): boolean {
  return process.env[MARK] === "own";
}

/** Runs a program in its own network namespace, where it has root's network privileges. */
const inOwnNetwork = { env: { [MARK]: "own" }, within: ["unshare", "--map-root-user", "--net"] } as const;

/** Runs this program again in its own network namespace. @returns the exit code */
export function runInOwnNetwork(): Promise<number> {
  return runAgain(inOwnNetwork.env, inOwnNetwork.within);
}
