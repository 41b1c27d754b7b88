import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Test } from "tap";
import { startServerWithKeys } from "../../../server/api/harness/rest-with-keys.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { commandEnvironment, runHere, wordsOf } from "./in-process.js";

/** An empty node in memory, and an administrator who keeps its sequences in a file. With an answer, they use a terminal. */
export async function fileKeeper(t: Test) {
  const { app, world, make } = await startServerWithKeys(t);
  const server = await app.listen({ host: "127.0.0.1", port: 0 });
  const env = commandEnvironment({ FOLIO_SERVER: server, FOLIO_API_KEY: "admin-key", NO_COLOR: "1" });
  const file = join(temporaryFolder(t), "sequences.yaml");
  const run = (line: string | readonly string[], answer?: string) => runHere(wordsOf(line), env, answer);
  return {
    world,
    app,
    make,
    run,
    next: async (prefix: string) => (await run(`next ${prefix} --plain`)).stdout.trim(),
    definition: async (prefix: string) => JSON.parse((await run(`config get ${prefix}`)).stdout),
    /** @param content the whole file, or its entries */
    apply: async (content: string | readonly string[], options = "", answer?: string) => {
      await writeFile(file, typeof content === "string" ? content : ["sequences:", ...content].join("\n  "));
      return run(["apply", file, ...options.split(" ").filter(Boolean)], answer);
    },
  };
}
