import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { saveMembers, saveOrCheckLayout } from "../../../../src/tools/cli/launcher/control.js";
import { LaunchError } from "../../../../src/tools/cli/launcher/errors.js";
import { localPorts, NODES_MOVE_BY } from "../../../../src/tools/cli/launcher/ports.js";

// A local cluster saves its layout (node count and port offset) in its folder. `ids` are its current members, and
// `joined` those that were added after it was created.

t.test("a cluster directory is initialised once, and can be reused with the same nodes and ports", async (t) => {
  const folder = join(t.testdir(), "new");
  await saveOrCheckLayout(folder, { nodes: 3, portOffset: 0 });
  await saveOrCheckLayout(folder, { nodes: 3, portOffset: 0 });
  t.end();
});

t.test("added and removed nodes are remembered for the next start", async (t) => {
  const folder = t.testdir();
  const layout = { nodes: 3, portOffset: 0 };
  t.strictSame(await saveOrCheckLayout(folder, layout), { ids: [1, 2, 3], joined: [] });
  await saveMembers(folder, layout, { ids: [2, 3, 4], joined: [4] });
  t.match(await saveOrCheckLayout(folder, layout), { ids: [2, 3, 4], joined: [4] });
  await t.rejects(saveOrCheckLayout(folder, { nodes: 5, portOffset: 0 }), { name: "LaunchError" });
  t.end();
});

t.test("restarting with a different node count or different ports fails with instructions", async (t) => {
  const folder = t.testdir();
  await saveOrCheckLayout(folder, { nodes: 3, portOffset: 10 });
  const refusal = new LaunchError(
    `${folder} holds a cluster of 3 nodes with port offset 10: ` +
      "start it with --nodes 3 --port-offset 10, or choose another --data-dir",
  );
  await t.rejects(saveOrCheckLayout(folder, { nodes: 5, portOffset: 10 }), refusal);
  await t.rejects(saveOrCheckLayout(folder, { nodes: 3, portOffset: 0 }), refusal);
  t.end();
});

t.test("the advice for starting stores in an existing cluster's folder works", async (t) => {
  const parent = t.testdir();
  /** Checks the layout as `folio cluster` does with these options. */
  const start = (options: string) => {
    const given = (name: string) => options.match(`--${name} ([^\\s,]+)`)?.[1];
    const stores = Number(given("stores") ?? 0);
    const portOffset = Number(given("port-offset") ?? 0) + (stores > 0 ? NODES_MOVE_BY : 0);
    const folder = join(parent, given("data-dir") ?? "");
    return saveOrCheckLayout(folder, { nodes: Number(given("nodes") ?? 3), portOffset, stores });
  };
  const adviceFor = (options: string) => start(options).then(String, (error: Error) => error.message);

  await start("--data-dir plain");
  const [, command = ""] = (await adviceFor("--stores 1 --data-dir plain")).split("\n");
  t.match(command, /cluster --stores 1 --data-dir .*plain-stores/);
  await t.resolves(start("--stores 1 --data-dir plain-stores"));
  t.match(await adviceFor("--data-dir plain-stores"), "If you created it with --stores, pass that option again");

  await start("--nodes 5 --stores 2 --port-offset 7 --data-dir shop");
  const [, flags] = (await adviceFor("--stores 2 --data-dir shop")).split("start it with ");
  t.match(flags, "--stores 2");
  await t.resolves(start(`${flags?.split(",")[0]} --data-dir shop`));
});

t.test("a damaged cluster record fails startup instead of being overwritten", async (t) => {
  for (const text of [
    "",
    "{",
    "null",
    '{"nodes":"3","portOffset":0}',
    "[]",
    '{"nodes":3,"portOffset":0,"ids":["1"]}',
  ]) {
    const folder = t.testdir();
    writeFileSync(join(folder, "cluster.json"), text);
    await t.rejects(saveOrCheckLayout(folder, { nodes: 3, portOffset: 0 }), { name: "LaunchError" }, `"${text}"`);
  }
  t.end();
});

t.test("a local cluster uses the documented ports", async (t) => {
  t.strictSame(localPorts(1), { rest: 8080, grpc: 9090, peer: 7070 });
  t.strictSame(localPorts(5), { rest: 8084, grpc: 9094, peer: 7074 });
  t.strictSame(localPorts(2, 100), { rest: 8181, grpc: 9191, peer: 7171 });
  t.end();
});
