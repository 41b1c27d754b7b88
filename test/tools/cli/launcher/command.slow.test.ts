import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { localPorts } from "../../../../src/tools/cli/launcher/ports.js";
import { folioCluster, freeOffset, host, next } from "../../../cluster/harness/folio-cluster.js";
import { fetch, until } from "../../../cluster/harness/wait.js";
import { folio } from "../../cli/harness/command-line.js";

const admin = { "x-api-key": "admin-demo", "content-type": "application/json" };

t.test(
  "`folio cluster` serves the sample sequences on all nodes, stops on Ctrl-C, and resumes on restart",
  async (t) => {
    const offset = await freeOffset();
    const folder = t.testdir();
    const parameters = ["--data-dir", join(folder, "cluster"), "--port-offset", String(offset)];
    const [one, two, three] = [1, 2, 3].map((id) => `http://${host}:${localPorts(id, offset).rest}`) as [
      string,
      string,
      string,
    ];

    const first = folioCluster(t, ...parameters);
    await first.shows("Try:");
    t.match(first.output(), `curl -X POST ${one}/api/v1/next `);
    t.ok(
      first.output().trimEnd().endsWith(`${one}/console/#/dashboard?key=admin-demo`),
      "the output ends with the link to the Dashboard",
    );
    t.equal(await next(one, "SG"), "SG000001");
    t.equal(await next(two, "SG"), "SG000002", "all nodes share one sequence");
    t.match(await next(three, "INV"), /^INV2\d{3}-0001$/);
    t.equal(await next(one, "PO"), "PO00000001");
    t.equal(await next(two, "QUO"), "QUO000001");
    const changed = await fetch(`${one}/api/v1/config/QUO`, {
      method: "POST",
      headers: admin,
      body: JSON.stringify({ description: "ours" }),
    });
    t.equal(changed.status, 200);
    const logPath = join(folder, "cluster", "node-3.log");
    const pids = () => [...readFileSync(logPath, "utf8").matchAll(/"pid":(\d+)/g)].map(([, pid]) => Number(pid));
    const killed = pids().at(-1) ?? 0;
    process.kill(killed, "SIGKILL");
    await first.shows("Node 3 was killed by SIGKILL. Restarting it; the other nodes keep serving.\n");
    await until(async () => (await fetch(`${three}/ready`).catch(() => undefined))?.ok === true);
    t.not(pids().at(-1), killed, "the restarted node has a new process id");
    first.child.kill("SIGINT");
    t.equal(await first.exited, 0, first.output());
    t.notMatch(first.output(), '"level"', "no JSON log lines are printed");
    t.match(first.output(), /Stopped\. Your data is kept\.\n$/);

    Object.assign(process.env, { ADMIN_API_KEYS: "ops: my-own-key", SYNC_INTERVAL_SECONDS: "30" });
    const second = folioCluster(t, ...parameters);
    await second.shows("Try:");
    t.match(second.output(), /SYNC_INTERVAL_SECONDS is set, but has no effect.*a key from ADMIN_API_KEYS/s);
    t.notMatch(second.output(), /my-own-key|admin-demo/);
    for (const [key, status] of [
      ["my-own-key", 200],
      ["admin-demo", 401],
    ] as const) {
      t.equal((await fetch(`${two}/api/v1/keys`, { headers: { "x-api-key": key } })).status, status, key);
    }
    t.equal(await next(three, "SG"), "SG000003");
    const kept = (await (await fetch(`${two}/api/v1/config/QUO`)).json()) as { readonly description: string };
    t.equal(kept.description, "ours", "a changed sample is not overwritten");

    const removed = await folio(["cluster", "remove", "3", "--data-dir", join(folder, "cluster")]);
    t.match(removed, { code: 0 }, "the launcher changes members with the user's key");

    const rival = folioCluster(t, "--data-dir", join(folder, "rival"), "--port-offset", String(offset));
    t.equal(await rival.exited, 1);
    t.match(rival.output(), `port ${localPorts(1, offset).rest} (REST of node 1) is already in use`);
    t.match(
      rival.output(),
      `members --server 127.0.0.1:${localPorts(1, offset).rest}\n`,
      "the error suggests using the running cluster",
    );
    t.match(rival.output(), `cluster --port-offset ${offset + 200} --data-dir `);
    t.notMatch(rival.output(), /\n {4}at /, "no stack trace is printed");

    second.child.kill("SIGTERM");
    t.equal(await second.exited, 0, second.output());
  },
);

t.test("`folio cluster` explains the valid values of its options", async (t) => {
  for (const [parameters, complaint] of [
    [["--nodes", "4"], /--nodes/],
    [["--port-offset", "-1"], /--port-offset/],
    [["--port-offset", "60000"], /--port-offset/],
    [["--stores", "5"], /--stores/],
    [["--stores", "2", "--tls"], /--stores.*--tls/],
  ] as const) {
    const run = await folio(["cluster", ...parameters]);
    t.match(run, { code: 2, stderr: complaint });
  }
  const help = await folio("cluster --help");
  t.equal(help.code, 0);
  for (const option of ["--nodes", "--data-dir", "--port-offset"]) t.match(help.stdout, option);
});
