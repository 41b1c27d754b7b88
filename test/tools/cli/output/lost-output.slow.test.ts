import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { FolioClient } from "../../../../src/client/fetch.js";
import { ADMIN_KEY, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { folio } from "../harness/command-line.js";
import { folioProcess } from "../harness/subprocess.js";

const skip = !existsSync("/dev/full") && "needs /dev/full";

t.test("output that can't be saved is an error of one line, which says what was done", { skip }, async (t) => {
  const env = { FOLIO_SERVER: (await inProcessCluster(t, { nodes: 1 })).rest(1) };
  const cwd = t.testdir({ "list.csv": "Number\nR999999\n" });
  const drawn = { code: 1, stderr: /^folio: the output could not be saved \(E.*\)\. The numbers were drawn.*\n$/ };
  t.match(await folioProcess("batch R 1000 -o csv", env, { cwd, before: "ulimit -f 2; exec > cut.csv" }), drawn);
  const full = { cwd, before: "exec > /dev/full" };
  t.match(await folioProcess("next R", env, full), drawn);
  const stderr = /^folio: the output could not be saved \(ENOSPC.*\)\n$/;
  t.match(await folioProcess("export R", env, full), { code: 1, stderr });
  t.match(await folioProcess("reconcile R list.csv", env, full), { code: 4, stderr }, "a check keeps its verdict");
});

t.test("a listing, an export and a follower end quietly when their reader leaves", async (t) => {
  const env = { FOLIO_SERVER: (await inProcessCluster(t, { nodes: 1 })).rest(1) };
  await folio("next R", env);
  for (const line of ["audit --all", "export R", "events --follow"]) {
    t.same(await folioProcess(line, env, { closed: ["stdout"] }), { code: 0, stdout: "", stderr: "" }, line);
  }
});

t.test("a listing says that it stopped at a page's end, and saved checkpoints cover all sequences", async (t) => {
  const env = { FOLIO_SERVER: (await inProcessCluster(t, { nodes: 1 })).rest(1), FOLIO_API_KEY: ADMIN_KEY };
  const client = new FolioClient({ addresses: [env.FOLIO_SERVER] });
  await Promise.all(Array.from({ length: 168 }, (_, index) => client.next(`S${100 + index}X`)));
  for (const line of ["config list -o json", "config list -o table", "checkpoints --limit 100 -o csv"]) {
    t.equal((await folio(line, env)).stderr, "more: --after S199X\n", line);
  }
  const { stdout, stderr } = await folio("checkpoints -o json", env);
  const { checkpoints, next } = JSON.parse(stdout);
  t.same([checkpoints.length, next, stderr], [168, null, ""]);
  const saved = join(t.testdir(), "checkpoints.json");
  writeFileSync(saved, stdout);
  for (const words of [["backup"], ["export", "S267X"]]) {
    const file = `${saved}.${words[0]}`;
    await folio([...words, file], env);
    t.match(await folio(["verify", file, "--checkpoint", saved]), { code: 0, stdout: /"proven_to_\w+": \d/ });
  }
});
