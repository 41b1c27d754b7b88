import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { confirm, NumberingWorld, release, reserve } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { call, startTestServer } from "../harness/rest.js";

const HELD_MS = 600_000;
const prefix = "BILL";

/**
 * `hold` reserves numbers under an idempotency key. It uses the legacy multi-site route, where the invoice type
 * "suppressed" makes a reservation that expires after the sequence's suppressed_seconds.
 */
async function billing(t: Test) {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  world.configured(prefix, { suppressedSeconds: HELD_MS / 1000, gapPolicy: "reuse" });
  const url = `/api/v1/sequence/next?prefix=${prefix}&siteId=s&partitionId=p&invoiceType=suppressed`;
  const hold = async (key: string, count = 1) =>
    (await call(app, { url: `${url}&count=${count}`, headers: { "idempotency-key": key } })).body;
  return { world, hold };
}

t.test("retrying a reservation returns the same number after it was confirmed by counter value", async (t) => {
  const { world, hold } = await billing(t);
  await hold("bill-17");
  t.equal(world.apply(confirm({ prefix, counter: 1 })).kind, "confirmed");
  world.time += HELD_MS;
  t.match(await hold("bill-17"), { sequenceNumbers: [1], replayed: true });
});

t.test(
  "a retry with the same idempotency key never returns reserved numbers that have expired or been released",
  async (t) => {
    const { world, hold } = await billing(t);
    await hold("expires in part", 2);
    await hold("released in part", 2);
    await hold("expires");
    world.apply(confirm({ prefix, counter: 1 }));
    world.apply(release({ prefix, counter: 4 }));
    t.match(await hold("released in part", 2), { success: false, error: /no longer in use \(BILL000004\)/ });
    world.time += HELD_MS;
    t.match(await hold("expires in part", 2), { success: false, error: /no longer in use \(BILL000002\)/ });
    t.match(await hold("expires"), { sequenceNumbers: [2], replayed: false });
    t.match(
      await hold("expires in part", 2),
      { success: false, error: /no longer in use \(BILL000002\)/ },
      "the retry still fails after number 2 is issued to another caller",
    );
  },
);

t.test("retrying a reservation returns the same number even if suppressed_seconds has changed", async (t) => {
  const { world, hold } = await billing(t);
  for (const [place, suppressedSeconds] of [601, 0, 600].entries()) {
    await hold(`bill-${place}`);
    world.configured(prefix, { suppressedSeconds });
    t.match(await hold(`bill-${place}`), { sequenceNumbers: [place + 1], replayed: true }, `${suppressedSeconds} s`);
    t.match(await hold(`bill-${place}`, 2), { success: false, error: /a different request/ });
  }
});

t.test("document_required also applies when a reservation is confirmed", (t) => {
  const ways = {
    "the whole reservation": (reservation: string) => confirm({ prefix, reservation }),
    // A late reservation draws its number only when it is confirmed.
    "a late reservation": (reservation: string) => confirm({ prefix, reservation }),
    "one of its numbers": (reservation: string) => confirm({ prefix, reservation, counter: 1 }),
    "by the counter alone": () => confirm({ prefix, counter: 1 }),
  };
  for (const [way, confirming] of Object.entries(ways)) {
    const world = new NumberingWorld();
    world.configured(prefix, { documentRequired: true });
    world.apply(reserve(prefix, HELD_MS, { late: way === "a late reservation" }));
    const command = confirming(`${world.index}-0`);
    t.match(world.apply(command), { code: "VALIDATION_ERROR", field: "documentRef" }, way);
    world.level = 5;
    t.match(world.apply(command), { kind: "confirmed", repeated: false });
    world.level = NEWEST_LEVEL;
    t.match(
      world.apply(command),
      { kind: "confirmed", repeated: true },
      "a confirmation from level 5 can be retried after the upgrade",
    );
  }
  const world = new NumberingWorld();
  world.configured(prefix, { documentRequired: true });
  world.apply(reserve(prefix, HELD_MS));
  t.equal(world.apply(confirm({ prefix, reservation: "2-0", documentRef: "a" })).kind, "confirmed");
  world.number(prefix, { documentRef: "b" });
  t.equal(
    world.apply(confirm({ prefix, counter: 2 })).kind,
    "confirmed",
    "a number that was drawn with a document can be confirmed without one",
  );
  world.apply(reserve(prefix, HELD_MS));
  t.equal(world.apply(release({ prefix, reservation: `${world.index}-0` })).kind, "released");
  t.end();
});
