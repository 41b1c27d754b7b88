import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { listRecords } from "../../../src/sequence/public/queries.js";
import { batch, draw, fullNumbers, NOWHERE, NumberingWorld, reset } from "../world.js";

t.test("a document keeps its number when its date changes, even to a different year", async (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" });
  const first = world.drawn(draw("INV", { documentRef: "order-77", documentDate: "2026-12-10" }));
  for (const documentDate of ["2026-12-11", "2027-01-02", ""]) {
    const again = world.drawn(draw("INV", { documentRef: "order-77", documentDate, idempotencyKey: documentDate }));
    t.same(again, { ...first, replayed: true, created: false }, documentDate);
    t.same(fullNumbers(again), ["INV2026-0001"]);
  }
  const byKey = world.drawn(
    draw("INV", { documentRef: "order-77", documentDate: "2027-01-02", idempotencyKey: "2027-01-02" }),
  );
  t.same(fullNumbers(byKey), ["INV2026-0001"], "a retry with a new idempotency key also gets the original number");
  t.equal(world.number("INV", { documentDate: "2026-12-11" }), "INV2026-0002");
});

t.test(
  "a conflicting request for an already numbered document is rejected, and the error gives the existing number",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("BX", { template: "{PREFIX}-{SITE}-{SEQ:4}", scope: "site" });
    world.number("BX", { documentRef: "7", scope: { ...NOWHERE, site: "HQ" } });
    const elsewhere = world.refused(draw("BX", { documentRef: "7", scope: { ...NOWHERE, site: "LAB" } }));
    t.match(elsewhere, { code: "IDEMPOTENCY_MISMATCH", field: "documentRef", detail: /already has BX-HQ-0001/ });
    const more = world.refused(draw("BX", { documentRef: "7", count: 2, scope: { ...NOWHERE, site: "HQ" } }));
    t.match(more, { detail: /already has BX-HQ-0001/ });
  },
);

t.test(
  "a forced reset clears the document references and idempotency keys of the numbers that will be reissued",
  async (t) => {
    const world = new NumberingWorld();
    t.equal(world.number("T1", { documentRef: "7", idempotencyKey: "seven" }), "T1000001");
    world.apply(reset("T1", 0, { force: true }));
    t.equal(world.number("T1", { documentRef: "8" }), "T1000001");
    t.equal(world.number("T1", { documentRef: "7", idempotencyKey: "seven" }), "T1000002");
    t.equal(world.number("T1", { documentRef: "7" }), "T1000002");
    t.equal(world.number("T1", { documentRef: "7", idempotencyKey: "seven" }), "T1000002");
    const trail = await world.query(listRecords, { prefix: "T1", after: "", limit: 9, filter: { kinds: ["drawn"] } });
    t.match(trail, { records: [{}, {}, {}], next: undefined }, "the audit trail has all three draws");
  },
);

t.test("a reset only deletes the idempotency records of numbers that will be reissued", async (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" });
  t.equal(world.number("INV", { documentRef: "old", documentDate: "2025-05-05" }), "INV2025-0001");
  t.equal(world.number("INV", { documentRef: "new" }), "INV2026-0001");
  world.apply(reset("INV", 10));
  t.equal(world.number("INV", { documentRef: "new" }), "INV2026-0001");
  world.apply(reset("INV", 0, { force: true }));
  t.equal(world.number("INV", { documentRef: "old" }), "INV2025-0001");
  t.equal(world.number("INV", { documentRef: "other" }), "INV2026-0001");
  t.equal(world.number("INV", { documentRef: "new" }), "INV2026-0002");
});

t.test("a document from level 1 draws again after a forced reset has ended its number", async (t) => {
  const world = new NumberingWorld();
  world.level = 1;
  world.number("T1", { documentRef: "7", documentDate: "2026-11-10" });
  world.apply(reset("T1", 0, { force: true }));
  world.level = NEWEST_LEVEL;
  t.equal(world.number("T1", { documentRef: "8" }), "T1000001");
  t.equal(world.number("T1", { documentRef: "7", documentDate: "2026-11-10" }), "T1000002");
});

t.test("a draw that omits a required document reference is rejected and consumes no number", (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { documentRequired: true });
  t.match(world.refused(draw("INV")), {
    code: "VALIDATION_ERROR",
    field: "documentRef",
    detail: /requires a document_ref/,
  });
  t.match(world.refused(batch("INV", 3)), { field: "documentRef" });
  t.equal(world.number("INV", { documentRef: "invoice-4711" }), "INV000001");
  world.configured("INV", { documentRequired: false });
  t.equal(world.number("INV"), "INV000002");
  t.end();
});
