import { spawn } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { closeStores, openStores } from "../../src/raft/data-dir/open-stores.js";
import { once } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { compose, root } from "./container-files.js";
import { Terminal } from "./terminal.js";

// A node verifies all of its files before it opens its ports, which takes minutes with large books.

t.test("a slow verification logs its progress, and a quick one doesn't", async (t) => {
  const dataDir = temporaryFolder(t);
  const notices: string[] = [];
  const reopen = async () => closeStores(await openStores({ dataDir, nodeId: 1, notice: (one) => notices.push(one) }));
  let [now, stepMs] = [0, 0];
  t.capture(performance, "now", () => (now += stepMs));
  // The second start turns the first one's writes into a table, which the third verifies.
  for (let start = 0; start < 3; start++) await reopen();
  t.same(notices, []);
  stepMs = 60_000;
  await reopen();
  t.match(notices.at(-1), /^verifying .*state before startup: 100% of 1 MiB$/);
});

/** Runs Compose's health check with a fast clock, against a port that gives these statuses and repeats the last. */
async function healthCheck(
  t: Test,
  statuses: readonly (number | "silence")[],
  { opensLate = false, sockets = "" } = {},
) {
  const port = (await freePorts(1, "127.0.0.1"))(1).rest;
  let requests = 0;
  const server = createServer((_request, response) => {
    const status = statuses[requests++] ?? statuses.at(-1);
    if (typeof status === "number") response.writeHead(status).end();
  });
  t.teardown(() => server.close().closeAllConnections());
  const listen = () => once(server.listen(port, "127.0.0.1"), "listening");
  if (!opensLate) await listen();
  // Each pause counts as 20 s. The line is printed after ten minutes of them.
  const clock = `let pauses = 0;
    Date.now = () => 1 + pauses * 20000;
    globalThis.setTimeout = (next) => { if (++pauses === 30) console.log('late'); setImmediate(next); };`;
  const script = String(compose({}).services["folio-1"]?.healthcheck.test[3])
    .replace("/proc/net/tcp", "sockets")
    .replace("8080", String(port))
    .replace("30000", statuses.includes("silence") ? "100" : "30000");
  const cwd = temporaryFolder(t);
  writeFileSync(join(cwd, "sockets"), sockets);
  const check = spawn(process.execPath, ["-e", clock + script], { cwd, env: {} });
  t.teardown(() => void check.kill());
  check.stdout.once("data", listen);
  const [code] = await once(check, "exit");
  return { code, requests };
}

t.test("Compose's health check waits for a node that hasn't opened its port, and for no other", async (t) => {
  t.same(await healthCheck(t, [200]), { code: 0, requests: 1 });
  t.same(await healthCheck(t, [503, 200]), { code: 1, requests: 1 });
  t.has(await healthCheck(t, ["silence"]), { code: 1 });
  t.same(await healthCheck(t, [503, 503, 200], { opensLate: true }), { code: 0, requests: 3 });
  t.same(await healthCheck(t, [503], { opensLate: true }), { code: 1, requests: 6 }, "it gets two more minutes");
  const sockets = "   0: 00000000:1B9E 00000000:0000 0A 00000000:00000000";
  t.same(await healthCheck(t, [200], { opensLate: true, sockets }), { code: 1, requests: 0 }, "its workers failed");
});

/** `up` succeeds once all states were inspected, and the last is healthy. */
const DOCKER = `case $* in
  *' up '*) [ ! -s states ] && ! grep -qv 'running healthy' last ;;
  *' ps --all '*) echo folio-1 ;;
  inspect*) head -n 1 states | tr , '\\n' | tee last && sed 1d states >rest && mv rest states ;;
esac`;

/** Runs `compose.sh upgrade` against a fake docker. @param states of the containers, one entry for each minute */
async function upgrade(t: Test, states: readonly string[]) {
  const folder = temporaryFolder(t);
  symlinkSync(join(root, "cluster"), join(folder, "cluster"));
  writeFileSync(join(folder, "states"), `${states.join("\n")}\n`);
  const programs = { docker: DOCKER, sleep: "", date: "echo $((9000 - 60 * $(wc -l <states)))" };
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(folder, name), `#!/bin/sh\ncd "$(dirname "$0")"\n${text}\n`, { mode: 0o755 });
  const { code } = await new Terminal(t, folder, "PATH=$PWD:$PATH").attempt("cluster/compose.sh upgrade");
  const unread = readFileSync(join(folder, "states"), "utf8").split("\n").filter(Boolean);
  return { code, minutes: states.length - unread.length };
}

t.test("compose.sh waits while a node starts, but not for one that has failed", async (t) => {
  const [starting, unready, ready] = ["running starting 0", "running unhealthy 0", "running healthy 0"];
  const slow = [...Array<string>(10).fill(`${starting},${unready}`), `${ready},${unready}`, `${ready},${ready}`];
  t.same(await upgrade(t, slow), { code: 0, minutes: 12 });
  for (const failed of [unready, "running starting 1", `${starting},exited unhealthy 0`])
    t.same(await upgrade(t, [failed, ready]), { code: 1, minutes: 1 }, failed);
  t.same(await upgrade(t, [starting, unready, unready, ready]), { code: 1, minutes: 3 }, "it never gets ready");
});
