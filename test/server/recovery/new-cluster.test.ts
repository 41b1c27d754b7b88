import t from "tap";
import { describeNewCluster } from "../../../src/server/recovery/new-cluster.js";
import type { RecoveryPorts } from "../../../src/server/recovery/ports.js";
import { adaptToContainer } from "../../../src/tools/cli/serve/container-env.js";

const REPORT = {
  configuration: { clusterId: "new", members: [] },
  end: { index: 1, term: 1 },
  clusterTime: 0,
  series: [],
  safetyDistance: 0,
  isPaused: false,
  lastCursor: undefined,
  revoked: [],
};
const NODE = { nodeId: 2, dataDir: "data", address: "b:7" };

function shellWith(backupTo: string): RecoveryPorts {
  return { backupTo, files: { absolute: (path: string) => `/home/${path}` } } as RecoveryPorts;
}

t.test(
  "a recovered node keeps the old voters in PEERS, so that it can detect any that are still running",
  async (t) => {
    const others = [
      { id: 3, address: "c:7" },
      { id: 1, address: "a:7" },
    ];
    const { nextSteps } = describeNewCluster(shellWith(""), REPORT, { ...NODE, others });
    t.match(nextSteps, "NODE_ID=2 PEERS=1=a:7,2=b:7,3=c:7 ADVERTISE_ADDRESS=b PEER_PORT=7 DATA_DIR=data ");
    t.equal(
      nextSteps.match(/ ADMIN_API_KEYS="\$\{ADMIN_API_KEYS:\?\}" folio node$/gm)?.length,
      2,
      "or nothing ends the pause",
    );
    t.match(nextSteps, "list the new members instead of the old in this node's PEERS");
    t.notMatch(nextSteps, "drill");
    t.match(nextSteps, "If the old cluster had BACKUP_TO, add it");
  },
);

t.test("production starts with the shell's BACKUP_TO, or else with the archive that was restored", async (t) => {
  const startWith = (backupTo: string) =>
    describeNewCluster(shellWith(backupTo), REPORT, { ...NODE, source: "/copy" }).commands.start;
  t.match(startWith("archive"), " BACKUP_TO=/home/archive folio node");
  t.match(startWith("s3://bucket/path"), " BACKUP_TO=s3://bucket/path folio node");
  t.match(startWith(""), " BACKUP_TO=/copy folio node");
});

t.test("a restore prints either production's commands or the drill's", async (t) => {
  const commands = (text: string) => text.match(/BACKUP_TO=\S* folio node/g);
  const { nextSteps } = describeNewCluster(shellWith("archive"), REPORT, NODE);
  t.match(nextSteps, /^This starts production\. For a drill, restore again with --drill/);
  t.same(commands(nextSteps), Array(2).fill("BACKUP_TO=/home/archive folio node"));
  const drill = describeNewCluster(shellWith("archive"), REPORT, { ...NODE, isDrill: true });
  t.same(commands(drill.nextSteps), ["BACKUP_TO= folio node"]);
  t.equal(drill.commands.start, drill.commands.drill);
});

t.test("a drill's command also turns off an archive that the image takes from FOLIO_BACKUP_TO", async (t) => {
  const { start } = describeNewCluster(shellWith("archive"), REPORT, { ...NODE, isDrill: true }).commands;
  const env: NodeJS.ProcessEnv = { FOLIO_BACKUP_TO: "s3://production/archive" };
  for (const [, name = "", value] of start.matchAll(/(\w+)=(\S*)/g)) env[name] = value;
  adaptToContainer(env);
  t.equal(env["BACKUP_TO"], "");
});

t.test("the commands name PEER_TLS_DIR for any address but loopback", async (t) => {
  const described = (address: string, isDrill = false) =>
    describeNewCluster(shellWith(""), REPORT, { ...NODE, address, isDrill });
  for (const address of ["10.0.0.1:7070", "[2001:db8::1]:7070", "folio-1:7070"]) {
    for (const command of Object.values(described(address).commands)) {
      t.match(command, / PEER_TLS_DIR="\$\{PEER_TLS_DIR:-\}" /);
    }
    for (const isDrill of [false, true]) t.match(described(address, isDrill).nextSteps, "ALLOW_PLAIN_PEERS=true");
  }
  for (const address of ["127.0.0.1:7070", "[::1]:7070", "localhost:7070"]) {
    t.notMatch(JSON.stringify(described(address)), /PEER_TLS_DIR|ALLOW_PLAIN_PEERS/);
  }
});
