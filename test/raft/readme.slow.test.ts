import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { transformSync } from "esbuild";
import { pino } from "pino";
import t from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import type { Administration } from "../../src/lib/administration.js";
import { ROOT } from "../runner/files.js";
import { temporaryFolder } from "../support/temporary-folder.js";

interface Counter {
  add(amount: number): Promise<number>;
  read(): Promise<number>;
  readonly cluster: Administration;
  stop(): Promise<void>;
}

t.test(
  "the README's counter counts on three nodes, without one of them, after a restart and after a restore",
  async (t) => {
    const blocks = readFileSync(join(ROOT, "src/raft/README.md"), "utf8").match(/(?<=```ts\n).*?(?=```)/gs) ?? [];
    const { code } = transformSync(blocks.join(""), { loader: "ts" });
    // The example runs from a temporary folder, so its imports need absolute paths.
    const resolved = code.replace(/(?<=from ")[^"]+/g, (path) => import.meta.resolve(path.replace(/^\./, "../../src")));
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "counter.mjs"), resolved);
    const { startCounter, restoreCounter } = await import(pathToFileURL(join(folder, "counter.mjs")).href);
    const portsOf = await freePorts(4, "127.0.0.1");
    const ports = [1, 2, 3].map((id) => portsOf(id).peer);
    const start = async (id: number, all = ports, name = `node${id}`): Promise<Counter> => {
      const node = await startCounter(id, all, join(folder, name), pino({ enabled: false }));
      t.teardown(node.stop);
      return node;
    };

    const [one, two, three] = await Promise.all([start(1), start(2), start(3)]);
    const counts = await Promise.all([one, two, three].map((node) => node.add(1)));
    t.same(counts.sort(), [1, 2, 3]);
    await one.stop();
    t.equal(await two.add(10), 13);
    t.equal(await three.read(), 13);
    t.equal(await (await start(1)).read(), 13);

    await restoreCounter(two.cluster.backup(), portsOf(4).peer, join(folder, "restored"));
    t.equal(await (await start(1, [portsOf(4).peer], "restored")).add(1), 14);
  },
);
