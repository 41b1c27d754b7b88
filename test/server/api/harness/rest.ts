import type { InjectOptions } from "fastify";
import { pino } from "pino";
import { Registry } from "prom-client";
import type { Test } from "tap";
import type { InvariantViolation } from "../../../../src/lib/assert.js";
import type { Command } from "../../../../src/sequence/command.js";
import type { Definition } from "../../../../src/sequence/definition/definition.js";
import type { CommandResult, Drawn } from "../../../../src/sequence/result.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import type { RestApp, RestOptions } from "../../../../src/server/api/rest/types.js";
import type { FieldError } from "../../../../src/server/api/schema/problem.js";
import { buildRestApp } from "../../../../src/server/node/rest-app.js";
import { recordResponses } from "./documented-responses.js";
import { ScriptedAdministration } from "./scripted-administration.js";
import * as scripted from "./scripted-backend.js";
import { ownSigner } from "./signer.js";

export const ADMIN = { "x-api-key": "admin-key" } as const;

export const definition: Definition = {
  ...scripted.definition,
  version: 7,
  createdAt: Date.UTC(2026, 0, 1),
  updatedAt: Date.UTC(2026, 1, 1),
};

export const drawn: Drawn = { ...scripted.drawn, definition };

/** A scripted backend whose draws count from 1, unless the test sets `result`. */
export class ScriptedBackend extends scripted.ScriptedBackend {
  #counter = 0;
  override result = async (command: Command): Promise<CommandResult> => {
    if (command.kind !== "draw") throw new Error(`no script for ${command.kind}`);
    const { prefix, count } = command;
    const ranges = [{ first: this.#counter + 1, last: this.#counter + count }];
    this.#counter += count;
    return { ...drawn, prefix, definition: { ...definition, prefix }, ranges, count };
  };

  /** The deadline of each proposal; undefined: the default. */
  get deadlinesMs(): (number | undefined)[] {
    return this.proposeOptions.map((options) => options?.deadlineMs);
  }
}

export interface TestServer {
  readonly app: RestApp;
  readonly backend: ScriptedBackend;
  readonly administration: ScriptedAdministration;
  /** Parsed lines of the log. */
  readonly log: Readonly<Record<string, unknown>>[];
  /** What the server has passed to its `crash` callback, which would end the process in a real node. */
  readonly violations: InvariantViolation[];
}

/** Builds the real REST app with a scripted backend. It is closed when the test ends. */
export async function startTestServer(t: Test, options: Partial<RestOptions> = {}): Promise<TestServer> {
  const backend = new ScriptedBackend();
  const administration = new ScriptedAdministration();
  const log: Record<string, unknown>[] = [];
  const violations: InvariantViolation[] = [];
  const sink = { write: (line: string) => log.push(JSON.parse(line)) };
  const app = await buildRestApp({
    backend,
    administration,
    signer: ownSigner(),
    access: new ApiKeys({ clients: [], admins: ["admin-key"] }),
    limiter: undefined,
    logger: pino({ level: "debug" }, sink),
    metrics: new Registry(),
    version: "1.2.3",
    requestDeadlineMs: 10_000,
    keepAliveTimeoutMs: 620_000,
    crash: (violation) => violations.push(violation),
    ...options,
  });
  t.teardown(recordResponses(app, "rest"));
  t.teardown(() => app.close());
  return { app, backend, administration, log, violations };
}

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  /** The parsed body; {} if the response isn't JSON. */
  readonly body: Readonly<Record<string, unknown>> & { readonly errors?: readonly FieldError[] };
  readonly text: string;
}

export async function call(app: RestApp, options: InjectOptions): Promise<Answer> {
  const response = await app.inject(options);
  const type = String(response.headers["content-type"] ?? "");
  const body = type.includes("json") && response.body !== "" ? (response.json() as Answer["body"]) : {};
  return { status: response.statusCode, headers: response.headers, body, text: response.body };
}

/** POST with a body of any text, as application/json. */
export function postText(url: string, payload: string): InjectOptions {
  return { method: "POST", url, payload, headers: { ...ADMIN, "content-type": "application/json" } };
}
