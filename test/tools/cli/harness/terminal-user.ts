import type { Test } from "tap";
import { startServerWithKeys } from "../../../server/api/harness/rest-with-keys.js";
import { commandEnvironment, runHere, wordsOf } from "./in-process.js";

/** Starts an in-memory node with the yearly sequence INV, for an administrator who uses the command line. */
export async function person(t: Test) {
  const edge = await startServerWithKeys(t);
  edge.world.configured("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" });
  const server = await edge.app.listen({ host: "127.0.0.1", port: 0 });
  const env = commandEnvironment({ FOLIO_SERVER: server, FOLIO_API_KEY: "admin-key", NO_COLOR: "1" });
  return {
    ...edge,
    /** Runs `folio` at a terminal, and types `answer`. */
    atTerminal: (line: string | readonly string[], answer = "") => runHere(wordsOf(line), env, answer),
    /** Runs `folio` without a terminal. */
    script: (line: string | readonly string[]) => runHere(wordsOf(line), env),
  };
}
