import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeFolders } from "../src/raft/storage/durable-directory.js";
import { LaunchError } from "./launch-error.js";

/** The settings a local cluster was created with. They can't change, because its log holds the founders' addresses. */
export interface Founding {
  readonly nodes: number;
  readonly portOffset: number;
}

/** The current members of a local cluster. */
export interface Members {
  readonly ids: readonly number[];
  /** The members that joined later. The others created the cluster. */
  readonly joined: readonly number[];
}

const fileName = "cluster.json";

/** Holds the port and token of the launcher that runs on the folder. */
export const CONTROL_FILE = "control.json";

/**
 * The initial settings and current members of the cluster in this folder; undefined if there is none.
 *
 * @throws LaunchError if that is damaged
 */
export function readFounding(dataDir: string): (Founding & Members) | undefined {
  const path = join(dataDir, fileName);
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
  try {
    const shape = (JSON.parse(text) ?? {}) as Partial<Founding & Members>;
    const { nodes, portOffset } = shape;
    if (Number.isInteger(nodes) && Number.isInteger(portOffset)) {
      // If no members are saved, they are still the founders.
      const { ids = foundersOf(nodes as number), joined = [] } = shape;
      if (isListOfIds(ids) && isListOfIds(joined)) return { nodes, portOffset, ids, joined } as Founding & Members;
    }
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new LaunchError(`${path} is damaged: it should say how many nodes the cluster has and its port offset`);
}

function isListOfIds(ids: unknown): boolean {
  return Array.isArray(ids) && ids.every((id) => Number.isInteger(id) && id > 0);
}

export function foundersOf(nodes: number): readonly number[] {
  return Array.from({ length: nodes }, (_, place) => place + 1);
}

/** Atomic: a killed process leaves either the old shape or the new one. */
function writeClusterFile(dataDir: string, shape: Founding & Partial<Members>): void {
  const path = join(dataDir, fileName);
  writeFileSync(`${path}.partial`, `${JSON.stringify(shape)}\n`);
  renameSync(`${path}.partial`, path);
}

/**
 * Saves the initial settings of the cluster in `dataDir`, or checks them against the saved ones.
 * @returns its members
 * @throws FolderFailure if the folder can't be created; LaunchError if the settings differ, because the nodes wouldn't
 * find each other
 */
export function saveOrCheckFounding(dataDir: string, { nodes, portOffset }: Founding): Members {
  const founded = readFounding(dataDir);
  if (founded === undefined) {
    makeFolders(dataDir);
    writeClusterFile(dataDir, { nodes, portOffset });
    return { ids: foundersOf(nodes), joined: [] };
  }
  if (founded.nodes === nodes && founded.portOffset === portOffset) return founded;
  throw new LaunchError(
    `${dataDir} holds a cluster of ${founded.nodes} nodes with port offset ${founded.portOffset}: ` +
      `start it with --nodes ${founded.nodes} --port-offset ${founded.portOffset}, or choose another --data-dir`,
  );
}

/** Saves the members for the next start. */
export function saveMembers(dataDir: string, { nodes, portOffset }: Founding, { ids, joined }: Members): void {
  writeClusterFile(dataDir, { nodes, portOffset, ids, joined });
}
