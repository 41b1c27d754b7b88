import type { Draws, GoSystem } from "../drivers/go-load.js";
import type { GrpcCall, Guard, LoadOutcome, LoadStyle } from "../drivers/load.js";

/** Another system that can issue numbers, such as etcd, to compare with Folio. */
export interface OtherSystem<Running extends RunningSystem = RunningSystem> {
  readonly name: string;
  /** What the system guarantees for a number that it has returned. */
  readonly guarantee: string;
  /** Whether its programs are installed. */
  isInstalled(): boolean;
  /** Starts the system on loopback. @param folder an empty folder for its data */
  start(folder: string): Promise<Running>;
}

export interface RunningSystem {
  /** The servers' process ids, without the load generator's. */
  readonly pids: readonly number[];
  /** The unary gRPC call that draws a number, if the system has one. */
  readonly grpc?: { readonly host: string; readonly port: number; call(counter: string, guard: Guard): GrpcCall };
  /** The addresses of all nodes, if go/ has a program with its own client. */
  readonly goClient?: { readonly program: GoSystem; readonly addresses: readonly string[] };
  /** Draws from one counter, closed loop. @param style replaces the usual one, for a system with `grpc` */
  draw(counter: string, inFlight: number, seconds: number, style?: LoadStyle): Promise<LoadOutcome>;
  /** Like `draw`, but each caller works for WORK_MS before it commits its document. */
  readonly drawAndWork?: Draws;
  /** The counter's current value. */
  count(counter: string): Promise<number>;
  stop(): Promise<void>;
}
