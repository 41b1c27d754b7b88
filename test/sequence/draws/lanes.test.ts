import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { batch, DAY_MS, draw, NOBODY, NumberingWorld, release, seed } from "../world.js";

// A client numbers the requests on each of its lanes: turn 1, 2, 3 and so on. The server only stores a lane's latest
// turn. It replays that turn and accepts the next, but can no longer tell what became of an earlier one.

const HOUR_MS = 3_600_000;
const TOO_LATE = { kind: "refused", code: "OUTCOME_UNKNOWN", field: "idempotencyKey" };

/** A lane's idempotency key: ~client.lane~turn~nonce. The nonce tells apart two requests that claim the same turn. */
function key(lane: number, turn: number, nonce = "nonce-01"): { readonly idempotencyKey: string } {
  return { idempotencyKey: `~Jd83kd0aLq2fXw7b.${lane}~${turn}~${nonce}` };
}

t.test(
  "a delayed duplicate request consumes no number, even if the client has since sent newer requests or released the number",
  (t) => {
    const world = new NumberingWorld();
    const first = world.drawn(draw("SG", key(1, 1)));
    t.same(world.drawn(draw("SG", key(1, 1))), { ...first, replayed: true, created: false });
    t.match(world.apply(draw("SG", { idempotencyKey: `"${key(1, 1).idempotencyKey}"` })), { replayed: true });
    t.match(world.apply(batch("SG", 2, key(1, 1))), { code: "IDEMPOTENCY_MISMATCH" });
    t.equal(world.number("DN", key(1, 2)), "DN000001");
    t.match(world.apply(draw("SG", key(1, 1))), TOO_LATE);
    t.match(world.apply(draw("SG", key(1, 2))), TOO_LATE, "a turn that drew from another sequence can't be reused");
    world.apply(release({ prefix: "DN", counter: 1 }));
    t.match(world.apply(draw("DN", key(1, 2))), TOO_LATE);
    t.equal(world.number("SG", key(1, 3)), "SG000002");
    t.end();
  },
);

t.test("if two clients send the same idempotency lane position, only the first successful draw gets a number", (t) => {
  const world = new NumberingWorld();
  world.number("SG", key(1, 1));
  world.refused(draw("SG", { ...key(1, 2, "rejected"), documentDate: "1900-01-01" }));
  t.equal(world.number("SG", key(1, 2, "original")), "SG000002");
  t.match(world.apply(draw("SG", key(1, 2, "the-copy"))), TOO_LATE);
  t.equal(world.number("SG", key(1, 2, "original")), "SG000002");
  t.end();
});

t.test("an idempotency lane stays with its caller even after the caller is renamed", (t) => {
  const world = new NumberingWorld();
  const as = (principal: string, ...earlierPrincipals: string[]) => ({
    provenance: { ...NOBODY, principal },
    earlierPrincipals,
  });
  world.number("SG", { ...key(1, 1), ...as("till") });
  world.number("SG", { ...key(1, 2), ...as("till") });
  t.equal(world.number("SG", { ...key(1, 2), ...as("shop", "till") }), "SG000002");
  t.match(world.apply(draw("SG", { ...key(1, 1), ...as("shop", "till") })), TOO_LATE);
  t.equal(world.number("SG", { ...key(1, 3), ...as("shop", "till") }), "SG000003");
  t.equal(world.number("SG", { ...key(1, 3), ...as("till") }), "SG000003");
  t.equal(world.number("SG", { ...key(1, 1), ...as("erp") }), "SG000004");
  t.end();
});

t.test(
  "a draw made at feature level 5 can be retried after the upgrade, and its idempotency lane remains usable",
  async (t) => {
    const world = new NumberingWorld();
    world.level = 5;
    world.number("SG", key(1, 7));
    t.equal(world.number("SG", key(1, 6)), "SG000002", "level 5 doesn't enforce the order of turns");
    world.level = NEWEST_LEVEL;
    t.equal(world.number("SG", key(1, 7)), "SG000001");
    t.equal(world.number("SG", key(1, 8)), "SG000003");
    await world.restart();
    t.equal(world.number("SG", key(1, 7)), "SG000001");
    world.time += DAY_MS + 1;
    t.equal(world.number("SG", key(1, 8)), "SG000003", "the turn is still replayed just after a day");
    world.time += HOUR_MS;
    t.match(world.apply(draw("SG", key(1, 8))), TOO_LATE);
  },
);

t.test("a lane that starts at turn 2 is rejected, even if ordinary idempotency keys are stored", (t) => {
  const world = new NumberingWorld();
  world.number("SG", { idempotencyKey: "mine" });
  t.match(world.apply(draw("SG", key(1, 2))), TOO_LATE);
  t.end();
});

t.test(
  "2000 draws on each of three idempotency lanes store only three keys, across restarts, snapshots and sweeps",
  async (t) => {
    let [world, other] = [new NumberingWorld(), new NumberingWorld()];
    world.apply(seed({ keysMax: 3 }));
    const turnOf = (turn: number) => world.entry([1, 2, 3].map((lane) => draw("SG", key(lane, turn)))).results;
    for (let turn = 1; turn <= 2000; turn++) {
      world.time += 100_000;
      turnOf(turn);
      if (turn % 500 !== 0) continue;
      await world.machine.sweep(10);
      if (turn % 1000 === 0) await world.restart();
      else {
        await other.install(world);
        [world, other] = [other, world];
      }
      t.match(turnOf(turn)[2], { replayed: true, ranges: [{ first: 3 * turn }] });
    }
    t.same(world.machine.idempotencyKeys(world.time), { count: 3, max: 3 });
    // This key range holds the idempotency keys' rows.
    t.equal((await world.scan("m1/k/", "m1/k0")).length, 3);
    t.match(world.refused(draw("SG", key(4, 1))), { code: "NOT_EXECUTED", detail: /KEYS_MAX: send a document_ref/ });
  },
);

t.test(
  "an idempotency lane expires after 25 idle hours, and the client must start a new lane to draw again",
  async (t) => {
    const world = new NumberingWorld();
    world.apply(seed({ keysMax: 1 }));
    world.number("SG", key(1, 1));
    world.number("SG", key(1, 2));
    await world.flush();
    world.time += 25 * HOUR_MS;
    t.equal(world.machine.idempotencyKeys(world.time).count, 0);
    t.match(
      [2, 3].map((turn) => world.apply(draw("SG", key(1, turn)))),
      [TOO_LATE, TOO_LATE],
    );
    t.equal((await world.machine.sweep(10)).deleted, 1);
    t.equal(world.number("SG", key(2, 1)), "SG000003");
  },
);
