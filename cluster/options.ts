import type { Members } from "./founding.js";
import type { NodeExit, NodeProcessOptions, NodeRun } from "./node-process.js";
import type { NodePorts } from "./ports.js";

export interface LocalClusterOptions {
  /** How many nodes create the cluster. Their ids start at 1. */
  readonly nodes: number;
  /** The current members, if they have changed since the cluster was created. */
  readonly members?: Members;
  /** Node i keeps its data in `node-i` below it and writes what it prints to `node-i.log`. */
  readonly dataDir: string;
  readonly ports: (id: number) => NodePorts;
  /** Configuration for all nodes, or for each by its id; wins over what the launcher sets. */
  readonly env?: NodeJS.ProcessEnv | ((id: number) => NodeJS.ProcessEnv);
  /** The authority of the nodes' certificates for clients, in PEM; absent without TLS. */
  readonly ca?: string;
  /** Called when a node joins or leaves, early enough for a later start to resume with the same members. */
  readonly onMembers?: (members: Members) => void;
  /** Called when a started node is left out because it is no longer a member. */
  readonly onLeftOut?: (id: number) => void;
  /** Called periodically while a started node doesn't serve yet, with the reason from its /ready. */
  readonly onWaiting?: (id: number, why: string) => void;
  /** Called when a node exits unexpectedly. Nothing restarts it. */
  readonly onUnexpectedExit?: (exit: NodeExit) => void;
  /** How long a node may take until it serves. Default 30 000. */
  readonly readyMs?: number;
  /** How long a node may take to serve once a majority does, where that is enough. Default 10 000. */
  readonly lateMs?: number;
  /** How long a node may take to stop before it is killed. Default 25 000: longer than a node gives itself. */
  readonly graceMs?: number;
  /** How long the others may take to remove a node. Default 20 000. */
  readonly removalMs?: number;
  /** Program and parameters that run a node; the default is `folio node` as compiled beside this file. */
  readonly command?: readonly string[];
  /** Runs a node; by default in its own process. */
  readonly run?: (options: NodeProcessOptions) => Promise<NodeRun>;
}
