import { X509Certificate } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { isIPv6 } from "node:net";
import { join } from "node:path";
import { CertificateError } from "../../../lib/tls/certificates.js";
import type { NodeToCertify } from "../../../lib/tls/issue-certificates.js";
import { JOINER_NAME, nodeName } from "../../../lib/tls/node-names.js";

// Decides which nodes and names `folio certs` certifies. Omitted options are read back from the folder's certificates,
// which every release writes in the same order: the node's identity, its host in --peers, OWN_HOSTS, then --hosts.

/** Callers and health checks on the node's own machine. */
const OWN_HOSTS = ["localhost", "127.0.0.1", "::1"];
const LOCAL_PEERS: readonly Peer[] = [1, 2, 3].map((id) => ({ id, host: "127.0.0.1" }));
/** Nodes with NODE_ID=auto have no address in --peers. */
const JOINERS: Peer = { id: "auto", host: "localhost" };

interface Peer {
  readonly id: NodeToCertify["id"];
  readonly host: string;
}

/** A node that has a certificate in the folder. */
interface Certified extends Peer {
  /** The names from --hosts. */
  readonly extras: readonly string[];
}

/** The command's options; undefined if omitted. */
export interface CertsRequest {
  readonly peers: readonly Peer[] | undefined;
  readonly hosts: readonly string[] | undefined;
  readonly joiners: boolean | undefined;
}

interface CertsPlan {
  readonly nodes: readonly NodeToCertify[];
  /** The nodes are those that have a certificate in the folder. Nothing there shows whether the cluster has others. */
  readonly isReadBack: boolean;
  readonly warnings: readonly string[];
}

/** @throws CertificateError if --peers is omitted, and a node's address can't be read back */
export function planCertificates(folder: string, request: CertsRequest): CertsPlan {
  const { earlier, damaged } = readFolder(folder);
  const problems = damaged.map((id) => `${certificatePath(folder, id)} is not a certificate for node ${id}`);
  if (problems.length > 0 && request.peers === undefined) {
    throw new CertificateError(`${problems.join("; ")}: pass --peers and --hosts to issue the certificates again`);
  }
  const members = earlier.filter(({ id }) => id !== "auto");
  const hasJoiners = request.joiners || members.length < earlier.length || damaged.includes("auto");
  const peers = [...(request.peers ?? (members.length > 0 ? members : LOCAL_PEERS)), ...(hasJoiners ? [JOINERS] : [])];
  const renewed = earlier.filter(({ id }) => peers.some((peer) => peer.id === id));
  const nodes = peers.map(({ id, host }) => {
    const extras = request.hosts ?? keptExtras(id, renewed.length > 0 ? renewed : earlier);
    return { id, hosts: [host, ...OWN_HOSTS, ...extras] };
  });

  const warnings = [...problems.map((problem) => `${problem}, so its names are lost`), ...droppedNames(renewed, nodes)];
  for (const { id, host } of earlier.filter((node) => !renewed.includes(node))) {
    const nodeFolder = join(folder, `node-${id}`);
    warnings.push(`node ${id} (${host}) isn't in --peers, and was not renewed. If it is gone, delete ${nodeFolder}`);
  }
  const isComplete = request.peers !== undefined && request.hosts !== undefined;
  if (members.length === 0 && !isComplete && existsSync(join(folder, "ca.crt"))) {
    warnings.push(`${folder} had no earlier certificates to take names from. To renew, pass both --peers and --hosts`);
  }
  return { nodes, isReadBack: request.peers === undefined && members.length > 0, warnings };
}

/** A renewed node keeps its own names from --hosts, and a new node gets those of the others. */
function keptExtras(id: Peer["id"], earlier: readonly Certified[]): readonly string[] {
  const all = earlier.flatMap(({ extras }) => extras);
  const own = earlier.find((node) => node.id === id);
  if (own === undefined) return all;
  // A certificate has each name once. After `--peers 1=a:7070,2=b:7070 --hosts a`, only node 2's shows that a is in
  // --hosts.
  return all.includes(own.host) ? [own.host, ...own.extras] : own.extras;
}

function droppedNames(renewed: readonly Certified[], nodes: readonly NodeToCertify[]): readonly string[] {
  const foldersByName = new Map<string, readonly string[]>();
  for (const { id, host, extras } of renewed) {
    const kept = nodes.find((node) => node.id === id)?.hosts.map((name) => shortForm(name).toLowerCase());
    for (const name of [host, ...extras].filter((name) => !kept?.includes(name.toLowerCase()))) {
      foldersByName.set(name, [...(foldersByName.get(name) ?? []), `node-${id}`]);
    }
  }
  return [...foldersByName].map(
    ([name, folders]) =>
      `${name} was dropped from ${folders.join(", ")}, so clients can no longer connect by that name`,
  );
}

function certificatePath(folder: string, id: Peer["id"]): string {
  return join(folder, `node-${id}`, "tls.crt");
}

function readFolder(folder: string) {
  const numbered = (existsSync(folder) ? readdirSync(folder) : [])
    .flatMap((name) => /^node-([1-9]\d*)$/.exec(name)?.[1] ?? [])
    .map(Number)
    .sort((a, b) => a - b);
  const earlier: Certified[] = [];
  const damaged: Peer["id"][] = [];
  for (const id of [...numbered, JOINERS.id]) {
    const path = certificatePath(folder, id);
    if (!existsSync(path)) continue;
    const identity = id === "auto" ? JOINER_NAME : nodeName(id);
    const names = namesIn(readFileSync(path));
    const [host = "localhost", ...others] = names.filter((name) => name !== identity);
    const extras = others.filter((name) => !OWN_HOSTS.includes(name));
    if (names.includes(identity)) earlier.push({ id, host, extras });
    else damaged.push(id);
  }
  return { earlier, damaged };
}

/** A certificate's DNS names and IP addresses in their order; none if the file isn't a certificate. */
function namesIn(file: Buffer): readonly string[] {
  try {
    const entries = new X509Certificate(file).subjectAltName?.split(", ") ?? [];
    return entries.flatMap((entry) => /^(?:DNS|IP Address):(.+)$/.exec(entry)?.[1] ?? []).map(shortForm);
  } catch {
    return [];
  }
}

/** Gives each IPv6 address one spelling: OpenSSL prints ::1 as 0:0:0:0:0:0:0:1. */
function shortForm(host: string): string {
  return isIPv6(host) ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host;
}
