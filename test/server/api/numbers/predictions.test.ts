import t, { type Test } from "tap";
import { batch, closePeriod, draw, importing, NOWHERE, NumberingWorld, release } from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

async function serve(t: Test, world: NumberingWorld) {
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const get = async (path: string) => (await call(app, { url: `/api/v1/${path}` })).body;
  return { app, backend, get };
}

t.test(
  "when a granted range starts above the counter, status, preview and list all report that a draw would be rejected",
  async (t) => {
    const world = new NumberingWorld();
    const { app, backend, get } = await serve(t, world);
    const client = openClient(t, { addresses: [(await startGrpcTestServer(t, { backend })).address] });
    world.configured("F", {
      template: "F{SEQ}",
      profile: "granted",
      start: 101,
      maximum: 200,
      validUntil: "2099-12-31",
    });
    world.drawn(batch("F", 92));
    t.match(await client.status("F"), { nextFullNumber: "F193", refusal: undefined, refusalCode: undefined });
    const payload = { start: 501, maximum: 600 };
    const changed = await call(app, { method: "POST", url: "/api/v1/config/F", headers: ADMIN, payload });
    t.match(JSON.stringify(changed.body), /F refuses draws \(193 is below the granted range/);

    const { code, detail } = world.refused(draw("F"));
    const refused = { refusal: detail, refusal_code: code };
    t.has(await get("status/F"), { next_counter: 193, next_full_number: null, remaining: 0, ...refused });
    t.has(await get("preview/F"), { count: 0, full_numbers: [], ...refused });
    t.has(await get("sequences?with_status=true"), { sequences: [{ status: { next_full_number: null, ...refused } }] });
    t.has(await client.status("F"), { nextFullNumber: undefined, refusal: detail, refusalCode: code, remaining: 0 });
    world.reset("F", 500);
    t.has(await get("status/F"), { next_full_number: "F501", remaining: 100, refusal: null, refusal_code: null });
  },
);

t.test("the numbers of an unfinished import don't count as remaining", async (t) => {
  const world = new NumberingWorld();
  const { get } = await serve(t, world);
  world.configured("A", { maximum: 50 });
  // Import 1 to 10 of a list that ends at 50, which is also the maximum.
  const ends = [{ counter: 50, scope: NOWHERE, documentDate: "" }];
  t.match(world.apply(importing("A", 1, { count: 10, ends })), { kind: /^(?!refused)/ });
  const { detail } = world.refused(draw("A"));
  t.has(await get("status/A"), { remaining: 0, next_full_number: null, refusal: detail, refusal_code: "EXHAUSTED" });
});

t.test("when a country profile limits a number's length, the remaining count respects that limit", async (t) => {
  const world = new NumberingWorld();
  const { get } = await serve(t, world);
  const template = "{PREFIX}/{FY:YY-YY}/{SEQ:4}/A";
  world.configured("INV", { profile: "india", template, resetRule: "yearly", fiscalYearStart: 4 });
  t.has(await get("status/INV"), { remaining: 9999 });
  world.drawn(batch("INV", 9996));
  t.has(await get("next/INV"), { counter: 9997, remaining: 2 });
  t.has(await get("status/INV"), { remaining: 2 });
  t.same((await get("preview/INV"))["full_numbers"], ["INV/26-27/9998/A", "INV/26-27/9999/A"]);
  world.drawn(batch("INV", 2));
  const { detail } = world.refused(draw("INV"));
  t.has(await get("status/INV"), { remaining: 0, next_counter: 10_000, next_full_number: null, refusal: detail });
});

t.test(
  "a status counts released numbers as remaining, and doesn't predict rejections that depend on the request",
  async (t) => {
    const world = new NumberingWorld();
    const { get } = await serve(t, world);
    world.configured("R", { maximum: 2, gapPolicy: "reuse" });
    world.drawn(batch("R", 2));
    world.apply(release({ prefix: "R", counter: 1 }));
    t.has(await get("status/R"), { remaining: 1, next_full_number: "R000001", refusal: null });

    // A draw could still succeed here, if it names a document and a date outside the closed month.
    world.configured("S", { documentRequired: true });
    t.match(world.apply(closePeriod("S", "2026-11", "soft")), { kind: /^(?!refused)/ });
    t.has(await get("status/S"), { next_full_number: "S000001", refusal: null });
  },
);

t.test("a preview with a document date plans the draw for that date", async (t) => {
  const world = new NumberingWorld();
  const { get } = await serve(t, world);
  world.configured("C", { template: "C{YYYY}-{SEQ}", resetRule: "yearly", chronological: true });
  world.drawn(draw("C", { documentDate: "2025-06-02" }));
  const preview = (date: string) => get(`preview/C?count=1&document_date=${date}`);
  t.has(await preview("2025-06-02"), { period: "2025", full_numbers: ["C2025-2"], refusal: null });
  t.has(await preview("2025-06-01"), { refusal: world.refused(draw("C", { documentDate: "2025-06-01" })).detail });
  t.has(await preview("2025-02-30"), { code: "VALIDATION_ERROR", errors: [{ field: "document_date" }] });
});
