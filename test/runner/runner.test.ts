import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { whyPortIsTaken } from "../../src/cli/launcher/ports.js";
import { until } from "../cluster/harness/wait.js";
import { compiledOf, testsAt } from "./files.js";
import { slowestFirst } from "./slow-files.js";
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

function npmTest(...parameters: string[]): Promise<{ readonly code: unknown; readonly output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [compiledOf("test/main.ts"), "--jobs=1", ...parameters], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

t.test("every kind of failure is reported, and the remaining files still run", async (t) => {
  const files = testFiles(t, {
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
  const { code, output } = await npmTest(...files);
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
  t.match(output, /^# FAILED .*crashes.mjs: the process exited with SIGKILL; last test: crashes > inner$/m);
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

t.test("test files can be selected by source path, compiled path or folder, and slow files run first", async (t) => {
  t.same(testsAt("./test/runner/"), ["test/runner/exact-lengths.test.ts", "test/runner/runner.test.ts"]);
  for (const path of ["test/runner/runner.test.ts", "dist/test/runner/runner.test.js"]) {
    t.same(testsAt(path), ["test/runner/runner.test.ts"], path);
  }
  t.same(await npmTest("test/typo"), { code: 1, output: "error: no tests found at test/typo\n" });
  t.same(slowestFirst(["a", "b", "c", "d"], { b: 2, d: 9 }), ["d", "b", "a", "c"]);
});
