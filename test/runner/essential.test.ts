import { readdirSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { isSlow, ROOT, testsAt } from "./files.js";

/** These stay in `npm test`, however long they take. */
const ESSENTIAL = [
  // They show that Folio does its job.
  "test/cluster/failover.test.ts",
  "test/simulation/seeds.test.ts",
  "test/sequence/model/model.test.ts",
  "test/shop/ledger.test.ts",
  "test/tools/console/stops.test.ts",
  // They catch a step that was forgotten for a new call, field or rule.
  "test/client/fetch.test.ts",
  "test/client/responses.test.ts",
  "test/released/logs/logs.test.ts",
  "test/released/commands/commands.test.ts",
  "test/server/api/rest/openapi-examples.test.ts",
];

/** The folders of src that hold no code of their own to test. */
const UNTESTED = ["generated", "server/public"];

t.test("npm test runs the essential files, and some tests of every part of the source", async (t) => {
  const parts = ["", "server/", "tools/"]
    .flatMap((folder) =>
      readdirSync(join(ROOT, "src", folder), { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map(({ name }) => folder + name),
    )
    .filter((part) => !UNTESTED.includes(part));
  const untested = [...ESSENTIAL, ...parts.map((part) => `test/${part}`)].filter((path) => testsAt(path).every(isSlow));
  t.same(untested, []);
});
