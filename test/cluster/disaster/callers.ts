import { setTimeout as pause } from "node:timers/promises";
import type { Test } from "tap";
import { FolioClient, FolioError } from "../../../src/client/index.js";
import { FolioRestClient } from "../../../src/client/rest/client.js";
import { until } from "../harness/wait.js";

const THINK_MS = 400;

export interface Endpoints {
  /** The nodes' REST origins. */
  readonly rest: readonly string[];
  readonly grpc: readonly string[];
  readonly apiKey: string;
  /** The authority of the nodes' certificates, if they use TLS. */
  readonly ca?: string;
  /** A client retries for this long before a paused caller gets its error. */
  readonly deadlineMs: number;
}

interface Drawn {
  readonly number: string;
  readonly dated: string;
}

/** An application that numbers one document of INV after another, and retries each until it has its number. */
export class Caller {
  readonly name: string;
  readonly draw: (documentRef: string) => Promise<Drawn>;
  /** The application's own books, by document. */
  readonly saved = new Map<string, Drawn>();
  /** How often it was told that draws are paused, and what ends that. */
  pausedCount = 0;
  #lastError = "none";
  #isStopped = false;
  readonly #running: Promise<void>;

  /** Starts drawing, until the test ends. */
  constructor(t: Test, name: string, draw: Caller["draw"]) {
    this.name = name;
    this.draw = draw;
    this.#running = this.#run();
    t.teardown(() => this.stop());
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #run(): Promise<void> {
    for (; !this.#isStopped; await pause(THINK_MS)) {
      const documentRef = `${this.name}-${this.saved.size + 1}`;
      try {
        this.saved.set(documentRef, await this.draw(documentRef));
      } catch (error) {
        this.#lastError = String(error);
        const isNotExecuted = error instanceof FolioError && error.code === "NOT_EXECUTED";
        if (isNotExecuted && error.message.includes("finish-restore")) this.pausedCount += 1;
      }
    }
  }

  untilSaved(count: number): Promise<void> {
    return until(() => this.saved.size >= count, { what: () => this.#describe(`to have ${count} numbers`) });
  }

  /** Waits for the next outcome that shows whether draws are paused: the pause's error, or a number. */
  untilAnswered(): Promise<void> {
    const outcomes = () => this.pausedCount + this.saved.size;
    const before = outcomes();
    return until(() => outcomes() > before, { what: () => this.#describe("to be told of the pause") });
  }

  #describe(goal: string): string {
    return `the ${this.name} caller ${goal}; its last error: ${this.#lastError}`;
  }
}

export function startCallers(
  t: Test,
  { rest, grpc, ca, ...options }: Endpoints,
): readonly [rest: Caller, grpc: Caller] {
  const restClient = new FolioRestClient({ ...options, servers: rest, ...(ca === undefined ? {} : { ca }) });
  const grpcClient = new FolioClient({ ...options, addresses: grpc, ...(ca === undefined ? {} : { tls: { ca } }) });
  t.teardown(() => grpcClient.close());
  const overRest = async (document_ref: string) => {
    const call = { method: "GET", path: "/next/INV", query: { document_ref }, repeatability: "keyed" } as const;
    const { full_number, dated } = (await restClient.call(call)) as { full_number: string; dated: string };
    return { number: full_number, dated };
  };
  const overGrpc = async (documentRef: string) => {
    const { fullNumber, dated = "" } = await grpcClient.next("INV", { documentRef });
    return { number: fullNumber, dated };
  };
  return [new Caller(t, "rest", overRest), new Caller(t, "grpc", overGrpc)];
}
