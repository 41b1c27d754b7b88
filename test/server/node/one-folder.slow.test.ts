import { type ChildProcess, fork } from "node:child_process";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t, { type Test } from "tap";
import { fillStores } from "../../../src/raft/data-dir/fill-stores.js";
import { closeStores, openStores } from "../../../src/raft/data-dir/open-stores.js";
import { once } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { FILLED_TERM, type Order, type Report } from "../recovery/folder-process.js";

// The other process takes an order: "fill" writes a data directory as a restore does, and "open" opens it as a node
// does. It reports "holds" while it has the directory locked, and waits there until it is told to "go on".

const ROUNDS = 25;

/**
 * Runs folder-process.ts. The tests need a real second process, because LevelDB's file lock works between processes.
 */
class OtherProcess {
  readonly #child: ChildProcess;

  constructor(t: Test) {
    this.#child = fork(fileURLToPath(new URL("../recovery/folder-process.js", import.meta.url)), {
      execArgv: [],
    });
    t.teardown(() => this.#child.kill("SIGKILL"));
  }

  /** Sends a message. @returns the next report */
  tell(message: Order | "go on"): Promise<Report> {
    const next = once(this.#child, "message").then(([told]) => told as Report);
    this.#child.send(message);
    return next;
  }

  async finish(order: Order): Promise<Report> {
    const first = await this.tell(order);
    return first.kind === "holds" ? this.tell("go on") : first;
  }

  async kill(): Promise<void> {
    const gone = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await gone;
  }
}

function storeOptions(dataDir: string) {
  return { dataDir, nodeId: 1, notice: () => undefined };
}

async function assertFilled(t: Test, dataDir: string, storeId: string): Promise<void> {
  t.same((await readdir(dataDir)).sort(), ["log", "state"]);
  const stores = await openStores(storeOptions(dataDir));
  t.match(stores.log, { storeId, recovery: { hardState: { term: FILLED_TERM } } });
  await closeStores(stores);
}

t.test(
  "a data directory that another process is restoring is left untouched, and is usable once the restore finishes",
  async (t) => {
    const dataDir = join(temporaryFolder(t), "node-1");
    const other = new OtherProcess(t);
    const filling = await other.tell({ kind: "fill", dataDir });
    t.equal(filling.kind, "holds");
    await t.rejects(
      fillStores(storeOptions(dataDir), () => Promise.resolve()),
      /is in use/,
    );
    await t.rejects(openStores(storeOptions(dataDir)), { code: "DAMAGED", message: /still running/ });
    const filled = await other.tell("go on");
    t.equal(filled.kind, "done");
    if (filled.kind === "done") await assertFilled(t, dataDir, filled.storeId);
    await t.rejects(
      fillStores(storeOptions(dataDir), () => Promise.resolve()),
      /is not empty/,
    );
    if (filled.kind === "done") await assertFilled(t, dataDir, filled.storeId);
  },
);

t.test("a data directory left partially restored by a killed process is replaced", async (t) => {
  const dataDir = join(temporaryFolder(t), "node-1");
  const other = new OtherProcess(t);
  t.match(await other.tell({ kind: "fill", dataDir }), { kind: "holds" });
  await other.kill();
  await t.rejects(openStores(storeOptions(dataDir)), { code: "DAMAGED", message: /was interrupted/ });
  const filled = await new OtherProcess(t).finish({ kind: "fill", dataDir });
  t.equal(filled.kind, "done");
  if (filled.kind === "done") await assertFilled(t, dataDir, filled.storeId);
});

t.test("when two restores into the same folder run concurrently, one succeeds and its data is kept", async (t) => {
  const folder = temporaryFolder(t);
  const both = [new OtherProcess(t), new OtherProcess(t)];
  let wins = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const dataDir = join(folder, `node-${round}`);
    const reports = await Promise.all(both.map((each) => each.finish({ kind: "fill", dataDir })));
    const done = reports.filter((each) => each.kind === "done");
    t.ok(done.length <= 1, JSON.stringify(reports));
    wins += done.length;
    for (const { storeId } of done) await assertFilled(t, dataDir, storeId);
  }
  t.ok(wins > ROUNDS / 2, `${wins} of ${ROUNDS}`);
});

t.test(
  "a node started while its data directory is being restored either fails to start or keeps its data intact",
  async (t) => {
    const folder = temporaryFolder(t);
    const filler = new OtherProcess(t);
    const node = new OtherProcess(t);
    for (let round = 0; round < ROUNDS; round++) {
      const dataDir = join(folder, `node-${round}`);
      const [filled, opened] = await Promise.all([
        filler.finish({ kind: "fill", dataDir }),
        node.tell({ kind: "open", dataDir }),
      ]);
      if (opened.kind !== "holds") continue;
      t.same((await readdir(dataDir)).sort(), ["log", "state"], JSON.stringify(filled));
      t.ok((await readdir(join(dataDir, "log"))).includes("CURRENT"), "a node that started still has its log files");
      if (filled.kind === "done") t.equal(opened.storeId, filled.storeId);
      await node.tell("go on");
    }
  },
);
