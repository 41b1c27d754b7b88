import assert from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { findDocument, listRecords } from "../../../src/sequence/public/queries.js";
import { isUuid, otherCases, storedCase } from "../../../src/sequence/state/normalize.js";
import { confirm, draw, fullNumbers, importing, NOBODY, NumberingWorld, reserve, voided } from "../world.js";

// Since level 12, a document id that is a UUID names the same document in any letter case. Up to level 11, each
// spelling was a separate document.

const LOWER = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
const UPPER = LOWER.toUpperCase();
const MIXED = LOWER.replace("b", "B");
const SPELLINGS = [LOWER, UPPER, MIXED];
const LANE_KEY = "~client-0123456789.1~1~nonce-one";

function worldAt(level: number): NumberingWorld {
  const world = new NumberingWorld();
  world.level = level;
  world.configured("INV", { template: "{PREFIX}{YYYY}-{SEQ}", resetRule: "yearly" });
  return world;
}

/** The full number that a lookup by document returns. */
async function found(world: NumberingWorld, documentRef: string): Promise<string | undefined> {
  const { drawn } = await world.found(findDocument, { prefix: "INV", documentRef });
  return drawn && fullNumbers(drawn).join();
}

/** The document references of a document's draws, as the audit trail spells them, newest first. */
async function audited(world: NumberingWorld, documentRef: string): Promise<readonly (string | undefined)[]> {
  const filter = { documentRef, kinds: ["drawn"] } as const;
  const page = { prefix: "INV", after: "", limit: 9, newestFirst: true, filter };
  return (await world.found(listRecords, { ...page })).records.map((record) => record.documentRef);
}

t.test("a UUID is one document in any letter case, and is shown as it was sent", async (t) => {
  for (const first of SPELLINGS) {
    const world = worldAt(NEWEST_LEVEL);
    world.number("INV", { documentRef: first });
    for (const documentRef of SPELLINGS) {
      t.equal(world.number("INV", { documentRef }), "INV2026-1", `${first}, then ${documentRef}`);
      t.equal(await found(world, documentRef), "INV2026-1");
      t.same(await audited(world, documentRef), [first]);
    }
  }
});

t.test("letter case still matters in other ids, and in idempotency keys", async (t) => {
  const world = worldAt(NEWEST_LEVEL);
  for (const id of [`a-${LOWER}`, `{${LOWER}}`, LOWER.replaceAll("-", ""), `${LOWER}0`, LOWER.replace("b", "g")]) {
    t.not(world.number("INV", { documentRef: id }), world.number("INV", { documentRef: id.toUpperCase() }), id);
  }
  t.not(world.number("INV", { idempotencyKey: LOWER }), world.number("INV", { idempotencyKey: UPPER }));
});

t.test("documents, keys and lanes from level 11 are retried in either case after the level rises", async (t) => {
  for (const first of [LOWER, UPPER]) {
    for (const idempotencyKey of ["", "key", LANE_KEY]) {
      const world = worldAt(11);
      world.number("INV", { documentRef: first, idempotencyKey });
      world.level = NEWEST_LEVEL;
      await world.restart();
      for (const documentRef of SPELLINGS) {
        t.equal(world.number("INV", { documentRef, idempotencyKey }), "INV2026-1", `${documentRef} ${idempotencyKey}`);
      }
      if (idempotencyKey === "") continue;
      const redated = draw("INV", { documentRef: MIXED, idempotencyKey, documentDate: "2026-11-21" });
      t.equal(world.refused(redated).code, "IDEMPOTENCY_MISMATCH", "the key's other fields must still match");
    }
  }
});

t.test(
  "an idempotency key whose request matched a UUID in another letter case can't be reused for another document",
  async (t) => {
    const world = worldAt(NEWEST_LEVEL);
    world.number("INV", { documentRef: LOWER });
    world.number("INV", { documentRef: UPPER, idempotencyKey: "key", documentDate: "2027-01-02" });
    t.equal(world.refused(draw("INV", { documentRef: "other", idempotencyKey: "key" })).code, "IDEMPOTENCY_MISMATCH");
  },
);

