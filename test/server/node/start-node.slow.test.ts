import { execFile, spawn, spawnSync } from "node:child_process";
import { cpSync } from "node:fs";
import { readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import t, { type Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { startNode } from "../../../src/server/node/embedded/start-node.js";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { WITH_SAMPLES } from "../../cluster/harness/real-cluster.js";
import { fetch, once, WAIT_MS, within } from "../../cluster/harness/wait.js";
import { blocksOf } from "../../docs/page.js";
import { yearsAgo } from "../../support/clock.js";
import { newSigningKey } from "../api/harness/signer.js";

const MODULE = JSON.stringify(new URL("../../../src/server/node/embedded/start-node.js", import.meta.url));

interface Program {
  readonly path: string;
  readonly dataDir: string;
}

/** Writes a program in which `startNode` and `dataDir` are defined. */
async function program(t: Test, text: string): Promise<Program> {
  const folder = t.testdir();
  const [path, dataDir] = [join(folder, "program.mjs"), join(folder, "numbers")];
  await writeFile(path, `import { startNode } from ${MODULE}; const dataDir = ${JSON.stringify(dataDir)};\n${text}`);
  return { path, dataDir };
}

t.test(
  "a program with an embedded node draws numbers, exits silently, and continues the sequence on its next run",
  async (t) => {
    const { path, dataDir } = await program(
      t,
      `const folio = await startNode({ dataDir });
       await folio.updateConfig("INV", {});
       console.log((await folio.next("INV")).counter);`,
    );
    for (const counter of [1, 2]) {
      const { stdout, stderr } = await promisify(execFile)(process.execPath, [path], { timeout: WAIT_MS });
      t.same([stdout, stderr], [`${counter}\n`, ""]);
    }
    const folio = await startNode({ dataDir });
    t.match(await folio.next("INV", { documentRef: "invoice-3" }), { counter: 3, replayed: false });
    const seen: number[] = [];
    for await (const { ranges } of folio.events({ prefix: "INV", kind: "drawn" })) {
      seen.push(ranges[0]?.firstCounter ?? 0);
      if (seen.length === 3) break;
    }
    t.same(seen, [1, 2, 3], "streaming also works with an embedded node");
    t.match((await folio.health()).details, { version: /^\d+\.\d+\.\d+/ });
    await t.rejects(folio.withRole("reader").next("INV"), { code: "FORBIDDEN" });
    await t.rejects(startNode({ dataDir }), /already open in this process/);
    await folio.close();
    await t.rejects(folio.next("INV"), { code: "NOT_EXECUTED" });
    const again = await startNode({ dataDir });
    t.match(await again.next("INV", { documentRef: "invoice-3" }), { counter: 3, replayed: true });
    await again.close();
  },
);

t.test("an embedded node signs with SIGNING_KEY_FILE, and draws even while that file is missing", async (t) => {
  const folder = t.testdir();
  const keyFile = join(folder, "signing-key.pem");
  const folio = await startNode({ dataDir: join(folder, "numbers"), settings: { SIGNING_KEY_FILE: keyFile } });
  t.teardown(() => folio.close());
  await folio.updateConfig("INV", {});
  t.match(await folio.next("INV"), { counter: 1 });
  await t.rejects(folio.checkpoints({ deadlineMs: 2000 }), { code: "NOT_EXECUTED" });
  const { pem, publicKey } = newSigningKey();
  await writeFile(keyFile, pem);
  t.match((await folio.checkpoints()).checkpoints, [{ prefix: "INV", publicKey }]);
});

t.test("an embedded node that is killed at any point never loses or duplicates a number", async (t) => {
  const { path } = await program(
    t,
    `const folio = await startNode({ dataDir });
     await startNode({ dataDir }).catch(() => undefined);
     await folio.updateConfig("INV", {});
     for (;;) console.log((await folio.next("INV")).counter);`,
  );
  let drawn = 0;
  for (const atLeast of [1, 7, 40]) {
    const child = spawn(process.execPath, [path], { stdio: ["ignore", "pipe", "inherit"] });
    let output = "";
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk.toString();
      if (output.split("\n").length > atLeast) child.kill("SIGKILL");
    });
    await once(child, "close");
    const counters = output.split("\n").slice(0, -1).map(Number);
    // One more number may have been drawn but not printed.
    t.ok([drawn + 1, drawn + 2].includes(counters[0] ?? 0), `${counters[0]} follows ${drawn}`);
    t.same(
      counters,
      counters.map((_, place) => (counters[0] ?? 0) + place),
      "the counters are consecutive",
    );
    drawn = counters.at(-1) ?? 0;
  }
});

