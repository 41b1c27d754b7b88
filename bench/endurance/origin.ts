import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { FolioClient } from "../../src/client/folio-client.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import type { NodePorts } from "../../src/tools/cli/launcher/ports.js";
import { backupTo, restoreFrom } from "./backup-commands.js";
import { certified } from "./certified.js";
import type { KeyedDraw } from "./probe.js";
import { ADMIN_KEY } from "./run-scenario.js";
import type { ScenarioContext } from "./scenario.js";

/** A sample to damage: the data folder of a cleanly stopped node, and what its callers received. */
export interface Origin {
  readonly name: string;
  readonly dataDir: string;
  /** The ports that the node had. */
  readonly ports: NodePorts;
  readonly prefixes: readonly string[];
  /** The draws that were made with idempotency keys, so that a probe can retry them. */
  readonly keyed: readonly KeyedDraw[];
  /** By prefix: the number that the newest draw got. */
  readonly last: ReadonlyMap<string, number>;
}

/** Small limits, so that a few thousand draws create tables and compact the log. */
const ENV = { LOG_ENTRIES_MAX: "100", LOG_TAIL_ENTRIES: "30", LOG_BYTES_MAX: "1048576" };
const LIVES = 3;
const SINGLES = 60;
const PARALLEL = 6;

/** Writes a history that uses every kind of row in the log and the state. */
class Author {
  /** The keyed draws so far, including those before a restart. */
  keyed: readonly KeyedDraw[];
  readonly last = new Map<string, number>();
  #keys = 0;
  /**
   * Idempotency keys are scoped to their caller, so this client has no API key, like the probe that repeats its draws.
   */
  readonly #client: FolioClient;
  readonly #administrator: FolioClient;
  readonly #life: number;

  constructor(cluster: LocalCluster, life: number, keyed: readonly KeyedDraw[]) {
    this.keyed = keyed;
    const addresses = [cluster.grpc(1)];
    const tls = certified() !== undefined;
    this.#client = new FolioClient({ addresses, tls });
    this.#administrator = new FolioClient({ addresses, tls, apiKey: ADMIN_KEY });
    this.#life = life;
  }

  async write(): Promise<void> {
    const client = this.#client;
    if (this.#life === 0) await this.#define();
    const prefixes = [...Array.from({ length: PARALLEL }, () => "SG"), "INV", "STEP", "UP", "DOWN"];
    await Promise.all(prefixes.map((prefix) => this.#drawSingles(prefix)));
    for (const count of [1, 500, 10_000]) {
      const { lastCounter } = await client.nextBatch("BATCH", count);
      this.last.set("BATCH", lastCounter);
    }
    const reason = `life ${this.#life}`;
    await this.#administrator.reset("UP", 1000 * (this.#life + 1), { reason });
    await this.#administrator.reset("DOWN", 5, { reason, force: true });
    // A reset that allows numbers to repeat also forgets their keys.
    this.keyed = this.keyed.filter(({ prefix }) => prefix !== "DOWN");
    await Promise.all(["UP", "DOWN"].map((prefix) => this.#drawSingles(prefix)));
    for (let document = 0; document < 20; document++) {
      const { counter } = await client.next("DOC", { documentRef: `order ${this.#life}-${document}` });
      this.last.set("DOC", counter);
    }
    client.close();
    this.#administrator.close();
  }

  async #define(): Promise<void> {
    await this.#administrator.updateConfig("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" });
    await this.#administrator.updateConfig("STEP", { start: 10, step: 5, maximum: 1_000_000 });
  }

  async #drawSingles(prefix: string): Promise<void> {
    for (let draw = 0; draw < SINGLES; draw++) {
      const key = `${prefix}-${this.#life}-${this.#keys++}`;
      this.keyed = [...this.keyed, { prefix, key }];
      const { counter } = await this.#client.next(prefix, { idempotencyKey: key });
      this.last.set(prefix, prefix === "SG" ? Math.max(counter, this.last.get(prefix) ?? 0) : counter);
    }
  }
}

/** Writes a history and restarts the node, LIVES times. @param firstLife the first round's number; 0 for a new node */
async function write(cluster: LocalCluster, firstLife: number, before: Pick<Origin, "keyed" | "last">) {
  let { keyed } = before;
  const last = new Map(before.last);
  for (let life = firstLife; life < firstLife + LIVES; life++) {
    const author = new Author(cluster, life, keyed);
    await author.write();
    keyed = author.keyed;
    for (const [prefix, counter] of author.last) last.set(prefix, counter);
    // Restart the node, because LevelDB turns its write-ahead log into table files when it opens.
    await cluster.kill(1, "SIGTERM");
    if (life < firstLife + LIVES - 1) await cluster.restart(1);
  }
  return { keyed, last };
}

/**
 * Creates two folders: one of a node that restarted several times and compacted its log, and one of a node that was
 * restored from its backup and used further.
 */
export async function createSampleFolders(context: ScenarioContext): Promise<readonly Origin[]> {
  const prefixes = ["SG", "INV", "STEP", "UP", "DOWN", "BATCH", "DOC"];
  const grownDir = join(context.folder, "grown");
  const grownPorts = await context.ports(1);
  const first = await context.cluster({ nodes: 1, dataDir: grownDir, ports: grownPorts, env: ENV });
  const grown = await write(first, 0, { keyed: [], last: new Map() });
  await first.restart(1);
  const file = join(context.folder, "folio.backup");
  await backupTo(file, first.rest(1));
  await first.stop();

  const restoredDir = join(context.folder, "restored");
  mkdirSync(restoredDir);
  const restoredPorts = await context.ports(1);
  await restoreFrom(file, { dataDir: join(restoredDir, "node-1"), peerPort: restoredPorts(1).peer, safetyDistance: 0 });
  const second = await context.cluster({ nodes: 1, dataDir: restoredDir, ports: restoredPorts, env: ENV });
  const restored = await write(second, LIVES, grown);
  await second.stop();
  return [
    { name: "grown", dataDir: join(grownDir, "node-1"), ports: grownPorts(1), prefixes, ...grown },
    { name: "restored", dataDir: join(restoredDir, "node-1"), ports: restoredPorts(1), prefixes, ...restored },
  ];
}
