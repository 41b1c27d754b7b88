#!/usr/bin/env node
import { readFileSync } from "node:fs";
import module from "node:module";
import { fileURLToPath } from "node:url";
import { WORKER_MARKER } from "../../lib/worker-marker.js";
import { exitCode } from "../api-calls/exit-code.js";
import { ignoreHangup, ignoreStopSignals } from "./base/signals.js";
import { guardOutput } from "./output/output-guard.js";

/** package.json is three folders above dist/bin/folio, where this file runs. */
const packagePath = new URL("../../../package.json", import.meta.url);
const { version } = JSON.parse(readFileSync(packagePath, "utf8")) as { readonly version: string };

guardOutput();
// A node sets this variable for its worker processes. A worker ignores stop signals, because its node stops it.
if (process.env[WORKER_MARKER] === undefined) ignoreHangup();
else ignoreStopSignals();
const isInImage = process.env["FOLIO_CONTAINER"] === "true";
// Accept an extra leading "folio" in the image. Users must type it for `docker exec`, and may do so for `docker run`,
// whose entry point already supplies it.
const args = process.argv.slice(isInImage && process.argv[2] === "folio" ? 3 : 2);
if (args.length === 1 && args[0] === "--version") {
  // Print the version without loading any command.
  process.stdout.write(`${version}\n`);
} else {
  if (isInImage) (await import("./serve/container-env.js")).adaptToContainer(process.env);
  const code = await (args[0] === "node" ? runNode() : (await import("./commands.js")).runFolio(version, args));
  // A successful command may have set its own exit code.
  if (code !== exitCode.ok) process.exitCode = code;
}

/** A node loads no other command and reuses compiled code, because callers wait while it restarts. */
async function runNode(): Promise<number> {
  // Node 20 has no such cache. Its default folder is in /tmp, where another user could plant code. If this folder can't
  // be written, the start is only slower.
  const { enableCompileCache } = module as { enableCompileCache?: (folder: string) => unknown };
  enableCompileCache?.(fileURLToPath(new URL("code-cache", import.meta.url)));
  return (await import("./serve/node.js")).runFolio(version, args);
}
