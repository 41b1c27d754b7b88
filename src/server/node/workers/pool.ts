import cluster, { type Worker } from "node:cluster";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Logger } from "pino";
import { Batcher } from "../../../lib/batcher.js";
import { ListenFailure } from "../../../lib/errors.js";
import type { ConnectionLimit } from "../../../lib/net/connection-limit.js";
import { errorText } from "../../../lib/thrown.js";
import { WORKER_MARKER } from "../../../lib/worker-marker.js";
import { Interrupted } from "../../../raft/host.js";
import type { RequestMetrics } from "../../api/observability/request-metrics.js";
import { limitAcceptQueues } from "./accept-queue.js";
import type { Admission } from "./admission.js";
import type { DrawResponse, InnerPorts, ToNode, ToWorker } from "./messages.js";

/** A worker that exited is restarted after this delay. */
const RESTART_MS = 500;
/** Longer than a worker's servers take to drain. */
const CLOSE_MS = 8000;
/**
 * The longest path of a Unix socket on macOS, which has the lowest limit. Node truncates a longer path, so the socket
 * would land outside its private folder.
 */
const SOCKET_PATH_BYTES_MAX = 103;

/** What workers need from their node. */
export interface WorkerHost {
  readonly nodeId: number;
  readonly logger: Logger;
  readonly admission: Admission;
  readonly requestMetrics: Pick<RequestMetrics, "answered">;
  /** Returns the limit for the connections that wait for a worker at a port. */
  readonly queueLimitAt: (port: number) => ConnectionLimit;
}

interface WorkerPoolOptions extends WorkerHost {
  readonly count: number;
  /** Writes a worker's log line to the node's log. */
  readonly writeLine: (line: string) => void;
  /** The folder of the Unix sockets between the workers and the node, accessible only to this user. */
  readonly folder: string;
}

/** @returns a factory for the pool; undefined if this process can't have workers */
export function workerPoolFactory({
  logger,
  ...options
}: Pick<WorkerPoolOptions, "count" | "logger" | "writeLine">): ((host: WorkerHost) => WorkerPool) | undefined {
  // A worker of the host program's node:cluster can't fork its own workers.
  if (cluster.isWorker) return undefined;
  try {
    const prefix = join(tmpdir(), "folio-workers-");
    if (Buffer.byteLength(join(`${prefix}XXXXXX`, "grpc")) > SOCKET_PATH_BYTES_MAX) {
      throw new Error(`the path of ${tmpdir()} is too long for a Unix socket. Set a shorter TMPDIR`);
    }
    const folder = mkdtempSync(prefix);
    process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
    return (host) => new WorkerPool({ ...options, ...host, folder });
  } catch (error) {
    // For example, in a container that can write only to its data directory.
    const why = errorText(error);
    logger.warn(`this node has no worker processes, because it can't create a temporary folder: ${why}`);
    return undefined;
  }
}

/** How a worker exited. */
interface Exit {
  readonly code: number | null;
  readonly signal: string | null;
}

/**
 * Worker processes that listen on the node's public ports, parse requests and write responses, so that the node gets
 * only batches of draws. They run this same program, and exit with the node.
 */
export class WorkerPool {
  readonly #options: WorkerPoolOptions;
  readonly #listening = new Set<Worker>();
  readonly #starting = new Set<Worker>();
  #isClosing = false;
  #stopLimiting: (() => void) | undefined;

  constructor(options: WorkerPoolOptions) {
    this.#options = options;
  }

  /** How many workers are listening. */
  get size(): number {
    return this.#listening.size;
  }

  /** The sockets on which the node must listen before the workers start. */
  get inner(): InnerPorts {
    const { folder } = this.#options;
    return { rest: join(folder, "rest"), grpc: join(folder, "grpc") };
  }