t.test("an invalid option is reported by name", async (t) => {
  await t.rejects(startNode({ dataDir: "numbers" }), { code: "VALIDATION_ERROR", field: "dataDir" });
  const dataDir = join(t.testdir(), "numbers");
  await t.rejects(startNode({ dataDir, settings: { TIMEZONE: "Europe/Berlin" } }), {
    code: "VALIDATION_ERROR",
    field: "TIMEZONE",
    message: /did you mean TIME_ZONE/,
  });
  await t.rejects(startNode({ dataDir, settings: { API_KEY_FILE: "keys" } }), { message: /for the valid settings/ });
  await t.rejects(startNode({ dataDir, settings: { PORT: "x" } }), { code: "VALIDATION_ERROR", field: "PORT" });
});

t.test("an embedded node creates no sequence on a draw, unless its settings ask for that", async (t) => {
  const folder = t.testdir();
  const folio = await startNode({ dataDir: join(folder, "default") });
  const creating = await startNode({ dataDir: join(folder, "creating"), settings: { AUTO_CREATE: true } });
  await t.rejects(folio.next("INV"), { code: "NOT_FOUND", message: /updateConfig/ });
  t.has(await creating.next("INV"), { fullNumber: "INV000001" });
  await Promise.all([folio.close(), creating.close()]);
});

t.test("two clusters in one program are isolated", async (t) => {
  const folder = t.testdir();
  const [one, other] = await Promise.all(["one", "other"].map((name) => startNode({ dataDir: join(folder, name) })));
  for (const folio of [one, other]) await folio?.updateConfig("INV", {});
  t.equal((await one?.nextBatch("INV", 3))?.lastCounter, 3);
  t.equal((await other?.next("INV"))?.counter, 1);
  await Promise.all([one?.close(), other?.close()]);
});

t.test(
  "LevelDB's native module stays loaded after the node closes",
  { skip: process.platform === "linux" ? false : "only Linux tells what is loaded" },
  async (t) => {
    const folio = await startNode({ dataDir: join(t.testdir(), "numbers") });
    await folio.close();
    t.match(await readFile("/proc/self/maps", "utf8"), "classic-level.node");
  },
);

// The test's program uses prlimit to lift its file size limit before it restarts the node, or that would fail too.
const hasPrlimit = spawnSync("prlimit", ["--version"], { timeout: WAIT_MS }).status === 0;
const skip = hasPrlimit || process.env["FOLIO_TEST_ALL"] === "1" ? false : "prlimit(1) of util-linux is missing";

/** Limits files to 64 blocks, and ignores SIGXFSZ, so that writes fail as on a full disk. */
function runOnFullDisk(path: string) {
  const script = `trap "" XFSZ; ulimit -S -f 64; exec "${process.execPath}" "${path}"`;
  return promisify(execFile)("sh", ["-c", script], { timeout: WAIT_MS });
}

