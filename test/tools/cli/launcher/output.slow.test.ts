import { spawn } from "node:child_process";
import { mkdirSync, openSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { localPorts } from "../../../../src/tools/cli/launcher/ports.js";
import { cliEntry, freeOffset, host, next } from "../../../cluster/harness/folio-cluster.js";
import { fetch, once, until } from "../../../cluster/harness/wait.js";

t.test(
  "`folio cluster` keeps serving and stops on request when the log disk is full",
  { skip: process.platform !== "linux" },
  async (t) => {
    const offset = await freeOffset();
    const folder = join(t.testdir(), "cluster");
    mkdirSync(folder);
    for (const id of [1, 2, 3]) symlinkSync("/dev/full", join(folder, `node-${id}.log`));
    const parameters = ["cluster", "--data-dir", folder, "--port-offset", String(offset)];
    const full = openSync("/dev/full", "w");
    const child = spawn(process.execPath, [cliEntry, ...parameters], { stdio: ["ignore", full, full] });
    const exited = once(child, "exit");
    t.teardown(() => child.kill("SIGTERM"));
    const origin = `http://${host}:${localPorts(1, offset).rest}`;
    await until(async () => (await fetch(`${origin}/ready`).catch(() => undefined))?.ok === true);
    t.equal(await next(origin, "SG"), "SG000001");
    child.kill("SIGTERM");
    t.same(await exited, [0, null]);
  },
);

t.test("a new cluster takes the machine's time zone, and prints it", async (t) => {
  const offset = String(await freeOffset());
  const parameters = ["cluster", "--data-dir", join(t.testdir(), "cluster"), "--port-offset", offset];
  const child = spawn(process.execPath, [cliEntry, ...parameters], { env: { ...process.env, TZ: "Asia/Tokyo" } });
  const exited = once(child, "exit");
  t.teardown(() => child.kill("SIGTERM"));
  let output = "";
  child.stdout.on("data", (chunk) => {
    output += chunk;
  });
  await until(() => /Time zone .*\n/.test(output) || child.exitCode !== null);
  t.match(output, /Time zone +Asia\/Tokyo\n/);
  child.kill("SIGTERM");
  await exited;
});
