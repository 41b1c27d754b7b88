import { fileURLToPath } from "node:url";
import { runProgram } from "../lib/child.js";
import { ADMIN_KEY } from "./run-scenario.js";

const COMMAND_MS = 3_600_000;

/** Runs the command line as operators do. @returns what it printed */
async function folio(...parameters: readonly string[]): Promise<unknown> {
  const main = fileURLToPath(import.meta.resolve("#folio"));
  return JSON.parse(await runProgram(process.execPath, [main, ...parameters, "--output", "json"], COMMAND_MS));
}

export interface BackupReport {
  /** The last entry in the backup. */
  readonly index: number;
  readonly rows: number;
  readonly bytes: number;
}

/** `folio backup`, from the node with this REST origin. */
export async function backupTo(file: string, origin: string): Promise<BackupReport> {
  return (await folio("backup", file, "--server", origin, "--api-key", ADMIN_KEY)) as BackupReport;
}

/** Ends the pause after a restore without an import, so that only the safety distance protects the lost numbers. */
export async function endSkipping(origin: string): Promise<void> {
  await folio("end-skipping", "--reason", "benchmark", "--server", origin, "--api-key", ADMIN_KEY);
}

/** `folio restore`, for node 1 of a cluster on loopback. */
export async function restoreFrom(
  file: string,
  place: { readonly dataDir: string; readonly peerPort: number; readonly safetyDistance: number },
): Promise<void> {
  // biome-ignore format: several to a line
  await folio(
    "restore", file, "--data-dir", place.dataDir, "--node-id", "1",
    "--address", `127.0.0.1:${place.peerPort}`, "--safety-distance", String(place.safetyDistance),
  );
}
