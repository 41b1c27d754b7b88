import type { Command } from "../../../../src/sequence/command.js";
import type { SequenceTables } from "../../../../src/sequence/machine/tables/tables.js";
import type { CommandResult } from "../../../../src/sequence/result.js";
import type { Random } from "../../../simulation/engine/random.js";
import { Directory } from "../directory.js";
import type { Block, Exception, Facts } from "./blocks.js";
import type { Folder, Location } from "./location.js";
import type { Oracle, Violation } from "./oracle.js";
import type { Time } from "./time.js";

export function addressOf(nodeId: number): string {
  return `node-${nodeId}:7070`;
}

/** The simulation's environment, which all clusters and commands of one run share. */
export interface Site {
  readonly time: Time;
  readonly oracle: Oracle;
  readonly ids: Random;
  readonly note: (line: string) => void;
  /** Reports a violation, which fails the run once the current step is over. */
  readonly fail: (violation: Violation) => void;
}

/** The data folders of a cluster's nodes, and the newest block in them. */
export class Disks {
  /** By node id. */
  readonly directories = new Map<number, Directory>();
  tip: Block | undefined;
  /**
   * Draws that this data lacked when it wrote to that archive folder, each with the manual's exception that excuses it.
   * The excuse still holds after a restart.
   */
  readonly overlooked: { readonly folder: Folder; readonly draw: Block; readonly exception: Exception }[] = [];

  /** The node's data folder. An empty one is created on first use. */
  of(nodeId: number, ids: Random): Directory {
    const directory = this.directories.get(nodeId) ?? new Directory(ids.id(), nodeId);
    this.directories.set(nodeId, directory);
    return directory;
  }

  /** Snapshots of all disks at the same moment. */
  copy(): Disks {
    const copy = new Disks();
    for (const [nodeId, directory] of this.directories) copy.directories.set(nodeId, directory.copy());
    copy.tip = this.tip;
    copy.overlooked.push(...this.overlooked);
    return copy;
  }
}

export interface Settings {
  readonly name: string;
  readonly backupTo: Location | undefined;
  readonly keepDays: number;
  /** Whether this is production. Numbers that a drill or a copy issues don't count as issued. */
  readonly counts: boolean;
}

/** Thrown if no node accepts a command. */
export class Unavailable extends Error {
  override readonly name = "Unavailable";
}

/** The processes of one cluster, from their start to their stop. */
export interface Cluster {
  readonly disks: Disks;
  readonly settings: Settings;
  /** "" until the cluster has been created. */
  readonly clusterId: string;
  readonly tables: SequenceTables;
  /** What its status says about the archive; "" if all is well. */
  readonly problem: string;
  /** Whether some nodes refuse to serve because of their archive, while others serve. */
  readonly isPartlyClosed: boolean;
  /** Why it issues no numbers; "" if it does. Empty nodes create a cluster as soon as they may. */
  obstacle(): Promise<string>;
  /** @param factsOf describes the result for the oracle @throws Unavailable */
  run(command: Command, factsOf: (result: CommandResult) => Facts): Promise<CommandResult>;
  /** The chunks of a backup. */
  snapshot(): Promise<Uint8Array[]>;
  stop(how: "SIGTERM" | "SIGKILL"): Promise<void>;
}
