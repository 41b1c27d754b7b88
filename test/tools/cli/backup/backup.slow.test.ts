import { spawn } from "node:child_process";
import { EventEmitter } from "node:events";
import { createReadStream, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import t, { type Test } from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { once, until } from "../../../cluster/harness/wait.js";
import { folio, restNode } from "../harness/command-line.js";
import { backUp, createDataDir } from "../harness/single-node.js";
import { folioProcess } from "../harness/subprocess.js";

/** A node that streams a real backup, in pieces. */
async function backedUp(t: Test) {
  const folder = t.testdir();
  await createDataDir(join(folder, "node-1"), { SG: 3 });
  const original = join(folder, "original");
  await backUp(join(folder, "node-1"), original);
  const { administration, backend, url } = await restNode(t);
  // `chunks` supplies what the fake node sends as its backup. Tests replace it to inject failures.
  administration.chunks = () => createReadStream(original, { highWaterMark: 100 });
  backend.result = async () => ({ kind: "backupNoted", time: Date.now() });
  const env = { FOLIO_SERVER: url, FOLIO_API_KEY: "admin-key" };
  return { folder, original, administration, backend, env, file: join(folder, "folio.backup") };
}

/** The temporary files that unfinished backups have left in the folder. */
function partials(folder: string): readonly string[] {
  return readdirSync(folder).filter((name) => name.includes("partial"));
}

/** A backup stream that sends its first half, resolves `begun`, and sends the rest once `goOn` is called. */
function halved(bytes: Buffer) {
  const events = new EventEmitter();
  const [begun, rest] = [once(events, "begun"), once(events, "rest")];
  const chunks = () =>
    (async function* () {
      yield bytes.subarray(0, bytes.length >> 1);
      events.emit("begun");
      await rest;
      yield bytes.subarray(bytes.length >> 1);
    })();
  return { chunks, begun, goOn: () => events.emit("rest") };
}

t.test("backup saves exactly what the node sends, and summarizes the contents", async (t) => {
  const { folder, original, env, file } = await backedUp(t);
  const { code, stdout, stderr } = await folio(["backup", file], env);
  t.equal(code, 0, stderr);
  t.same(readFileSync(file), readFileSync(original));
  t.equal(statSync(file).mode & 0o777, 0o600, "only the owner can read the backup");
  t.match(JSON.parse(stdout), { file, node_id: 1, version: "test", cluster_id: /^[0-9a-f]{32}$/, rows: Number });
  t.match(stderr, /^backup from 127\.0\.0\.1:\d+: 0\.0 MiB, \d+ rows, \d+\.\d MiB\/s\n$/);
  t.same(partials(folder), []);
});

t.test("a successful backup is reported to the cluster, and remains valid if reporting fails", async (t) => {
  const { backend, administration, original, env, file } = await backedUp(t);
  const { code, stdout } = await folio(["backup", file], env);
  const report = JSON.parse(stdout) as { readonly index: number; readonly bytes: number };
  t.equal(code, 0);
  t.match(backend.commands, [{ kind: "noteBackup", index: report.index, bytes: report.bytes }]);

  backend.result = async () => ({ kind: "refused", code: "CONFLICT", field: "", detail: "not now" });
  const unheard = await folio(["backup", file, "--force"], env);
  t.equal(unheard.code, 0);
  t.match(unheard.stderr, "the backup succeeded, but could not be reported to the cluster: not now");

  administration.chunks = () => createReadStream(original, { end: 200 });
  t.not((await folio(["backup", file, "--force"], env)).code, 0);
  t.equal(backend.commands.length, 2, "an incomplete backup isn't reported");
});

t.test("backup rejects - as a file name and points to the streaming route", async (t) => {
  const { administration, env, folder } = await backedUp(t);
  const asked: string[] = [];
  const { chunks } = administration;
  administration.chunks = () => {
    asked.push("backup");
    return chunks();
  };
  const { code, stdout, stderr } = await folioProcess(["backup", "-"], env, { cwd: folder });
  t.equal(code, 2, stderr);
  t.match(stderr, /^folio: cannot write a backup to stdout.*GET \/api\/v1\/cluster\/backup.*\.\/-/);
  t.equal(stdout, "");
  t.same([asked, readdirSync(folder).includes("-")], [[], false]);
  t.equal((await folioProcess(["backup", "./-"], env, { cwd: folder })).code, 0);
  t.ok(existsSync(join(folder, "-")), "./- creates a file named -");
});

t.test("backup overwrites an existing file only with --force", async (t) => {
  const { original, env, file } = await backedUp(t);
  writeFileSync(file, "precious");
  const refused = await folio(["backup", file], env);
  t.equal(refused.code, 4);
  t.match(refused.stderr, /folio\.backup already exists: choose another name, or replace it with --force/);
  t.equal(readFileSync(file, "utf8"), "precious");
  const forced = await folio(["backup", file, "--force"], env);
  t.equal(forced.code, 0, forced.stderr);
  t.same(readFileSync(file), readFileSync(original));
});

t.test("a corrupt or truncated download leaves no file", async (t) => {
  const { folder, original, administration, env, file } = await backedUp(t);
  const bytes = readFileSync(original);
  administration.chunks = () =>
    (async function* () {
      const flipped = Buffer.from(bytes);
      flipped[bytes.length - 10] = (bytes[bytes.length - 10] ?? 0) ^ 4;
      yield flipped;
    })();
  const damaged = await folio(["backup", file], env);
  t.equal(damaged.code, 1);
  t.match(damaged.stderr, /folio: .*snapshot/i);
  administration.chunks = () =>
    (async function* () {
      yield bytes.subarray(0, 500);
      throw new Error("a row is damaged");
    })();
  const broken = await folio(["backup", file], env);
  t.equal(broken.code, 6, broken.stderr);
  t.match(broken.stderr, /NOT_EXECUTED: the response was cut off/);
  t.notOk(existsSync(file));
  t.same(partials(folder), []);
});

t.test("a rejected or unauthorized backup produces the same error output as other commands", async (t) => {
  const { administration, env, file } = await backedUp(t);
  const nobody = await folio(["backup", file], { FOLIO_SERVER: env.FOLIO_SERVER });
  t.equal(nobody.code, 5);
  administration.chunks = () => {
    throw new OperatingFailure("NOT_EXECUTED", "this node is already sending 2 backups", 1000);
  };
  const busy = await folio(["backup", file, "--deadline", "500"], env);
  t.equal(busy.code, 6);
  t.match(busy.stderr, /already sending 2 backups/);
  t.notOk(existsSync(file));
});

t.test("backup reports a non-Folio server or a missing folder in one sentence", async (t) => {
  const { env, folder } = await backedUp(t);
  const server = createServer((_request, response) => response.end("hello"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close());
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("no port");
  const odd = await folio(["backup", join(folder, "x")], { ...env, FOLIO_SERVER: `127.0.0.1:${address.port}` });
  t.equal(odd.code, 1);
  t.match(odd.stderr, /The file is not a Folio snapshot/);
  const nowhere = await folio(["backup", join(folder, "missing", "x")], env);
  t.equal(nowhere.code, 2);
  t.match(nowhere.stderr, /^folio: cannot write .*missing\/x: folder .*missing does not exist\n$/);
});

t.test(
  "when two backups write to the same file concurrently, the last one to finish wins and the file stays intact",
  async (t) => {
    const { folder, original, administration, env, file } = await backedUp(t);
    const other = join(folder, "other");
    await createDataDir(join(folder, "node-2"), { INV: 2, PO: 7, SG: 900 });
    await backUp(join(folder, "node-2"), other);
    const slow = halved(readFileSync(original));
    administration.chunks = slow.chunks;
    const first = folioProcess(["backup", file, "--force"], env);
    await slow.begun;
    administration.chunks = () => createReadStream(other);
    const second = await folio(["backup", file, "--force"], env);
    t.equal(second.code, 0, second.stderr);
    t.same(readFileSync(file), readFileSync(other));
    slow.goOn();
    const { code, stderr } = await first;
    t.equal(code, 0, stderr);
    t.same(readFileSync(file), readFileSync(original));
    t.same(partials(folder), []);
  },
);

t.test("without --force, a file created during the backup isn't overwritten", async (t) => {
  const { folder, original, administration, env, file } = await backedUp(t);
  const slow = halved(readFileSync(original));
  administration.chunks = slow.chunks;
  const running = folioProcess(["backup", file], env);
  await slow.begun;
  writeFileSync(file, "precious");
  slow.goOn();
  const { code, stderr } = await running;
  t.equal(code, 4, stderr);
  t.match(stderr, "exists: choose another name");
  t.equal(readFileSync(file, "utf8"), "precious");
  t.same(partials(folder), []);
});

t.test("a backup interrupted by a signal leaves no files behind", async (t) => {
  const { folder, original, administration, env, file } = await backedUp(t);
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    const slow = halved(readFileSync(original));
    administration.chunks = slow.chunks;
    const child = spawn(process.execPath, [cliEntry, "backup", file], {
      env: { ...process.env, ...env },
      stdio: "ignore",
    });
    await slow.begun;
    await until(() => partials(folder).length === 1);
    child.kill(signal);
    const [, by] = await once(child, "exit");
    t.equal(by, signal);
    slow.goOn();
    t.same(partials(folder), []);
  }
});

t.test("problems with the target file are reported before the node is contacted", async (t) => {
  const { folder, administration, env } = await backedUp(t);
  let asked = 0;
  administration.chunks = () => {
    asked += 1;
    throw new OperatingFailure("NOT_EXECUTED", "asked in vain", 1000);
  };
  const wrong = {
    "": /^folio: the file name is empty/,
    [folder]: /is a folder, not a file/,
    [`${folder}/new/`]: /new\/ is a folder, not a file/,
    [join(folder, "original", "x")]: /folder .*original does not exist/,
    "/proc/x": /^folio: \/proc\/x cannot be written: /,
  };
  for (const [path, sentence] of Object.entries(wrong)) {
    for (const force of [[], ["--force"]]) {
      const { code, stderr } = await folio(["backup", path, ...force], env);
      t.equal(code, 2, stderr);
      t.match(stderr, sentence);
    }
  }
  t.equal((await folio(["backup", "/dev/null", "--force"], env)).code, 2);
  t.equal(asked, 0);
});

t.test("scheduled backups run until stopped, and old backups aren't pruned while new ones are failing", async (t) => {
  const { folder: above, env, administration } = await backedUp(t);
  const folder = join(above, "backups");
  mkdirSync(folder);
  const parameters = ["backup", folder, "--every", "1m", "--keep", "1"];
  const child = spawn(process.execPath, [cliEntry, ...parameters], {
    env: { ...process.env, ...env },
    stdio: "ignore",
  });
  const ended = once(child, "exit");
  await until(() => readdirSync(folder).some((name) => name.endsWith(".backup")));
  child.kill("SIGTERM");
  await ended;
  const [good] = readdirSync(folder);
  administration.chunks = () => {
    throw new OperatingFailure("NOT_EXECUTED", "no", 1);
  };
  t.not((await folio(["backup", folder, "--keep", "1"], env)).code, 0);
  t.same(readdirSync(folder), [good]);
});
