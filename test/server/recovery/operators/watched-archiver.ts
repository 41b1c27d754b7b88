import { Archiver, type ArchiverOptions } from "../../../../src/server/recovery/archive/archiver.js";
import type { ArchiveTarget } from "../../../../src/server/recovery/archive/layout.js";
import { DAY_MS } from "../../../sequence/world.js";
import { type Block, type Exception, isHidden, protects } from "./blocks.js";
import type { Cluster, Site } from "./cluster.js";
import type { Location } from "./location.js";
import { Violation } from "./oracle.js";

/** The manual promises that a starting node with data retries an unreadable archive for this long before it serves. */
const RETRIES_MS = 10_000;

interface Process extends Pick<ArchiverOptions, "nodeId" | "state" | "restore" | "hasResumed" | "clock" | "timers"> {
  readonly name: string;
  readonly cluster: Pick<Cluster, "disks" | "settings">;
  readonly clusterId: () => string;
  /** Whether the archiver currently keeps the node from serving. */
  readonly isClosed: () => boolean;
}

/**
 * Wraps a node's real archiver, and tracks what the node could have learnt from its archive. The oracle uses that to
 * decide whether a repeated number is excused.
 */
export class WatchedArchiver {
  /** undefined without BACKUP_TO. */
  readonly archiver: Archiver | undefined;
  readonly #site: Site;
  readonly #process: Process;
  readonly #startedAt: number;
  /** The lost draws that the archive didn't show when this node read it, each with the exception that excuses it. */
  #unwitnessed: ReadonlyMap<Block, Exception> | undefined;
  #isDead = false;

  constructor(site: Site, process: Process) {
    const { name, cluster, timers, ...options } = process;
    const { backupTo, keepDays } = cluster.settings;
    this.#site = site;
    this.#process = process;
    this.#startedAt = site.time.monotonic();
    this.archiver =
      backupTo &&
      new Archiver({
        ...options,
        target: this.#target(backupTo),
        keepMs: keepDays * DAY_MS,
        timers: { after: (delayMs, callback) => timers.after(delayMs, () => this.#isDead || callback()) },
        notice: (level, message) => level === "info" || site.note(`    ${name} logs: ${message}`),
        // A waiting node would otherwise tick 40 times a second.
        limits: { gateIntervalMs: 500 },
      });
  }

  kill(): void {
    this.#isDead = true;
  }

  /** The exception that lets this node serve although its data lacks the draw; undefined if it should have refused. */
  ignorance(draw: Block): Exception | undefined {
    if (this.archiver === undefined) return "old data without BACKUP_TO";
    if (this.#unwitnessed !== undefined) return this.#unwitnessed.get(draw);
    const hasRetried = this.#site.time.monotonic() - this.#startedAt >= RETRIES_MS;
    return hasRetried ? "old data, and the archive can't be read" : undefined;
  }

  /**
   * Records that the node has read its archive. From now on, it has no excuse for repeating a draw that is there.
   * @param isAlarmed whether its leader has detected a rollback, which also cancels the excuses in `Disks.overlooked`
   */
  witness(isAlarmed = false): void {
    const { disks, settings } = this.#process.cluster;
    const folder = settings.backupTo?.folder;
    if (folder === undefined) return;
    const { stored, inForce } = folder;
    const found = new Map<Block, Exception>();
    for (const draw of this.#site.oracle.draws.filter((draw) => !protects(disks.tip, draw))) {
      const tips = inForce.map(({ tip }) => tip).filter((tip) => protects(tip, draw));
      if (tips.length > 0) {
        if (tips.every((tip) => isHidden(draw, tip, disks.tip)))
          found.set(draw, "two clusters at once, hidden by a copy");
        continue;
      }
      const isGivenUp = stored.some(({ tip }) => protects(tip, draw));
      found.set(draw, isGivenUp ? "start-afresh" : "old data, and the archive lacks the draws");
    }
    const overlooked = isAlarmed ? [] : disks.overlooked.filter((earlier) => earlier.folder === folder);
    for (const { draw, exception } of overlooked) found.set(draw, exception);
    this.#unwitnessed = found;
  }

  #target(location: Location): ArchiveTarget {
    const { time, fail } = this.#site;
    const { cluster, clusterId, isClosed } = this.#process;
    const target = location.target(async (call) => {
      if (location.latencyMs > 0) await new Promise<void>((resolve) => time.after(location.latencyMs, resolve));
      if (this.#isDead) await new Promise(() => undefined);
      if (time.monotonic() < location.downUntilMs) throw new Error("503 Service Unavailable");
      return call();
    });
    return {
      ...target,
      list: async (folder) => {
        const listing = await target.list(folder);
        // Only listings before the node serves count. Once it has checked its archive and serves, it need not stop for
        // objects that another cluster adds later.
        if (this.#unwitnessed === undefined || isClosed() || clusterId() === "") this.witness();
        return listing;
      },
      write: async (key, bytes) => {
        await target.write(key, bytes);
        const { folder } = location;
        const { overlooked } = cluster.disks;
        for (const [draw, exception] of this.#unwitnessed ?? []) {
          if (overlooked.some((other) => other.folder === folder && other.draw === draw)) continue;
          overlooked.push({ folder, draw, exception });
        }
      },
      remove: (folder, names) => {
        if (!folder.startsWith(clusterId())) {
          fail(new Violation(`${clusterId()} deletes another cluster's ${folder}/${names[0]}`));
        }
        return target.remove(folder, names);
      },
    };
  }
}
