import { readFileSync, writeFileSync } from "node:fs";
import { read, type Surface, written } from "./surface.js";

/** `npm run freeze` sets "1" to record what was added since the last release, or "check" to fail if anything is left to record. */
const MODE = process.env["FOLIO_RELEASE"];
export const IS_RELEASE = MODE === "1" || MODE === "check";

export function releasedSurface(name: string): Surface {
  return read(readFileSync(pathOf(name), "utf8"));
}

export function release(name: string, surface: Surface, mode = MODE): void {
  if (mode !== "check") writeFileSync(pathOf(name), written(surface));
  else if (written(surface) !== written(releasedSurface(name))) {
    throw new Error(`${pathOf(name)} lacks this version's additions: run \`npm run freeze\``);
  }
}

function pathOf(name: string): string {
  return `test/released/frozen/${name}.txt`;
}
