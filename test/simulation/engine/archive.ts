import { setImmediate as drainMicrotasks } from "node:timers/promises";
import { blockIdUpTo } from "../../../src/raft/offline/entries.js";
import type { Replica } from "../../../src/raft/replica/replica.js";
import { journalLink } from "../../../src/raft/state-machine/journal.js";
import { MemoryStateDisks, openMemoryStateStore } from "../../../src/raft/storage/memory/state-store.js";
import type { StateStore } from "../../../src/raft/storage/state-store.js";
import type { SnapshotSource } from "../../../src/raft/transport/transport.js";
import { type ArchivedReplica, Archiver } from "../../../src/server/recovery/archive/archiver.js";
import {
  ArchiveDamaged,
  type ArchiveTarget,
  listSegments,
  readCatalog,
  readSegment,
} from "../../../src/server/recovery/archive/layout.js";
import { ARCHIVE_LIMITS } from "../../../src/server/recovery/archive/limits.js";
import { DigestMismatch } from "../../../src/server/recovery/rebuild/apply-archived.js";
import { ArchiveBroken, loadArchived } from "../../../src/server/recovery/rebuild/archived-log.js";
import { WHOLE_HISTORY } from "../../../src/server/recovery/rebuild/cut.js";
import { loadState } from "../../../src/server/recovery/rebuild/restore-stores.js";
import { type Delivery, memoryTarget, type Objects } from "./memory-target.js";
import type { ArchivePlan } from "./plan/plan.js";
import { Random } from "./random.js";
import type { World, WorldNode } from "./world.js";

/** One run in three has an archive. */
export function planArchive(random: Random, mounts: Random, chaosMs: number): ArchivePlan | undefined {
  if (!random.chance(1 / 3)) return undefined;
  return {
    latencyMs: random.between(1, 40),
    failureChance: random.pick([0, 0.02, 0.1]),
    lateChance: random.pick([0, 0.1]),
    outages: Array.from({ length: random.integer(0, 2) }, () => ({
      atMs: random.between(1000, chaosMs),
      forMs: random.between(500, 6000),
    })),
    unmounts: mounts.chance(0.5)
      ? [{ atMs: mounts.between(2000, chaosMs - 4000), forMs: mounts.between(300, 4000) }]
      : [],
    disasterAtMs: random.between(2000, chaosMs),
    keepMs: random.pick([2000, 86_400_000]),
    limits: {
      segmentBytes: random.pick([500, 2_000_000]),
      fullAfterBytes: random.pick([5000, 30_000_000]),
      upkeepIntervalMs: random.pick([4000, 600_000]),
    },
  };
}

const CHECKER = "archive";
/** How long a healed cluster may take to archive everything. */
export const ARCHIVED_WITHIN_MS = 10_000;
/** How long a new leader may take to list the archive and notice missing objects. */
export const FIRST_CHECK_MS = 1.5 * ARCHIVE_LIMITS.retryMs;
/** Caps the archiver's backoff delays, because a run is too short for the production values. */
const SHORT_PAUSES = { checkPauseMaxMs: 2000, fullPauseMaxMs: 2000, repairPauseMaxMs: 2000 };
const WITNESS_OBJECTS = /differs from the one in the archive|was replaced|doesn't continue/;

/**
 * A simulated object store that all nodes share. Runs the production archiver on each node, and checks what it writes.
 */
export class SimulatedArchive {
  readonly #world: World;
  readonly #plan: ArchivePlan;
  readonly #random: Random;
  readonly #objects: Objects = new Map();
  #atDisaster: Objects = new Map();
  readonly #processes = new Map<number, { readonly archiver: Archiver; readonly state: StateStore }>();
  /** A node with a corrupted state has written to the archive, so a restore may legitimately fail. */
  #isTainted = false;

