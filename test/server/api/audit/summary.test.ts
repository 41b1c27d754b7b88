import t from "tap";
import { batch, configure, draw, NumberingWorld, release, reserve, voided } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { call, startTestServer } from "../harness/rest.js";

async function invoices(t: Parameters<typeof startTestServer>[0]) {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  world.apply(configure("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" }));
  world.apply(batch("INV", 3, { documentDate: "2026-10-30" }));
  world.time = Date.UTC(2026, 11, 2);
  world.apply(batch("INV", 4, { documentDate: "2026-11-30" }));
  world.apply(draw("INV"));
  world.apply(voided("INV", 5, { period: "2026" }));
  world.apply(release({ prefix: "INV", period: "2026", counter: 8 }));
  return { app, world };
}

t.test("a summary groups numbers by document month, regardless of when they were drawn", async (t) => {
  const { app, world } = await invoices(t);
  world.apply(reserve("INV", 1000, { documentDate: "2026-12-01" }));
  const summary = async (query = "") => (await call(app, { url: `/api/v1/summary/INV${query}` })).body["months"];
  const november = {
    month: "2026-11",
    period: "2026",
    scope_key: "",
    first_full_number: "INV2026-0004",
    last_full_number: "INV2026-0007",
    first_counter: 4,
    last_counter: 7,
    total: 4,
    cancelled: 1,
    reserved: 0,
  };
  t.match(await summary(), [
    { month: "2026-10", first_full_number: "INV2026-0001", last_full_number: "INV2026-0003", total: 3, cancelled: 0 },
    november,
    { month: "2026-12", first_full_number: "INV2026-0008" },
  ]);
  t.same(await summary("?period=2026-11"), [november]);
  t.same(await summary("?period=2025"), []);
  t.match(await call(app, { url: "/api/v1/summary/INV?period=2026-13" }), { status: 400 });
  t.match(await call(app, { url: "/api/v1/summary/NONE" }), { status: 404 });
});

t.test("filtering an export by document period includes later changes to that period's numbers", async (t) => {
  const { app } = await invoices(t);
  const kinds = async (query: string) => {
    const { body } = await app.inject({ method: "GET", url: `/api/v1/export/INV?${query}` });
    return body.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line).kind]));
  };
  t.same(await kinds("document_period=2026-11"), ["drawn", "voided"]);
  t.same(await kinds("period=2026-12"), ["drawn", "drawn", "voided", "released"]);
  const both = await call(app, { url: "/api/v1/export/INV?period=2026&document_period=2026" });
  t.match(both, { status: 400, body: { errors: [{ field: "document_period" }] } });
});

t.test("a summary counts every number that is reused after the step changes", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  world.configured("A", { gapPolicy: "reuse" });
  world.apply(reserve("A", 1000, { count: 5 }));
  world.time += 2000;
  world.configured("A", { step: 2 });
  world.apply(batch("A", 5, { contiguous: false }));
  world.apply(voided("A", 3));
  const { body } = await call(app, { url: "/api/v1/summary/A" });
  t.match(body["months"], [{ first_counter: 1, last_counter: 5, total: 5, cancelled: 1 }]);
});
