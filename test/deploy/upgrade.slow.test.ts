import { existsSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { temporaryFolder } from "../support/temporary-folder.js";
import { root } from "./container-files.js";
import { Terminal } from "./terminal.js";

/** One healthy node, whose status is in a file. Building or restarting anything leaves a trace. */
const DOCKER = `#!/bin/sh
cd "$(dirname "$0")"
case $* in
  *' ps --all '*) echo folio-1 ;;
  *'{{.Health}}'*) echo healthy ;;
  *'folio members -o json'*) cat status ;;
  *' build' | *' up '*) touch changed ;;
esac
`;

/** Runs `compose.sh upgrade` against a fake docker. @param cluster the node's status; undefined if it can't be read */
async function upgrade(t: Test, cluster: object | undefined) {
  const folder = temporaryFolder(t);
  symlinkSync(join(root, "cluster"), join(folder, "cluster"));
  writeFileSync(join(folder, "docker"), DOCKER, { mode: 0o755 });
  if (cluster !== undefined)
    writeFileSync(join(folder, "status"), JSON.stringify({ level: 17, ...cluster }, undefined, 2));
  const result = await new Terminal(t, folder, "PATH=$PWD:$PATH").attempt("cluster/compose.sh upgrade");
  return { ...result, hasChanged: existsSync(join(folder, "changed")) };
}

t.test("compose.sh doesn't upgrade a cluster that is skipping but not paused", async (t) => {
  const skipping = { distance: 100 };
  for (const cluster of [{ skipping }, { skipping, draws_paused: false }])
    t.match(await upgrade(t, cluster), { code: 1, output: /still skipping.*end-skipping/, hasChanged: false });
  t.match(await upgrade(t, undefined), { code: 1, output: "could not be read", hasChanged: false });
  for (const cluster of [{ draws_paused: false }, { skipping, draws_paused: true }])
    t.match(await upgrade(t, cluster), { code: 0, hasChanged: true });
});

t.test("compose.sh doesn't upgrade a cluster below level 17 node by node", async (t) => {
  for (const level of [undefined, 9, 16])
    t.match(await upgrade(t, { level }), { code: 1, output: /below level 17.*upgrades\.md/, hasChanged: false });
  t.match(await upgrade(t, { level: 18 }), { code: 0, hasChanged: true });
});
