import { createRequire } from "node:module";
import { isAbsolute, resolve } from "node:path";
import { Worker } from "node:worker_threads";
import { invalid } from "../../../client/arguments.js";
import { FolioError } from "../../../client/error.js";
import { InProcessCalls } from "./in-process-calls.js";
import type { Attempt } from "./in-process-rpcs.js";
import { type Channel, callerError, InProcessTransport } from "./in-process-transport.js";
import type { FromNode, NodeStart, ToNode } from "./messages.js";

// The entry point "folio-numbers/node".

export type { Role } from "../../api/auth/roles.js";

export interface NodeStartOptions {
  /**
   * The data directory. It must be an absolute path, so that a different working directory can't restart numbering at
   * 1.
   */
  readonly dataDir: string;
  /**
   * Settings by their names in docs/configuration.md, such as `{ NODE_ID: 2, PEERS: "1=10.0.0.1:7070,2=…", HOST:
   * "10.0.0.2", PEER_TLS_DIR: "/tls" }`. Without PEERS and JOIN, it runs as a single node. The REST and gRPC ports are
   * only opened if PORT and GRPC_PORT are set.
   */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** Receives each log line, as JSON. Without it, nothing is logged. */
  readonly log?: ((line: string) => void) | undefined;
  /**
   * Called when the node has stopped after a fatal error. Its calls fail from then on, and the program keeps running.
   */
  readonly onFailure?: ((error: Error) => void) | undefined;
}

/**
 * Runs a Folio node in this program, in its own thread. It has every call of `FolioClient`.
 * @throws FolioError VALIDATION_ERROR for invalid options, NOT_EXECUTED if the node cannot start
 */
export function startNode(options: NodeStartOptions): Promise<FolioNode> {
  return FolioNode.start(options);
}

function requireAbsolute(dataDir: unknown): void {
  if (typeof dataDir === "string" && isAbsolute(dataDir)) return;
  const here = typeof dataDir === "string" && dataDir !== "" ? `, such as ${resolve(dataDir)}` : "";
  const message =
    `dataDir must be an absolute path${here}: a relative path depends on the ` +
    "working directory, and a new folder would restart numbering at 1";
  throw new FolioError("VALIDATION_ERROR", message, { field: "dataDir" });
}

/** A node that runs in this program. */
export class FolioNode extends InProcessCalls {
  readonly #thread: NodeThread;

  private constructor(thread: NodeThread) {
    super(new InProcessTransport(thread));
    this.#thread = thread;
  }

  /** As `startNode`. */
  static async start({ dataDir, settings = {}, log, onFailure }: NodeStartOptions): Promise<FolioNode> {
    requireAbsolute(dataDir);
    const given = Object.entries(settings).map(([name, value]) => [name, String(value)] as const);
    const start = { settings: { ...Object.fromEntries(given), DATA_DIR: dataDir }, hasLog: log !== undefined };
    // Load LevelDB's native library in the main thread too. Otherwise it would be unloaded when the node's thread ends,
    // while LevelDB's background thread still runs its code.
    createRequire(threadFile())("classic-level/binding.js");
    const thread = new NodeThread(start, { log, onFailure });
    await thread.started.catch(async (error: unknown) => {
      // Wait until the folder and the ports are free for another attempt.
      await thread.ended;
      throw error;
    });
    return new FolioNode(thread);
  }

  /**
   * Writes a backup for `folio restore`, without pausing draws. The file only appears once it is complete and verified.
   * @throws FolioError CONFLICT if the file exists, VALIDATION_ERROR if its folder is missing or not writable
   */
  async backup(path: string): Promise<void> {
    if (typeof path !== "string" || !/^[^\0]*[^\0/\\]$/.test(path))
      throw invalid("path", "must be the path of a new file");
    await this.#thread.backup(resolve(path)).catch((error: unknown) => Promise.reject(callerError(error)));
  }

  /** Finishes calls in flight, and stops the node. Exiting without it loses no data. */
  override async close(): Promise<void> {
    super.close();
    await this.#thread.ended;
  }
}

interface Waiting {
  readonly resolve: (response: unknown) => void;
  readonly reject: (error: unknown) => void;
}

const ENDED = Symbol("end of stream");

/**
 * The host's side of the node's thread (node-thread.ts). It keeps the process alive while a call is in flight. A node
 * with a port also does so until its first call, because the program may exist only to serve others.
 */
