import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import t, { type Test } from "tap";
import { ARCHIVE, archiveCommand, deleteVolumeAdvice, restoreCommand } from "../../src/lib/advice.js";
import { explain } from "../../src/raft/causes.js";
import { damaged } from "../../src/raft/storage/corruption.js";
import { lostMajorityAdvice } from "../../src/server/recovery/lost-majority.js";
import { root } from "../docs/page.js";

/** What node 3 knows after the cluster has lost its majority: nodes 1 and 2 are unreachable. */
const LOST = { clusterId: "12ab", missing: [1, 2], emptied: [], canReturn: true, survivor: 3, lastIndex: 7 };
const CHART = "the chart's restore (docs/operations/containers.md#backups)";

/** Commands, and the sentences of some real messages that contain one. */
function advice() {
  const node = "--data-dir '/c d'";
  return {
    ownArchive: restoreCommand({ source: ARCHIVE, node, safetyDistance: "auto" }),
    otherArchive: restoreCommand({ source: "'/a b'", node, cluster: "12ab", untilEntry: 7 }),
    archive: archiveCommand("archive", ARCHIVE),
    afresh: archiveCommand("start-afresh", "s3://a/b", "--keep 12ab"),
    volume: deleteVolumeAdvice(4),
    lost: /impossible, (.*) Keep/.exec(lostMajorityAdvice(LOST, 3, undefined).text)?.[1],
    older: /older data, (.*) If that/.exec(explain("olderCluster", { clusterId: "12ab", address: "a:7070" }))?.[1],
    damaged: /Without a majority, (.*)/.exec(damaged("/data", "A record is damaged").message)?.[1],
  };
}

function setVariable(t: Test, name: string, value: string): void {
  process.env[name] = value;
  t.teardown(() => delete process.env[name]);
}

t.test("outside containers, advice has plain commands and the steps around them", async (t) => {
  t.strictSame(advice(), {
    ownArchive: "`folio restore <archive> --replace --data-dir '/c d' --safety-distance auto`",
    otherArchive: "`folio restore '/a b' --replace --data-dir '/c d' --cluster 12ab --until-entry 7`",
    archive: "`folio archive <archive>`",
    afresh: "`folio start-afresh s3://a/b --keep 12ab`",
    volume: "In a container, delete the volume of node 4.",
    lost: "stop all nodes, and run `folio recover --new-cluster --data-dir <data-dir> --node-id 3 --safety-distance <count>` on node 3.",
    older: "stop this cluster's nodes and run `folio recover --new-cluster` on a survivor.",
    damaged:
      "run `folio recover --new-cluster` on a surviving node. If there is none, run `folio restore` with a backup.",
  });
});

t.test("under Compose, advice omits the steps and options that cluster/compose.sh handles", async (t) => {
  setVariable(t, "FOLIO_COMPOSE", "true");
  t.strictSame(advice(), {
    ownArchive: "`cluster/compose.sh restore --safety-distance auto`",
    otherArchive: "`cluster/compose.sh restore '/a b' --cluster 12ab --until-entry 7`",
    archive: "`docker compose run --rm --no-deps folio-1 archive`",
    afresh: "`docker compose run --rm --no-deps folio-1 start-afresh s3://a/b --keep 12ab`",
    volume: "In a container, delete the volume of node 4.",
    lost: "run `cluster/compose.sh recover --safety-distance <count>`.",
    older: "run `cluster/compose.sh recover`.",
    damaged: "run `cluster/compose.sh recover`. If there is none, run `cluster/compose.sh restore` with a backup.",
  });
});

t.test("in Kubernetes, advice names commands for the node's own Helm release and namespace", async (t) => {
  setVariable(t, "FOLIO_STATEFULSET", "billing/numbers");
  const recover = "cluster/kubernetes/recover.sh numbers --namespace billing";
  t.strictSame(advice(), {
    ownArchive: `${CHART} with \`--set restore.safetyDistance=auto\``,
    otherArchive: `${CHART} with \`--set restore.cluster=12ab,restore.untilEntry=7\``,
    archive: "`kubectl --namespace billing exec -it numbers-1 -- folio archive`",
    afresh: "`kubectl --namespace billing exec -it numbers-1 -- folio start-afresh s3://a/b --keep 12ab`",
    volume: "To do so, run `kubectl --namespace billing delete pvc/data-numbers-4 pod/numbers-4`.",
    lost: `run \`${recover} --safety-distance <count>\`.`,
    older: `run \`${recover}\`.`,
    damaged: `run \`${recover}\`. If there is none, run ${CHART} with a backup.`,
  });
});

t.test("no message hard-codes a recovery command, because containers need different ones", async (t) => {
  const spellsOut = (line: string) =>
    /`folio (restore|recover|archive|start-afresh)\b/.test(line) && !/^\s*(\/\/|\/?\*|restoreUnderway:)/.test(line);
  const files = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })
    .filter(
      (path) =>
        path.endsWith(".ts") &&
        readFileSync(join(root, "src", path), "utf8")
          .split("\n")
          .some(spellsOut),
    )
    .map((path) => path.split(sep).join("/"));
  // The allowed exceptions: a command's help, and the contents of two marker files, of which `restoreUnderway` is one.
  t.same(files.sort(), ["server/recovery/archive/layout.ts", "tools/cli/backup/archive.ts"]);
});
