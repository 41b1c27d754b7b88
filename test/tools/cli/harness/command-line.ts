import { pino } from "pino";
import { Registry } from "prom-client";
import type { Test } from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import type { SecurityWarning } from "../../../../src/server/api/backend.js";
import { buildRestApp } from "../../../../src/server/node/rest-app.js";
import { ScriptedAdministration } from "../../../server/api/harness/scripted-administration.js";
import { ScriptedBackend } from "../../../server/api/harness/scripted-backend.js";
import { ownSigner } from "../../../server/api/harness/signer.js";
import { commandEnvironment, type Outcome, runHere, wordsOf } from "./in-process.js";

/**
 * Runs a `folio` command in this process, and returns its exit code and output. Tests that need a separate process use
 * subprocess.ts.
 * @param line the arguments; pass an array if one contains a space
 */
export function folio(line: string | readonly string[], env: Readonly<Record<string, string>> = {}): Promise<Outcome> {
  return runHere(wordsOf(line), commandEnvironment(env));
}

export interface RestNode {
  readonly backend: ScriptedBackend;
  readonly administration: ScriptedAdministration;
  readonly url: string;
}

/** The real REST server over a scripted backend. */
export async function restNode(
  t: Test,
  port = 0,
  monitoringKeys: readonly string[] = [],
  safety?: () => readonly SecurityWarning[],
): Promise<RestNode> {
  const backend = new ScriptedBackend();
  const administration = new ScriptedAdministration();
  const app = await buildRestApp({
    backend,
    administration,
    signer: ownSigner(),
    access: new ApiKeys({ clients: [], admins: ["admin-key"] }),
    ...(monitoringKeys.length === 0 ? {} : { monitors: new ApiKeys({ clients: monitoringKeys, admins: [] }) }),
    limiter: undefined,
    safety,
    logger: pino({ level: "silent" }),
    metrics: new Registry(),
    version: "1.2.3",
    requestDeadlineMs: 10_000,
    keepAliveTimeoutMs: 620_000,
    crash: (violation) => {
      throw violation;
    },
  });
  t.teardown(() => app.close());
  return { backend, administration, url: await app.listen({ host: "127.0.0.1", port }) };
}
