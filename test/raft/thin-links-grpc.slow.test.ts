import t from "tap";
import { caughtUp, propose } from "../../src/raft/host.js";
import type { Replica } from "../../src/raft/replica/replica.js";
import { until } from "../cluster/harness/wait.js";
import { DEADLINE_MS, relayedHosts } from "./replica/harness/relayed-hosts.js";

const THIN = { bitsPerSecond: 2_000_000, roundTripMs: 30, queueMs: 100 };

function add(replica: Replica, bytes: number): Promise<unknown> {
  return propose(replica, { machine: 7, payload: Buffer.alloc(bytes, "x") }, DEADLINE_MS);
}

for (const { missed, entries, entryBytes, options } of [
  { missed: "many entries", entries: 50, entryBytes: 20_000, options: {} },
  { missed: "one entry", entries: 1, entryBytes: 1_000_000, options: {} },
  // These 500 kB of commands make a snapshot of 1 MB, because the test's state machine stores each command in a row,
  // and the journal stores it again.
  { missed: "a snapshot", entries: 25, entryBytes: 20_000, options: { logEntriesMax: 5, logTailEntries: 0 } },
]) {
  t.test(`over a 2 Mbit/s link, a voter that missed 1 MB is sent it only once, as ${missed}`, async (t) => {
    const { network, replicas, start, stop, bytes } = await relayedHosts(t, options);
    const others = replicas.slice(0, 2) as [Replica, Replica];
    await stop(3);
    // Propose at the leader. A follower would resend slow commands, and the duplicates would inflate the log.
    await until(() => others.some(({ isLeader }) => isLeader), { what: "a leader" });
    const leader = others[0].isLeader ? others[0] : others[1];
    for (let entry = 0; entry < entries; entry++) await add(leader, entryBytes);
    if ("logEntriesMax" in options) {
      await until(() => others.every(({ core }) => (core?.baseIndex ?? 0) > 15), { what: "the logs to be compacted" });
    }
    network.shape(() => THIN);
    const before = bytes();
    await caughtUp(await start(3), DEADLINE_MS);
    t.ok(bytes() - before > 1_000_000 && bytes() - before < 2_000_000, `${bytes() - before} bytes`);
  });
}

t.test("a burst on links of 2 Mbit/s completes, and doesn't keep deposing leaders", async (t) => {
  const { network, replicas } = await relayedHosts(t);
  const term = () => Math.max(...replicas.map(({ core }) => core?.term ?? 0));
  const termBefore = term();
  network.shape(() => THIN);
  const burst = replicas.flatMap((replica) => Array.from({ length: 500 }, () => add(replica, 400)));
  const outcomes = await Promise.allSettled(burst);
  t.equal(outcomes.filter(({ status }) => status === "rejected").length, 0);
  // A stall of the test machine may cause one election. The same test in simulated time allows none.
  t.ok(term() - termBefore <= 1, `${term() - termBefore} elections`);
});

t.test("reads at followers complete even if the round trip is longer than the retry interval", async (t) => {
  const { network, replicas } = await relayedHosts(t);
  network.shape(() => ({ roundTripMs: 220 }));
  await t.resolves(Promise.all(replicas.map((replica) => caughtUp(replica, DEADLINE_MS))));
});
