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

/** What all machines share. */
export interface Site {
  readonly time: Time;
  readonly oracle: Oracle;
  readonly ids: Random;
  readonly note: (line: string) => void;
  /** Ends the history after the current step. */
  readonly fail: (violation: Violation) => void;
}

/** The data folders of a cluster's nodes, and the newest block in them. */
export class Disks {
  /** By node id. */
  readonly directories = new Map<number, Directory>();
  tip: Block | undefined;
  /** This data has continued these archives without some draws, for a reason that the manual lists. */
  readonly overlooked: { readonly folder: Folder; readonly draw: Block; readonly exception: Exception }[] = [];

  /** An empty folder, if the node has none yet. */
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
  /** It is production. */
  readonly counts: boolean;
}

/** No node took a command. */
export class Unavailable extends Error {
  override readonly name = "Unavailable";
}

/** The processes of one cluster, from their start to their stop. */
export interface Cluster {
  readonly disks: Disks;
  readonly settings: Settings;
  /** "" while it is empty. */
  readonly clusterId: string;
  readonly tables: SequenceTables;
  /** What its status says about the archive; "" if all is well. */
  readonly problem: string;
  /** Some nodes wait while others serve. */
  readonly isPartlyClosed: boolean;
  /** Why it issues no numbers; "" if it does. Empty nodes create a cluster as soon as they may. */
  obstacle(): Promise<string>;
  /** @param factsOf what the result means to the oracle @throws Unavailable */
  run(command: Command, factsOf: (result: CommandResult) => Facts): Promise<CommandResult>;
  /** The chunks of a backup. */
  snapshot(): Promise<Uint8Array[]>;
  stop(how: "SIGTERM" | "SIGKILL"): Promise<void>;
}
