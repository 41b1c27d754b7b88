import type { Change } from "./history.js";

/** The calls that not every system has. */
export const OPTIONAL_CALLS = [
  "reserve",
  "confirm",
  "release",
  "void",
  "draw list",
  "confirm list",
  "release list",
  "void list",
] as const;
export type OptionalCall = (typeof OPTIONAL_CALLS)[number];

/** A kind of call that the callers leave out. */
export interface MissingCall {
  readonly call: OptionalCall;
  readonly reason: string;
}

export const MISSING_IN_ETCD: readonly MissingCall[] = OPTIONAL_CALLS.map((call) => ({
  call,
  reason: "not possible with etcd",
}));

/**
 * What a caller does with a number. It only makes a change once the call before it has succeeded, so no change can be
 * rejected, and the responses tell which state the number must end in.
 */
export interface Life {
  readonly start: "draw" | "reserve";
  readonly changes: readonly Change[];
  /** The reservation only lasts a second. */
  readonly expires?: true;
  /** Several documents go through this life together, and each change is one call for all of them. */
  readonly isList?: true;
}

/** Together they have every transition of docs/documents.md, except the reuse of a released number. */
const LIVES: readonly Life[] = [
  { start: "reserve", changes: ["confirm"] },
  { start: "draw", changes: ["release"] },
  { start: "draw", changes: ["confirm", "void"], isList: true },
  { start: "reserve", changes: [], expires: true },
  { start: "draw", changes: ["void"] },
  { start: "draw", changes: ["release"], isList: true },
  { start: "reserve", changes: ["release"] },
  { start: "draw", changes: ["confirm"] },
  { start: "reserve", changes: ["confirm", "void"] },
  { start: "draw", changes: ["confirm"], isList: true },
  { start: "draw", changes: ["release", "void"] },
  { start: "reserve", changes: ["void"] },
  { start: "draw", changes: [] },
];

/** The lives that need none of the missing calls. Documents can also be drawn one by one, so that list is never needed. */
export function possibleLives(missing: readonly OptionalCall[]): Life[] {
  return LIVES.filter(({ start, changes, isList }) => {
    const needed = [start, ...changes.map((change) => (isList ? `${change} list` : change))];
    return !missing.some((call) => needed.includes(call));
  });
}
