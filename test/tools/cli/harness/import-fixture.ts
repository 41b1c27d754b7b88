import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../../../server/api/harness/rest.js";
import { folio } from "./command-line.js";
import { commandEnvironment, runHere } from "./in-process.js";

/** Without these options, an import is only a preview. */
export const WRITE = ["--write", "--reason", "old"];

/** The fixture for import tests: an in-memory node, a folder for list files, and helpers that run `folio`. */
export async function importFixture(t: Test) {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`, FOLIO_API_KEY: "admin-key" };
  const folder = t.testdir();
  const listed = async (path: string, name: string) =>
    (await call(app, { url: `/api/v1/${path}` })).body[name] as Record<string, unknown>[];
  return {
    app,
    url: env.FOLIO_SERVER,
    world,
    folder,
    file: (content: string | Buffer, name = "list.csv") => {
      writeFileSync(join(folder, name), content);
      return join(folder, name);
    },
    /** Runs the command with table output. */
    run: (...words: string[]) => folio([...words, "-o", "table"], env),
    /** Runs the command without choosing an output format. */
    runPlain: (...words: string[]) => folio(words, env),
    /** Runs the command at a terminal, where the user types `typed`. */
    type: (typed: string, ...words: string[]) => runHere(words, commandEnvironment(env), typed),
    /**
     * Creates a sequence. The format is set directly in the state, which skips the API's check for overlapping formats,
     * because subtests share the node and may use the same format.
     */
    define: async (prefix: string, template: string, settings: object = {}) => {
      world.configured(prefix, { template });
      const { status, body } = await call(app, {
        method: "POST",
        url: `/api/v1/config/${prefix}`,
        payload: settings,
        headers: ADMIN,
      });
      if (status !== 200) throw new Error(JSON.stringify(body));
    },
    /** Lists what was imported, as "first..last date document". */
    imported: async (prefix: string) =>
      (await listed(`audit/${prefix}?kind=takenOver`, "records")).map((record) => {
        const numbers = [...new Set([record["first_full_number"], record["last_full_number"]])].join("..");
        return [numbers, record["document_date"], record["document_ref"]].filter(Boolean).join(" ");
      }),
    records: (prefix: string, kind: string) => listed(`audit/${prefix}?kind=${kind}`, "records"),
    post: (path: string, payload: object) =>
      call(app, { method: "POST", url: `/api/v1/${path}`, payload, headers: ADMIN }),
    voided: async (prefix: string) =>
      (await listed(`gaps/${prefix}?state=void`, "gaps")).map((gap) => gap["first_full_number"]),
  };
}
