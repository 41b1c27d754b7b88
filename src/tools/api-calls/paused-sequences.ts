import type { Cluster } from "./responses.js";

/** Names what a restore has paused, as in "INV, acme:INV and others". `folio doctor` and the console say the same. */
export function describePaused({ paused_sequences: paused }: Pick<Cluster, "paused_sequences">): string {
  if (paused === undefined || (paused.more && paused.prefixes.length === 0)) return "all sequences";
  if (paused.prefixes.length === 0) return "new sequences and tenants";
  return new Intl.ListFormat("en-GB").format([...paused.prefixes, ...(paused.more ? ["others"] : [])]);
}
