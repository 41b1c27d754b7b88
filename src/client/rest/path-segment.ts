import { FolioError } from "../error.js";

/** Encodes user input as exactly one segment of a path. */
export function segment(text: string): string {
  if (text === "" || text === "." || text === "..") {
    throw new FolioError("VALIDATION_ERROR", `"${text}" is not a prefix`, { field: "prefix" });
  }
  return encodeURIComponent(text);
}
