import { pino } from "pino";
import { Registry } from "prom-client";
import t from "tap";
import { rangeUse } from "../../../../src/sequence/draws/remaining.js";
import { DrawMetrics } from "../../../../src/server/api/observability/draw-metrics.js";
import { MeasuredBackend } from "../../../../src/server/api/observability/measured-backend.js";
import { watchRanges } from "../../../../src/server/node/tasks/warnings.js";
import { draw, NumberingWorld } from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { call, startTestServer } from "../harness/rest.js";

t.test("when a sequence is running out of numbers, the response, audit trail and log all report it", async (t) => {
  const world = new NumberingWorld();
  const lines: string[] = [];
  const logger = pino({}, { write: (line: string) => lines.push(line) });
  const registry = new Registry();
  const watch = watchRanges(logger);
  const inner = await domainBackend(t, world);
  const backend = new MeasuredBackend(inner, new DrawMetrics(registry), undefined, { onDrawn: [watch] });
  const { app } = await startTestServer(t, { backend });
  const { address } = await startGrpcTestServer(t, { backend });
  const client = openClient(t, { addresses: [address] });
  world.configured("CL", { start: 501, maximum: 1500 });

  t.match(await client.nextBatch("CL", 900), { lastCounter: 1400, remaining: undefined });
  t.notMatch(JSON.stringify((await call(app, { url: "/api/v1/audit/CL" })).body), /"remaining"/);
  t.same(lines, []);
  const next = await call(app, { url: "/api/v1/next/CL" });
  t.match(next.body, { counter: 1401, remaining: 99 });
  t.match(await client.next("CL"), { remaining: 98 });
  t.match((await call(app, { url: "/api/v1/status/CL" })).body, { remaining: 98 });
  t.match(await client.status("CL"), { remaining: 98 });
  t.match((await call(app, { url: "/api/v1/audit/CL?kind=drawn&order=desc&limit=1" })).body["records"], [
    { remaining: 98 },
  ]);
  t.equal(lines.length, 1, "the warning is logged once");
  t.match(JSON.parse(lines[0] ?? ""), { level: 40, prefix: "CL", left: 99, maximum: 1500 });

  await call(app, { url: "/api/v1/next/SG" });
  t.match((await call(app, { url: "/api/v1/status/SG" })).body, { remaining: null });
});

t.test("the remaining count respects the country profile's maximum and the step", (t) => {
  const world = new NumberingWorld();
  const { definition } = world.configured("F", { template: "F001-{SEQ}", profile: "peru" });
  t.match(rangeUse(definition, 99_999_990, 0), { left: 9, isEnding: true });
  t.match(rangeUse(definition, 1, 0), { left: 99_999_998, isEnding: false });
  const wide = world.configured("W", { start: 0, step: 10, maximum: 995 }).definition;
  t.match(rangeUse(wide, 980, 0), { left: 1, usedShare: 0.99 });
  t.match(
    rangeUse(wide, -10, 0),
    { left: 100, usedShare: 0, isEnding: false },
    "the whole range is left before the first draw",
  );
  for (let left = 99; left >= 0; left--) {
    const drawn = world.drawn(draw("W"));
    t.equal(rangeUse(wide, drawn.ranges.at(-1)?.last ?? 0, 0)?.left, left);
  }
  t.match(world.refused(draw("W")), { code: "EXHAUSTED" });
  t.end();
});
