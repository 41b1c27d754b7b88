import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import type { NodePorts } from "../../src/tools/cli/launcher/ports.js";
import { withoutIpv6 } from "../support/probes.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { until } from "./harness/wait.js";

const host = "::1";
const skip = withoutIpv6;

interface ClusterBody {
  readonly nodes: readonly { readonly kind: string; readonly id: number }[];
}

async function node(t: Test, ports: NodePorts, folder: string, env: NodeJS.ProcessEnv): Promise<InProcessNode> {
  const child = await InProcessNode.start({
    id: 1,
    env: {
      HOST: host,
      ...portVariables(ports),
      DATA_DIR: folder,
      AUTO_CREATE: "true",
      FRONT_PROCESSES: "0",
      ...env,
    },
    logPath: `${folder}.log`,
  });
  t.teardown(async () => {
    child.signal("SIGTERM");
    await child.exited;
  });
  return child;
}

t.test("IPv6 nodes create and join a cluster, and their addresses are shown in brackets", { skip }, async (t) => {
  const dataDir = temporaryFolder(t);
  const portsOf = await freePorts(2, host);
  const [one, two] = [portsOf(1), portsOf(2)];
  const peer = (ports: NodePorts) => `[::1]:${ports.peer}`;
  const first = await node(t, one, join(dataDir, "node-1"), { NODE_ID: "1", PEERS: `1=${peer(one)}` });
  const second = await node(t, two, join(dataDir, "node-2"), { NODE_ID: "2", JOIN: peer(one) });
  const members = async () => {
    const response = await fetch(`http://[::1]:${two.rest}/api/v1/cluster`).catch(() => undefined);
    return response?.ok === true ? ((await response.json()) as ClusterBody).nodes : [];
  };
  await until(async () => {
    for (const child of [first, second]) if (!child.running) throw new Error(child.lastLines().join("\n"));
    return (await members()).filter(({ kind }) => kind === "voter").length === 2;
  });
  const expected = [one, two].map((ports, place) => ({
    id: place + 1,
    reachable: true,
    address: peer(ports),
    rest_address: `[::1]:${ports.rest}`,
    grpc_address: `[::1]:${ports.grpc}`,
  }));
  await until(async () => JSON.stringify(await members()).includes(`[::1]:${one.rest}`));
  t.match(await members(), expected);
  t.match(await (await fetch(`http://[::1]:${two.rest}/api/v1/next/SG`)).json(), { counter: 1 });
});
