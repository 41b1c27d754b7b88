import { hasCluster, type NodeReport } from "./node-report.js";

/** All Ed25519 public keys start alike, so a key is named by this many of its last characters. */
const SHOWN_LENGTH = 8;

/** A note if some node has SIGNING_KEY_FILE, but not all sign with that key. An auditor would reject some reports. */
export function signingKeyNotes(reports: readonly NodeReport[]): readonly string[] {
  const nodes = reports
    .filter(hasCluster)
    .flatMap(({ cluster: { node_id: id, signing_key: key } }) => (key === undefined ? [] : { id, ...key }))
    // An unusable file has its own finding.
    .filter((node) => !node.is_configured || node.public_key !== null)
    .sort((left, right) => left.id - right.id);
  if (!nodes.some((node) => node.is_configured) || new Set(nodes.map((node) => node.public_key)).size === 1) return [];
  const idsByKey = new Map<string, Set<number>>();
  for (const { id, is_configured: isConfigured, public_key: key } of nodes) {
    const name = isConfigured ? `the key ending in ${key?.slice(-SHOWN_LENGTH)}` : "SIGNING_KEY_FILE isn't set";
    idsByKey.set(name, (idsByKey.get(name) ?? new Set<number>()).add(id));
  }
  const groups = [...idsByKey].map(([name, ids]) => `node${ids.size === 1 ? "" : "s"} ${[...ids].join(", ")}: ${name}`);
  return [
    `the nodes sign reports with different keys (${groups.join("; ")}). Save the output of folio checkpoints --keys for your auditor, then restart the nodes one at a time with the same SIGNING_KEY_FILE`,
  ];
}
