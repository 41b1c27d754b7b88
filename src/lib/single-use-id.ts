/** The start of a request id that a node runs only once. The console sends one with a write that has no key. */
export const SINGLE_USE_ID = "folio-console-once-";
