import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { localServers } from "../../../src/tools/cli/launcher/control.js";
import { restNode } from "./harness/command-line.js";
import { folioProcess } from "./harness/subprocess.js";

t.test("without --server, commands use the running local cluster, whatever its ports", async (t) => {
  const { backend, url } = await restNode(t);
  const folder = join(t.testdir(), "data/cluster");
  const [usual, ...others] = localServers(folder).servers;
  t.same([usual, ...others], ["http://127.0.0.1:8080", "http://127.0.0.1:8081", "http://127.0.0.1:8082"]);
  await mkdir(folder, { recursive: true });
  const shape = { nodes: 3, portOffset: Number(new URL(url).port) - 8080, ids: [1], joined: [] };
  await writeFile(join(folder, "cluster.json"), JSON.stringify(shape));
  t.same(localServers(folder).servers, [usual, ...others], "a stopped cluster's ports aren't used");
  // control.json only exists while the local cluster is running.
  await writeFile(join(folder, "control.json"), "{}");
  t.same(localServers(folder).servers, [url]);
  const { code, stderr } = await folioProcess("next SG", {}, { cwd: t.testdirName });
  t.equal(code, 0, stderr);
  t.equal(backend.commands.length, 1);
  await writeFile(join(folder, "control.json"), '{"ca":"/certs/ca.crt"}');
  t.same(localServers(folder), { servers: [url.replace("http:", "https:")], ca: "/certs/ca.crt" });
  await writeFile(join(folder, "cluster.json"), "damaged");
  t.same(localServers(folder).servers, [usual, ...others]);
  await rm(folder, { recursive: true });
});
