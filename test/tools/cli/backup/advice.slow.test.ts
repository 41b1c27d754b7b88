import { spawn } from "node:child_process";
import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts } from "../../../../cluster/free-ports.js";
import { shellWord } from "../../../../src/lib/shell-word.js";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { endPause } from "../../../cluster/harness/pause.js";
import { fetch, once, until } from "../../../cluster/harness/wait.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../harness/command-line.js";
import { commandEnvironment } from "../harness/in-process.js";

// Every command here is copied from what Folio printed, and pasted into a shell.

/**
 * Sets up a machine on which `paste` runs a command line in a shell. The folder names contain spaces, `$` and `'`, so a
 * printed command only works if it quotes them.
 */
async function machine(t: Test) {
  const root = temporaryFolder(t);
  const [archive, dataDir] = [join(root, "the $archive"), join(root, "Ann's data")];
  await mkdir(archive);
  await writeFile(join(root, "folio"), `#!/bin/sh\nexec "${process.execPath}" "${cliEntry}" "$@"\n`, { mode: 0o755 });
  const ports = await freePorts(2, "127.0.0.1");
  const running = new Set<() => Promise<unknown>>();
  t.teardown(async () => {
    for (const stop of running) await stop();
  });
  const paste = (line: string, id = 1, env: Record<string, string> = {}) => {
    const { rest, grpc, peer } = ports(id);
    const shell = { PATH: `${root}:${process.env["PATH"]}`, PORT: `${rest}`, GRPC_PORT: `${grpc}`, ...env };
    const variables = { PEER_PORT: `${peer}`, ADVERTISE_ADDRESS: "127.0.0.1", ADMIN_API_KEYS: "test-admin", ...shell };
    const child = spawn("sh", ["-c", `exec env ${line}`], { env: commandEnvironment(variables) });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += chunk));
    const ended = once(child, "close").then(([code]) => ({ code, output }));
    const stop = () => {
      child.kill();
      return ended;
    };
    running.add(stop);
    const url = `http://127.0.0.1:${rest}`;
    const get = (path: string) => fetch(url + path).then((response) => response.text(), String);
    const draw = async (count = 1) => {
      await until(async () => (await get("/ready")).includes('"ready":true'));
      const request = { method: "POST", headers: { "content-type": "application/json" } };
      const response = await fetch(`${url}/api/v1/batch`, {
        ...request,
        body: JSON.stringify({ prefix: "INV", count }),
      });
      return Number(/(\d+)"\]/.exec(await response.text())?.[1]);
    };
    /** Checks that the restored node is paused, and ends that with the key that its command has passed on. */
    const resume = async () => {
      await until(async () => (await get("/ready")).includes('"ready":true'));
      t.match(await get("/api/v1/next/INV"), "Draws are paused");
      await endPause(url);
    };
    return { ended, stop, url, get, draw, resume, log: () => output };
  };
  const start = () =>
    paste("folio node", 1, { DATA_DIR: dataDir, TIME_ZONE: "UTC", AUTO_CREATE: "true", BACKUP_TO: archive });
  const drawAndStop = async (node: ReturnType<typeof paste>, count: number) => {
    const last = await node.draw(count);
    await node.stop();
    return last;
  };
  return { root, archive, dataDir, paste, start, drawAndStop, address: `127.0.0.1:${ports(1).peer}` };
}

/** Extracts the two printed `folio node` commands: one starts the first node, the other joins further nodes. */
function startCommands(output: string) {
  const [start = "", join = ""] = output.match(/NODE_ID=.* folio node$/gm) ?? [];
  return { start, join };
}

function fill(command: string, values: Readonly<Record<string, string>>): string {
  return command.replace(/<([a-z:-]+)>/g, (_, name: string) => shellWord(values[name] ?? `no value for ${name}`));
}

t.test("the printed commands restore a lost disk and resume archiving, twice in a row", async (t) => {
  const { root, dataDir, address, paste, start, drawAndStop } = await machine(t);
  let last = await drawAndStop(start(), 5);
  let commands = startCommands("");
  for (const time of ["first", "second"]) {
    await rm(dataDir, { recursive: true });
    const empty = start();
    await until(async () => (await empty.get("/ready")).includes("would issue them again"));
    const doctor = await folio(["doctor", "--server", empty.url, "--api-key", "test-admin", "-o", "table"]);
    await empty.stop();
    const { output: stdout } = await paste(`${/`(folio archive .*?)`/.exec(doctor.stdout)?.[1]} -o table`).ended;
    const id = [...stdout.matchAll(/ cluster +\S +(\w{32})/g)].at(-1)?.[1] ?? "";
    t.match(stdout, /stop all nodes .* on one of them/);
    const values = { "data-dir": dataDir, id: "1", "host:port": address, "production-id": id.slice(0, 8) };
    const restored = await paste(`${fill(/`(folio restore .*?)`/.exec(stdout)?.[1] ?? "", values)} -o table`).ended;
    t.equal(restored.code, 0, restored.output);
    commands = startCommands(restored.output);
    const node = paste(commands.start);
    await node.resume();
    t.ok((await node.draw()) > last, `no number repeats after the ${time} restore`);
    // Draw more numbers than the next restore's safety distance. If they weren't archived, they would be issued again.
    last = await drawAndStop(node, 1000);
  }
  const first = paste(commands.start);
  const joiner = paste(fill(commands.join, { id: "2", "empty-folder": join(root, "node 2") }), 2);
  t.equal(await joiner.draw(), last + 1);
  t.match(await joiner.get("/api/v1/cluster"), '"archive":{');
  t.notMatch((await folio(["doctor", "--server", first.url, "-o", "table"])).stdout, /restored from an archive/);
});

