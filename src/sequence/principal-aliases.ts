import type { Draw } from "./state/draw-request.js";

/**
 * Before this level idempotency keys belong to the API key that they came with. From it on they belong to the caller,
 * whatever it is called now and was called before.
 */
const LASTING_NAMES_LEVEL = 3;

/** Callers without a name are called after their key. */
const KEY_NAME = /^key:/;

/** The draw as members of that level understand it: older ones would not find what was drawn before the caller had a name. */
export function drawAtLevel(draw: Draw, level: number): Draw {
  if (draw.earlierPrincipals === undefined || level >= LASTING_NAMES_LEVEL) return draw;
  const { earlierPrincipals, ...rest } = draw;
  const principal = earlierPrincipals.find((name) => KEY_NAME.test(name)) ?? draw.provenance.principal;
  return { ...rest, provenance: { ...draw.provenance, principal } };
}

/** Under which names the caller may have drawn, besides its own. */
export function earlierNames(draw: Draw, level: number): readonly string[] {
  return level < LASTING_NAMES_LEVEL ? [] : (draw.earlierPrincipals ?? []);
}
