import t from "tap";
import { Batch, Group, SessionCommand } from "../../../src/generated/folio/log/v1/log.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { MESSAGES as NUMBERING } from "../../../src/sequence/messages.js";
import { MESSAGES as STOCK } from "../../../src/shop/domain/inventory/messages.js";
import { MESSAGES as ORDERS } from "../../../src/shop/domain/orders/messages.js";
import { type Outcome, Replayer, readRecording, THIS_VERSION, toText } from "../../released/logs/replay.js";
import { MemoryInventory } from "./inventory/memory-inventory.js";

// Nodes of different versions must store identical rows, so rewording an error message must not change what is stored.
// The shop stores a message's id and values instead of its text.

/**
 * The Raft logs that were recorded at feature level 8 and that changed the stock. "m2" is the key prefix of the rows of
 * machine 2, the inventory.
 */
const LOGS = readRecording(8).logs.filter(({ rows }) => "m2" in rows);

/** Calls `run` while every message in the catalogs starts with "Sorry: ", as if a new version had reworded them. */
async function reworded<Result>(run: () => Promise<Result>): Promise<Result> {
  const catalogs = [NUMBERING, STOCK, ORDERS].map((catalog) => ({ catalog, before: { ...catalog } }));
  for (const { catalog, before } of catalogs) {
    Object.assign(catalog, Object.fromEntries(Object.entries(before).map(([id, text]) => [id, `Sorry: ${text}`])));
  }
  return run().finally(() => {
    for (const { catalog, before } of catalogs) Object.assign(catalog, before);
  });
}

/** @returns the error texts that callers would see at the newest level, and what each replay stored */
async function play() {
  const payload = SessionCommand.encode({ body: { $case: "raiseLevel", value: { level: NEWEST_LEVEL } } }).finish();
  const group = Group.encode({ session: 0, lowWater: 0, commands: [{ request: 0, machine: 0, payload }] }).finish();
  const raise = toText(Batch.encode({ time: 0, groups: [group] }).finish());
  const details: string[] = [];
  const stored: Outcome[] = [];
  for (const { entries } of LOGS) {
    const replayer = new Replayer(THIS_VERSION);
    for (const entry of entries.toSpliced(1, 0, raise)) {
      const results = [...replayer.apply(entry).values()].flatMap((one) =>
        one instanceof Map ? [...one.values()] : one,
      );
      details.push(...(results.flat() as { detail?: string }[]).flatMap(({ detail }) => detail || []));
    }
    stored.push(await replayer.finish());
  }
  return { details, stored };
}

t.test("rewording the shop's messages changes responses, but nothing that is stored", async (t) => {
  const [before, after] = [await play(), await reworded(play)];
  t.ok(new Set(before.details).size > 30, "the scenario covers enough different rejections");
  t.same(
    after.details.filter((detail) => !detail.startsWith("Sorry: ")),
    [],
  );
  t.equal(JSON.stringify(after.stored), JSON.stringify(before.stored));
});

t.test(
  "stored error text isn't decoded as a message id, even if it contains a product id that looks like one",
  async (t) => {
    // At level 8, errors are stored as text. This product id imitates an encoded message, which starts with U+001E.
    const inventory = new MemoryInventory(undefined, undefined, 8);
    const productId = '\u001e{"id":"stockOverflow","values":{}}';
    inventory.create(productId, 5);
    // A stock count based on an outdated version is rejected, with a message that starts with the product id.
    const count = { productId, delta: 0, version: 1, idempotencyKey: "k", counted: 1, held: { pieces: 0, version: 7 } };
    t.equal(inventory.update(count)?.detail, `${productId} keeps changing: retry`);
  },
);
