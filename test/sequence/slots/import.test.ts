import t from "tap";
import { findNumber, listGaps } from "../../../src/sequence/public/queries.js";
import { draw, importing, NumberingWorld, release } from "../world.js";

// An import's result has the kind "takenOver", and `repeated` means that all its numbers were already there. `behind`
// is the previous number in the import's list, which the series must already have.

const YEARLY = { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" } as const;
const LAST_YEAR = { documentDate: "2025-12-31" };

t.test(
  "after an import, numbering continues from the last imported number, and imported documents keep their numbers",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("INV", YEARLY);
    t.match(world.apply(importing("INV", 1, { ...LAST_YEAR, count: 3 })), { kind: "takenOver", repeated: false });
    t.match(world.apply(importing("INV", 4, { ...LAST_YEAR, documentRef: "order-4", behind: 3 })), { repeated: false });
    t.match(world.apply(importing("INV", 7, { ...LAST_YEAR, documentRef: "order-7", behind: 4 })), {
      skipped: { first: 5, last: 6 },
    });
    await world.restart();
    t.equal(world.number("INV", { ...LAST_YEAR, documentRef: "order-4" }), "INV2025-0004");
    t.equal(world.number("INV", { ...LAST_YEAR, documentRef: "order-8" }), "INV2025-0008");
    t.equal(world.number("INV"), "INV2026-0001");

    const found = await world.query(findNumber, { fullNumber: "INV2025-0002", prefix: "INV" });
    t.match(found, {
      numbers: [{ state: "issued", draw: { kind: "takenOver", reason: "from the old system", count: 3 } }],
    });
    const gaps = await world.query(listGaps, { prefix: "INV", after: undefined, limit: 10, states: ["skipped"] });
    t.match(gaps, {
      gaps: [{ period: "2025", first: 5, last: 6, changes: [{ kind: "takenOver", documentRef: "order-7" }] }],
    });
  },
);

t.test("importing the same numbers again changes nothing", (t) => {
  const world = new NumberingWorld();
  world.configured("INV", YEARLY);
  const commands = [
    importing("INV", 1, { ...LAST_YEAR, count: 3 }),
    importing("INV", 4, { ...LAST_YEAR, documentRef: "order-4", behind: 3 }),
    importing("INV", 7, { ...LAST_YEAR, documentRef: "order-7", behind: 4 }),
  ];
  for (const command of commands) t.match(world.apply(command), { repeated: false });
  for (const command of commands) t.match(world.apply(command), { repeated: true });
  t.equal(world.number("INV", LAST_YEAR), "INV2025-0008");
  for (const command of commands) t.match(world.apply(command), { repeated: true });
  t.match(world.refused(importing("INV", 4, { ...LAST_YEAR, documentRef: "order-5" })), {
    field: "documentRef",
    detail: /INV2025-0004 was already imported, but not for the document order-5/,
  });
  // Folio has drawn number 8 itself. Importing it, or a later number, would mean that two systems are issuing numbers.
  t.match(world.refused(importing("INV", 8, LAST_YEAR)), { detail: /already drawn INV2025-0008/ });
  t.match(world.refused(importing("INV", 9, LAST_YEAR)), { detail: /already drawn INV2025-0008/ });
  t.end();
});

t.test(
  "an import is rejected if it is out of order, dated far in the future or gives a document a second number",
  (t) => {
    const world = new NumberingWorld();
    t.match(world.refused(importing("INV", 1)), { code: "NOT_FOUND" });
    world.configured("INV", YEARLY);
    // The list has 4 before 5, but 4 hasn't been imported yet.
    t.match(world.refused(importing("INV", 5, { ...LAST_YEAR, behind: 4 })), { code: "CONFLICT", field: "behind" });
    t.match(world.refused(importing("INV", 1, { documentDate: "2205-01-01" })), { field: "documentDate" });
    t.match(world.refused(importing("INV", 1, { ...LAST_YEAR, expectedVersion: 2 })), { code: "PRECONDITION_FAILED" });
    t.match(world.refused(importing("INV", Number.MAX_SAFE_INTEGER, { ...LAST_YEAR, count: 2 })), { field: "first" });
    t.match(world.apply(importing("INV", 1, { ...LAST_YEAR, documentRef: "A" })), { repeated: false });
    t.match(world.refused(importing("INV", 2, { ...LAST_YEAR, documentRef: "A" })), {
      detail: /the document A already has the number INV2025-0001/,
    });
    t.end();
  },
);

t.test(
  "a chronological sequence imports dates in any order, but a draw can't be dated before the latest of them",
  (t) => {
    const world = new NumberingWorld();
    world.configured("INV", { template: "{PREFIX}{SEQ:4}", chronological: true });
    world.apply(importing("INV", 1, { documentDate: "2026-11-19" }));
    t.match(world.apply(importing("INV", 2, { documentDate: "1999-12-31", behind: 1 })), { repeated: false });
    t.match(world.refused(draw("INV", { documentDate: "2026-11-18" })), { field: "documentDate" });
    t.equal(world.number("INV"), "INV0003");
    t.end();
  },
);

t.test(
  "an import is rejected if its numbers belong to another document, even if this document had them in an earlier series",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("A", { template: "OLD-{SEQ}" });
    t.match(world.apply(importing("A", 1, { count: 3, documentRef: "x" })), { kind: "takenOver" });
    world.configured("A", { template: "NEW-{SEQ}" });
    world.reset("A", 0);
    t.match(world.apply(importing("A", 1, { documentRef: "y", expectedVersion: 2 })), { kind: "takenOver" });
    const again = importing("A", 1, { count: 3, documentRef: "x", expectedVersion: 2 });
    t.match(
      world.apply(again),
      { kind: "refused", code: "CONFLICT" },
      "the import is rejected because NEW-1 belongs to document y",
    );
  },
);

t.test(
  "after a simulated restore, an import is rejected if it lists a number that Folio drew and then released",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("A", { template: "A-{SEQ}" });
    world.apply(importing("A", 1, { count: 2 }));
    world.number("A");
    // Simulate a restore, which moves the counter with this kind of reset. Afterwards, an import may also list A-3,
    // which Folio drew itself.
    world.reset("A", 13, { mayBeIssued: true });
    const list = importing("A", 1, { count: 3 });
    // Releasing A-2 doesn't affect the import, because that number was imported, not drawn.
    world.apply(release({ prefix: "A", counter: 2 }));
    t.match(world.apply(list), { kind: "takenOver", repeated: true });
    world.apply(release({ prefix: "A", counter: 3 }));
    t.match(
      world.apply(list),
      { code: "CONFLICT", detail: /^A-3 / },
      "the import is rejected once a drawn number in it is released",
    );
  },
);

t.test("an import is rejected if it has the same bounds as the document's batch but a different step", async (t) => {
  const world = new NumberingWorld();
  world.configured("A", { template: "A-{SEQ}", step: 2 });
  world.drawn(draw("A", { count: 2, batch: true, documentRef: "x" }));
  world.configured("A", { step: 1 });
  const list = importing("A", 1, { count: 3, documentRef: "x", expectedVersion: 2 });
  t.match(
    world.apply(list),
    { kind: "refused", code: "CONFLICT" },
    "the import is rejected because A-2 was never issued",
  );
});
