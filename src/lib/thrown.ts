import { propertiesOf } from "./properties.js";

/** The text of a thrown value. It avoids `instanceof`, which fails for Node's own errors in a sandbox such as Jest's. */
export function errorText(thrown: unknown): string {
  const { message } = propertiesOf(thrown);
  return typeof message === "string" ? message : String(thrown);
}

/** Wraps a thrown value in an Error unless it is one. */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
