import { setImmediate as turn } from "node:timers/promises";
import t from "tap";
import { FolioClient } from "../../../../src/client/folio-client.js";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import { configure, NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const yearly = configure("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" });

t.test(
  "existing numbers can be imported over REST, and a dry run reports the same result without writing anything",
  async (t) => {
    const world = new NumberingWorld();
    const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
    world.apply(yearly);
    const send = async (payload: object) =>
      await call(app, { method: "POST", url: "/api/v1/import/INV", headers: ADMIN, payload });
    const numbers = [{ full_number: "INV2025-0003", count: 2, document_ref: "a" }, { full_number: "INV2025-0008" }];
    const index = world.index;
    const dryRun = await send({ numbers, reason: "old", dry_run: true });
    t.match(dryRun, { status: 200, body: { taken_over: 3, repeated: 0 } });
    const series = {
      period: "2025",
      scope_key: "",
      first_full_number: "INV2025-0003",
      last_full_number: "INV2025-0008",
    };
    t.same(dryRun.body["series"], [{ ...series, count: 3, missing: 5 }]);
    t.equal(world.index, index);
    const later = { numbers: [{ full_number: "INV2025-0009" }], reason: "old" };
    // A dry run stores nothing, so `behind` tells it the last number that earlier requests of the same list contained.
    t.match((await send({ ...later, dry_run: true, behind: ["INV2025-0008"] })).body["series"], [{ missing: 0 }]);
    t.match((await send({ ...later, behind: ["INV2025-0008"] })).body.errors, [{ field: "behind" }]);
    t.match((await send({ ...later, dry_run: true, behind: ["X"] })).body.errors, [{ field: "behind/0" }]);

    t.same((await send({ numbers, reason: "old" })).body, dryRun.body);
    const again = await send({ numbers, reason: "old", dry_run: true });
    t.match(again.body, { taken_over: 0, repeated: 3, series: [{ count: 3, missing: 0 }] });
    const overlapping = { numbers: [{ full_number: "INV2025-0002", count: 4 }], reason: "old" };
    const filled = { taken_over: 2, repeated: 2, series: [{ count: 4, last_full_number: "INV2025-0005" }] };
    t.match((await send({ ...overlapping, dry_run: true })).body, filled);
    t.match((await send(overlapping)).body, filled);
    world.number("INV", { documentDate: "2025-12-31" });
    const alreadyDrawn = { numbers: [{ full_number: "INV2025-0009" }], reason: "old" };
    const refused = await send({ ...alreadyDrawn, dry_run: true });
    t.match(refused, { status: 409, body: { errors: [{ field: "numbers/0/full_number" }] } });
    t.same((await send(alreadyDrawn)).body["detail"], refused.body["detail"]);
  },
);

t.test("a large import is sent in sequential chunks and stops at the first failure", async (t) => {
  const world = new NumberingWorld();
  const domain = await domainBackend(t, world);
  let inFlight = 0;
  let mostInFlight = 0;
  let sent = 0;
  let failsAt = Number.POSITIVE_INFINITY;
  const backend: Backend = {
    ...domain,
    propose: async (command, options) => {
      const place = sent++;
      mostInFlight = Math.max(mostInFlight, ++inFlight);
      await turn();
      inFlight--;
      if (place >= failsAt) throw new OperatingFailure("NOT_EXECUTED", "nobody leads", 1000);
      return domain.propose(command, options);
    },
  };
  const { app } = await startTestServer(t, { backend });
  world.apply(yearly);
  const importNumbers = (year: number) => {
    const numbers = Array.from({ length: 1000 }, (_, place) => ({
      full_number: `INV${year}-${String(place + 1).padStart(4, "0")}`,
    }));
    const payload = { numbers, reason: "old" };
    return call(app, { method: "POST", url: "/api/v1/import/INV", headers: ADMIN, payload });
  };
  t.match(await importNumbers(2024), { status: 200, body: { taken_over: 1000, series: [{ missing: 0 }] } });
  t.ok(mostInFlight > 1 && mostInFlight < 500, `${mostInFlight} at once`);
  sent = 0;
  failsAt = 100;
  t.match(await importNumbers(2025), { status: 504, body: { code: "OUTCOME_UNKNOWN" } });
  t.ok(sent < 500, `${sent} were sent`);
});

