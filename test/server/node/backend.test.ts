import t from "tap";
import { systemPause } from "../../../src/lib/system-clock.js";
import type { Waiter } from "../../../src/raft/replica/requests/proposals.js";
import { FIRST_LEVEL, NEWEST_LEVEL, OLDEST_LIVE_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { MemoryDisk } from "../../../src/raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../../src/raft/storage/memory/state-store.js";
import type { Command } from "../../../src/sequence/command.js";
import { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import { SequenceMachine } from "../../../src/sequence/machine/sequence-machine.js";
import {
  exportRecords,
  findNumber,
  listRecords,
  readDefinition,
  readEvents,
  tryDefinitions,
} from "../../../src/sequence/public/queries.js";
import type { MemberView } from "../../../src/server/api/backend.js";
import { NodeBackend } from "../../../src/server/node/backend.js";
import { DrawPause } from "../../../src/server/node/draw-pause.js";
import { caughtUpAndLive, proposeAtLevel, requireLevel } from "../../../src/server/node/replica-calls.js";
import { fullDiskCheck } from "../../../src/server/node/telemetry/metrics/disk.js";
import { readyCluster, VirtualCluster, type VirtualNode } from "../../raft/replica/harness/virtual-cluster.js";
import { type Question, question } from "../../sequence/questions.js";
import { configure, confirm, draw, NumberingWorld } from "../../sequence/world.js";

/** Builds the API's backend over a node of the virtual cluster. */
function backendOf(
  { id, replica, time }: VirtualNode,
  isDiskFull = () => false,
  isSeeded = true,
  queries?: SequenceQueries,
): NodeBackend {
  if (replica === undefined) throw new Error(`node ${id} does not run`);
  const state = openMemoryStateStore({ disk: new MemoryDisk(), nodeId: id, storeId: "0".repeat(32) });
  const machine = new SequenceMachine(state);
  return new NodeBackend({
    nodeId: id,
    replica,
    queries:
      queries ??
      new SequenceQueries(state, machine, {
        pause: () => Promise.resolve(),
        appliedIndex: () => replica.appliedIndex,
        setBackMs: () => replica.setBackMs,
      }),
    requestDeadlineMs: 10_000,
    drawPause: new DrawPause(replica, machine),
    isDiskFull,
    wallClock: () => time.wall(),
    // The command that stores a new cluster's initial settings. Draws are rejected until it has been applied.
    seed: {
      command: {
        kind: "seedSettings",
        provenance: { principal: "node", clientId: "", generatedBy: "", correlationId: "", requestId: "" },
        autoCreate: true,
        idempotencyRetentionMs: 1000,
        idempotencyKeysMax: 1000,
      },
      isApplied: () => isSeeded,
    },
    seedIsAwaited: true,
  });
}

/** Runs the cluster until all these calls have ended. */
async function settled(cluster: VirtualCluster, calls: readonly Promise<unknown>[]) {
  const outcomes = Promise.allSettled(calls);
  let isOver = false;
  void outcomes.then(() => {
    isOver = true;
  });
  while (!isOver) {
    cluster.time.advance(1);
    await systemPause();
  }
  return outcomes;
}

function roleOf(backend: NodeBackend, id: number): MemberView["role"] | undefined {
  return backend.cluster().nodes.find((node) => node.id === id)?.role;
}

t.test("an unreachable node's role is reported as unknown, regardless of its last known role", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  const [asked, other] = followers;
  if (asked === undefined || other === undefined) throw new Error("expected two followers");
  const backend = backendOf(asked);
  cluster.time.until(() => roleOf(backend, leader.id) === "leader" && roleOf(backend, other.id) === "follower");
  t.equal(roleOf(backend, asked.id), "follower", "the node reports its own role");
  // The leader's process and its streams are gone, and the others elect a new one.
  await leader.crash();
  cluster.time.until(() => backend.cluster().nodes.some(({ id, reachable }) => id === leader.id && !reachable));
  t.equal(roleOf(backend, leader.id), "unknown");
  cluster.time.until(() => [asked, other].some((node) => roleOf(backend, node.id) === "leader"));
  t.equal(backend.cluster().nodes.filter(({ role }) => role === "leader").length, 1, "only one leader is reported");
  // Both nodes run, but can't reach each other.
  cluster.network.cut(asked.id, other.id);
  cluster.time.until(() => roleOf(backend, other.id) === "unknown");
  // Once reconnected, each reports its role again.
  cluster.network.heal(asked.id, other.id);
  await leader.start();
  const rolesOf = () => backend.cluster().nodes.map(({ role }) => role);
  cluster.time.until(() => rolesOf().toSorted().join(" ") === "follower follower leader");
});

t.test("number lookups have no concurrency limit, but searches across all sequences do", async (t) => {
  const cluster = await readyCluster(1);
  const backend = backendOf(cluster.leader);
  const ask = (prefix: string | undefined) => backend.query(findNumber, { fullNumber: "INV1", prefix }, "local");
  const answersTo = (prefix: string | undefined) => Promise.allSettled(Array.from({ length: 200 }, () => ask(prefix)));
  const [lookups, searched] = [await answersTo("INV"), await answersTo(undefined)];
  t.ok(lookups.every(({ status }) => status === "fulfilled"));
  t.ok(searched.some(({ status }) => status === "rejected"));
});

/** A backend whose state has a long history for BIG, and a short one for SMALL. */
async function backendWithHistory(pause = systemPause): Promise<NodeBackend> {
  const world = new NumberingWorld();
  world.entry([draw("SMALL"), draw("SMALL")]);
  for (let entry = 0; entry < 20; entry++) world.entry(Array.from({ length: 64 }, () => draw("BIG")));
  return backendOf((await readyCluster(1)).leader, undefined, true, world.queries(pause));
}

const SEARCH = { after: "", limit: 10, filter: { correlationId: "none" } };
const PAGE = { after: "", limit: 1, filter: {} };
/** Reads that are slow for BIG, where a search scans the whole history without a match, and quick for SMALL. */
const LONG_READS: Readonly<Record<string, (prefix: string) => Question>> = {
  audit: (prefix) => question(listRecords, { prefix, ...(prefix === "BIG" ? SEARCH : PAGE) }),
  events: (prefix) => question(readEvents, { prefix, ...(prefix === "BIG" ? SEARCH : PAGE) }),
  export: (prefix) => question(exportRecords, { prefix, after: 0, until: 0 }),
};

t.test("a short read overtakes another caller's long reads, which finish in order", async (t) => {
  const backend = await backendWithHistory();
  for (const [kind, queryOf] of Object.entries(LONG_READS)) {
    const finished: string[] = [];
    const read = async (name: string, callerKey: string) => {
      await backend.query(...queryOf(callerKey), "local", { callerKey });
      finished.push(name);
    };
    await Promise.all([read("1", "BIG"), read("2", "BIG"), read("3", "BIG"), read("page", "SMALL")]);
    t.same(finished, ["page", "1", "2", "3"], kind);
  }
});

t.test("concurrent searches take turns: only one does a slice of work per event loop iteration", async (t) => {
  let [waiting, waitingMax] = [0, 0];
  const backend = await backendWithHistory(async () => {
    waitingMax = Math.max(waitingMax, ++waiting);
    await systemPause();
    waiting--;
  });
  for (const [name, queryOf] of Object.entries(LONG_READS)) {
    waitingMax = 0;
    await Promise.all(["a", "b", "c"].map((callerKey) => backend.query(...queryOf("BIG"), "local", { callerKey })));
    t.equal(waitingMax, 1, name);
  }
});

t.test("a read whose caller has disconnected fails no other read", async (t) => {
  const backend = await backendWithHistory();
  const search = { fullNumber: "BIG000001", prefix: undefined } as const;
  const abandoned = backend.query(findNumber, search, "local", { callerKey: "a", isAborted: () => true });
  const others = ["a", "b"].map((callerKey) => backend.query(findNumber, search, "local", { callerKey }));
  await t.rejects(abandoned, { message: "The client disconnected." });
  for (const { answer } of await Promise.all(others)) t.equal(answer.numbers.length, 1);
});

t.test(
  'a new cluster that hasn\'t raised its feature level yet reports "starting" instead of "upgrade needed"',
  async (t) => {
    const refusals: Promise<unknown>[] = [];
    const command = { machine: 1, payload: new Uint8Array() };
    for (const size of [1, 3, 5]) {
      const cluster = await new VirtualCluster(size).start();
      cluster.time.until(() => {
        const below = cluster.nodes.flatMap(({ replica }) => replica ?? []).filter(({ level }) => level < NEWEST_LEVEL);
        const calls = below.map((replica) =>
          proposeAtLevel(replica, command, { level: NEWEST_LEVEL, deadlineMs: 1000 }),
        );
        refusals.push(...calls.map((call) => call.catch(({ code, message }) => `${code}: ${message}`)));
        return below.length === 0;
      });
    }
    t.same([...new Set(await Promise.all(refusals))], ["NOT_EXECUTED: The node is still starting."]);
  },
);

t.test("a node whose disk is almost full is not ready", async (t) => {
  const cluster = await readyCluster(3);
  const readiness = (freeBytesMin: number) => backendOf(cluster.leader, fullDiskCheck(".", freeBytesMin)).cluster();
  t.match(readiness(1), { ready: true });
  t.match(readiness(Number.MAX_SAFE_INTEGER), { ready: false, reason: /disk is almost full/ });
});

t.test("a node without its initial sequences rejects draws with the reason that /ready gives", async (t) => {
  const cluster = await readyCluster(3);
  const empty = cluster.joiner(4);
  await empty.start();
  for (const [node, expected] of [
    [cluster.leader, /still creating its initial sequences/],
    [empty, /Waiting for the cluster to add this node/],
  ] as const) {
    const backend = backendOf(node, undefined, false);
    const failure = { code: "NOT_EXECUTED", message: backend.cluster().reason };
    t.match(failure.message, expected);
    await t.rejects(
      backend.admit({ kind: "draw" } as Command, 1000, async () => "proposed"),
      failure,
    );
    await t.rejects(backend.propose(draw("INV")), failure);
  }
});

t.test("a draw is dropped if its caller has left, but a confirmation is still proposed", async (t) => {
  const proposed: (boolean | undefined)[] = [];
  const { leader } = await readyCluster(1);
  const backend = backendOf(leader);
  Object.assign(leader.replica ?? {}, {
    propose: (_command: unknown, _deadlineMs: number, waiter: Waiter) => {
      proposed.push(waiter.isAborted?.());
      waiter.resolve({});
    },
  });
  for (const command of [draw("SG"), confirm({ prefix: "SG" })]) {
    await backend.propose(command, { isAborted: () => true });
  }
  // The replica only drops a command whose `isAborted` is true, so a confirmation must not pass that function on.
  t.same(proposed, [true, undefined]);
});

t.test("a command's grace period ends at REQUEST_DEADLINE_MS at the latest", async (t) => {
  const { leader } = await readyCluster(1);
  const backend = backendOf(leader);
  Object.assign(leader.replica ?? {}, {
    propose: (_command: unknown, _deadlineMs: number, waiter: Waiter) => waiter.resolve(waiter.graceMs),
  });
  t.equal(await backend.propose(draw("SG"), { deadlineMs: 500, graceMs: 275 }), 275);
  t.equal(await backend.propose(draw("SG"), { deadlineMs: 60_000, graceMs: 275 }), 0);
});

const READS: readonly Question[] = [
  question(readDefinition, { prefix: "INV" }),
  question(tryDefinitions, [configure("INV", {})]),
];

t.test("below the oldest live level, a node proposes nothing and runs no query, but reports its status", async (t) => {
  const cluster = new VirtualCluster(3, 1);
  for (const node of cluster.nodes) node.newestLevel = OLDEST_LIVE_LEVEL - 1;
  await cluster.start();
  cluster.untilReady();
  // Today's version, which HOLD_LEVEL keeps from raising the level.
  for (const node of cluster.nodes) await node.crash();
  for (const node of cluster.nodes) await Object.assign(node, { newestLevel: NEWEST_LEVEL, holdsLevel: true }).start();
  cluster.time.until(() => cluster.nodes.every(({ replica }) => replica?.isStarting === false));
  const backend = backendOf(cluster.leader);
  const { commitIndex } = backend.cluster();
  const calls = [
    backend.propose(draw("INV")),
    backend.propose(configure("INV", {})),
    backend.proposeInternal(configure("INV", {})),
    backend.caughtUp(),
    ...READS.flatMap((asked) => [backend.query(...asked, "local"), backend.query(...asked, "linearizable")]),
  ];
  for (const outcome of await settled(cluster, calls)) {
    t.match(outcome, { reason: { code: "NOT_EXECUTED", message: `feature level ${OLDEST_LIVE_LEVEL - 1}` } });
  }
  t.has(backend.cluster(), { level: OLDEST_LIVE_LEVEL - 1, commitIndex, hasQuorum: true });
  t.has(backend.cluster(), { ready: false, healthy: false, causes: ["levelTooLow"] });
});

t.test("a command or a read that reaches a new cluster before its first raise waits for it", async (t) => {
  for (const size of [1, 3, 5]) {
    const cluster = await new VirtualCluster(size).start();
    const waiting = cluster.nodes
      .filter(({ replica }) => replica?.level === FIRST_LEVEL)
      .map((node) => backendOf(node));
    t.ok(waiting.length > 0);
    const calls = waiting.flatMap((backend) => [
      backend.admit(configure("INV", {}), 10_000, async () => backend.cluster().level),
      backend.query(readDefinition, { prefix: "INV" }, "linearizable").then(() => backend.cluster().level),
    ]);
    t.same(
      await settled(cluster, calls),
      calls.map(() => ({ status: "fulfilled", value: NEWEST_LEVEL })),
      `${size} nodes`,
    );
  }
});

t.test("a starting node reads again if its read finishes before the raise", async (t) => {
  const levels = [FIRST_LEVEL, FIRST_LEVEL, NEWEST_LEVEL];
  const replica = {
    level: FIRST_LEVEL,
    isStarting: true,
    read: (_deadlineMs: number, { ready }: { ready(): void }) => {
      replica.level = levels.shift() ?? FIRST_LEVEL;
      ready();
    },
  };
  await caughtUpAndLive(replica, 60_000);
  t.same(levels, []);
  await t.rejects(caughtUpAndLive(replica, 1), { message: "The node is still starting." }, "until its deadline");
});

t.test("a command isn't available until every member supports it", async (t) => {
  const replica = { level: NEWEST_LEVEL };
  t.throws(() => requireLevel(replica, NEWEST_LEVEL + 1), { code: "NOT_EXECUTED", message: /upgrade all members/ });
  t.doesNotThrow(() => requireLevel(replica, NEWEST_LEVEL));
});
