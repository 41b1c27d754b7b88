import t from "tap";
import { ChunkJoiner, cutPiece } from "../../../../src/raft/replica/snapshots/pieces.js";
import { Random } from "../../../simulation/engine/random.js";
import { aFollower } from "../harness/lagging-node.js";
import { readyCluster } from "../harness/virtual-cluster.js";

t.test("snapshot chunks of any size are split and reassembled without loss", async (t) => {
  const random = new Random(1, "pieces");
  const joiner = new ChunkJoiner();
  const sizes = [9, 65_536, 65_537, 131_072, ...Array.from({ length: 30 }, () => random.integer(9, 400_000))];
  const wrong = sizes.filter((size) => {
    const chunk = Buffer.alloc(size, random.id());
    const taken: (Uint8Array | undefined)[] = [];
    for (let start = 0; start < size; ) {
      const { piece, end } = cutPiece(chunk, start, random.integer(1, 150_000));
      taken.push(joiner.take(piece));
      start = end;
    }
    return !chunk.equals(taken.pop() ?? Buffer.of()) || taken.some((early) => early !== undefined);
  });
  t.same(wrong, []);
});

t.test("a split snapshot chunk that is truncated or oversized is reported as corruption", async (t) => {
  const first = cutPiece(Buffer.alloc(100_000), 0).piece;
  const broken = new ChunkJoiner();
  broken.take(first);
  t.throws(() => broken.take(Buffer.alloc(20, 1)), /missing its last piece/);
  const endless = new ChunkJoiner();
  t.throws(() => Array.from({ length: 300 }, () => endless.take(first)), /too large/);
});

t.test("two nodes that share a low rate limit fetch a snapshot with 1 MB rows without retrying", async (t) => {
  const cluster = await readyCluster(5, { logEntriesMax: 20, logTailEntries: 0, snapshotBytesPerSecond: 40_000 });
  const stragglers = cluster.followers.slice(0, 2);
  for (const node of stragglers) await node.crash();
  for (let draw = 0; draw < 60; draw++) {
    cluster.leader.propose(`${draw}`.padEnd(draw < 2 ? 1_000_000 : 0));
    cluster.time.advance(50);
  }
  for (const node of stragglers) await node.start();
  cluster.time.until(() => stragglers.every(({ snapshots }) => snapshots.length > 0), 240_000);
  t.same(
    stragglers.map(({ snapshots }) => snapshots[0]?.failure),
    [undefined, undefined],
  );
});

t.test("a re-added node discards a snapshot that lists its node id with a different storage id", async (t) => {
  const cluster = await readyCluster(3, { snapshotBytesPerSecond: 1_000_000 });
  for (let line = 0; line < 4; line++) cluster.leader.propose(`${line}`.padEnd(500_000));
  const node = aFollower(cluster);
  const add = { kind: "add", nodeId: node.id, storeId: node.storeId, address: node.address } as const;
  const remove = { kind: "remove", nodeId: node.id } as const;
  cluster.changed(remove);
  cluster.time.advance(2000);

  // The request for the snapshot is slow, and arrives while another store has the id.
  let isSlow = false;
  cluster.network.filter = (_from, to, messages) => {
    if (to !== node.id || !messages.some(({ type }) => type === "installSnapshot") || isSlow) return messages;
    isSlow = true;
    cluster.setLatency(200, (from) => from === node.id);
    return messages;
  };
  cluster.changed(add);
  cluster.time.until(() => isSlow);
  cluster.time.advance(20);
  cluster.setLatency(0.2);
  cluster.changed(remove);
  cluster.changed({ ...add, storeId: "another" });
  cluster.time.advance(400);
  cluster.changed(remove);
  cluster.changed(add);

  cluster.time.until(() => node.isReady, 30_000);
  t.match(node.snapshots[0]?.failure, /belongs to another data directory/);
  t.equal(cluster.settledLines().length, 4);
});
