import t from "tap";
import {
  listDefinitions,
  listOverlaps,
  listUnfinishedImports,
  validateSeries,
} from "../../../src/sequence/public/queries.js";
import { domainBackend } from "../../server/api/harness/domain-backend.js";
import { startTestServer } from "../../server/api/harness/rest.js";
import { folio } from "../cli/harness/command-line.js";

t.test("folio doctor names each check that failed", async (t) => {
  const working = await domainBackend(t);
  const failing: object[] = [listOverlaps, listUnfinishedImports, listDefinitions];
  const query: typeof working.query = (asked, ...rest) =>
    failing.includes(asked) ? Promise.reject(new Error("a read failed")) : working.query(asked, ...rest);
  const { app } = await startTestServer(t, { backend: { ...working, query } });
  const { stdout } = await folio(`doctor --server 127.0.0.1:${await app.listenAt("127.0.0.1", 0)} -o table`);
  for (const what of ["overlaps", "unfinished imports", "mistyped prefixes"])
    t.match(stdout, `couldn't check for ${what}: `);
});

t.test("doctor's checks share one deadline, and one that hangs doesn't hold up the others", async (t) => {
  const working = await domainBackend(t);
  const held: (() => void)[] = [];
  const query: typeof working.query = async (asked, ...rest) => {
    if (Object.is(asked, validateSeries)) await new Promise<void>((resolve) => held.push(resolve));
    return working.query(asked, ...rest);
  };
  const { app } = await startTestServer(t, { backend: { ...working, query } });
  const { stdout } = await folio(
    `doctor --server 127.0.0.1:${await app.listenAt("127.0.0.1", 0)} -o table --deadline 2000`,
  );
  for (const release of held) release();
  t.match(stdout.match(/couldn't check.*/g), [/numbers issued twice: .*--deadline allows more time/]);
});
