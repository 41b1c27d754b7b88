import { execFile, fork } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { parse } from "yaml";
import { NEWEST_LEVEL } from "../../src/raft/state-machine/feature-levels.js";
import { loadConfig } from "../../src/server/config/config.js";
import { readInitialSequences } from "../../src/server/node/bootstrap/initial-sequences.js";
import { seedCommand } from "../../src/server/node/bootstrap/seeder.js";
import { shopRoutes } from "../../src/shop/api/rest-scope.js";
import { sequencePart } from "../../src/shop/backend/parts.js";
import { localPorts } from "../../src/tools/cli/launcher/ports.js";
import { folioCluster, freeOffset } from "../cluster/harness/folio-cluster.js";
import { once } from "../cluster/harness/wait.js";
import { NumberingWorld, seed } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../server/api/harness/rest.js";
import { LoneReplica, startStockServer, stockOf } from "../shop/api/inventory/stock-edge.js";
import { startServices } from "../shop/api/orders/services.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { type Command, root } from "./page.js";

const SAMPLES = "cluster/sequences.yaml";

/** The environment in which a page's commands run. */
export interface PageEnvironment {
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  /** Replaces the page's addresses and keys in a command with this environment's. */
  readonly own: (line: string) => string;
  /** The folder with the socket and output files of typist.ts, the helper process that runs the `folio` commands. */
  readonly typist: string;
}

export interface Outcome {
  readonly code: number;
  readonly output: string;
}

/** The pages' examples are from 2026, but their commands must also work in a later year. */
export const READING_TIME = "2027-01-04T08:30:00.000Z";

/** A single node whose clock is fixed at READING_TIME. */
export async function singleNodeEnvironment(t: Test, typist: string): Promise<PageEnvironment> {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  world.time = Date.parse(READING_TIME);
  world.apply(seed({ autoCreate: loadConfig({}).autoCreate }));
  const { app } = await startTestServer(t, { backend });
  const { sequences } = parse(readFileSync(join(root, SAMPLES), "utf8")) as {
    readonly sequences: Readonly<Record<string, object>>;
  };
  for (const [prefix, payload] of Object.entries(sequences)) {
    await call(app, { method: "POST", url: `/api/v1/config/${prefix}`, payload, headers: ADMIN });
  }
  const address = `127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  return {
    folder: mkdtempSync(join(typist, "page-")),
    typist,
    env: { FOLIO_SERVER: address },
    own: (line) =>
      line
        .replaceAll(/localhost:808\d/g, address)
        .replaceAll("admin-demo", "admin-key")
        // The reservation's id comes from the previous response.
        .replaceAll("CN~6-0", "$(reserved CN)"),
  };
}

/** The shop's state machines, with the settings and sequences of a new local cluster. */
async function replicaWithSamples(): Promise<LoneReplica> {
  const replica = new LoneReplica(NEWEST_LEVEL);
  const config = loadConfig({ SEQUENCES_FILE: join(root, SAMPLES) });
  const { definitions } = await readInitialSequences(config, replica.time);
  for (const command of [...definitions, seedCommand(config, false)]) {
    await new Promise((resolve, fail) => replica.propose(sequencePart(command), 1000, { resolve, fail }));
  }
  return replica;
}

/** A node's inventory port. */
export async function stockEnvironment(t: Test, typist: string): Promise<PageEnvironment> {
  const { app } = await startStockServer(t, { replica: await replicaWithSamples() });
  const address = `127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  return {
    folder: mkdtempSync(join(typist, "page-")),
    typist,
    env: { FOLIO_SERVER: address },
    own: (line) => line.replaceAll(/localhost:808\d/g, address),
  };
}

/** A node's REST port and its inventory port. */
export async function olderServicesEnvironment(t: Test, typist: string): Promise<PageEnvironment> {
  const [node, stock] = await Promise.all([singleNodeEnvironment(t, typist), stockEnvironment(t, typist)]);
  return { ...stock, own: (line) => (line.includes("localhost:8080") ? node : stock).own(line) };
}

