import { type Definition, defaultDefinition, isSameValue, SETTING_NAMES } from "./definition/definition.js";
import { localName } from "./tenants.js";

// The sample INVOICE (cluster/sequences.yaml) reuses released numbers, and in a demo it can be reset without a key,
// because the callers of the older multi-site service expect both. Its name invites real use, which must inherit neither.

/** The sequence that all sites share, unless a request names another. */
export const SITES_SEQUENCE = "INVOICE";

/** The sample's template, and the default, which gives the same numbers. The sites' first draw may create it with that. */
const TEMPLATES = ["%s%06d", ""];

/** Whether this is the sample or a tenant's copy of it, with its gap policy and template. */
export function reusesAsSample({
  prefix,
  template,
  gapPolicy,
}: Pick<Definition, "prefix" | "template" | "gapPolicy">): boolean {
  return localName(prefix) === SITES_SEQUENCE && gapPolicy === "reuse" && TEMPLATES.includes(template);
}

/** `reusesAsSample` checks the first two. The time zone comes from the cluster, and the description from the file. */
const VARYING_SETTINGS = ["template", "gapPolicy", "timeZone", "description"];

export function hasSampleSettings(definition: Definition): boolean {
  const defaults = defaultDefinition(SITES_SEQUENCE, 0);
  const others = SETTING_NAMES.filter((name) => !VARYING_SETTINGS.includes(name));
  return reusesAsSample(definition) && others.every((name) => isSameValue(definition[name], defaults[name]));
}
