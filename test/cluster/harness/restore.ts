import { execFile } from "node:child_process";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { NodeLayout } from "../../../src/tools/cli/launcher/launcher.js";
import { HOST } from "./real-cluster.js";
import { WAIT_MS } from "./wait.js";

export const SAFETY_DISTANCE = 100;

/**
 * Deletes the data of a stopped cluster's first node, and restores it from an archive with any version.
 * @param command what runs a node of that version
 */
export async function restoreFirstNode(
  command: readonly string[],
  archive: string,
  { dataDir, ports }: Pick<NodeLayout, "dataDir" | "ports">,
): Promise<void> {
  const folder = join(dataDir, "node-1");
  await rm(folder, { recursive: true });
  const place = ["--data-dir", folder, "--node-id", "1", "--address", `${HOST}:${ports(1).peer}`];
  // Replace the command's last word, "node", with "restore".
  const parameters = [...command.slice(0, -1), "restore", archive, ...place, "--safety-distance", `${SAFETY_DISTANCE}`];
  await promisify(execFile)(process.execPath, parameters, { env: { BACKUP_TO: archive }, timeout: WAIT_MS });
}
