import { instantText } from "../../../lib/time.js";
import { SITES_SEQUENCE } from "../../../sequence/public/definitions.js";
import { Problem } from "./problem.js";

// Shared by the multi-site service's routes (src/server/legacy) and the demonstrations, which draw from its sequence.

/** The error if the sites' sequence isn't defined and AUTO_CREATE is off. Its callers expect `gap_policy: reuse`. */
export function noSitesSequence(): Problem {
  const remedy = `define it with folio config set ${SITES_SEQUENCE} --gap-policy reuse`;
  return new Problem("NOT_FOUND", `there is no sequence ${SITES_SEQUENCE}: ${remedy}`);
}

/** UTC with a fraction, without the zone. */
export function utcMillis(time: number): string {
  return instantText(time).slice(0, -1);
}