  constructor(world: World, plan: ArchivePlan) {
    this.#world = world;
    this.#plan = plan;
    this.#random = new Random(world.plan.seed, "archive calls");
    world.later(plan.disasterAtMs, () => {
      // Skip the copy after an unmount: the archive lacks what was written meanwhile until the leader repairs it.
      if (plan.unmounts.every(({ atMs }) => atMs > plan.disasterAtMs)) this.#atDisaster = new Map(this.#objects);
    });
    for (const { atMs, forMs } of plan.unmounts) world.later(atMs, () => this.#unmount(forMs));
  }

  #unmount(forMs: number): void {
    const share = new Map(this.#objects);
    this.#objects.clear();
    this.#world.later(forMs, () => {
      this.#objects.clear();
      for (const [key, bytes] of share) this.#objects.set(key, bytes);
    });
  }

  /** Creates the archiver of a node's new process. Call `start` with the replica. */
  open(node: WorldNode, state: StateStore) {
    const world = this.#world;
    const archiver = new Archiver({
      nodeId: node.id,
      target: memoryTarget(this.#objects, this.#deliveryFor(node), (key, bytes) => this.#written(node, key, bytes)),
      keepMs: this.#plan.keepMs,
      limits: { ...this.#plan.limits, ...SHORT_PAUSES },
      state,
      restore: () => undefined,
      hasResumed: () => false,
      clock: node.time,
      timers: { after: (delayMs, callback) => node.time.after(delayMs, this.#draining(callback)) },
      notice: (level, message) => {
        world.trace?.note(node.name, `${level}: ${message}`);
        if (WITNESS_OBJECTS.test(message) && node.integrity === "sound")
          world.report(CHECKER, `${node.name}: ${message}`);
      },
    });
    this.#processes.set(node.id, { archiver, state });
    return {
      bootstrapVeto: () => archiver.bootstrapVeto(),
      start: (replica: Replica) => {
        archiver.start(this.#withDraining(node, replica));
        world.awaited(drainMicrotasks());
      },
    };
  }

  /** The archiver uses promises. They must settle within the step that resolves them, or the run couldn't be repeated. */
  #draining<Parameters extends unknown[]>(callback: (...parameters: Parameters) => void) {
    return (...parameters: Parameters) => {
      callback(...parameters);
      this.#world.awaited(drainMicrotasks());
    };
  }

  #withDraining({ time }: WorldNode, replica: Replica): ArchivedReplica {
    const { life } = time;
    const ifAlive = (run: () => void) => (time.life === life ? run() : undefined);
    const wrap = (source: SnapshotSource): SnapshotSource => ({
      next: (done) => ifAlive(() => source.next(this.#draining(done))),
      close: () => ifAlive(() => source.close()),
    });
    const open = replica.openSnapshot.bind(replica);
    replica.openSnapshot = (done) =>
      ifAlive(() =>
        open(this.#draining((answer) => done("source" in answer ? { source: wrap(answer.source) } : answer))),
      );
    return replica;
  }

  #deliveryFor({ time }: WorldNode): Delivery {
    const { life } = time;
    const { latencyMs, failureChance, lateChance, outages } = this.#plan;
    const { queue } = this.#world;
    const random = this.#random;
    return <Result>(call: () => Result, isWrite = false) =>
      new Promise<Result>((resolve, reject) => {
        if (time.life !== life) return;
        const { isChaos } = this.#world;
        const isDown = outages.some(({ atMs, forMs }) => queue.nowMs >= atMs && queue.nowMs < atMs + forMs);
        const fails = isChaos && (isDown || random.chance(failureChance));
        const takesEffect = !fails || (!isDown && random.chance(0.5));
        const isLate = isChaos && isWrite && random.chance(lateChance);
        this.#world.later(random.between(0, isLate ? 3000 : latencyMs), () => {
          let answer = () => reject(new Error("the store failed"));
          try {
            const result = takesEffect ? call() : undefined;
            if (!fails) answer = () => resolve(result as Result);
          } catch (error) {
            answer = () => reject(error);
          }
          if (time.life === life) queue.schedule(0, "input", time, this.#draining(answer));
        });
      });
  }

  #written(node: WorldNode, key: string, bytes: Buffer): void {
    this.#world.trace?.note(node.name, `archived ${key}`);
    this.#isTainted ||= node.integrity === "faulty";
    if (this.#objects.get(key)?.equals(bytes) === false) this.#world.report(CHECKER, `${node.name} changed ${key}`);
  }

  /** Whether the archive has everything that this node has applied. */
  hasCaughtUp({ id, appliedIndex }: WorldNode): boolean {
    const process = this.#processes.get(id);
    const { end, lagMs } = process?.archiver.status() ?? {};
    return process !== undefined && lagMs === 0 && end?.index === blockIdUpTo(process.state, appliedIndex)?.index;
  }

  /** Restores the archive as it was at the disaster and as it is now, and compares both with a sound node's journal. */
  async check({ id, appliedIndex }: WorldNode): Promise<void> {
    const state = this.#processes.get(id)?.state;
    if (state === undefined) return;
    await this.#checkRestore(this.#atDisaster, state, undefined);
    await this.#checkRestore(this.#objects, state, blockIdUpTo(state, appliedIndex)?.index);
  }

  async #checkRestore(objects: Objects, sound: StateStore, last: number | undefined): Promise<void> {
    const report = (message: string) => this.#world.report(CHECKER, message);
    const target = memoryTarget(objects, async (call) => call());
    const [cluster, other] = (await readCatalog(target)).clusters;
    if (other !== undefined) report("the archive holds two clusters");
    if (cluster === undefined) return last === undefined ? undefined : report("the archive is empty");
    await this.#checkEntries(target, cluster.id);
    const state = () =>
      openMemoryStateStore({
        disk: new MemoryStateDisks("restored"),
        generation: 0,
        nodeId: 1,
        storeId: "1".repeat(32),
        defer: setImmediate,
      });
    try {
      const index = last ?? cluster.end.index;
      const link = await loadArchived(target, cluster, { cut: WHOLE_HISTORY, warn: report }, async (source) => {
        const restored = state();
        await loadState(restored, source);
        return journalLink(restored, index);
      });
      if (link !== journalLink(sound, index) && !this.#isTainted)
        report(`entry ${index} is missing or different after a restore`);
    } catch (error) {
      // In the mid-run copy, the full backup that the newest segments need may not have been completely written yet.
      const lacksBase = (cluster.lastSegment?.base ?? 0) > (cluster.fulls.at(-1)?.index ?? 0);
      const isIncomplete = error instanceof ArchiveBroken || error instanceof ArchiveDamaged;
      if (isIncomplete && lacksBase && last === undefined) return;
      if (!(error instanceof DigestMismatch && this.#isTainted)) report(`the restore failed: ${String(error)}`);
    }
  }

  async #checkEntries(target: ArchiveTarget, clusterId: string): Promise<void> {
    for (const segment of await listSegments(target, clusterId, 0)) {
      for (const { index, term } of await readSegment(target, segment)) {
        if (this.#world.committed.entry(index)?.term === term) continue;
        this.#world.report(CHECKER, `${segment.key} has an entry ${index} that never committed`);
      }
    }
  }
}
