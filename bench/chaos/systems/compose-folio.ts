import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { globalAgent } from "node:http";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { freePorts } from "../../../cluster/free-ports.js";
import { errorText } from "../../../src/lib/thrown.js";
import { initialMemberIds } from "../../../src/tools/cli/launcher/control.js";
import { LaunchError } from "../../../src/tools/cli/launcher/errors.js";
import { host } from "../../../src/tools/cli/launcher/launcher.js";
import type { NodePorts } from "../../../src/tools/cli/launcher/ports.js";
import { runProgram } from "../../lib/child.js";
import { httpCall } from "../http-call.js";
import { describeSettings, type Settings } from "../settings.js";
import { ATTEMPT_MS, forAll, onEachNode, type System } from "../system.js";
import { alarmsInLog, snapshotsInLogs } from "./alarms.js";
import { API_KEY, folioCalls } from "./folio-connection.js";

export const COMPOSE_FAULTS = ["kill", "pause", "term", "kill-all", "partition"] as const;

const COMPOSE_FILE = fileURLToPath(new URL("../../../../docker-compose.yml", import.meta.url));
const COMMAND_MS = 30 * 60_000;
const READY_MS = 180_000;
const POLL_MS = 100;

/** A Compose project with its own name, ports, volumes and image tag. Every command names this project or its containers. */
class Project {
  readonly name = `folio-chaos-${randomBytes(4).toString("hex")}`;
  readonly #compose: readonly string[];
  readonly #env: NodeJS.ProcessEnv;
  readonly #removal: readonly string[];

  /** @param image undefined to build one, which is removed with the project */
  constructor(
    folder: string,
    nodes: readonly number[],
    ports: (node: number) => NodePorts,
    image: string | undefined,
    settings: Settings,
  ) {
    // Compose would expand a single dollar sign.
    const environment = JSON.stringify({ AUTO_CREATE: "true", ...settings })
      .split("$")
      .join("$$");
    const services = nodes.map(
      (node) => `  folio-${node}:
    env_file: !reset []
    environment: ${environment}
    image: ${JSON.stringify(image ?? this.name)}
    ports: !override ["${host}:${ports(node).rest}:8080", "${host}:${ports(node).grpc}:9090"]
`,
    );
    const peers = nodes.map((node) => `${node}=folio-${node}:7070`).join(",");
    const [override, envFile] = [join(folder, "compose.yml"), join(folder, "compose.env")];
    mkdirSync(folder, { recursive: true });
    writeFileSync(override, `services:\n${services.join("")}`);
    // Naming an env file keeps Compose from reading the operator's .env.
    writeFileSync(envFile, `FOLIO_ADMIN_API_KEYS=${API_KEY}\nFOLIO_PEERS=${peers}\n`);
    const files = ["--file", COMPOSE_FILE, "--file", override, "--env-file", envFile];
    this.#compose = [
      "compose",
      "--project-name",
      this.name,
      ...files,
      ...(nodes.length > 3 ? ["--profile", "five"] : []),
    ];
    this.#env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(FOLIO|COMPOSE)_/.test(name)));
    this.#removal = image === undefined ? ["image", "rm", this.name] : [];
  }

  docker(...parameters: string[]): Promise<string> {
    return runProgram("docker", parameters, COMMAND_MS, { env: this.#env });
  }

  compose(...parameters: string[]): Promise<string> {
    return this.docker(...this.#compose, ...parameters);
  }

  container(node: number): string {
    return `${this.name}-folio-${node}-1`;
  }

  /** Synchronous, because it also runs when Ctrl-C ends the process. */
  readonly remove = (): void => {
    process.off("exit", this.remove);
    const options = { env: this.#env, timeout: READY_MS };
    const down = spawnSync("docker", [...this.#compose, "down", "--volumes", "--timeout", "0"], options);
    if (this.#removal.length > 0) spawnSync("docker", this.#removal, options);
    if (down.status !== 0 && down.error === undefined)
      process.stderr.write(`The Compose project ${this.name} may be left over.\n`);
  };
}

/** Doesn't use `fetch`, which can hang when Docker's proxy accepts a connection and closes it immediately. */
async function waitUntilReady(origin: string, container: string): Promise<void> {
  const deadline = performance.now() + READY_MS;
  for (;;) {
    const call = await httpCall({ url: new URL(`${origin}/ready`), agent: globalAgent, timeoutMs: ATTEMPT_MS });
    if (call.kind === "answered" && call.status === 200) return;
    if (performance.now() > deadline) throw new LaunchError(`${container} does not serve: ${JSON.stringify(call)}`);
    await sleep(POLL_MS);
  }
}

/** Folio as the containers of docker-compose.yml. */
export async function composeFolio(
  folder: string,
  nodeCount: number,
  image: string | undefined,
  settings: Settings,
): Promise<System> {
  const nodes = initialMemberIds(nodeCount);
  const ports = await freePorts(nodeCount, host);
  const project = new Project(folder, nodes, ports, image, settings);
  const addresses = {
    rest: (node: number) => `http://${host}:${ports(node).rest}`,
    grpc: (node: number) => `${host}:${ports(node).grpc}`,
  };
  const docker =
    (...command: string[]) =>
    (node: number) =>
      project.docker(...command, project.container(node));
  const ready = (node: number) => waitUntilReady(addresses.rest(node), project.container(node));
  const crashes: string[] = [];
  /** Docker restarts a node that exits by itself, and counts that until the container is started by hand. */
  const noteCrashes = async (node: number) => {
    const count = Number(await docker("inspect", "--format", "{{.RestartCount}}")(node));
    if (count > 0) crashes.push(`node ${node} exited by itself, and Docker restarted it`);
  };
  const restart = async (node: number) => {
    await noteCrashes(node);
    await docker("start")(node);
    await ready(node);
  };
  const alarmsOf = async (node: number) => alarmsInLog(node, await docker("logs")(node));
  const network = `${project.name}_default`;
  const reconnect = (node: number) =>
    docker("network", "connect", "--alias", `folio-${node}`, network)(node).then(() => ready(node));
  return {
    name: "Folio",
    description: `${nodeCount} containers from docker-compose.yml with ${describeSettings(settings)}, called over REST and through the gRPC client. A partition disconnects a container from its network, and so from its callers too.`,
    crashes: () => forAll(nodes, noteCrashes).then(() => crashes),
    alarms: async () => (await Promise.all(nodes.map(alarmsOf))).flat(),
    snapshots: snapshotsInLogs(nodes, settings, docker("logs")),
    leftOut: { "power cut": "the benchmark can't see what a container has synced" },
    injectors: {
      kill: onEachNode(docker("kill"), restart),
      "kill-all": onEachNode(docker("kill"), restart),
      term: onEachNode(docker("stop"), restart),
      pause: onEachNode(docker("pause"), docker("unpause")),
      partition: onEachNode(docker("network", "disconnect", network), reconnect),
    },
    async start() {
      process.on("exit", project.remove);
      try {
        if (image === undefined) await project.compose("build", "folio-1");
        await project.compose("up", "--detach", "--no-build", ...nodes.map((node) => `folio-${node}`));
      } catch (error) {
        throw new LaunchError(`--compose needs Docker with Compose 2.24.4 or later: ${errorText(error)}`);
      }
      await forAll(nodes, ready);
    },
    ...folioCalls({ ...addresses, apiKey: API_KEY }, nodes),
    async stop() {
      writeFileSync(join(folder, "nodes.log"), await project.compose("logs", "--no-color").catch(String));
      project.remove();
    },
  };
}
