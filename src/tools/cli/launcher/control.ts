import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from "node:http";
import { join } from "node:path";
import { makeUnsyncedDirectory, writeFileAtomic } from "../../../lib/atomic-file.js";
import { propertiesOf } from "../../../lib/properties.js";
import { errorText } from "../../../lib/thrown.js";
import { PROGRAM_NAME, shellPath } from "../base/program-name.js";
import { LaunchError, NoSuchNode } from "./errors.js";
import { localPorts, NODES_MOVE_BY } from "./ports.js";

/** The requests that a running `folio cluster` accepts. */
export type ControlRequest = { readonly kind: "add" } | { readonly kind: "remove"; readonly id: number };

/** Executes a request. @returns a sentence that says what was done @throws LaunchError */
export type ControlHandler = (request: ControlRequest) => Promise<string>;

const host = "127.0.0.1";
const bodyBytesMax = 1000;
/** Long, because a joining node copies the whole state. */
const requestTimeoutMs = 120_000;

interface ControlFile {
  readonly port: number;
  /** Authenticates requests. Any user who can read this file can add and remove nodes. */
  readonly token: string;
  /** The path of the nodes' ca.crt; absent without TLS. */
  readonly ca?: string | undefined;
}

/** Listens on loopback for `folio cluster add` and `remove`, one at a time; the port is written to the data folder. */
export class ControlServer {
  readonly #server: Server;
  readonly #path: string;
  readonly #token = randomBytes(32).toString("hex");
  readonly #handle: ControlHandler;
  readonly #ca: string | undefined;
  /** The latest request's work. The next request waits for it, so that they run one at a time. */
  #last: Promise<unknown> = Promise.resolve();
  #isOpen = false;

