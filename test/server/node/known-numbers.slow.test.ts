import { cp } from "node:fs/promises";
import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import type { Closure } from "../../../src/raft/replica/requests/gate.js";
import { type ArchivedReplica, Archiver } from "../../../src/server/recovery/archive/archiver.js";
import type { ArchiveTarget } from "../../../src/server/recovery/archive/layout.js";
import { until } from "../../cluster/harness/wait.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { archiveWorld, drawAndStop, instantBetween, shiftClock } from "../recovery/archive/archived-node.js";
import { NO_PEERS } from "../recovery/archive/scripted-node.js";

// A number that is recorded in the archive is never issued again, however the operator restores or recovers.

/** Settings for a node with a REST port, which `node.folio` needs. The other nodes in these tests have none. */
async function withPort() {
  return { PORT: String((await freePorts(1, "127.0.0.1"))(1).rest) };
}

t.test("`folio recover` skips the numbers recorded in the BACKUP_TO archive", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "node", 5);
  await cp(world.path("node"), world.path("snapshot"), { recursive: true });
  const node = await world.start("node");
  await node.draw("INV", { count: 5, batch: true });
  await node.draw("NEW", { count: 7, batch: true });
  await node.stop();

  const line = ["recover", "--new-cluster", "--data-dir", world.path("snapshot"), "--node-id", "1", "--yes"];
  line.push("--safety-distance", "0");
  t.match(await folio(line, { BACKUP_TO: world.path("unmounted") }), { code: 2, stderr: /unset BACKUP_TO/ });
  t.match(await folio(line, { BACKUP_TO: world.archive }), { code: 0 });
  const recovered = await world.start("snapshot");
  t.equal(await recovered.draw("INV"), 11);
  t.equal(await recovered.draw("NEW"), 8);
});

t.test(
  "a second point-in-time restore skips the numbers that any cluster issued after the restore point",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "first", 1);
    const time = await instantBetween();
    const first = await world.start("first");
    await first.draw("NEW", { count: 7, batch: true });
    await first.stop();
    const options = ["--until", time, "--safety-distance", "0"];
    await world.restore(world.archive, "second", ...options);
    await drawAndStop(world, "second", 1);

    t.match(await world.restore(world.archive, "third", ...options), { code: 0 });
    const third = await world.start("third");
    t.equal(await third.draw("NEW"), 8, "a sequence that only the first cluster drew from skips its numbers too");
    t.equal(await third.draw("INV"), 3);
  },
);

t.test(
  "a point-in-time restore never releases a reserved number that was confirmed after the restore point",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "old", 1);
    const old = await world.start("old", await withPort());
    await old.folio("config", "set", "INV", "--gap-policy", "reuse");
    const reserved = await old.folio("reserve", "INV", "--ttl", "600", "-o", "json");
    const time = await instantBetween();
    t.match(await old.folio("confirm", /INV~[\d-]+/.exec(reserved.stdout)?.[0] ?? ""), { code: 0 });
    await old.stop();

    t.match(await world.restore(world.archive, "new", "--until", time, "--safety-distance", "0"), { code: 0 });
    shiftClock(t, 3_600_000);
    t.equal(await drawAndStop(world, "new", 1), 3, "the number isn't reused after the reservation expires");
  },
);

t.test(
  "a restore with --until set past the end of the archive restores everything, even if the clock once ran fast",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "old", 5);
    const correctClock = shiftClock(t, 3_600_000);
    await drawAndStop(world, "old", 5);
    correctClock();
    const node = await world.start("old", await withPort());
    t.match(await node.folio("clock", "set-back", "--reason", "a wrong time server"), { code: 0 });
    await node.draw("INV");
    await node.stop();

    const options = ["--until", await instantBetween(), "--safety-distance", "0"];
    t.match(await world.restore(world.archive, "new", ...options), { code: 0 });
    t.equal(await drawAndStop(world, "new", 1), 12);
  },
);

t.test("a restored node doesn't start serving if the old cluster kept running after the restore", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "old", 5);
  await world.restore(world.archive, "new", "--safety-distance", "10");
  await drawAndStop(world, "old", 50);

  const early = await world.start("new");
  await t.rejects(early.draw("INV"), {
    code: "NOT_EXECUTED",
    message: /kept running after this node's data was restored/,
  });
  await folio(["start-afresh", world.archive, "--keep", early.backend.cluster().clusterId, "--yes"]);
  await until(() => early.backend.cluster().ready);
});

t.test("a slow node startup doesn't count towards the timeout for archive requests", async (t) => {
  let now = 0;
  const gates: (Closure | undefined)[] = [];
  const archiver = new Archiver({
    nodeId: 1,
    target: { name: "slow", list: () => new Promise(() => undefined) } as unknown as ArchiveTarget,
    keepMs: 0,
    state: { get: () => undefined },
    restore: () => undefined,
    hasResumed: () => false,
    clock: { monotonic: () => now, wall: () => now },
    timers: { after: () => ({ cancel: () => undefined }) },
    notice: () => undefined,
  });
  now = 60_000;
  const setGate = (_cause: string, closure: Closure | undefined) => void gates.push(closure);
  archiver.start({
    clusterId: "",
    appliedIndex: 0,
    isLeader: false,
    setGate,
    alarm: NO_PEERS,
  } as unknown as ArchivedReplica);
  // The archiver was created a minute before it starts. It must still hold back callers and wait for the archive's
  // answer.
  t.match(gates, [{ scope: "pause" }]);
});
