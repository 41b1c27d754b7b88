import { setImmediate as drainMicrotasks } from "node:timers/promises";
import { Archiver } from "../../../../src/server/recovery/archive/archiver.js";
import { sourceOf } from "../../../cluster/harness/wait.js";
import { type Answer, VirtualCluster, type VirtualNode } from "../../../raft/replica/harness/virtual-cluster.js";
import { type Delivery, memoryTarget, type Objects } from "../../../simulation/engine/memory-target.js";

const STEP_MS = 10;
/** How often a node checks its archive. It is short, so that idle nodes do so within a test. */
export const UPKEEP_MS = 4000;

/** A node's BACKUP_TO folder. To simulate mounting a network share there, a test replaces `objects`. */
export interface Mount {
  readonly name: string;
  objects: Objects;
  /** Delays each write. It then lands in whatever is mounted at the end of the delay. */
  writeMs?: number;
}

export function mount(objects: Objects = new Map(), name = "/archive"): Mount {
  return { name, objects };
}

/** Real replicas with real archivers, in virtual time. Two clusters with the same seed get the same cluster id. */
export class ArchivedCluster extends VirtualCluster {
  /** Each node's BACKUP_TO, by node id, which takes effect when the node starts; undefined if it has no archive. */
  readonly mounts = new Map<number, Mount | undefined>();
  readonly archivers = new Map<number, Archiver>();
  /** Takes effect when a node starts. */
  upkeepMs = UPKEEP_MS;
  #drawn = 0;

  constructor(mounts: readonly (Mount | undefined)[], seed = 1) {
    super(mounts.length, seed);
    for (const [place, one] of mounts.entries()) this.mounts.set(place + 1, one);
    this.beforeStart = (node, replica, state) => {
      const own = this.mounts.get(node.id);
      if (own === undefined) return;
      const archiver = new Archiver({
        nodeId: node.id,
        target: targetOf(node, own),
        keepMs: 86_400_000,
        state,
        restore: () => undefined,
        hasResumed: () => false,
        clock: node.time,
        timers: node.time,
        notice: (_level, message) => node.notices.push(message),
        limits: { upkeepIntervalMs: this.upkeepMs },
      });
      this.archivers.set(node.id, archiver);
      archiver.start(replica);
    };
  }

  get running(): readonly VirtualNode[] {
    return this.nodes.filter(({ replica }) => replica !== undefined);
  }

  /** Unlike `time.advance`, this lets the archivers' promises settle. */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      this.time.advance(STEP_MS);
      await drainMicrotasks();
    }
  }

  async until(holds: () => boolean, limitMs = 30_000): Promise<void> {
    for (let passed = 0; !holds(); passed += STEP_MS) {
      if (passed > limitMs) throw new Error(`timed out waiting for ${sourceOf(holds)}\n${this.describe()}`);
      await this.pass(STEP_MS);
    }
  }

  async ready(): Promise<this> {
    await this.until(() => this.running.every(({ isReady }) => isReady));
    return this;
  }

  /** For `ms` of virtual time, draws at each of these nodes every 100 ms. Then waits for all answers. */
  async work(ms: number, nodes?: readonly VirtualNode[]): Promise<Answer[]> {
    const answers: Answer[] = [];
    for (let passed = 0; passed < ms; passed += 100) {
      for (const node of nodes ?? this.running) answers.push(node.propose(`document ${this.#drawn++}`, 2000));
      await this.pass(100);
    }
    await this.until(() => answers.every(({ result, failure }) => result !== undefined || failure !== undefined));
    return answers;
  }

  /** Kills the node, and starts it with this BACKUP_TO. */
  async restart(node: VirtualNode, own: Mount | undefined): Promise<void> {
    await node.crash();
    this.mounts.set(node.id, own);
    await this.pass(1000);
    await node.start();
  }
}

/** An archive target that follows remounts: each call takes a millisecond, and uses what was mounted when it began. */
function targetOf({ time }: VirtualNode, own: Mount): ReturnType<typeof memoryTarget> {
  const deliver: Delivery = (call) => new Promise<void>((resolve) => time.after(1, resolve)).then(call);
  const visible = () => memoryTarget(own.objects, deliver);
  return {
    name: own.name,
    list: (folder) => visible().list(folder),
    size: (key) => visible().size(key),
    read: (key) => visible().read(key),
    write: async (key, bytes) => {
      if (own.writeMs !== undefined) await new Promise<void>((resolve) => time.after(own.writeMs ?? 0, resolve));
      return visible().write(key, bytes);
    },
    remove: (folder, names) => visible().remove(folder, names),
    close: () => undefined,
  };
}