  /** @param ca the path of the nodes' ca.crt; undefined without TLS */
  constructor(dataDir: string, handle: ControlHandler, ca?: string) {
    this.#ca = ca;
    this.#path = join(dataDir, CONTROL_FILE);
    this.#handle = handle;
    this.#server = createServer((incoming, response) => {
      this.#respond(incoming, response).catch((error: Error) => response.destroy(error));
    });
  }

  async open(): Promise<void> {
    this.#server.listen({ port: 0, host });
    await once(this.#server, "listening");
    const address = this.#server.address();
    if (address === null || typeof address === "string") throw new Error("the control server has no TCP port");
    const control: ControlFile = { port: address.port, token: this.#token, ca: this.#ca };
    writeFileSync(this.#path, `${JSON.stringify(control)}\n`, { mode: 0o600 });
    this.#isOpen = true;
  }

  close(): void {
    // If this launcher never opened its port, the control file may belong to another.
    if (!this.#isOpen) return;
    rmSync(this.#path, { force: true });
    this.#server.closeAllConnections();
    this.#server.close();
  }

  async #respond(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const send = (status: number, message: string) =>
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify({ message }));
    const wanted = isToken(incoming.headers["x-token"], this.#token)
      ? parseRequest(await readBody(incoming))
      : undefined;
    if (wanted === undefined) {
      send(403, "invalid token or request");
      return;
    }
    const result = this.#last.then(() => this.#handle(wanted));
    this.#last = result.catch(() => undefined);
    try {
      send(200, await result);
    } catch (error) {
      if (!(error instanceof LaunchError)) throw error;
      send(error instanceof NoSuchNode ? 404 : 409, error.message);
    }
  }
}

function isToken(given: unknown, token: string): boolean {
  return (
    typeof given === "string" &&
    given.length === token.length &&
    timingSafeEqual(Buffer.from(given), Buffer.from(token))
  );
}

async function readBody(incoming: IncomingMessage): Promise<string> {
  let text = "";
  for await (const chunk of incoming) {
    text += String(chunk);
    if (text.length > bodyBytesMax) return "";
  }
  return text;
}

function parseRequest(text: string): ControlRequest | undefined {
  try {
    const { kind, id } = propertiesOf(JSON.parse(text));
    if (kind === "add") return { kind };
    if (kind === "remove" && typeof id === "number" && Number.isInteger(id)) return { kind, id };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  return undefined;
}

/**
 * Sends a request to the `folio cluster` that runs on this data folder.
 * @returns its report
 * @throws NoSuchNode; LaunchError if none runs or the request failed
 */
export async function askLauncher(dataDir: string, wanted: ControlRequest): Promise<string> {
  const { port, token } = readControlFile(dataDir);
  const body = JSON.stringify(wanted);
  const headers = { "content-type": "application/json", "content-length": Buffer.byteLength(body), "x-token": token };
  const call = request({ host, port, method: "POST", headers, timeout: requestTimeoutMs });
  call.on("timeout", () => call.destroy(new Error("the request timed out")));
  call.end(body);
  try {
    const [response] = (await once(call, "response")) as [IncomingMessage];
    const { message } = JSON.parse(await readBody(response)) as { readonly message: string };
    if (response.statusCode === 200) return message;
    if (response.statusCode === 404) throw new NoSuchNode(message);
    throw new LaunchError(message);
  } catch (error) {
    if (error instanceof LaunchError) throw error;
    throw new LaunchError(`cannot reach the local cluster in ${dataDir}: ${errorText(error)}`);
  }
}

/**
 * The path of the certificate authority of the nodes running on this data folder; undefined if they use no TLS.
 * @throws LaunchError if no cluster is running there
 */
export function readCaPath(dataDir: string): string | undefined {
  const { ca } = readControlFile(dataDir);
  return ca;
}

function readControlFile(dataDir: string): ControlFile {
  try {
    return JSON.parse(readFileSync(join(dataDir, CONTROL_FILE), "utf8")) as ControlFile;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new LaunchError(`no local cluster is running in ${dataDir}: start it, or pass its --data-dir`);
  }
}

/** The settings a local cluster was created with. They can't change, because its log holds the initial members' addresses. */
export interface ClusterLayout {
  readonly nodes: number;
  readonly portOffset: number;
}

/** The current members of a local cluster. */
export interface Members {
  readonly ids: readonly number[];
  /** The members that joined later. The others created the cluster. */
  readonly joined: readonly number[];
}

const fileName = "cluster.json";

/** Holds the port and token of the launcher that runs on the folder. */
export const CONTROL_FILE = "control.json";

/**
 * The initial settings and current members of the cluster in this folder; undefined if there is none.
 *
 * @throws LaunchError if the file is corrupt
 */
export function readClusterFile(dataDir: string): (ClusterLayout & Members) | undefined {
  const path = join(dataDir, fileName);
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
  try {
    const shape = (JSON.parse(text) ?? {}) as Partial<ClusterLayout & Members>;
    const { nodes, portOffset } = shape;
    if (Number.isInteger(nodes) && Number.isInteger(portOffset)) {
      // If no members are saved, they are still the initial ones.
      const { ids = initialMemberIds(nodes as number), joined = [] } = shape;
      if (isListOfIds(ids) && isListOfIds(joined)) return { nodes, portOffset, ids, joined } as ClusterLayout & Members;
    }
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new LaunchError(`${path} is corrupt: expected the cluster's node count and port offset`);
}

function isListOfIds(ids: unknown): boolean {
  return Array.isArray(ids) && ids.every((id) => Number.isInteger(id) && id > 0);
}

export function initialMemberIds(nodes: number): readonly number[] {
  return Array.from({ length: nodes }, (_, index) => index + 1);
}

/** Nodes can leave at the same time, and overlapping writes would share one temporary file. */
let lastWrite: Promise<unknown> = Promise.resolve();

function writeClusterFile(dataDir: string, shape: ClusterLayout & Partial<Members>): Promise<void> {
  const write = lastWrite.then(() => writeFileAtomic(join(dataDir, fileName), `${JSON.stringify(shape)}\n`, 0o644));
  lastWrite = write.catch(() => undefined);
  return write;
}

/**
 * Saves the initial settings of the cluster in `dataDir`, or checks them against the saved ones.
 * @returns its members
 * @throws FolderFailure if the folder can't be created; LaunchError if the settings differ, because the nodes wouldn't
 * find each other
 */
export async function saveOrCheckLayout(dataDir: string, wanted: WantedLayout): Promise<Members> {
  const { nodes, portOffset } = wanted;
  const saved = readClusterFile(dataDir);
  if (saved === undefined) {
    makeUnsyncedDirectory(dataDir);
    await writeClusterFile(dataDir, { nodes, portOffset });
    return { ids: initialMemberIds(nodes), joined: [] };
  }
  if (saved.nodes === nodes && saved.portOffset === portOffset) return saved;
  throw new LaunchError(layoutAdvice(dataDir, saved, wanted));
}

/** With stores, `portOffset` is the user's --port-offset plus NODES_MOVE_BY. */
interface WantedLayout extends ClusterLayout {
  readonly stores?: number;
}

function layoutAdvice(dataDir: string, saved: ClusterLayout, { nodes, portOffset, stores = 0 }: WantedLayout): string {
  const moved = stores === 0 ? 0 : NODES_MOVE_BY;
  if (saved.portOffset < moved) {
    const given = [
      nodes === 3 ? "" : ` --nodes ${nodes}`,
      portOffset === moved ? "" : ` --port-offset ${portOffset - moved}`,
    ];
    const folder = shellPath(`${dataDir.replace(/[/\\]+$/, "")}-stores`);
    return (
      `${dataDir} holds a cluster that was created without --stores, and its nodes can't move to other ports. ` +
      "Stop it if it is running, and start the stores with their own data:\n" +
      `  ${PROGRAM_NAME} cluster --stores ${stores}${given.join("")} --data-dir ${folder}`
    );
  }
  const flags = `--nodes ${saved.nodes} --port-offset ${saved.portOffset - moved}${stores === 0 ? "" : ` --stores ${stores}`}`;
  const mayHaveStores = stores === 0 && saved.portOffset === portOffset + NODES_MOVE_BY;
  return (
    `${dataDir} holds a cluster of ${saved.nodes} nodes with port offset ${saved.portOffset - moved}: ` +
    `start it with ${flags}, or choose another --data-dir` +
    (mayHaveStores ? ". If you created it with --stores, pass that option again instead" : "")
  );
}

/** Saves the members for the next start. */
export function saveMembers(
  dataDir: string,
  { nodes, portOffset }: ClusterLayout,
  { ids, joined }: Members,
): Promise<void> {
  return writeClusterFile(dataDir, { nodes, portOffset, ids, joined });
}

/** The default data folder of `folio cluster`. */
export const CLUSTER_FOLDER = "./data/cluster";

/** The REST addresses of the cluster running in that folder, or the default ports if none is running. */
export function localServers(folder = CLUSTER_FOLDER): LocalServers {
  const { ids, portOffset, ca } = runningIn(folder) ?? { ids: [1, 2, 3], portOffset: 0 };
  const scheme = ca === undefined ? "http" : "https";
  return { servers: ids.map((id) => `${scheme}://127.0.0.1:${localPorts(id, portOffset).rest}`), ca };
}

interface LocalServers {
  readonly servers: readonly string[];
  /** The path of the CA certificate; undefined without TLS. */
  readonly ca?: string | undefined;
}

function runningIn(folder: string) {
  if (!existsSync(join(folder, CONTROL_FILE))) return undefined;
  try {
    const saved = readClusterFile(folder);
    return saved && { ...saved, ca: readCaPath(folder) };
  } catch (error) {
    // The folder is damaged, which `folio cluster` reports.
    if (error instanceof LaunchError) return undefined;
    throw error;
  }
}
