import { readdirSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { ROOT, testsAt } from "./files.js";

/** These stay out of test/long, however long they take. */
const ESSENTIAL = [
  // They show that Folio does its job.
  "test/cluster/failover.test.ts",
  "test/simulation/seeds.test.ts",
  "test/sequence/model/model.test.ts",
  "test/shop/ledger.test.ts",
  "test/console/stops.test.ts",
  // They catch a step that was forgotten for a new call, field or rule.
  "test/client/fetch.test.ts",
  "test/client/responses.test.ts",
  "test/released/logs/logs.test.ts",
  "test/released/commands/commands.test.ts",
  "test/api/rest/openapi-examples.test.ts",
];

t.test("npm test runs the essential files, and some tests of every part of the source", async (t) => {
  const parts = ["src", "src/server", "src/tools"]
    .flatMap((folder) => readdirSync(join(ROOT, folder), { withFileTypes: true }))
    .filter((entry) => entry.isDirectory() && !["generated", "server", "public", "tools"].includes(entry.name))
    .map(({ name }) => `test/${name}`);
  const untested = [...ESSENTIAL, ...parts].filter((path) => testsAt(path).length === 0);
  t.same(untested, []);
});
