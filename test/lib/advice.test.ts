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
