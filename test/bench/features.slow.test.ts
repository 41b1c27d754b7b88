import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import t from "tap";
import { findClientPrograms, openCallers } from "../../bench/features/callers.js";
import { measureCall } from "../../bench/features/measure.js";
import { REQUESTS } from "../../bench/features/requests.js";
import { ADMIN_KEY, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { fetch } from "../cluster/harness/wait.js";
import { compiledOf } from "../runner/files.js";
import { withoutFile } from "../support/probes.js";
import { temporaryFolder } from "../support/temporary-folder.js";

t.test("every call of the features benchmark succeeds, and one that fails gets no figures", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1, env: { ORDERS_ENABLED: "true" } });
  const folder = temporaryFolder(t);
  const programs = await findClientPrograms((text) => t.comment(text));
  const callers = await openCallers(cluster, { ...programs, apiKey: ADMIN_KEY, folder, size: 10 });
  t.teardown(() => {
    for (const caller of callers) caller.close?.();
  });
  const calls = callers.flatMap(({ name, calls }) => calls.map((call) => ({ ...call, title: `${name} ${call.name}` })));
  const failures: string[] = [];
  for (const { title, prepare } of calls.toSorted((a, b) => Number(b.isRead) - Number(a.isRead))) {
    await (await prepare())().catch((error: Error) => failures.push(`${title}: ${error.message}`));
  }
  t.match(failures, [/^folio doctor: .*with 1 voter/s], "only doctor finds fault, with a single node");
  const used = new Set(calls.map(({ name }) => name));
  const unused = Object.keys({ ...REQUESTS.reads, ...REQUESTS.writes }).filter((name) => !used.has(name));
  t.same(unused, [], "each sample belongs to a call");
  const leftOut = callers.flatMap(({ name, leftOut }) => leftOut.map((call) => `${name} ${call}`));
  for (const call of ["rest addMember", "grpc watch", "typescript events", "folio members add"]) {
    t.ok(leftOut.includes(call), `${call} is named as left out`);
  }

  const headers = { "x-api-key": ADMIN_KEY };
  await fetch(`${cluster.rest(1)}/api/v1/sequences/BOOK?reason=test&force=true`, { method: "DELETE", headers });
  const subject = { name: "the test's node", pids: [], callers, blocks: join(folder, "blocks"), idleShare: 0 };
  const reads = calls.filter(({ name }) => name === "status" || name === "getStatus");
  t.equal(reads.length, callers.length);
  for (const { title } of reads) {
    t.match(
      await measureCall([subject], title, 1),
      { failure: /^on the test's node: .*BOOK/, nodesMs: undefined },
      title,
    );
  }
});

const skip = withoutFile("/proc/self/schedstat");

t.test("the features benchmark prints the chosen calls' figures beside a baseline", { skip }, async (t) => {
  const page = join(temporaryFolder(t), "bench.html");
  const options = ["--features", "--size", "100", "--runs", "1", "--calls", "^rest reserve$", "--baseline", "."];
  const main = compiledOf("bench/load/main.ts");
  const { stdout } = await promisify(execFile)(process.execPath, [main, ...options, "--page", page]);
  const rows = stdout.split("\n").filter((line) => line.startsWith("│"));
  t.match(rows, [/call .* draws .* growth/, /^│ rest reserve( +│ +\d+\.\d){4} │ +\d* │ +\d+\.\d\d │$/]);
  t.match(stdout, /^Left out of rest: .*addMember/m);
});
