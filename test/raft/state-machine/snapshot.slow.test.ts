import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import type { Entry } from "../../../src/raft/core/types.js";
import { arbitraryEntry } from "../../sequence/arbitrary-entries.js";
import { batch, configure, draw, fullNumbers, reset, seed } from "../../sequence/world.js";
import { FOUNDERS, LogWriter, nodeFromSnapshot, SequenceNode } from "./sequence-node.js";

// `log.one(session, request, command)` appends an entry with one command. Applying an entry returns one session's
// results, by request number.

/** A new cluster's log: two nodes have registered sessions 2 and 3. */
function founded(): LogWriter {
  const log = new LogWriter();
  log.append({ kind: "configuration", configuration: FOUNDERS });
  log.register(1);
  log.register(2);
  log.one(2, 1, seed({ keysMax: 50, autoCreate: false }));
  log.one(2, 2, configure("INV", { template: "%s%d-%04d", resetRule: "yearly" }));
  return log;
}

type Three = readonly [SequenceNode, SequenceNode, SequenceNode];

/**
 * Three nodes with the same state: one applied the entries, one was created from its snapshot, and one installed it
 * while running.
 */
function threeCopies(entries: readonly Entry[]): Three {
  const node = new SequenceNode();
  for (const entry of entries) node.apply(entry);
  node.flush();
  const behind = new SequenceNode();
  for (const entry of entries.slice(0, -1)) behind.apply(entry);
  behind.install(node);
  return [node, nodeFromSnapshot(node), behind];
}

const plainDigest = ({ replicated }: SequenceNode) => ({
  index: replicated.digest.index,
  hash: Buffer.from(replicated.digest.hash).toString("hex"),
});

/** Applies an entry on all three, checks that they agree, and returns one session's results. */
function applyToAll(nodes: Three, entry: Entry, session: number) {
  const [one, ...others] = nodes.map((node) => node.apply(entry, session));
  for (const other of others) deepEqual(other, one);
  const [first, ...restored] = nodes.map(plainDigest);
  for (const digest of restored) deepEqual(digest, first);
  if (one === undefined) throw new Error("expected results from at least one node");
  return one;
}

t.test("a request executed before a snapshot doesn't execute again after it", async (t) => {
  const log = founded();
  const first = log.one(2, 3, draw("INV"));
  const nodes = threeCopies(log.entries);
  const repeated = applyToAll(nodes, { ...first, index: first.index + 1 }, 2);
  t.equal(repeated.size, 0);
  log.append({ kind: "noop" });
  const next = applyToAll(nodes, log.one(2, 4, draw("INV")), 2).get(4);
  t.match(next, { ranges: [{ first: 2, last: 2 }] });
  for (const { replicated } of nodes) {
    t.match(replicated.recall(2, 3), { kind: "acted", result: { ranges: [{ first: 1, last: 1 }], created: false } });
  }
});

t.test("after a snapshot, a known idempotency key or document returns its original numbers", async (t) => {
  const log = founded();
  const keyed = batch("INV", 3, { idempotencyKey: "order" });
  const document = draw("INV", { documentRef: "SO-1" });
  const given = new SequenceNode();
  for (const entry of log.entries) given.apply(entry);
  const first = given.apply(log.one(2, 3, keyed), 2).get(3);
  const second = given.apply(log.one(2, 4, document), 2).get(4);
  const nodes = threeCopies(log.entries);
  log.time += 60_000;
  const again = applyToAll(nodes, log.one(3, 1, keyed), 3).get(1);
  const still = applyToAll(nodes, log.one(3, 2, document), 3).get(2);
  t.same(again, { ...first, replayed: true });
  t.same(still, { ...second, replayed: true });
  t.same(again?.kind === "drawn" && fullNumbers(again), ["INV2026-0001", "INV2026-0002", "INV2026-0003"]);
});

t.test("a snapshot includes settings, definitions, time, members, sessions and the journal head", async (t) => {
  const log = founded();
  log.one(2, 3, draw("INV"));
  log.one(2, 4, configure("INV", { padding: 7 }));
  const nodes = threeCopies(log.entries);
  const [node, ...copies] = nodes;
  for (const copy of copies) {
    t.same(copy.replicated.applied, node.replicated.applied);
    t.equal(copy.replicated.time, log.time);
    t.same(copy.replicated.configuration, FOUNDERS);
    t.same(plainDigest(copy), plainDigest(node));
    t.same(
      [2, 3, 4].map((session) => copy.replicated.isSessionOpen(session)),
      [true, true, false],
    );
  }
  t.match(applyToAll(nodes, log.one(2, 5, draw("UNKNOWN")), 2).get(5), { code: "NOT_FOUND" });
  // The next entry's timestamp is 10 s earlier. The copies must know the cluster's time, and not go back from it.
  log.time -= 10_000;
  t.match(applyToAll(nodes, log.one(2, 6, reset("INV", 40)), 2).get(6), { kind: "reset" });
  for (const copy of copies) t.equal(copy.replicated.time, log.time + 10_000);
  t.match(applyToAll(nodes, log.one(2, 7, draw("INV")), 2).get(7), { definition: { version: 2, padding: 7 } });
  for (const each of nodes) each.flush();
  for (const copy of copies) t.same(copy.rows(), node.rows(), "the copy has the same rows, including the journal");
});

t.test("a node restored from a snapshot taken at any point behaves like the original", async (t) => {
  const property = fc.asyncProperty(
    fc.array(arbitraryEntry, { minLength: 2, maxLength: 20, size: "max" }),
    fc.double({ min: 0, max: 1, noNaN: true }),
    async (history, where) => {
      const log = founded();
      let request = 10;
      const entries = history.map(({ commands, waitMs }) => {
        log.time += waitMs;
        return log.run(
          commands.map((command) => ({ session: request % 3 === 0 ? 3 : 2, request: request++, command })),
        );
      });
      const cut = Math.floor(where * entries.length);
      const nodes = threeCopies([...log.entries.slice(0, -entries.length), ...entries.slice(0, cut)]);
      for (const entry of entries.slice(cut)) applyToAll(nodes, entry, 2);
      for (const node of nodes) node.flush();
      const [node, ...copies] = nodes;
      for (const copy of copies) {
        deepEqual(copy.rows(), node.rows());
        for (let asked = 10; asked < request; asked++) {
          for (const session of [2, 3]) {
            deepEqual(copy.replicated.recall(session, asked), node.replicated.recall(session, asked));
          }
        }
      }
    },
  );
  await fc.assert(property, { numRuns: 60 });
  t.pass("the property holds for 60 random histories");
});
