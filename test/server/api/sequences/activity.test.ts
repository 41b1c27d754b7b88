import t from "tap";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { call, startTestServer } from "../harness/rest.js";

interface Activity {
  readonly since: string;
  readonly sequences: readonly { readonly prefix: string; readonly drawn_by_hour: readonly number[] }[];
}

/**
 * Each sequence's total over all hours. Single hours can't be compared, because the hour may change during the test.
 */
function sums({ sequences }: Activity): Record<string, number> {
  return Object.fromEntries(sequences.map((one) => [one.prefix, one.drawn_by_hour.reduce((sum, each) => sum + each)]));
}

t.test("activity statistics count each draw once, whether it happened before or after the first query", async (t) => {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  world.time = Date.now();
  const { app } = await startTestServer(t, { backend });
  const draw = async (prefix: string, count: number) => {
    const answer = await call(app, { method: "POST", url: "/api/v1/batch", payload: { prefix, count } });
    t.equal(answer.status, 200);
  };
  const activity = async (server = app, query = "") =>
    (await call(server, { url: `/api/v1/sequences/activity${query}` })).body as unknown as Activity;

  t.same(sums(await activity()), {});
  await draw("A", 3);
  await draw("B", 1);
  t.same(sums(await activity()), { A: 3, B: 1 });
  t.same(sums(await activity()), { A: 3, B: 1 });
  for (let time = 0; time < 30; time++) await draw("A", 2);
  t.same(sums(await activity(app, "?starts_with=A&limit=1")), { A: 63 });

  const restarted = await startTestServer(t, { backend });
  const fresh = await activity(restarted.app);
  t.same(sums(fresh), { A: 63, B: 1 });
  t.ok(Date.parse(fresh.since) < Date.now() - 24 * 3_600_000, "the statistics cover the last 24 hours");
});

t.test("the list of sequences includes their next numbers on request", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  for (const prefix of ["A", "B"]) {
    await call(app, { method: "POST", url: "/api/v1/batch", payload: { prefix, count: 3 } });
  }
  const { body } = await call(app, { url: "/api/v1/sequences?with_status=true&after=A" });
  t.match(body["sequences"], [{ prefix: "B", status: { next_full_number: "B000004", total_generated: 3 } }]);
  const plain = (await call(app, { url: "/api/v1/sequences" })).body["sequences"] as object[];
  t.same(
    plain.map((one) => "status" in one),
    [false, false],
  );
});
