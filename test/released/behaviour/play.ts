import { fork } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { realClusterIn } from "../../cluster/harness/real-cluster.js";
import { fetch, once } from "../../cluster/harness/wait.js";
import { commandEnvironment, type Outcome } from "../../tools/cli/harness/in-process.js";
import { GrpcCaller, type Protocol } from "./grpc-caller.js";
import { type Observation, observeCommand, observeResponse } from "./observation.js";
import { ADMINISTRATORS, CLIENTS, keyOf, type Request, type Scenario } from "./scenario.js";

const STOPPED_CLOCK = ["--import", import.meta.resolve("./stopped-clock.js")];

/**
 * Plays a scenario against a new node of a build. A single node's reads never lag.
 * @param program the build's main.js
 * @param protocol what the gRPC caller was generated from
 * @param commandLine the main.js that runs the commands, if it is another build's
 * @returns what each call gave
 */
export async function play(
  t: Test,
  program: string,
  protocol: Protocol,
  scenario: Scenario,
  commandLine = program,
): Promise<Observation[]> {
  const { now, files, calls } = scenario;
  const clock = { FOLIO_TEST_NOW: now, TZ: "UTC" };
  const keys = (callers: readonly string[]) => callers.map((name) => `${name}: ${keyOf(name)}`).join(",");
  const { cluster, dataDir } = await realClusterIn(t, {
    nodes: 1,
    command: () => [...STOPPED_CLOCK, program, "node"],
    env: { ...clock, API_KEYS: keys(CLIENTS), ADMIN_API_KEYS: keys(ADMINISTRATORS), FRONT_PROCESSES: "0" },
  });
  const cwd = join(dataDir, "commands");
  mkdirSync(cwd);
  for (const [name, content] of Object.entries(files)) writeFileSync(join(cwd, name), content);
  const env = commandEnvironment({ ...clock, FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: keyOf("erp-admin") });
  const commands = fork(new URL("command-process.js", import.meta.url), [commandLine], {
    cwd,
    env,
    execArgv: STOPPED_CLOCK,
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  const grpc = new GrpcCaller(cluster.grpc(1), protocol);
  const ids = new Ids();
  const observe = async (call: Scenario["calls"][number]): Promise<Observation> => {
    if ("rpc" in call) return grpc.send(call, (text) => ids.fill(text));
    if (!("words" in call)) return send(cluster.rest(1), call, ids);
    commands.send(call.words.map((word) => ids.fill(word)));
    const [outcome] = await once(commands, "message");
    return observeCommand(call.words, outcome as Outcome);
  };
  const observations: Observation[] = [];
  try {
    for (const call of calls) {
      const observation = await observe(call).catch((cause) => {
        throw new Error(`${program} gave no readable answer to ${call.title}`, { cause });
      });
      ids.note(observation.body, "saves" in call ? call.saves : undefined);
      observations.push(observation);
    }
    return observations;
  } finally {
    commands.kill();
    grpc.close();
    await cluster.stop();
  }
}

async function send(origin: string, { method, path, headers, body }: Request, ids: Ids): Promise<Observation> {
  const response = await fetch(origin + ids.fill(path), {
    method,
    headers: { ...headers, ...(body !== undefined && { "content-type": "application/json" }) },
    body: body === undefined ? null : ids.fill(body),
  });
  return observeResponse(response);
}

/** Remembers the ids that one build has returned, to fill in the `$name` placeholders of later calls. */
class Ids {
  readonly #byName = new Map<string, string>();

  note(body: unknown, saves: string | undefined): void {
    const fields = Object.entries(body ?? {}).filter(
      (field): field is [string, string] => typeof field[1] === "string",
    );
    for (const [name, value] of fields) this.#byName.set(name, value);
    const { message_id, reservation_id } = Object.fromEntries(fields);
    const id = message_id ?? reservation_id?.split("~").at(-1);
    if (saves !== undefined && id !== undefined) this.#byName.set(saves, id);
  }

  /**
   * Replaces each `$name` with its id. If the call that should have returned the id failed, uses one that doesn't
   * exist.
   */
  fill(text: string): string {
    return text.replace(/\$(\w+)/g, (_, name: string) => this.#byName.get(name) ?? "999999-0");
  }
}
