import { Registry } from "prom-client";
import t, { type Test } from "tap";
import { listUpcomingLimits } from "../../../../src/sequence/public/queries.js";
import { RangeMetrics } from "../../../../src/server/node/telemetry/metrics/ranges.js";
import { batch, configure, DAY_MS, draw, NOBODY, NOWHERE, NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { call, startTestServer } from "../harness/rest.js";

const at = (site: string) => ({ scope: { ...NOWHERE, site } });

async function watch(t: Test, world: NumberingWorld) {
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const registry = new Registry();
  const gauges = new RangeMetrics(registry);
  return {
    warnings: async () => (await call(app, { url: "/api/v1/warnings" })).body["warnings"],
    metrics: async () => {
      gauges.show((await world.found(listUpcomingLimits, {})).nearestByName);
      return (await registry.metrics()).split("\n").filter((line) => line.startsWith("sequence_"));
    },
  };
}

t.test("a draw at one site doesn't hide another site's exhausted counter, until its period is past", async (t) => {
  const world = new NumberingWorld();
  const { warnings, metrics } = await watch(t, world);
  world.configured("S", { template: "{SITE}-{YYYY}-{SEQ}", scope: "site", resetRule: "yearly", maximum: 100 });
  world.drawn(batch("S", 100, at("A")));
  world.drawn(batch("S", 90, at("C")));
  world.drawn(batch("S", 89, at("B")));
  t.has(await warnings(), [
    {
      prefix: "S",
      kind: "range",
      scope_key: "site=A",
      remaining: 0,
      problem: "all of the numbers up to its maximum are used, so draws fail",
    },
    { scope_key: "site=C", remaining: 10, problem: "90 % of the numbers up to its maximum are used, and 10 are left" },
  ]);
  t.same(await metrics(), ['sequence_range_used_ratio{prefix="S"} 1']);
  world.time = Date.UTC(2027, 0, 1);
  t.same(await warnings(), []);
  t.same(await metrics(), ['sequence_range_used_ratio{prefix="S"} 0']);
});

t.test(
  "raising one tenant's maximum doesn't hide another tenant's warning, and suspended tenants get none",
  async (t) => {
    const world = new NumberingWorld();
    const { warnings, metrics } = await watch(t, world);
    world.configured("FT", { perTenant: true, maximum: 100 });
    world.drawn(batch("acme:FT", 100));
    world.drawn(batch("globex:FT", 99));
    t.has(await warnings(), [{ prefix: "acme:FT" }, { prefix: "globex:FT" }]);
    world.configured("acme:FT", { maximum: 10_000 });
    world.number("acme:FT");
    t.has(await warnings(), [
      { prefix: "globex:FT", remedy: "raise the maximum: folio config set globex:FT --maximum 9999" },
    ]);
    t.same(await metrics(), ['sequence_range_used_ratio{prefix="FT"} 0.99']);
    world.apply({ kind: "changeTenant", provenance: NOBODY, tenant: "globex", suspended: true, reason: "left" });
    t.same(await warnings(), []);
  },
);

t.test("an active sequence gets a warning from 14 days before its last valid day", async (t) => {
  const world = new NumberingWorld();
  const { warnings, metrics } = await watch(t, world);
  world.configured("V", { validUntil: "2026-12-05" });
  t.same([await warnings(), await metrics()], [[], ['sequence_valid_days_left{prefix="V"} 15']]);
  world.time += DAY_MS;
  t.has(await warnings(), [{ kind: "validity", problem: "its last valid day is in 14 days, 2026-12-05" }]);
  world.time += 14 * DAY_MS;
  t.has(await warnings(), [{ problem: "its last valid day is today, 2026-12-05" }]);
  world.number("V");
  world.time += DAY_MS;
  t.has(await warnings(), [{ problem: "its last valid day was 2026-12-05, so draws for today fail" }]);
  t.same(await metrics(), ['sequence_valid_days_left{prefix="V"} -1']);
  world.refused(draw("V"));
  world.configured("V", { isActive: false });
  t.same([await warnings(), await metrics()], [[], []]);
});

t.test("a future period's counter also gets a warning when it runs low", async (t) => {
  const world = new NumberingWorld();
  const { warnings } = await watch(t, world);
  world.configured("N", { template: "N{YYYY}-{SEQ}", resetRule: "yearly", maximum: 10 });
  world.drawn(batch("N", 9, { documentDate: "2027-01-02" }));
  t.has(await warnings(), [{ problem: "90 % of the numbers up to its maximum for 2027 are used, and 1 is left" }]);
});

t.test(
  "with many tenants and sites, each call continues the scan and returns the last complete scan's result",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("T", { perTenant: true, maximum: 1 });
    world.configured("S", { template: "{SITE}-{SEQ}", scope: "site", maximum: 2 });
    const ids = Array.from({ length: 1100 }, (_, index) => `t${index}`);
    world.entry(ids.flatMap((id) => [draw(`${id}:T`), draw("S", at(id))]));
    world.entry(
      ids.slice(0, 150).map((id, index) => configure(id.toUpperCase(), { validUntil: `${2200 - index}-01-01` })),
    );
    let pauses = 0;
    const queries = world.queries(async () => void pauses++);
    const read = () => queries.run(listUpcomingLimits, {}, world.time);
    // In the answer, `near` has up to 1000 counters that are close to a limit, and `nearestByName` the most urgent one
    // for each sequence name, which the metrics use as their label.
    let answer = await read();
    t.has(answer, { isScanning: true, isComplete: false, time: undefined });
    while (answer.isScanning) answer = await read();
    t.ok(pauses >= 22, "the node's thread is free after every hundred rows");
    t.same([answer.near.length, answer.isComplete, answer.time], [1000, false, world.time]);
    const names = answer.nearestByName.map(({ definition }) => definition.prefix);
    t.same([names.length, ...names.slice(0, 3)], [102, "t0:T", "S", "T149"], "the most urgent names keep their labels");
    t.has(await read(), { isScanning: false }, "an idle cluster isn't scanned again");
    world.number("S", at("t0"));
    t.has(await read(), { isScanning: true, time: world.time, near: { length: 1000 } });
  },
);

t.test(
  "warnings cover the current period's counters, even among many from past periods and from other sequences",
  async (t) => {
    const world = new NumberingWorld();
    const { warnings } = await watch(t, world);
    const sites = Array.from({ length: 250 }, (_, index) => at(`s${index}`));
    const prefixes = ["A", "A-1", "A.b:A", "B", "a:A"];
    for (const prefix of [...prefixes, "A0"]) {
      const limit = prefix === "A0" ? {} : { maximum: 1 };
      world.configured(prefix, { template: "{SITE}/{YYYY}/{SEQ}", scope: "site", resetRule: "yearly", ...limit });
      world.entry(sites.map((site) => draw(prefix, { ...site, documentDate: "2025-12-31" })));
      world.number(prefix, at("now"));
    }
    const found = (await warnings()) as { prefix: string; scope_key: string }[];
    t.same(
      found.map(({ prefix, scope_key: key }) => `${prefix} ${key}`).sort(),
      prefixes.map((prefix) => `${prefix} site=now`).sort(),
    );
  },
);
