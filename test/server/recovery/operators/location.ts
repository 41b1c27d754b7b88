import type { ArchiveTarget } from "../../../../src/server/recovery/archive/layout.js";
import { type Delivery, memoryTarget, type Objects } from "../../../simulation/engine/memory-target.js";
import { type Block, lineOf } from "./blocks.js";

const FULL = /^(\w{32})\/full\/.*-(\w{32})-\w{16}\.backup$/;
const SEGMENT = /^(\w{32})\/log\/.*-(\w{32})-\w{16}-(\d+)-\d+\.log$/;

/** A full backup or a segment, as the oracle sees it. */
export interface Stored {
  readonly key: string;
  readonly clusterId: string;
  readonly tip: Block;
  /** A segment's first entry; undefined for a full backup. */
  readonly first: number | undefined;
}

/**
 * The objects in one archive folder. The oracle parses their names itself, to stay independent of the code it tests.
 */
export class Folder {
  readonly objects: Objects = new Map();
  /** For each cluster that `folio start-afresh` abandoned, its last archived index at that time. */
  readonly #givenUp = new Map<string, number>();
  readonly #blocks: ReadonlyMap<string, Block>;

  /** @param blocks by the journal's hash */
  constructor(blocks: ReadonlyMap<string, Block>) {
    this.#blocks = blocks;
  }

  get stored(): readonly Stored[] {
    return [...this.objects.keys()].flatMap((key) => {
      const [, clusterId, hash = "", first] = FULL.exec(key) ?? SEGMENT.exec(key) ?? [];
      if (clusterId === undefined) return [];
      const tip = this.#blocks.get(hash);
      if (tip === undefined) throw new Error(`${key} ends with a block that no cluster wrote`);
      return [{ key, clusterId, tip, first: first === undefined ? undefined : Number(first) }];
    });
  }

  /** The objects of the clusters that weren't abandoned, or have archived more since. */
  get inForce(): readonly Stored[] {
    const { stored } = this;
    const past = stored.filter(({ clusterId, tip }) => tip.index > (this.#givenUp.get(clusterId) ?? 0));
    const ids = new Set(past.map(({ clusterId }) => clusterId));
    return stored.filter(({ clusterId }) => ids.has(clusterId));
  }

  /** Whether a marker file says that this cluster was restored from another, or another from it. */
  hasMarkerWith(clusterId: string): boolean {
    return [...this.objects.keys()].some((key) => /\/(continues|covers)-/.test(key) && key.includes(clusterId));
  }

  giveUp(kept: string | undefined): void {
    for (const { clusterId, tip } of this.stored) {
      this.#givenUp.set(clusterId, Math.max(tip.index, this.#givenUp.get(clusterId) ?? 0));
    }
    this.#givenUp.delete(kept ?? "");
  }
}

/** The blocks that a full backup and the segments after it lead to. */
export function replayable(stored: readonly Stored[]): readonly Block[] {
  return [...new Set(stored.map(({ clusterId }) => clusterId))].flatMap((id) => {
    const own = stored.filter(({ clusterId }) => clusterId === id).sort((a, b) => a.tip.index - b.tip.index);
    const reached = new Set(own.filter(({ first }) => first === undefined).map(({ tip }) => tip));
    for (const { tip, first } of own) {
      if (first === undefined) continue;
      const line = lineOf(tip);
      const entries = line.slice(0, line.findIndex(({ index }) => index < first) + 1);
      const from = entries.findLastIndex((block) => reached.has(block));
      for (const block of entries.slice(0, Math.max(0, from))) reached.add(block);
    }
    return [...reached];
  });
}

/** A BACKUP_TO path with a network share mounted on it. While that is unmounted, nodes see the folder underneath. */
export class Location {
  readonly name: string;
  readonly share: Folder;
  readonly #mountPoint: Folder;
  isMounted = true;
  /** Requests fail until then, in monotonic ms. */
  downUntilMs = 0;
  latencyMs = 0;

  constructor(name: string, blocks: ReadonlyMap<string, Block>) {
    this.name = name;
    this.share = new Folder(blocks);
    this.#mountPoint = new Folder(blocks);
  }

  get folder(): Folder {
    return this.isMounted ? this.share : this.#mountPoint;
  }

  /** An archive target whose calls go to the share or the folder underneath, whichever is visible at the time. */
  target(deliver: Delivery): ArchiveTarget {
    const visible = () => memoryTarget(this.folder.objects, deliver);
    return {
      ...visible(),
      name: this.name,
      list: (folder) => visible().list(folder),
      size: (key) => visible().size(key),
      read: (key) => visible().read(key),
      write: (key, bytes) => visible().write(key, bytes),
      remove: (folder, names) => visible().remove(folder, names),
    };
  }
}
