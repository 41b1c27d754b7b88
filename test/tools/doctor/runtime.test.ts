import t from "tap";
import type { NodeReport } from "../../../src/tools/doctor/node-report.js";
import { runtimeNotes } from "../../../src/tools/doctor/runtime.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { folio } from "../cli/harness/command-line.js";

function notesFor(...versions: string[]) {
  const reports = versions.map((version, at) => ({
    address: "host",
    cluster: { node_id: at + 1 },
    metrics: `nodejs_version_info{version="v${version}",major="0"} 1\n`,
  }));
  return runtimeNotes(reports as unknown as NodeReport[]);
}

t.test("doctor notes each version of Node.js that lacks the fixes for HTTP/2", async (t) => {
  t.equal(notesFor("20.20.2", "21.30.0", "22.9.9", "22.23.2", "23.11.0", "24.18.0").length, 6);
  t.same(notesFor("22.23.3", "22.24.0", "24.18.1", "24.100.0", "26.9.0", "unknown"), []);
  t.match(notesFor("20.20.2", "24.18.1", "20.20.2"), [/20\.20\.2 on node 1 .*, node 3 .*22\.23\.3 or 24\.18\.1/]);
});

t.test("doctor reads the version from a real node, and makes no finding of it", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const { stdout } = await folio(["doctor", "--server", cluster.rest(1), "--api-key", ADMIN_KEY, "-o", "json"]);
  const { runtime, findings } = JSON.parse(stdout);
  t.equal(runtime.length, notesFor(process.versions.node).length);
  t.notMatch(JSON.stringify(findings), "Node.js");
});
