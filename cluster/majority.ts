import { LaunchError } from "./launch-error.js";

/** A member that doesn't serve while the others do. */
export interface Absence {
  readonly id: number;
  /** The reason, including the node's last output. */
  readonly why: string;
}

/** The outcome of waiting for a node. "out": it is no longer a member, and doesn't count. */
export type Standing = "serves" | "out";

export interface Waiting {
  readonly ids: readonly number[];
  /** How many of this many members must serve. */
  readonly needed: (members: number) => number;
  /** Rejects with LaunchError if the node is a member and exits, takes too long, or is late. */
  readonly standing: (id: number, late: AbortSignal) => Promise<Standing>;
  /** How long the others may take once enough serve. */
  readonly lateMs: number;
}

/**
 * Waits until all nodes serve, or enough do and the others are late.
 * @returns the members that don't serve
 * @throws LaunchError as soon as too few can
 */
export async function waitForEnough({ ids, needed, standing, lateMs }: Waiting): Promise<readonly Absence[]> {
  const late = new AbortController();
  const absent: Absence[] = [];
  let members = ids.length;
  let serving = 0;
  let timer: NodeJS.Timeout | undefined;
  const settled = async (id: number): Promise<void> => {
    try {
      if ((await standing(id, late.signal)) === "serves") serving += 1;
      else members -= 1;
    } catch (error) {
      if (!(error instanceof LaunchError)) throw error;
      absent.push({ id, why: error.message });
      if (members - absent.length < needed(members)) throw new LaunchError(absent.map(({ why }) => why).join("\n"));
    }
    if (serving >= needed(members)) timer ??= setTimeout(() => late.abort(), lateMs);
  };
  try {
    await Promise.all(ids.map((id) => settled(id)));
    return absent;
  } finally {
    clearTimeout(timer);
    late.abort();
  }
}
