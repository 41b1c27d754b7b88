import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { transformSync } from "esbuild";
import { pino } from "pino";
import t from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { ROOT } from "../runner/files.js";

interface Counter {
  add(amount: number): Promise<number>;
  read(): Promise<number>;
  stop(): Promise<void>;
}

t.test("the README's counter counts on three nodes, without one of them, and after a restart", async (t) => {
  const [, source = ""] = /```ts\n(.*?)```/s.exec(readFileSync(join(ROOT, "src/raft/README.md"), "utf8")) ?? [];
  const { code } = transformSync(source, { loader: "ts" });
  const resolved = code.replace(/(?<=from ")[^"]+/g, (path) => import.meta.resolve(path.replace(/^\./, "../../src")));
  const folder = t.testdir();
  writeFileSync(join(folder, "counter.mjs"), resolved);
  const { startCounter } = await import(pathToFileURL(join(folder, "counter.mjs")).href);
  const portsOf = await freePorts(3, "127.0.0.1");
  const ports = [1, 2, 3].map((id) => portsOf(id).peer);
  const start = async (id: number): Promise<Counter> => {
    const node = await startCounter(id, ports, join(folder, `node${id}`), pino({ enabled: false }));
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
});
