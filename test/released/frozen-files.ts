import { readFileSync, writeFileSync } from "node:fs";
import { read, type Surface, written } from "./surface.js";

/** Set by `npm run freeze`, which records what was added since the last release. */
export const IS_RELEASE = process.env["FOLIO_RELEASE"] === "1";

export function releasedSurface(name: string): Surface {
  return read(readFileSync(pathOf(name), "utf8"));
}

export function release(name: string, surface: Surface): void {
  writeFileSync(pathOf(name), written(surface));
}

function pathOf(name: string): string {
  return `test/released/frozen/${name}.txt`;
}
