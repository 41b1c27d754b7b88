/** A file of its own beside the page's (`scripts/console.mjs`): most visits never need it. */
export function loadLists(): Promise<typeof import("./lists.js")> {
  return import("./lists.js");
}
