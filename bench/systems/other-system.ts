import type { GrpcCall, LoadOutcome } from "../load.js";

/** Another way to count, measured beside Folio. */
export interface OtherSystem {
  readonly name: string;
  /** What a number means there once the caller has it. */
  readonly guarantee: string;
  /** The programs that it takes are here. */
  isInstalled(): boolean;
  /** @param folder empty, its own; on loopback only */
  start(folder: string): Promise<RunningSystem>;
}

export interface RunningSystem {
  /** Of the servers, not of what generates the load. */
  readonly pids: readonly number[];
  /** Where a single call draws a number, if it speaks gRPC. */
  readonly grpc?: { readonly host: string; readonly port: number; readonly call: GrpcCall };
  /** The addresses of all nodes, if go/ has a program with its own client. */
  readonly goClient?: { readonly program: "etcd"; readonly addresses: readonly string[] };
  /** Draws from one counter, closed loop. */
  draw(counter: string, inFlight: number, seconds: number): Promise<LoadOutcome>;
  /** Where the counter stands. */
  count(counter: string): Promise<number>;
  stop(): Promise<void>;
}