  /** Resolves once all of them listen. @throws ListenFailure, Interrupted */
  async start(): Promise<void> {
    // With structured clones, objects that the responses of one message share are sent once.
    cluster.setupPrimary({ serialization: "advanced" });
    this.#stopLimiting = limitAcceptQueues(this.#options.queueLimitAt);
    await Promise.all(Array.from({ length: this.#options.count }, () => this.#spawn()));
  }

  /** Sends clients to other nodes. @returns when busy clients have been told */
  async disconnectClients(): Promise<void> {
    this.#isClosing = true;
    const sent = [...this.#listening].map(
      (worker) =>
        new Promise<void>((resolve) => {
          worker.on("message", ({ kind }: ToNode) => kind === "clientsDisconnected" && resolve());
          worker.once("exit", () => resolve());
        }),
    );
    for (const worker of this.#listening) post(worker, { kind: "disconnectClients" });
    await Promise.all(sent);
  }

  /** Resolves when all workers have finished their requests and exited. */
  async close(): Promise<void> {
    this.#isClosing = true;
    const all = [...this.#listening, ...this.#starting];
    const ended = all.map((worker) => new Promise((resolve) => worker.once("exit", resolve)));
    for (const worker of this.#starting) worker.process.kill("SIGKILL");
    for (const worker of this.#listening) post(worker, { kind: "close" });
    const late = setTimeout(() => {
      for (const worker of this.#listening) worker.process.kill("SIGKILL");
    }, CLOSE_MS);
    await Promise.all(ended);
    clearTimeout(late);
    this.#stopLimiting?.();
  }

  async #spawn(): Promise<void> {
    const worker = cluster.fork({ [WORKER_MARKER]: "1" });
    this.#starting.add(worker);
    const responses = new Batcher<DrawResponse>((items) => post(worker, { kind: "answers", answers: items }));
    await new Promise<void>((resolve, reject) => {
      const end = (exit: Exit): void => {
        const isEarly = this.#starting.delete(worker);
        this.#listening.delete(worker);
        if (isEarly) reject(startupError(exit));
        else this.#replace(exit);
      };
      worker.on("message", (message: ToNode) => {
        if (message.kind === "listens") {
          this.#starting.delete(worker);
          this.#listening.add(worker);
          resolve();
        } else if (message.kind === "fails") {
          reject(new ListenFailure(message.sentence));
        } else {
          this.#handleMessage(message, worker, responses);
        }
      });
      worker.once("exit", (code, signal) => end({ code, signal }));
      worker.on("error", (error) => {
        this.#options.logger.warn({ err: error }, "a worker process is unreachable");
        // A process that never started emits no exit event.
        if (worker.process.pid === undefined) end({ code: null, signal: null });
        else worker.process.kill("SIGKILL");
      });
    });
  }

  #handleMessage(
    message: Exclude<ToNode, { readonly kind: "listens" | "fails" }>,
    worker: Worker,
    responses: Batcher<DrawResponse>,
  ): void {
    const { nodeId, admission, requestMetrics, writeLine } = this.#options;
    switch (message.kind) {
      case "starts":
        post(worker, { kind: "begin", nodeId, inner: this.inner });
        break;
      case "line":
        writeLine(message.line);
        break;
      case "clientsDisconnected":
        break;
      case "calls":
        for (const draw of message.draws) void admission.draw(draw).then((answer) => responses.push(answer));
        for (const call of message.answered) requestMetrics.answered(call);
    }
  }

  /** Restarts a worker, and keeps retrying if that fails. */
  #replace(exit: Partial<Exit>, why = "a worker process exited"): void {
    if (this.#isClosing) return;
    this.#options.logger.warn(exit, `${why}: starting another one`);
    setTimeout(() => {
      if (!this.#isClosing) this.#spawn().catch((error: Error) => this.#replace({}, error.message));
    }, RESTART_MS).unref();
  }
}

/**
 * The error for a worker that exited before it listened. Ctrl-C and service managers signal the whole process group. A
 * running worker ignores those signals, but one that is still starting dies, which counts as an interruption.
 */
function startupError({ code, signal }: Exit): Error {
  if (signal === "SIGINT" || signal === "SIGTERM") return new Interrupted();
  return new ListenFailure(`a worker process exited before it was listening (${signal ?? `code ${code}`})`);
}

function post(worker: Worker, message: ToWorker): void {
  // A worker can exit at any moment. Its exit event reports that, so send errors are ignored.
  if (worker.isConnected()) worker.send(message, () => undefined);
}
