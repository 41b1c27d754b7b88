import { loadBundle } from "../load-bundle.js";

/** Loads the doctor's checks and the runbook, a separate bundle (`scripts/console.mjs`) that only the Cluster page needs. */
export function loadDoctor(): Promise<typeof import("./findings.js")> {
  return loadBundle(import("./findings.js"));
}
