import type { GrpcCall, LoadGenerator, LoadOutcome } from "../load.js";

/** Another way to count, measured beside Folio. */
export interface OtherSystem {
  readonly name: string;
  /** What the system guarantees for a number that it has returned. */
  readonly guarantee: string;
  /** Whether its programs are installed. */
  isInstalled(): boolean;
  /** Starts the system on loopback. @param folder an empty folder for its data */
  start(folder: string): Promise<RunningSystem>;
}

export interface RunningSystem {
  /** The servers' process ids, without the load generator's. */
  readonly pids: readonly number[];
  /** The unary gRPC call that draws a number, if the system has one. */
  readonly grpc?: { readonly host: string; readonly port: number; readonly call: GrpcCall };
  /** The addresses of all nodes, if go/ has a program with its own client. */
  readonly goClient?: { readonly program: "etcd"; readonly addresses: readonly string[] };
  /** Draws from one counter, closed loop. @param generator replaces the usual one, for a system with `grpc` */
  draw(counter: string, inFlight: number, seconds: number, generator?: LoadGenerator): Promise<LoadOutcome>;
  /** The counter's current value. */
  count(counter: string): Promise<number>;
  stop(): Promise<void>;
}
