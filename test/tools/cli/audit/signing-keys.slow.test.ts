import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { ADMIN_KEY, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { within } from "../../../cluster/harness/wait.js";
import { newSigningKey } from "../../../server/api/harness/signer.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../harness/command-line.js";
import { draw, soloNode } from "../harness/single-node.js";

t.test("`report` and `close` name a mistyped key file long before their deadline", async (t) => {
  const folder = temporaryFolder(t);
  const settings = { SIGNING_KEY_FILE: join(folder, "mistyped.pem") };
  const { node, restPort } = await soloNode(join(folder, "data"), 1, "operators-own", settings);
  t.teardown(() => node.stop(0));
  await draw(node, "INV", 1);
  const env = { FOLIO_SERVER: `http://127.0.0.1:${restPort}`, FOLIO_API_KEY: "operators-own" };
  for (const line of ["report INV 2020-11", ["close", "INV", "2020-11", "--yes", "--folder", folder]]) {
    t.match(await within("the command", folio(line, env)), { code: 6, stderr: "SIGNING_KEY_FILE does not exist" });
  }
});

t.test("doctor notes a node that lacks the others' signing key, and keeps its exit code", async (t) => {
  const keyFile = join(temporaryFolder(t), "signing-key.pem");
  writeFileSync(keyFile, newSigningKey().pem);
  const env = { SIGNING_KEY_FILE: keyFile };
  const cluster = await inProcessCluster(t, { env });
  const doctor = async () => {
    const { stdout } = await folio(["doctor", "--server", cluster.rest(1), "--api-key", ADMIN_KEY, "-o", "json"]);
    const { notes, findings } = JSON.parse(stdout);
    t.notMatch(JSON.stringify(findings), "SIGNING_KEY_FILE");
    return notes.filter((note: string) => note.includes("SIGNING_KEY_FILE"));
  };
  t.same(await doctor(), []);
  env.SIGNING_KEY_FILE = "";
  await cluster.kill(3, "SIGTERM");
  await cluster.restart(3);
  await cluster.ready(3);
  t.match(await doctor(), [/nodes 1, 2: the key ending in \S{8}; node 3: SIGNING_KEY_FILE isn't set/]);
});
