import type { Draw } from "./state/draw-request.js";

/**
 * Below this level, idempotency keys belong to the API key they were sent with. From this level on they belong to the
 * caller, under its current and former names.
 */
const LASTING_NAMES_LEVEL = 3;

/** Callers without a name are named after their API key. */
const KEY_NAME = /^key:/;

/** Adapts a draw to the cluster's level. Older members would not find what the caller drew before it had a name. */
export function drawAtLevel(draw: Draw, level: number): Draw {
  if (draw.earlierPrincipals === undefined || level >= LASTING_NAMES_LEVEL) return draw;
  const { earlierPrincipals, ...rest } = draw;
  const principal = earlierPrincipals.find((name) => KEY_NAME.test(name)) ?? draw.provenance.principal;
  return { ...rest, provenance: { ...draw.provenance, principal } };
}

/** The caller's former names, under which it may have drawn. */
export function earlierNames(draw: Draw, level: number): readonly string[] {
  return level < LASTING_NAMES_LEVEL ? [] : (draw.earlierPrincipals ?? []);
}
