import t from "tap";
import type { Replica } from "../../../src/raft/host.js";
import { ReplicatedKeys } from "../../../src/server/node/cluster-keys.js";
import { NumberingWorld } from "../../sequence/world.js";

const APPLIED = 100;

interface Member {
  readonly kind?: "learner";
  readonly reachable?: false;
  readonly lastIndex: number | undefined;
}

interface Situation {
  readonly members: readonly Member[];
  readonly isDistrusted?: boolean;
  readonly healthy?: boolean;
  readonly ready?: boolean;
  /** Which read succeeds, counted from 1; default: none. */
  readonly servedRead?: number;
}

/** Asks a node that has applied entry 100 for the current keys. `reads` has the time that each read was given. */
async function catchUp({ members, isDistrusted = false, healthy = true, ready = false, servedRead }: Situation) {
  const reads: number[] = [];
  const reports = members.map((member) => ({ kind: "voter", reachable: true, ...member }));
  const view = { members: reports, appliedIndex: APPLIED, healthy, ready, refusal: "The gate is closed." };
  const read: Replica["read"] = (deadlineMs, waiter) =>
    reads.push(deadlineMs) === servedRead ? waiter.ready() : waiter.fail("No read is served.");
  const replica = { lag: "none", isDistrusted, read, view: () => view } as unknown as Replica;
  const world = new NumberingWorld();
  const keys = new ReplicatedKeys(
    () => world.machine.tables.keyRing(),
    () => world.time,
    replica,
  );
  const failure = await keys.catchUp(5000).catch((error: unknown) => error);
  return { isCurrent: failure === undefined, failure, reads };
}

const level: Member = { lastIndex: APPLIED };
const ahead: Member = { lastIndex: APPLIED + 1 };

t.test("a node that serves no reads has the current keys if it has applied a majority's whole logs", async (t) => {
  const cases: Readonly<Record<string, readonly [readonly Member[], boolean]>> = {
    "two of three voters": [[level, level, ahead], true],
    "a voter with a shorter log": [[level, { lastIndex: APPLIED - 1 }, ahead], true],
    "the others have one more entry, which may revoke the key": [[level, ahead, ahead], false],
    "half of the voters": [[level, level, ahead, ahead], false],
    "an unreachable voter's last report": [[level, { ...level, reachable: false }, ahead], false],
    "a voter that hasn't reported": [[level, { lastIndex: undefined }, ahead], false],
    "learners aren't part of the majority": [[level, ahead, { ...level, kind: "learner" }], false],
  };
  for (const [name, [members, isCurrent]] of Object.entries(cases))
    t.has(await catchUp({ members }), { isCurrent }, name);
});

t.test("the voters' reports count only on a node that is closed, and not on one that is slow or cut off", async (t) => {
  const members = [level, level, level];
  t.has(await catchUp({ members, isDistrusted: true, healthy: false }), { isCurrent: true }, "a tie without a leader");
  t.has(await catchUp({ members, ready: true }), { isCurrent: false }, "a ready node");
  const { failure } = await catchUp({ members, healthy: false });
  t.match(failure, { code: "NOT_EXECUTED", message: /^The gate is closed\. .*ADMIN_API_KEYS/ }, "no majority");
});

t.test("a read that takes longer than a second is tried again for the rest of the deadline", async (t) => {
  const { isCurrent, reads } = await catchUp({ members: [level, ahead, ahead], servedRead: 2 });
  t.ok(isCurrent);
  t.equal(reads[0], 1000);
  t.ok(Number(reads[1]) <= 5000);
});