/** A node with ORDERS_ENABLED. */
export async function ordersEnvironment(t: Test, typist: string): Promise<PageEnvironment> {
  const { backend, replica } = await startServices(t, { replica: await replicaWithSamples() });
  const { app } = await startTestServer(t, { plugins: [shopRoutes({ orders: backend, stock: stockOf(replica) })] });
  const address = `127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  return {
    folder: mkdtempSync(join(typist, "page-")),
    typist,
    env: {},
    own: (line) => line.replaceAll("localhost:8080", address),
  };
}

/**
 * A local cluster like that of `npm start`. It runs in the page's working folder, where `folio` finds it without
 * --server.
 */
export async function clusterEnvironment(t: Test, typist: string): Promise<PageEnvironment> {
  const folder = temporaryFolder(t);
  const offset = await freeOffset();
  const run = folioCluster(t, "--data-dir", join(folder, "data/cluster"), "--port-offset", String(offset));
  t.teardown(async () => {
    run.child.kill("SIGTERM");
    await run.exited;
  });
  await run.shows("Folio is up");
  copyFileSync(join(root, SAMPLES), join(folder, "sequences.yaml"));
  return {
    folder,
    typist,
    env: { ADMIN_KEY: "admin-demo" },
    own: (line) =>
      line
        .replaceAll(
          /localhost:808(\d)/g,
          (_, place: string) => `127.0.0.1:${localPorts(Number(place) + 1, offset).rest}`,
        )
        .replaceAll(
          /localhost:909(\d)/g,
          (_, place: string) => `127.0.0.1:${localPorts(Number(place) + 1, offset).grpc}`,
        )
        .replaceAll("FOLIO_API_KEY=KEY ", "FOLIO_API_KEY=admin-demo "),
  };
}

/** Starts the process that runs `folio` for all pages (typist.ts). @returns its folder */
export async function typist(t: Test): Promise<string> {
  const folder = temporaryFolder(t);
  const program = join(import.meta.dirname, "typist.js");
  const child = fork(program, [join(folder, "door")], { stdio: ["ignore", "inherit", "inherit", "ipc"] });
  t.teardown(async () => {
    child.kill();
    await once(child, "exit");
  });
  await once(child, "message");
  return folder;
}

/**
 * Shell functions that stand in for the programs that a reader of the docs has installed. `folio` forwards its
 * arguments to typist.ts, and `curl` exits with an error code if the request is rejected.
 */
const INSTALLED = `
npx() {
  case $1 in
    folio-numbers) shift; folio "$@" ;;
    folio) echo "outside a project, npx folio runs another package"; return 1 ;;
    *) "$@" ;;
  esac
}
folio() {
  code=$(printf '%s\\0' "$PWD" "$FOLIO_SERVER" "$FOLIO_API_KEY" "$TYPIST/$$" "$@" | command curl -s --unix-socket "$TYPIST/door" --data-binary @- http://typist/)
  cat "$TYPIST/$$.out"
  cat "$TYPIST/$$.err" >&2
  return "$code"
}
reserved() { printf '%s~%s' "$1" "$(folio gaps "$1" --state reserved -o json | sed -n 's/.*"message_id": "\\(.*\\)".*/\\1/p' | tail -n 1)"; }
buf() { "$NODE" "$ROOT/node_modules/@bufbuild/buf/bin/buf" "$@"; }
curl() { command curl --silent --show-error --fail-with-body --max-time 20 "$@"; }
`;
const END = "\n--- ended with code ";

/**
 * Runs the commands in order, in one shell.
 * @param before setup that the page assumes
 */
export async function typed(
  desk: PageEnvironment,
  commands: readonly Command[],
  before = "",
): Promise<readonly Outcome[]> {
  const steps = ["{", `: ;${before}`, "} >/dev/null", ...commands.map((command) => step(desk, command))];
  const { FOLIO_SERVER: _server, FOLIO_API_KEY: _key, ...inherited } = process.env;
  const env = { ...inherited, ...desk.env, TYPIST: desk.typist, NODE: process.execPath, ROOT: root };
  const script = `exec 2>&1 </dev/null\n${INSTALLED}${steps.join("\n")}\n`;
  const text = await new Promise<string>((resolve) => {
    execFile("sh", ["-c", script], { cwd: desk.folder, env, timeout: 180_000 }, (_error, output) => resolve(output));
  });
  const parts = text.split(END);
  return commands.map((_, place) => ({
    code: Number.parseInt(parts[place + 1] ?? "", 10),
    output: (parts[place] ?? "").replace(place === 0 ? "" : /^\d+\n/, ""),
  }));
}

function step({ own }: PageEnvironment, { line }: Command): string {
  return `${own(line)}\nprintf '${END}%s\\n' $?`;
}
