import { Writable } from "node:stream";
import t from "tap";
import { adviceHere, composeAdvice } from "../../src/lib/advice.js";
import { OperatingFailure } from "../../src/lib/errors.js";
import { createLogger } from "../../src/node/telemetry/logger.js";

const ROLLBACK =
  "Stop any copy, stop all nodes, and run `folio restore <archive> --replace --data-dir <data-dir> --safety-distance auto` on one of them.";
const FOR_COMPOSE = "Stop any copy, and run `cluster/compose.sh restore --safety-distance auto`.";

t.test("advice for Compose leaves out what the script does itself", async (t) => {
  const cases = [
    [ROLLBACK, FOR_COMPOSE],
    [
      'Stop all nodes and run this on one of them: `folio restore "/a b" --replace --data-dir "/c d" --node-id <id> --address <host:port> --cluster 12ab`',
      'Run `cluster/compose.sh restore "/a b" --cluster 12ab`',
    ],
    [
      "If so, run `folio recover --new-cluster` on a survivor, or `folio restore`",
      "If so, run `cluster/compose.sh recover`, or `cluster/compose.sh restore`",
    ],
    ["Run `folio archive <archive>`.", "Run `docker compose run --rm --no-deps folio-1 archive`."],
    ["Run `folio members` or `folio restored`.", "Run `folio members` or `folio restored`."],
  ] as const;
  for (const [plain, expected] of cases) {
    t.equal(composeAdvice(plain), expected);
    t.equal(composeAdvice(expected), expected);
  }
});

t.test("only a Compose container rewords its log and its rejections", async (t) => {
  t.equal(adviceHere(ROLLBACK), ROLLBACK);
  process.env["FOLIO_COMPOSE"] = "true";
  t.teardown(() => delete process.env["FOLIO_COMPOSE"]);
  t.equal(new OperatingFailure("NOT_EXECUTED", ROLLBACK).message, FOR_COMPOSE);
  const lines: string[] = [];
  const output = new Writable({
    write(line, _, done) {
      lines.push(JSON.parse(line).msg);
      done();
    },
  });
  createLogger({ level: "info", nodeId: 1, reword: adviceHere }, output).error({}, ROLLBACK);
  t.same(lines, [FOR_COMPOSE]);
});

t.test("a pod's advice names commands that work on its release", async (t) => {
  process.env["FOLIO_STATEFULSET"] = "billing/numbers";
  t.teardown(() => delete process.env["FOLIO_STATEFULSET"]);
  const restore = "the chart's restore (docs/operations/containers.md#backups)";
  const cases = [
    [
      "If so, stop all nodes, and run `folio recover --new-cluster --data-dir /data --node-id 3 --safety-distance <count>` on node 3.",
      "If so, run `cluster/kubernetes/recover.sh numbers --namespace billing --safety-distance <count>`.",
    ],
    [ROLLBACK, `Stop any copy, and run ${restore} with \`--set restore.safetyDistance=auto\`.`],
    [
      "Run `folio restore s3://a/b --cluster 12ab --until-entry 7`, or `folio restore`.",
      `Run ${restore} with \`--set restore.cluster=12ab,restore.untilEntry=7\`, or ${restore}.`,
    ],
    ["Run `folio archive <archive>`.", "Run `kubectl --namespace billing exec -it numbers-1 -- folio archive`."],
    [
      "In a container, delete the volume of node 4.",
      "To do so, run `kubectl --namespace billing delete pvc/data-numbers-4 pod/numbers-4`.",
    ],
  ] as const;
  for (const [plain, expected] of cases) {
    t.equal(adviceHere(plain), expected);
    t.equal(adviceHere(expected), expected);
  }
});
