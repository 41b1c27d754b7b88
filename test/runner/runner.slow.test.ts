import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { whyPortIsTaken } from "../../src/tools/cli/launcher/ports.js";
import { until } from "../cluster/harness/wait.js";
import { compiledOf, ROOT, slowFirst, testsAt } from "./files.js";
import { WorkerProcess } from "./worker-process.js";

const HOST = "127.0.0.1";

/** @param bodies the only test of each file, by name */
function testFiles(t: Test, bodies: Readonly<Record<string, string>>): string[] {
  const files = Object.entries(bodies).map(([name, body]) => {
    const test = body === "" ? "" : `t.test("${name}", async (t) => { ${body} });`;
    return [`${name}.mjs`, `import t from "tap";\n${test}\n`] as const;
  });
  const folder = t.testdir(Object.fromEntries(files));
  return files.map(([name]) => join(folder, name));
}

/** @param cwd where the runner keeps its fixtures and logs */
function npmTest(
  parameters: readonly string[],
  cwd = ".",
): Promise<{ readonly code: unknown; readonly output: string }> {
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [compiledOf("test/main.ts"), "--jobs=1", ...parameters],
      { cwd },
      (error, stdout, stderr) => resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

t.test("every kind of failure is reported, and the remaining files still run", async (t) => {
  const files = testFiles(t, {
    // "second" checks that it runs in the same process as "first", but with the environment and directory restored.
    first: 'globalThis.shared = true; process.env.LEFT = "1"; process.chdir(".."); t.pass();',
    second: `t.same([globalThis.shared, process.env.LEFT, process.cwd()], [true, null, ${JSON.stringify(process.cwd())}]);`,
    wrong: 'await new Promise((resolve) => setTimeout(resolve, 10)); t.equal(1, 2, "one is two");',
    crashes: 'await t.test("inner", async () => process.kill(process.pid, "SIGKILL"));',
    stuck: "await new Promise(() => {});",
    rejects: 'Promise.reject(new Error("unhandled")); t.pass();',
    throws: 'await new Promise((resolve) => setTimeout(() => { resolve(); throw new Error("uncaught"); })); t.pass();',
    empty: "",
    last: 'process.once("disconnect", () => { throw new Error("too late"); }); t.pass();',
  });
  const { code, output } = await npmTest(files);
  t.equal(code, 1);
  t.same(output.match(/(?<=^ok .*\/)\w+(?=\.mjs)/gm), ["first", "second", "last"]);
  t.same(output.match(/(?<=^# FAILED .*\/)\w+(?=\.mjs)/gm), [
    "wrong",
    "crashes",
    "stuck",
    "rejects",
    "throws",
    "empty",
  ]);
  t.match(
    output,
    /one is two.*last test: crashes.*unhandled.*uncaught.*has no tests.*too late.*FAILED \(after the last file\)/s,
  );
  t.match(output, /^# FAILED .*wrong.mjs: one is two$/m, "the last lines name the cause");
  // On Windows, a killed process has the exit code 1 instead of a signal.
  t.match(output, /^# FAILED .*crashes.mjs: the process exited with (SIGKILL|1); last test: crashes > inner$/m);
});

t.test("the test runner's summary shows the start of each error, however much a test prints", async (t) => {
  const noise = 'console.log("noise\\n".repeat(1000));';
  const files = testFiles(t, {
    differs: `${noise} t.same({ number: "INV-1" }, { number: "INV-2" }); ${noise}`,
    exits: `${noise} console.error("last words"); process.kill(process.pid, "SIGKILL");`,
    passes: "t.pass();",
  });
  const [, atTheEnd = ""] = (await npmTest(files)).output.split(/ files passed in /);
  t.match(atTheEnd, /FAILED .*differs.*"INV-2".*"INV-1".*FAILED .*exits.*last words/s);
  t.ok(atTheEnd.split("\n").length < 60, "they are short", { atTheEnd });
});

t.test("the last lines name every skipped test with its reason", async (t) => {
  const files = testFiles(t, {
    skips: 't.test("a", { skip: "no shell" }, async () => {}); t.test("b", { skip: true }, async () => {});',
  });
  const { code, output } = await npmTest(files);
  t.equal(code, 0);
  t.match(output, /skip: 2 /);
  t.same(output.match(/(?<=^# SKIPPED .*skips\.mjs: ).+/gm), ["a (no shell)", "b"]);
  t.notMatch(
    (await npmTest(["--grep=other", ...files])).output,
    "SKIPPED",
    "tests that --grep excludes aren't listed as skipped",
  );
});

t.test("--except leaves out only the files that it names, and rejects a path without tests", async (t) => {
  const files = testFiles(t, { first: "t.fail();", second: "t.pass();", third: "t.fail();" });
  const { code, output } = await npmTest([...files, `--except=${files[0]}`, `--except=${files[2]}`]);
  t.equal(code, 0);
  t.same(output.match(/(?<=^ok .*\/)\w+(?=\.mjs)/gm), ["second"]);
  t.match(await npmTest([...files, "--except=test/typo"]), { code: 1, output: "no tests found at test/typo" });
});

t.test("a wait that one file abandons doesn't fail the next file", async (t) => {
  const wait = JSON.stringify(new URL("../cluster/harness/wait.js", import.meta.url));
  const files = testFiles(t, {
    abandons: `(await import(${wait})).within("nothing", new Promise(() => {}), 1000); t.pass();`,
    outlasts: "await new Promise((resolve) => setTimeout(resolve, 1001)); t.pass();",
  });
  t.match(await npmTest(files), { code: 0 });
});

t.test("a file that takes too long fails, and the processes that it started are stopped", async (t) => {
  const { rest: port } = (await freePorts(1, HOST))(1);
  const server = `net.createServer().listen(${port}, '${HOST}', () => console.log('listening'))`;
  const [file = ""] = testFiles(t, {
    hangs: `(await import("node:child_process")).spawn(process.execPath, ["-e", "${server}"], { detached: true })
      .stdout.pipe(process.stdout); await new Promise(() => {});`,
  });
  const worker = new WorkerProcess(`${file}.log`, process.env);
  t.teardown(() => worker.kill());
  t.match(await worker.run(file, 0.001), { ok: false, problem: "timed out after 0.001 s" });
  await until(() => readFileSync(`${file}.log`, "utf8").includes("listening"));
  t.ok(await whyPortIsTaken(port, HOST));
  await until(async () => {
    worker.kill();
    return (await whyPortIsTaken(port, HOST)) === undefined;
  });
});

/** A test body that writes logs in each of the ways that nodes do, and deletes them in its teardown. */
const WRITES_LOGS = `
  const { mkdtempSync, rmSync, writeFileSync } = await import("node:fs");
  const folders = [mkdtempSync("sync-"), await (await import("node:fs/promises")).mkdtemp("async-"), t.testdir()];
  t.teardown(() => folders.forEach((folder) => rmSync(folder, { recursive: true, force: true })));
  folders.forEach((folder, at) => writeFileSync(folder + "/node-" + at + ".log", "first\\n" + "later\\n".repeat(50) + "end " + at));
  writeFileSync(folders[0] + "/000003.log", "LevelDB");
  (await import(${JSON.stringify(new URL("./node-logs.js", import.meta.url))})).appendLog("node-3", "end 3");`;

t.test("the nodes' logs are kept and shown however a test fails", async (t) => {
  const failures = {
    asserts: "t.equal(1, 2);",
    throws: 'throw new Error("thrown");',
    uncaught: 'await new Promise((resolve) => setTimeout(() => { resolve(); throw new Error("uncaught"); }));',
    crashes: 'process.kill(process.pid, "SIGKILL");',
  };
  const files = testFiles(
    t,
    Object.fromEntries(Object.entries(failures).map(([name, end]) => [name, WRITES_LOGS + end])),
  );
  const { output } = await npmTest(files, t.testdirName);
  const [whileRunning = "", atTheEnd = ""] = output.split(/ files passed in /);
  const reports = [...whileRunning.split(/^not ok /m).slice(1), ...atTheEnd.split(/^# FAILED /m).slice(1)];
  t.equal(reports.length, 2 * files.length, "each failure is shown at once, and again at the end");
  for (const report of reports) {
    const kept = /logs are kept in (.+)/.exec(report)?.[1] ?? "";
    t.equal(dirname(kept), join(t.testdirName, "test-logs"), "the output names the folder", { report });
    t.same(report.match(/(?<=^# +end )\d$/gm)?.sort(), ["0", "1", "2", "3"], "the output shows the end of each log");
    t.notMatch(report, /^# +(first|LevelDB)$/m);
    const whole = readdirSync(kept, { recursive: true, encoding: "utf8" }).find((name) => name.endsWith("node-0.log"));
    t.match(readFileSync(join(kept, whole ?? ""), "utf8"), /^first\n.*end 0$/s);
  }
});

t.test("the nodes' logs are kept when a file reaches its time limit", async (t) => {
  const files = testFiles(t, {
    hangs: `${WRITES_LOGS} await new Promise(() => setInterval(() => {}, 1000));`,
  });
  const { output } = await npmTest(["--timeout=10", ...files], t.testdirName);
  t.match(output, /timed out after 10 s; last test: hangs\n# The nodes' logs are kept in .*end 0/s);
});

t.test("a passing test leaves no logs behind", async (t) => {
  const files = testFiles(t, { passes: `${WRITES_LOGS} t.pass();` });
  const { code, output } = await npmTest(files, t.testdirName);
  t.equal(code, 0, "the test run passes", { output });
  t.notOk(existsSync(join(t.testdirName, "test-logs")));
  t.same(readdirSync(join(t.testdirName, ".tap/fixtures")), []);
});

t.test("test files can be selected by source path, compiled path or folder, and slow files run first", async (t) => {
  t.same(testsAt("./test/runner/"), [
    "test/runner/bundles.test.ts",
    "test/runner/core-gate.test.ts",
    "test/runner/essential.test.ts",
    "test/runner/exact-lengths.test.ts",
    "test/runner/late-cleanup.test.ts",
    "test/runner/plain-tap.slow.test.ts",
    "test/runner/runner.slow.test.ts",
  ]);
  for (const path of ["test/runner/runner.slow.test.ts", "dist/test/runner/runner.slow.test.js"]) {
    t.same(testsAt(path), ["test/runner/runner.slow.test.ts"], path);
  }
  t.same(await npmTest(["test/typo"]), { code: 1, output: "error: no tests found at test/typo\n" });
  t.same(slowFirst(["a.test.ts", "b.slow.test.ts", "c.test.ts"]), ["b.slow.test.ts", "a.test.ts", "c.test.ts"]);
});

t.test("npm test PATH runs both quick and slow files, unless --quick or --slow chooses one kind", async (t) => {
  const paths = ["test/runner/late-cleanup.test.ts", "test/runner/plain-tap.slow.test.ts"];
  const filesRun = async (...options: string[]) =>
    (await npmTest([...paths, ...options], ROOT)).output.match(/(?<=^ok \d+ - )\S+/gm);
  t.same(await filesRun(), paths.toReversed());
  t.same(await filesRun("--quick"), paths.slice(0, 1));
  t.same(await filesRun("--slow"), paths.slice(1));
});