t.test("a node that can no longer write reports it, and the program can restart it", { skip }, async (t) => {
  const { path } = await program(
    t,
    `const folio = await startNode({ dataDir, onFailure: ({ message }) => console.log("failed:", message) });
     await folio.updateConfig("INV", {});
     let error;
     let drawn = 0;
     while (error === undefined) await folio.nextBatch("INV", 1, { clientId: "x".repeat(200) }).then(() => drawn++, (reason) => { error = reason; });
     console.log(error.name, error.code);
     await folio.close();
     (await import("node:child_process")).execFileSync("prlimit", ["--pid=" + process.pid, "--fsize=unlimited"]);
     const again = await startNode({ dataDir });
     console.log((await again.next("INV")).counter - drawn);`,
  );
  const { stdout } = await runOnFullDisk(path);
  t.match(stdout, /^failed: .+\nFolioError (OUTCOME_UNKNOWN|NOT_EXECUTED)\n[12]\n$/);
});

t.test("the recipe for Next.js starts a new node after a failed write", { skip }, async (t) => {
  const recipe = blocksOf("docs/frameworks.md", "js").find((block) => block.startsWith("// lib/folio.js")) ?? "";
  const { path } = await program(
    t,
    `${recipe.replace(/^import .*/m, "")}
     process.env.FOLIO_DATA = dataDir;
     process.env.FOLIO_SEQUENCES_FILE = ${JSON.stringify(WITH_SAMPLES.SEQUENCES_FILE)};
     const draw = () => getFolio().then((folio) => folio.next("INV", { clientId: "x".repeat(200) })).catch(() => undefined);
     let drawn = 0;
     while (await draw()) drawn++;
     (await import("node:child_process")).execFileSync("prlimit", ["--pid=" + process.pid, "--fsize=unlimited"]);
     let next;
     while (!(next = await draw())) await new Promise(setImmediate);
     console.log(drawn > 0, next.counter - drawn);`,
  );
  t.match((await runOnFullDisk(path)).stdout, /^true [12]\n$/);
});

const runNode = (...words: string[]) => promisify(execFile)(process.execPath, words, { timeout: WAIT_MS });

t.test("a program that makes no call exits, unless its node has a port", async (t) => {
  const { path } = await program(
    t,
    `await startNode({ dataDir, settings: JSON.parse(process.argv[2]) }); console.log("started");`,
  );
  t.equal((await runNode(path, "{}")).stdout, "started\n");
  for (const name of ["PORT", "INVENTORY_PORT"]) {
    const { rest } = (await freePorts(1, "127.0.0.1"))(1);
    const child = spawn(process.execPath, [path, JSON.stringify({ [name]: rest })]);
    t.teardown(() => child.kill());
    await once(child.stdout, "data");
    t.ok((await fetch(`http://127.0.0.1:${rest}/openapi.json`)).ok, `${name} is served`);
    child.kill();
    await once(child, "close");
    t.equal(child.signalCode, "SIGTERM");
  }
});

t.test(
  "a node keeps its folder to itself after its program has copied it",
  { skip: process.platform !== "linux" && "only Linux has the second lock" },
  async (t) => {
    const { path, dataDir } = await program(t, `await (await startNode({ dataDir: dataDir + "-link" })).next("INV");`);
    const folio = await startNode({ dataDir });
    await folio.updateConfig("INV", {});
    await folio.next("INV");
    await folio.backup(`${dataDir}.backup`);
    await symlink(dataDir, `${dataDir}-link`);
    cpSync(dataDir, `${dataDir}-copy`, { recursive: true });

    await t.rejects(runNode(path), { message: /locked by another process/ });
    const restore = ["restore", `${dataDir}.backup`, "--data-dir", dataDir, "--replace", "--safety-distance", "0"];
    await t.rejects(runNode(cliEntry, ...restore), { message: /is in use/ });
    t.has(await folio.next("INV"), { counter: 2 });
    await folio.close();
    await t.resolves(runNode(path), "closing frees the folder");
  },
);

