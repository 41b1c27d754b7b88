import type { PeerCertificate } from "node:tls";

const NODE = /^DNS:node-(?<id>[1-9]\d{0,9})\.folio$/;
/** The DNS name that all nodes share whose ids the cluster assigns. */
export const JOINER_NAME = "joiner.folio";
/** Joiners' ids start here, so that a joiner can't claim the id of a node with its own certificate. */
export const FIRST_JOINER_ID = 10_000;

type Names = Pick<PeerCertificate, "subjectaltname">;

/** The DNS name that makes a certificate this node's. */
export function nodeName(id: number): string {
  return `node-${id}.folio`;
}

/** Names with a comma in them stand in quotes, and match nothing. */
function namesOf({ subjectaltname = "" }: Names): readonly string[] {
  return subjectaltname.split(", ");
}

function isJoiners(certificate: Names): boolean {
  return namesOf(certificate).includes(`DNS:${JOINER_NAME}`);
}

/** Whether its holder may speak as this node; "auto": as one whose id the cluster has yet to assign. */
export function isNodes(certificate: Names, id: number | "auto"): boolean {
  if (id === "auto" || (id >= FIRST_JOINER_ID && isJoiners(certificate))) return isJoiners(certificate);
  return namesOf(certificate).includes(`DNS:${nodeName(id)}`);
}

/** Whose it is, as the rest of a sentence; undefined: it isn't a node's. */
export function holderOf(certificate: Names): string | undefined {
  if (isJoiners(certificate)) return "that of nodes with NODE_ID=auto";
  const ids = namesOf(certificate).flatMap((name) => NODE.exec(name)?.groups?.["id"] ?? []);
  return ids.length === 0 ? undefined : `that of node ${ids.join(", ")}`;
}
