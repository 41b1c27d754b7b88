import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t from "tap";
import { cliEntry } from "../cluster/harness/folio-cluster.js";
import { skipUnless } from "../support/probes.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { outputOf } from "./language.js";

// Runs hanging-connections-cases.ts in its own network, with its own /etc/hosts. So every client uses its real
// resolver, and the kernel drops the packets.

const NAMESPACES = ["--map-root-user", "--net", "--mount", "sh", "-c"];
/** No interface has an address of 192.0.2.0/24, so packets that are routed there get no response. */
const NETWORK = "PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && ip route add 192.0.2.0/24 dev lo src 127.0.0.1";
const skip = skipUnless(spawnSync("unshare", [...NAMESPACES, NETWORK]).status === 0, "needs namespaces and iproute2");

t.test("no client waits for ever on a connection that is being set up", { skip }, async (t) => {
  const hosts = join(temporaryFolder(t), "hosts");
  await writeFile(hosts, "127.0.0.1 localhost\n");
  const cases = fileURLToPath(new URL("hanging-connections-cases.js", import.meta.url));
  const script = `${NETWORK} && mount --bind "$1" /etc/hosts && exec "$2" "$3" "$1" "$4"`;
  const parameters = [...NAMESPACES, script, "sh", hosts, process.execPath, cases, cliEntry];
  // A proxy from the environment can't be reached from that network.
  const proxies = Object.keys(process.env).filter((name) => /_proxy$/i.test(name));
  const env = Object.fromEntries(proxies.map((name) => [name, undefined]));
  const output = await outputOf({ program: "unshare", parameters, env });
  const passed = output.match(/^ *ok .*, after [\d.]+ s$/gm) ?? [];
  t.not(passed.length, 0, "the cases ran");
  for (const line of passed) t.comment(line.trim());
});
