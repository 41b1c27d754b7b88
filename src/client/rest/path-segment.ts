import { FolioError } from "../error.js";

/** One step of a path, so that what a user typed stays one step. */
export function segment(text: string): string {
  if (text === "" || text === "." || text === "..") {
    throw new FolioError("VALIDATION_ERROR", `"${text}" is not a prefix`, { field: "prefix" });
  }
  return encodeURIComponent(text);
}
