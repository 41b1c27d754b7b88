import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import t, { type Test } from "tap";
import { makeUnsyncedDirectory } from "../../../src/lib/atomic-file.js";
import {
  asideOrder,
  requireEmpty,
  requireStores,
  requireUnused,
  setAside,
} from "../../../src/raft/data-dir/folders.js";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { once } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { backUp, createDataDir } from "./harness/single-node.js";

/** Under /proc, mkdir fails with ENOENT although the parent exists. */
const noPlace = "/proc/folio-test/node-1";
const skip = existsSync("/proc/self") ? false : "this system has no /proc";

/** Runs a shell script. The timeout sends SIGKILL, because a command in an endless loop can't handle SIGTERM. */
async function run(t: Test, cwd: string, script: string, env: NodeJS.ProcessEnv = {}) {
  const child = spawn("sh", ["-c", script], {
    cwd,
    env: { ...process.env, ...env },
    timeout: 60_000,
    killSignal: "SIGKILL",
  });
  t.teardown(() => child.kill("SIGKILL"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const [code] = (await once(child, "close")) as [number | null];
  return { code, output };
}

/** Unsets the test runner's preloads, which need a working directory. */
const folio = `unset NODE_OPTIONS; exec '${process.execPath}' '${cliEntry}'`;

t.test("folders are created one level at a time, and a failure gives the reason", { skip }, async (t) => {
  const folder = t.testdir({ there: {} });
  const wanted = join(folder, "there", "a", "b");
  t.same(makeUnsyncedDirectory(wanted), [join(folder, "there", "a"), wanted]);
  t.ok(statSync(wanted).isDirectory());
  t.same(makeUnsyncedDirectory(wanted), []);
  writeFileSync(join(folder, "file"), "");
  const below = join(folder, "file", "a");
  t.throws(() => makeUnsyncedDirectory(below), {
    name: "FolderFailure",
    message: `the folder ${below} cannot be created: ${join(folder, "file")} is not a folder`,
  });
  t.throws(() => makeUnsyncedDirectory(noPlace), {
    name: "FolderFailure",
    message: /cannot be created: .*ENOENT.*\/proc\/folio-test/,
  });
});

t.test("a node exits with an error if its folder can't be created", { skip }, async (t) => {
  const { code, output } = await run(t, t.testdir(), `${folio} node`, {
    DATA_DIR: noPlace,
    PORT: "0",
    GRPC_PORT: "0",
    PEER_PORT: "0",
  });
  t.equal(code, 1, output);
  t.match(output, `this node cannot start: the folder ${noPlace} cannot be created`);
});

t.test("a cluster exits with an error if its folder can't be created", { skip }, async (t) => {
  const { code, output } = await run(t, t.testdir(), `${folio} cluster --data-dir ${noPlace}`);
  t.equal(code, 2, output);
  t.match(output, `folio cluster: the folder ${noPlace} cannot be created`);
});

t.test(
  "restore names the folder that it can't create, even if the working directory was deleted",
  { skip },
  async (t) => {
    const source = t.testdir();
    await createDataDir(join(source, "node-1"), { SG: 1 });
    const file = join(source, "backup");
    await backUp(join(source, "node-1"), file);
    const restore = `restore '${file}' --node-id 1 --address 127.0.0.1:7070 --safety-distance 10 --data-dir`;
    const nowhere = await run(t, source, `${folio} ${restore} ${noPlace}`);
    t.equal(nowhere.code, 2, nowhere.output);
    t.match(nowhere.output, `folio: the folder ${noPlace} cannot be created`);
    const gone = await run(t, source, `mkdir gone; cd gone; rmdir ../gone; ${folio} ${restore} node-2`);
    t.equal(gone.code, 2, gone.output);
    t.match(gone.output, "the folder node-2 cannot be created: the working directory no longer exists");
  },
);

t.test(
  "when repair moves data aside, the marker files of an unfinished restore or recovery are moved last",
  async (t) => {
    const names = ["log", "recovering", "claim", "restoring", "state", "state-1"];
    t.same(asideOrder(names), ["claim", "state", "state-1", "log", "recovering", "restoring"]);
    const folder = t.testdir({ recovering: "", log: {}, state: {} });
    const aside = await setAside(folder, new Date(0));
    t.same(readdirSync(folder), [basename(aside ?? "")]);
  },
);

/** Imitates the root of a volume, with a lost+found that the node's user can't read. */
async function volume(t: Test, names: readonly string[]): Promise<string> {
  const folder = temporaryFolder(t);
  // Permissions wouldn't stop root, so use a symlink to itself, which no user can read.
  symlinkSync("lost+found", join(folder, "lost+found"));
  for (const name of names) mkdirSync(join(folder, name));
  return folder;
}

t.test("unrelated files in the data folder are ignored and left in place", async (t) => {
  await requireEmpty(await volume(t, []));
  const folder = await volume(t, ["log", "state-2", "notes"]);
  await requireUnused(folder);
  await requireStores(folder);
  await t.rejects(requireEmpty(folder), { message: /is not empty: choose an empty or new folder/ });
  const aside = await setAside(folder, new Date(0));
  t.same(readdirSync(aside ?? ""), ["log", "state-2"]);
  t.same(readdirSync(folder).sort(), ["lost+found", "notes", basename(aside ?? "")]);
  t.equal(await setAside(folder, new Date(1)), undefined, "a second call finds no node data to move");
  for (const name of ["claim", "recovering", "restoring", "set-aside-1970"]) {
    await t.rejects(requireEmpty(await volume(t, [name])), { message: /is not empty/ }, name);
  }
});

t.test("a backup can be restored to a volume root that contains lost+found", async (t) => {
  const source = t.testdir();
  await createDataDir(join(source, "old"), { SG: 3 });
  await backUp(join(source, "old"), join(source, "backup"));
  const folder = join(source, "volume");
  mkdirSync(folder);
  symlinkSync("lost+found", join(folder, "lost+found"));
  const restore = `restore '${join(source, "backup")}' --node-id 1 --address 127.0.0.1:7070 --data-dir '${folder}' --safety-distance 10`;
  // Limit files to 512 bytes, so that the restore fails as it would on a full disk.
  const failed = await run(t, source, `ulimit -f 1; ${folio} ${restore}`);
  t.equal(failed.code, 1, failed.output);
  t.same(readdirSync(folder), ["lost+found"], "a failed restore leaves the folder as it was");
  const { code, output } = await run(t, source, `${folio} ${restore}`);
  t.equal(code, 0, output);
  t.same(readdirSync(folder).sort(), ["log", "lost+found", "state-1"]);
});
