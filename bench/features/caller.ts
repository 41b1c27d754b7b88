import type { Samples } from "./requests.js";
import type { State } from "./state.js";

export interface Call {
  /** Such as "findNumbers, by counter". */
  readonly name: string;
  readonly isRead: boolean;
  /** @returns the function to time, which makes the call once, and rejects unless it succeeded */
  prepare(): Promise<() => Promise<unknown>>;
}

/** One way to call a node: a protocol, a client or the command line. */
export interface Caller {
  readonly name: string;
  readonly calls: readonly Call[];
  /** The calls that it offers, but that have no sample. */
  readonly leftOut: readonly string[];
  /** Its process, unless that is this one. */
  readonly pid?: number | undefined;
  close?(): void;
}

export interface Target {
  readonly state: State;
  /** The leader's REST origin. */
  readonly origin: string;
  /** The leader's gRPC address. */
  readonly address: string;
  readonly apiKey: string;
  /** The file of the command line. */
  readonly program: string;
}

interface Offer<Input> {
  readonly names: readonly string[];
  /** The name of a call's only sample. Default: the call gets the sample of its own name, and all its variants. */
  readonly sampleOf?: (name: string) => string;
  send(name: string, input: Input): Promise<unknown>;
}

/** Matches the calls that a caller offers with their samples. */
export function callsOf<Input>(
  state: State,
  { reads, writes }: Samples<Input>,
  { names, sampleOf, send }: Offer<Input>,
): Pick<Caller, "calls" | "leftOut"> {
  const samples = Object.entries({ ...reads, ...writes });
  const fits = (key: string, name: string) => (sampleOf ? key === sampleOf(name) : key.split(",")[0] === name);
  const calls = samples.flatMap(([key, sample]) =>
    names
      .filter((name) => fits(key, name))
      .map((name) => ({
        name: sampleOf ? name : key,
        isRead: key in reads,
        async prepare() {
          const input = await sample(state);
          return () => send(name, input);
        },
      })),
  );
  return { calls, leftOut: names.filter((name) => !samples.some(([key]) => fits(key, name))) };
}
