import { loadBundle } from "../load-bundle.js";

/** Loads the list reader, a separate bundle (`scripts/console.mjs`) that most visits never need. */
export function loadLists(): Promise<typeof import("./lists.js")> {
  return loadBundle(import("./lists.js"));
}