class NodeThread implements Channel {
  readonly started: Promise<void>;
  readonly ended: Promise<void>;
  readonly #worker: Worker;
  readonly #waiting = new Map<number, Waiting>();
  #calls = 0;
  /** Why the node no longer responds. */
  #end: FolioError | undefined;

  constructor(start: NodeStart, { log, onFailure }: Pick<NodeStartOptions, "log" | "onFailure">) {
    // Don't inherit the host program's loaders and debugger flags.
    this.#worker = new Worker(threadFile(), { workerData: start, execArgv: [], name: "folio" });
    const begun = deferred();
    this.started = begun.promise;
    const gone = deferred();
    this.ended = gone.promise;
    const fail = (error: FolioError) => {
      if (this.#end !== undefined) return;
      this.#end = error;
      begun.reject(error);
      onFailure?.(error);
    };
    this.#worker.on("message", (message: FromNode) => {
      if (message.kind === "log") log?.(message.line);
      else if (message.kind === "started") {
        if (!message.hasPorts) this.#worker.unref();
        begun.resolve();
      } else if (message.kind === "broken") fail(startError(message));
      else this.#settle(message);
    });
    this.#worker.on("error", (error) => fail(new FolioError("NOT_EXECUTED", error.message, { cause: error })));
    this.#worker.on("exit", () => {
      this.#end ??= new FolioError("NOT_EXECUTED", "this node was closed");
      const message = `the node stopped before it responded: ${this.#end.message}`;
      for (const { reject } of this.#waiting.values()) reject(new FolioError("OUTCOME_UNKNOWN", message));
      this.#waiting.clear();
      gone.resolve();
    });
  }

  run(rpc: string, request: unknown, attempt: Attempt): Promise<unknown> {
    const id = ++this.#calls;
    return this.#request(id, { kind: "run", id, rpc, request, attempt });
  }

  backup(path: string): Promise<unknown> {
    const id = ++this.#calls;
    return this.#request(id, { kind: "backup", id, path });
  }

  async *stream(rpc: string, request: unknown, signal: AbortSignal): AsyncGenerator<unknown, void, undefined> {
    const id = ++this.#calls;
    const leave = () => {
      this.#waiting.get(id)?.resolve(ENDED);
      this.#waiting.delete(id);
      if (this.#end === undefined) this.#worker.postMessage({ kind: "leave", id } satisfies ToNode);
    };
    signal.addEventListener("abort", leave, { once: true });
    for (
      let response = await this.#request(id, { kind: "open", id, rpc, request });
      response !== ENDED;
      response = await this.#request(id, { kind: "more", id })
    ) {
      yield response;
    }
  }

  close(): void {
    // Also after a failure: the program must not end while it waits for the thread to end.
    this.#worker.ref();
    if (this.#end !== undefined) return;
    this.#end = new FolioError("NOT_EXECUTED", "this node was closed");
    this.#worker.postMessage({ kind: "stop" } satisfies ToNode);
  }

  #request(id: number, message: ToNode): Promise<unknown> {
    const end = this.#end;
    if (end !== undefined) return Promise.reject(new FolioError("NOT_EXECUTED", end.message, { isUnreached: true }));
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      this.#worker.ref();
      this.#worker.postMessage(message);
    });
  }

  #settle(message: Extract<FromNode, { readonly id: number }>): void {
    const waiting = this.#waiting.get(message.id);
    this.#waiting.delete(message.id);
    if (this.#waiting.size === 0 && this.#end === undefined) this.#worker.unref();
    if (message.kind === "failed") waiting?.reject(message.failure);
    else waiting?.resolve(message.kind === "ended" ? ENDED : message.response);
  }
}

function deferred() {
  let resolve = (): void => undefined;
  let reject = (_error: Error): void => undefined;
  const promise = new Promise<void>((...settle) => {
    [resolve, reject] = settle;
  });
  return { promise, resolve, reject };
}

/** Converts the thread's fatal error. `field` names the invalid setting, if one was the cause. */
function startError({ message, field }: Extract<FromNode, { readonly kind: "broken" }>): FolioError {
  if (field !== "") return new FolioError("VALIDATION_ERROR", message, { field });
  return new FolioError("NOT_EXECUTED", message);
}

/** Finds the thread's entry file. Bundlers include neither it nor LevelDB's native code. */
function threadFile(): string {
  try {
    return createRequire(import.meta.url).resolve("#node-thread");
  } catch (cause) {
    const message = "the node's runtime files were not found: if you use a bundler, mark folio-numbers as external";
    throw new FolioError("NOT_EXECUTED", message, { cause });
  }
}
