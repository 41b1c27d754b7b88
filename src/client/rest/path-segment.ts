import { FolioError } from "../error.js";

/** Encodes user input as exactly one segment of a path. */
export function segment(text: string, field = "prefix"): string {
  if (text === "" || text === "." || text === "..") {
    throw new FolioError("VALIDATION_ERROR", `"${text}" is not a ${field}`, { field });
  }
  return encodeURIComponent(text);
}
