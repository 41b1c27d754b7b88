import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import type { NodePorts } from "../../src/tools/cli/launcher/ports.js";

/** A scenario's parameters. Each scenario has its own defaults. */
export interface Parameters {
  /** Callers drawing at once. */
  readonly clients: number;
  /** How long each of them waits between an answer and its next call; 0: it calls at once. */
  readonly thinkMs: number;
  /** How many numbers to draw, usually to fill the cluster before the measurement. */
  readonly draws: number;
  readonly rounds: number;
  /** How long the load lasts. */
  readonly seconds: number;
  /**
   * The meaning depends on the scenario. flips: bit flips to try; two-failures: pairs of nodes to kill; bounded: the
   * log's limit in entries; stores, sequences, tenants, tenant-import: how many stores, sequences or tenants;
   * old-books: numbers a day.
   */
  readonly count: number;
  readonly seed: number;
}

export interface Table {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly (string | number)[])[];
}

export interface Findings {
  readonly tables: readonly Table[];
  /** A sentence for each violation, such as a failed call, a duplicate number, diverged nodes or an unbounded log. */
  readonly faults: readonly string[];
  /** Missed timing targets, which a busy machine can cause. */
  readonly misses: readonly string[];
}

export interface ClusterShape {
  readonly nodes: number;
  /** How many it may grow to. */
  readonly nodesMax?: number;
  readonly env?: NodeJS.ProcessEnv | ((id: number) => NodeJS.ProcessEnv);
  /** Holds node-1, node-2 and so on; default: a folder of its own. */
  readonly dataDir?: string;
  readonly ports?: (id: number) => NodePorts;
  /** How long a node may take to start or join. */
  readonly readyMs?: number;
}

/** A scenario's resources, all released when it ends. */
export interface ScenarioContext {
  readonly parameters: Parameters;
  /** Prints progress. */
  readonly say: (text: string) => void;
  /** An empty folder. */
  readonly folder: string;
  /** Returns unused ports for nodes 1 to `nodes`. */
  ports(nodes: number): Promise<(id: number) => NodePorts>;
  /** Starts real processes and waits until they serve. A node that exits by itself is a violation. */
  cluster(shape: ClusterShape): Promise<LocalCluster>;
}

export interface Scenario {
  readonly name: string;
  /** What it shows, in one line. */
  readonly about: string;
  readonly defaults: Partial<Parameters>;
  /** It runs in a network namespace of its own, which not every machine allows: `all` leaves it out. */
  readonly hasOwnNetwork?: true;
  /** Whether the scenario needs or excludes TLS. By default it follows `--tls`. */
  readonly tls?: "always" | "never";
  run(context: ScenarioContext): Promise<Findings>;
}