t.test(
  "two letter cases of a UUID that both drew at level 11 keep their own numbers until one is voided",
  async (t) => {
    const world = worldAt(11);
    world.number("INV", { documentRef: UPPER, idempotencyKey: "key" });
    world.number("INV", { documentRef: LOWER });
    world.level = NEWEST_LEVEL;
    const numbers = () => SPELLINGS.map((documentRef) => world.number("INV", { documentRef }));
    t.same(numbers(), ["INV2026-2", "INV2026-1", "INV2026-2"]);
    t.equal(world.number("INV", { documentRef: LOWER, idempotencyKey: "key" }), "INV2026-1", "a key decides first");
    t.same(await audited(world, LOWER), [LOWER, UPPER]);
    world.apply(voided("INV", 2, { period: "2026" }));
    t.same(numbers(), ["INV2026-1", "INV2026-1", "INV2026-1"]);
    t.match(world.apply(importing("INV", 1, { documentRef: LOWER })), { repeated: true });
    t.match(
      world.apply(importing("INV", 2, { documentRef: LOWER })),
      { repeated: true },
      "the void number was its own",
    );
  },
);

t.test("a UUID that draws again in the other case after a void has only the new number", async (t) => {
  const world = worldAt(NEWEST_LEVEL);
  world.number("INV", { documentRef: LOWER, idempotencyKey: "key" });
  world.apply(voided("INV", 1, { period: "2026" }));
  t.equal(world.number("INV", { documentRef: UPPER, documentDate: "2026-11-25" }), "INV2026-2");
  t.equal(world.number("INV", { documentRef: LOWER, idempotencyKey: "key" }), "INV2026-2");
  t.equal(await found(world, LOWER), "INV2026-2");
  // An "explain" command adds a note about a document to the audit trail. Its result shows which draw it refers to.
  const explain = { kind: "explain", provenance: NOBODY, prefix: "INV", documentRef: LOWER, reason: "why" } as const;
  t.match(world.apply(explain), { documentDate: "2026-11-25" });
  world.apply(voided("INV", 2, { period: "2026" }));
  t.match(world.apply(explain), { documentDate: "2026-11-25" }, "without a number, the latest draw is explained");
});

t.test("a reservation is confirmed once for a UUID in either case", async (t) => {
  const world = worldAt(NEWEST_LEVEL);
  const reserved = () => {
    world.apply(reserve("INV", 60_000));
    return { prefix: "INV", reservation: `${world.index}-0` };
  };
  const first = reserved();
  t.match(world.apply(confirm({ ...first, documentRef: MIXED })), { kind: "confirmed", repeated: false });
  t.match(world.apply(confirm({ ...first, documentRef: UPPER })), { repeated: true });
  t.match(world.apply(confirm({ ...first, counter: 1, documentRef: LOWER })), { repeated: true });
  t.match(world.refused(confirm({ ...reserved(), documentRef: UPPER })).detail, /already has the number INV2026-1/);
  t.equal(world.number("INV", { documentRef: LOWER }), "INV2026-1");
});

t.test("an import gives a UUID one number in either case", async (t) => {
  const world = worldAt(NEWEST_LEVEL);
  world.apply(importing("INV", 1, { documentRef: MIXED }));
  t.match(world.apply(importing("INV", 1, { documentRef: UPPER })), { repeated: true });
  t.match(world.refused(importing("INV", 2, { documentRef: LOWER })).detail, /already has the number INV2026-1/);
  t.equal(world.number("INV", { documentRef: UPPER }), "INV2026-1");
});

t.test("letter case is only ignored in ids that are exactly a UUID", async () => {
  const isExactly = (text: string) => /^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$/.test(text);
  const uuids = fc.constantFrom("12345678-1234-1234-1234-123456789012", ...SPELLINGS);
  const characters = fc.constantFrom("", "aa", ..."/09:@AFG`afg-_ \n\0\u00e1\u0161\uff41");
  // Replace one character of a UUID, mostly with one that is just outside the hex digits.
  const property = fc.property(uuids, fc.nat(36), characters, (uuid, at, character) => {
    const text = uuid.slice(0, at) + character + uuid.slice(at + 1);
    const others = isExactly(text) ? [text.toLowerCase(), text.toUpperCase()].filter((other) => other !== text) : [];
    assert.equal(isUuid(text), isExactly(text));
    assert.deepEqual(otherCases(text), others);
    assert.equal(storedCase(text), others.length === 2 ? others[0] : text);
  });
  fc.assert(property, { seed: 1, numRuns: 20_000 });
});
