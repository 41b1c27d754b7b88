import t from "tap";
import type { Entry } from "../../../src/raft/core/types.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { Command } from "../../../src/sequence/command.js";
import { listRecords } from "../../../src/sequence/public/queries.js";
import type { CommandResult, Drawn } from "../../../src/sequence/result.js";
import { configure, DAY_MS, draw, fullNumbers, NOBODY, NumberingWorld, seed } from "../../sequence/world.js";
import { LogWriter, nodeFromSnapshot, SequenceNode } from "./sequence-node.js";
import { levelRaise } from "./tally-node.js";

const YEAR_MS = 365 * DAY_MS;
const PRESENT = Date.UTC(2026, 10, 20, 8);
const SET_BACK: Command = { kind: "setClockBack", provenance: NOBODY, reason: "a wrong time server" };

/** A node that applies each command as soon as it is proposed, in an entry that has `clock` as its timestamp. */
class SingleNodeCluster {
  readonly node = new SequenceNode();
  readonly #log = new LogWriter();
  readonly #session: number;
  #request = 0;
  clock = PRESENT;

  constructor(level = NEWEST_LEVEL) {
    this.#session = this.#append(this.#log.register(1)).index;
    if (level > 1) this.#append(this.#log.raise(levelRaise(level)));
    this.run(seed({ retentionMs: DAY_MS }));
  }

  get entries(): readonly Entry[] {
    return this.#log.entries;
  }

  #append(entry: Entry): Entry {
    this.node.apply(entry);
    return entry;
  }

  /** Applies the commands as one entry, and returns their results. */
  run(...commands: readonly Command[]): CommandResult[] {
    this.#log.time = this.clock;
    const tagged = commands.map((command) => ({ session: this.#session, request: ++this.#request, command }));
    const results = this.node.apply(this.#log.run(tagged), this.#session);
    return tagged.map(({ request }) => results.get(request) as CommandResult);
  }

  drawn(prefix: string, idempotencyKey = ""): Drawn {
    const [result] = this.run(draw(prefix, { idempotencyKey }));
    if (result?.kind !== "drawn") throw new Error(`not drawn: ${JSON.stringify(result)}`);
    return result;
  }

  number(prefix: string): string {
    return fullNumbers(this.drawn(prefix)).join();
  }
}

const YEARLY = configure("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" });

t.test(
  "after the clock is set back, new numbers use today's date and future-dated numbers remain issued",
  async (t) => {
    const cluster = new SingleNodeCluster();
    cluster.run(YEARLY);
    t.equal(cluster.number("INV"), "INV2026-0001");
    cluster.clock += YEAR_MS;
    t.equal(cluster.number("INV"), "INV2027-0001");
    cluster.clock = PRESENT + 1000;
    t.equal(cluster.number("INV"), "INV2027-0002", "the cluster's clock doesn't go back by itself");

    const done = { kind: "clockSetBack", from: PRESENT + YEAR_MS, to: cluster.clock };
    const [, first, repeated, between] = cluster.run(draw("A"), SET_BACK, SET_BACK, draw("INV"));
    t.same([first, repeated], [done, done]);
    t.match(between, { kind: "drawn", period: "2027" }, "a draw in the same entry still uses the old time");
    t.equal(cluster.node.replicated.time, cluster.clock);
    t.equal(cluster.number("INV"), "INV2026-0002");
    t.match(
      cluster.run(SET_BACK),
      [{ from: cluster.clock, to: cluster.clock }],
      "setting back a correct clock changes nothing",
    );
    cluster.clock += YEAR_MS;
    t.equal(cluster.number("INV"), "INV2027-0004");
  },
);

t.test(
  "setting the clock back doesn't change the remaining lifetime of idempotency keys or revive expired ones",
  async (t) => {
    const cluster = new SingleNodeCluster();
    cluster.drawn("P", "before");
    cluster.clock += YEAR_MS;
    cluster.drawn("P", "ahead");
    // `swept` deletes its expired keys before the clock is set back, and `lazy` doesn't. Both must get the same
    // results.
    const { node: swept } = cluster;
    const lazy = new SequenceNode();
    for (const entry of cluster.entries) lazy.apply(entry);
    swept.flush();
    const sweeping = swept.machine.sweep(100);
    swept.flush();
    t.match(await sweeping, { examined: 2, deleted: 1 });

    cluster.clock = PRESENT + 1000;
    const applied = cluster.entries.length;
    cluster.run(SET_BACK);
    t.equal(cluster.drawn("P", "ahead").replayed, true);
    t.equal(cluster.drawn("P", "before").replayed, false, "an expired key stays expired");
    t.equal(cluster.drawn("P", "before").replayed, true);
    t.equal(swept.machine.tables.keyUsage().total, 2);
    cluster.clock += DAY_MS - 2000;
    t.equal(cluster.drawn("P", "ahead").replayed, true, "a key is still valid just before its 24 hours end");
    cluster.clock += 2000;
    t.equal(cluster.drawn("P", "ahead").replayed, false);
    cluster.clock += DAY_MS + 3_600_000;
    cluster.drawn("P", "last");
    t.equal(swept.machine.tables.keyUsage().total, 1, "keys from the future expire on schedule, not a year later");

    for (const entry of cluster.entries.slice(applied)) lazy.apply(entry);
    t.same(lazy.replicated.digest, swept.replicated.digest);
  },
);

t.test(
  "after the clock is set back, idempotency keys expire at the same time on a node built from a snapshot",
  async (t) => {
    const cluster = new SingleNodeCluster();
    cluster.clock += YEAR_MS;
    cluster.drawn("P", "ahead");
    cluster.clock = PRESENT;
    cluster.run(SET_BACK);
    cluster.node.flush();
    const copy = nodeFromSnapshot(cluster.node);
    const applied = cluster.entries.length;
    t.equal(copy.replicated.time, PRESENT);
    t.equal(cluster.drawn("P", "ahead").replayed, true);
    cluster.clock += DAY_MS + 1;
    t.equal(cluster.drawn("P", "ahead").replayed, false);
    for (const entry of cluster.entries.slice(applied)) copy.apply(entry);
    cluster.node.flush();
    copy.flush();
    t.same(copy.rows(), cluster.node.rows());
  },
);

t.test("audit queries by time also find records written after the clock was set back", async (t) => {
  const world = new NumberingWorld();
  world.drawn(draw("P"));
  world.time += YEAR_MS;
  world.drawn(draw("P"));
  // The leader's clock has been corrected to PRESENT + 1000, so the cluster's time is this far ahead of it.
  world.aheadMs = YEAR_MS - 1000;
  world.apply(SET_BACK);
  await world.restart();
  world.drawn(draw("P"));
  world.time += DAY_MS;
  world.drawn(draw("P"));
  const timesOf = async (filter: { readonly from?: number; readonly to?: number }) => {
    const { records } = await world.found(listRecords, { prefix: "P", after: "", limit: 100, filter });
    return records.map(({ time }) => time - PRESENT);
  };
  t.same(await timesOf({ to: PRESENT + DAY_MS }), [0, 1000]);
  t.same(await timesOf({ from: PRESENT + DAY_MS }), [YEAR_MS, 1000 + DAY_MS]);
});
