import type { Change } from "./history.js";

/** The calls that not every system has, each with the first version of Folio that has it and can list its results. */
const FIRST_VERSIONS = {
  reserve: "0.9.0",
  confirm: "0.9.0",
  release: "0.9.0",
  void: "0.9.0",
  "draw list": "0.18.0",
  "confirm list": "0.17.0",
  "release list": "0.18.0",
  "void list": "0.18.0",
} as const;

export type OptionalCall = keyof typeof FIRST_VERSIONS;
export const OPTIONAL_CALLS = Object.keys(FIRST_VERSIONS) as readonly OptionalCall[];

/** A kind of call that the callers leave out. */
export interface MissingCall {
  readonly call: OptionalCall;
  readonly reason: string;
}

export const MISSING_IN_ETCD: readonly MissingCall[] = OPTIONAL_CALLS.map((call) => ({
  call,
  reason: "not possible with etcd",
}));

export function missingInFolio(version: string): MissingCall[] {
  const isNewer = (first: string) => first.localeCompare(version, "en", { numeric: true }) > 0;
  const reason = `not possible with Folio ${version}`;
  return OPTIONAL_CALLS.filter((call) => isNewer(FIRST_VERSIONS[call])).map((call) => ({ call, reason }));
}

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