t.test("after the documented restore, no number repeats and a new period starts at 1", async (t) => {
  const folder = t.testdir();
  const [backup, dataDir] = [join(folder, "backup"), join(folder, "restored")];
  const date = `${yearsAgo(0)}-01-01`;
  const lost = await startNode({ dataDir: join(folder, "lost") });
  await lost.updateConfig("INV", { template: "{YYYY}-{SEQ}", resetRule: "yearly" });
  const invoices: object[] = [];
  for (const id of ["a", "b", "c"]) {
    invoices.push({ id, date, number: (await lost.next("INV", { documentRef: id, documentDate: date })).fullNumber });
    if (id === "a") await lost.backup(backup);
  }
  await lost.close();
  const options = ["--node-id", "1", "--address", "127.0.0.1:7070", "--safety-distance", "1000"];
  await runNode(cliEntry, "restore", backup, "--data-dir", dataDir, ...options);

  const folio = await startNode({ dataDir });
  t.teardown(() => folio.close());
  // A call that waited for its deadline would outlast the test.
  const [patient, paused] = [{ deadlineMs: 3_600_000 }, { code: "NOT_EXECUTED", message: /are paused.*endSkipping/ }];
  await t.rejects(within("the rejection", folio.next("INV", patient)), paused);
  await t.rejects(within("the rejection", folio.next("INV", { ...patient, documentRef: "c" })), paused);
  await t.rejects(within("the rejection", folio.numberDocuments("INV", [{ documentRef: "c" }], patient)), paused);
  await t.rejects(folio.withRole("operator").endSkipping({ reason: "too early" }), { code: "FORBIDDEN" });
  const recipe = blocksOf("docs/embedding.md", "js").find((block) => block.startsWith("// invoices:"));
  const warnings: string[] = [];
  const run = new Function("folio", "invoices", "console", `return (async () => {${recipe}})()`);
  await run(folio, invoices, { warn: (...words: string[]) => warnings.push(words.join(" ").trim()) });
  t.same(warnings, []);
  t.has(await folio.next("INV", { documentRef: "c", documentDate: date }), { counter: 3, replayed: true });
  t.ok((await folio.next("INV", { documentDate: date })).counter > 3);
  t.has(await folio.next("INV", { documentDate: `${yearsAgo(-1)}-01-01` }), { counter: 1 }, "in the next year");
});

t.test("an embedded node writes a backup that folio restore reads", async (t) => {
  const folder = t.testdir({ backups: {} });
  const file = (name: string) => join(folder, "backups", name);
  const folio = await startNode({ dataDir: join(folder, "numbers") });
  await folio.backup(file("first"));
  await folio.updateConfig("INV", {});
  await folio.next("INV", { documentRef: "invoice-1" });
  await t.rejects(folio.backup(file("first")), { code: "CONFLICT", field: "path" });
  for (const path of [file("missing/file"), file("folder/"), "", undefined]) {
    await t.rejects(folio.backup(path as string), { code: "VALIDATION_ERROR", field: "path" });
  }
  await Promise.all([folio.backup(file("second")), folio.close()]);
  await t.rejects(folio.backup(file("third")), { code: "NOT_EXECUTED" });
  t.same(await readdir(file("")), ["first", "second"], "close waits for a backup, and failed ones leave no file");

  const dataDir = join(folder, "restored");
  const options = ["--node-id", "1", "--address", "127.0.0.1:7070", "--safety-distance", "1000"];
  await runNode(cliEntry, "restore", file("second"), "--data-dir", dataDir, ...options);
  const restored = await startNode({ dataDir });
  await restored.endSkipping({ reason: "no number was lost" });
  t.has(await restored.next("INV", { documentRef: "invoice-1" }), { counter: 1, replayed: true });
  t.has(await restored.next("INV"), { counter: 1002 });
  await restored.close();
});

t.test("an embedded node takes the machine's time zone", async (t) => {
  const { path } = await program(
    t,
    `const folio = await startNode({ dataDir });
     await folio.updateConfig("D", { template: "D{YYYY}{MM}{DD}-{SEQ:3}" });
     console.log(JSON.stringify(await folio.getConfig("D")));`,
  );
  const env = { ...process.env, TZ: "Asia/Tokyo" };
  t.match((await promisify(execFile)(process.execPath, [path], { env, timeout: WAIT_MS })).stdout, '"Asia/Tokyo"');
});