t.test(
  "a drill's start command ignores the shell's BACKUP_TO, and the log and doctor report the missing archive",
  async (t) => {
    const { root, archive, address, paste, start, drawAndStop } = await machine(t);
    await drawAndStop(start(), 5);
    const node = ["--data-dir", join(root, "drill"), "--node-id", "1", "--address", address];
    const env = { BACKUP_TO: archive };
    const restore = ["restore", archive, ...node, "--drill", "--safety-distance", "0", "-o", "table"];
    t.match(await folio([...restore, "--replace"], env), { code: 2, stderr: /--drill.*--replace/ });
    const { stdout } = await folio(restore, env);
    t.notMatch(stdout, /stop all nodes|finish-restore/i);
    t.equal(startCommands(stdout).join, "", "there is only one command");
    const drill = paste(startCommands(stdout).start, 1, env);
    t.equal(await drill.draw(), 6);
    t.match(drill.log(), "was restored from an archive, but BACKUP_TO isn't set");
    const report = JSON.parse((await folio(["doctor", "--server", drill.url, "-o", "json"])).stdout);
    t.match(report.notes, [/restored from an archive, but has no BACKUP_TO/]);
    t.notMatch(JSON.stringify(report.findings), /BACKUP_TO/, "a note doesn't change the exit code");
    await drill.stop();
    t.equal(JSON.parse((await folio(["archive", archive, "-o", "json"])).stdout).histories.length, 1);
  },
);

t.test(
  "a node started on an old copy of its data logs a working restore command, but hides its folders in /ready",
  async (t) => {
    const { root, archive, dataDir, paste, start, drawAndStop } = await machine(t);
    await drawAndStop(start(), 5);
    await cp(dataDir, join(root, "image"), { recursive: true });
    const node = start();
    for (let count = 0; count < 10; count++) await node.draw(15);
    await node.stop();
    await rm(dataDir, { recursive: true });
    await cp(join(root, "image"), dataDir, { recursive: true });

    const waiting = start();
    const responses: string[] = [];
    await until(async () => {
      responses.push(await waiting.get("/ready"));
      return [responses.at(-1), waiting.log()].every((text) => text?.includes("folio restore"));
    });
    t.match(responses.at(-1), "stop all nodes, and run `folio restore <archive> --replace --data-dir <data-dir> ");
    t.notMatch(responses.join(), '"ready":true', "it is never ready");
    t.notMatch(responses.join(), root);
    const doctor = ["doctor", "--server", waiting.url, "-o", "table"];
    const { stdout: anonymous } = await folio(doctor);
    t.notMatch(anonymous, root);
    t.match(anonymous, "<archive> stands for the nodes' BACKUP_TO");
    const { stdout: named } = await folio([...doctor, "--api-key", "test-admin"]);
    t.match(named, `folio restore ${shellWord(archive)} --replace`);
    t.notMatch(named, "<archive>");
    const { output } = await waiting.stop();
    const { msg, message = msg } = JSON.parse(output.split("\n").find((line) => line.includes("folio restore")) ?? "");
    const restored = await paste(`${/`(folio restore .*?)`/.exec(message)?.[1]} -o table`).ended;
    t.equal(restored.code, 0, restored.output);
    const started = paste(startCommands(restored.output).start);
    await started.resume();
    t.ok((await started.draw()) > 155);
  },
);

t.test("a recovery's start command keeps BACKUP_TO", async (t) => {
  const { archive, dataDir, paste, start, drawAndStop } = await machine(t);
  await drawAndStop(start(), 5);
  const words = ["recover", "--new-cluster", "--data-dir", dataDir, "--node-id", "1", "--yes", "-o", "table"];
  const node = paste(
    startCommands((await folio([...words, "--safety-distance", "0"], { BACKUP_TO: archive })).stdout).start,
  );
  t.equal(await node.draw(), 6);
  t.match(await node.get("/api/v1/cluster"), '"archive":{');
});

t.test("a refusal names all missing options at once", async (t) => {
  const { archive, dataDir, start, drawAndStop } = await machine(t);
  await drawAndStop(start(), 5);
  t.match(await folio(["restore", archive, "--replace"]), {
    code: 2,
    stderr: "missing: --data-dir <folder> --node-id <id> --address <host:port> --safety-distance <count>\n",
  });
  t.match(await folio(["restore", archive, "--replace", "--data-dir", `${dataDir}-new`, "--safety-distance", "1"]), {
    code: 2,
    stderr: "missing: --node-id <id> --address <host:port>\n",
  });
});