t.test(
  "after an import, new document dates are validated against the imported dates rather than the time of the import",
  async (t) => {
    for (const level of [3, NEWEST_LEVEL]) {
      const world = new NumberingWorld();
      world.level = level;
      const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
      world.apply(configure("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", chronological: true }));
      world.apply(configure("PLAIN", { template: "{PREFIX}{SEQ:4}", chronological: true }));
      const importNumbers = async (number: string, day?: string) => {
        const numbers = [{ full_number: number, ...(day && { document_date: day }) }];
        const payload = { numbers, reason: "old" };
        const prefix = number.replace(/\d.*/, "");
        t.equal(
          (await call(app, { method: "POST", url: `/api/v1/import/${prefix}`, headers: ADMIN, payload })).status,
          200,
        );
      };
      const next = async (prefix: string, day: string) => {
        const payload = { prefix, document_date: day };
        const { status, body } = await call(app, { method: "POST", url: "/api/v1/next", payload });
        return status === 200 ? body["full_number"] : status;
      };
      await importNumbers("INV2026-0001", "2026-11-10");
      t.equal(await next("INV", "2026-11-09"), 409);
      await importNumbers("INV2026-0002");
      await importNumbers("PLAIN0001");
      world.level = NEWEST_LEVEL;
      // The import ran on 20 November. Level 3 dates undated imported numbers on that day, so these chronological
      // sequences reject earlier documents. Level 4 no longer does that.
      t.equal(await next("INV", "2026-11-12"), level === 3 ? 409 : "INV2026-0003");
      t.equal(await next("PLAIN", "2026-01-05"), level === 3 ? 409 : "PLAIN0002");
    }
  },
);

t.test("the client imports a list of any length and reports errors by list index", async (t) => {
  const world = new NumberingWorld();
  const { address } = await startGrpcTestServer(t, { backend: await domainBackend(t, world) });
  world.apply(yearly);
  // On a busy machine, the default deadline makes the client retry, and those numbers count as repeated.
  const client = new FolioClient({ addresses: [address], apiKey: "admin-key", deadlineMs: 300_000 });
  const anybody = new FolioClient({ addresses: [address] });
  t.teardown(() => client.close());
  t.teardown(() => anybody.close());
  const numbers = Array.from({ length: 2500 }, (_, place) => ({
    fullNumber: `INV2025-${String(place + 2).padStart(4, "0")}`,
    documentRef: `order-${place}`,
  }));
  const series = [
    { period: "2025", scopeKey: "", firstFullNumber: "INV2025-0002", lastFullNumber: "INV2025-2501", count: 2500 },
  ];
  await t.rejects(anybody.importNumbers("INV", numbers, { reason: "old" }), { code: "UNAUTHENTICATED" });
  const all = { takenOver: 2500, repeated: 0, series: [{ ...series[0], missing: 1 }], drawnMeanwhile: [] };
  t.same(await client.importNumbers("INV", numbers, { reason: "old", dryRun: true }), all);
  t.match(await client.validate("INV"), { series: [] });
  t.same(await client.importNumbers("INV", numbers, { reason: "old" }), all);
  t.match(await client.importNumbers("INV", numbers, { reason: "old" }), { takenOver: 0, repeated: 2500 });
  t.match(await client.validate("INV"), { valid: true, series: [{ issued: 2500, skipped: 1 }] });
  const withTypo = [...numbers.slice(0, 1200), { fullNumber: "INV-1" }];
  await t.rejects(client.importNumbers("INV", withTypo, { reason: "old" }), {
    code: "VALIDATION_ERROR",
    field: "numbers/1200/full_number",
    message: /^numbers\/1200\/full_number must be .*"INV-1"$/,
  });
  // The client splits this list into requests of 1000 entries, and entries 1100 and up repeat the first request's
  // documents. The dry run checks each request separately and misses that, so the import fails after the first request.
  const split = numbers.slice(0, 1200).map(({ fullNumber }, place) => ({
    fullNumber: fullNumber.replace("2025", "2024"),
    documentRef: `older-${place % 1100}`,
  }));
  await t.rejects(client.importNumbers("INV", split, { reason: "old" }), {
    field: "numbers/1100/document_ref",
    message: /the first 1000 entries are imported/,
  });
  await t.rejects(client.importNumbers("INV", [], { reason: "old" }), { code: "VALIDATION_ERROR", field: "numbers" });
  await t.rejects(client.importNumbers("INV", numbers, { reason: "" }), { code: "VALIDATION_ERROR", field: "reason" });
});

t.test(
  "a dry-run import that spans several requests doesn't validate a number from the previous request again",
  async (t) => {
    const world = new NumberingWorld();
    const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
    world.configured("OLD", { template: "{PREFIX}{SEQ}", validUntil: "2025-12-31" });
    const payload = {
      numbers: [{ full_number: "OLD2", document_date: "2025-03-01" }],
      // OLD1 ended the previous request. It has no date here, so validating it again would assume today, which is after
      // `validUntil`.
      behind: ["OLD1"],
      dry_run: true,
      reason: "old",
    };
    t.match(await call(app, { method: "POST", url: "/api/v1/import/OLD", headers: ADMIN, payload }), {
      body: { taken_over: 1 },
    });
  },
);
