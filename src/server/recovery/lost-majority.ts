import type { AccessProblem } from "../../lib/access-problem.js";
import { ARCHIVE, ifManual, recoverCommand, restoreCommand } from "../../lib/advice.js";
import { NO_REASON, type Reason } from "../../raft/causes.js";
import type { LostMajority } from "../../raft/host.js";
import { DATA_DIR } from "../../raft/offline.js";
import { currentClusters, follows } from "./archive/histories.js";
import { type Catalog, restorableEnd } from "./archive/layout.js";
import { nodeNames } from "./raft-wording.js";

// Advises whether to recover from a surviving node or to restore from the archive, after a majority was lost. Running
// nodes and `folio recover` both use this file, so that they give the same advice.

/**
 * The parts of the suggested command that depend on where it is shown: shell-quoted paths in a terminal, and
 * placeholders in a node's responses.
 */
interface Words {
  readonly archive: string;
  /** The options that name the survivor's data. */
  readonly node: string;
}

/**
 * Words the step of running a command. `ifManual` leaves its text out where a script or the Helm chart does that part.
 */
function runOn(survivor: number, command: string): string {
  return `${ifManual("stop all nodes, and ")}run ${command}${ifManual(` on node ${survivor}`)}`;
}

/** Why and how to restore instead of recovering; undefined unless the archive goes further than the survivor. */
export function restoreAdvice(
  { clusterId, survivor, lastIndex }: Pick<LostMajority, "clusterId" | "survivor" | "lastIndex">,
  catalog: Catalog | undefined,
  { archive, node }: Words,
): string | undefined {
  const current = catalog === undefined ? [] : currentClusters(catalog);
  const own = current.find(({ id }) => id === clusterId);
  const end = (own && restorableEnd(own))?.index ?? 0;
  if (end <= lastIndex) return undefined;
  const saved = end - lastIndex === 1 ? "1 entry" : `${end - lastIndex} entries`;
  const cluster = current.length > 1 ? clusterId : undefined;
  return (
    `${runOn(survivor, restoreCommand({ source: archive, node, cluster, safetyDistance: "auto" }))}. ` +
    `The archive extends to entry ${end}, and node ${survivor} only to entry ${lastIndex}, so a restore saves ${saved} that a recovery would lose.`
  );
}

/**
 * The advice if a missing voter fails its TLS handshakes; otherwise undefined. That voter is running, and may be part of
 * a healthy majority, so a new cluster could issue numbers twice.
 */
export function certificateAdvice(lost: LostMajority, problems: readonly AccessProblem[]): Reason | undefined {
  const running = lost.missing.filter((id) => problems.some(({ peerId }) => peerId === id));
  if (!lost.canReturn || running.length === 0) return undefined;
  const text =
    `Correct the certificates in PEER_TLS_DIR: TLS handshakes with ${nodeNames(running)} fail, and the log says why. ` +
    "Stop any node that belongs to another cluster.";
  return { text, kinds: ["handshakeFailed"] };
}

/**
 * What a running node advises; NO_REASON if the archive shows that the cluster was already restored.
 * @param catalog undefined if the node has no archive, or can't read it
 */
export function lostMajorityAdvice(lost: LostMajority, nodeId: number, catalog: Catalog | undefined): Reason {
  // `missing` are the voters that can't be reached, and `emptied` those that came back without their data. `canReturn`
  // says whether a majority with data is still possible. `survivor` is the node to continue from.
  const { clusterId, missing, emptied, canReturn, survivor } = lost;
  if (catalog !== undefined && currentClusters(catalog).some((other) => follows(other, clusterId))) return NO_REASON;
  // The logger replaces DATA_DIR with this node's folder, so another node's folder needs a different placeholder.
  const node = `--data-dir ${survivor === nodeId ? DATA_DIR : "<its-data-dir>"}`;
  const recovery =
    `${runOn(survivor, recoverCommand({ node: `${node} --node-id ${survivor}`, safetyDistance: "<count>" }))}. ` +
    "Keep BACKUP_TO set if the cluster has an archive, and choose a count above the draws that any sequence may have lost.";
  const restore = restoreAdvice(lost, catalog, { archive: ARCHIVE, node });
  const steps = restore ?? recovery;
  const text = canReturn
    ? `Start ${nodeNames(missing)} on the same data, or check the connection. Nothing is lost if a majority comes back. ` +
      `Only if that is impossible, ${steps}`
    : `${steps.charAt(0).toUpperCase()}${steps.slice(1)} The data of ${nodeNames(emptied)} is gone. ` +
      "If it is just in another folder or an unmounted volume, use it instead, and nothing is lost.";
  const kinds = ["majorityLost"];
  if (survivor === nodeId) kinds.push("newestSurvivor");
  if (restore !== undefined) kinds.push("archiveAhead");
  return { text, kinds };
}
