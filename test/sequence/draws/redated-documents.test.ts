import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { batch, draw, NumberingWorld, reserve, voided } from "../world.js";

const JANUARY = { documentDate: "2026-01-05" };
const RETRY = { ...JANUARY, documentRef: "x", idempotencyKey: "k" };

/** Document x draws A2025-2. A retry with an idempotency key and a date in 2026 replays it, and then it is voided. */
function redatedAndVoided(level: number): NumberingWorld {
  const world = new NumberingWorld();
  const newest = world.level;
  world.level = level;
  world.configured("A", { template: "{PREFIX}{YYYY}-{SEQ}", resetRule: "yearly" });
  world.number("A", { documentDate: "2025-12-30" });
  world.number("A", { documentRef: "x", documentDate: "2025-12-31" });
  world.number("A", { ...JANUARY, documentRef: "y" });
  t.equal(world.number("A", RETRY), "A2025-2");
  t.equal(world.number("A", RETRY), "A2025-2");
  world.apply(voided("A", 2, { period: "2025" }));
  world.level = newest;
  return world;
}

// Up to level 6, once the document had lost its number, a retry looked for the key's counter (2) in the period of its
// own date (2026), and could find another document's A2026-2. The newest level must get this right, whichever level
// stored the key.
for (const level of [3, 6, NEWEST_LEVEL]) {
  t.test(
    `after a document is redated, an idempotency key from feature level ${level} never returns another document's number`,
    async (t) => {
      const world = redatedAndVoided(level);
      t.equal(world.number("A", { ...JANUARY, documentRef: "z" }), "A2026-2");
      await world.restart();
      t.equal(world.number("A", RETRY), "A2026-3");
      t.equal(world.number("A", RETRY), "A2026-3");
    },
  );

  t.test(
    `after a redated document is voided, a retry with its feature level ${level} idempotency key draws a number in the new year`,
    async (t) => {
      const world = redatedAndVoided(level);
      world.apply(voided("A", 1, { period: "2026" }));
      t.equal(world.number("A", RETRY), "A2026-2");
    },
  );

  t.test(
    `after a redated document is voided, its feature level ${level} idempotency key either returns the new number or is reusable`,
    async (t) => {
      const world = redatedAndVoided(level);
      t.equal(world.number("A", { ...JANUARY, documentRef: "x" }), "A2026-2");
      t.equal(world.number("A", RETRY), "A2026-2");
      for (const other of [draw("A", { idempotencyKey: "k" }), batch("A", 2, RETRY), reserve("A", 9, RETRY)]) {
        t.match(redatedAndVoided(level).apply(other), { replayed: false });
      }
    },
  );
}
