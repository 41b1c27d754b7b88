import t from "tap";
import { FIRST_LEVEL, NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { Machine } from "../../../src/raft/state-machine/state-machine.js";
import { identityText } from "../storage/identity-text.js";
import { entry, group, levelRaise, registrationOf, TallyNode } from "./tally-node.js";

/** A machine that records the level of each command. */
function witness(): { readonly machine: Machine; readonly levels: number[] } {
  const levels: number[] = [];
  const record = Uint8Array.of(1);
  const machine: Machine = {
    id: 8,
    name: "witness",
    localRanges: [],
    apply: (_payload, { level }) => {
      levels.push(level);
      return { result: undefined, record };
    },
    writeBack: () => undefined,
    reload: () => undefined,
    outcomeOf: () => undefined,
  };
  return { machine, levels };
}

function draw(session: number, request: number): Uint8Array {
  return group(session, 1, [[request, "draw"]], 8);
}

t.test("a feature level change takes effect at the next command, even within the same log entry", async (t) => {
  const { machine, levels } = witness();
  const node = new TallyNode({ machines: [machine] });
  t.equal(node.replicated.level, FIRST_LEVEL);
  node.apply(entry(1, 100, registrationOf(1, "this life")));
  node.apply(entry(2, 100, draw(1, 1), levelRaise(2), draw(1, 2)));
  node.apply(entry(3, 100, draw(1, 3)));
  t.same(levels, [1, 2, 2]);
  t.equal(node.replicated.level, 2);
});

t.test("a restarted node replays each log entry at its original feature level", async (t) => {
  const before = new TallyNode();
  before.apply(entry(1, 100, registrationOf(1, "this life")));
  before.flush();
  before.apply(entry(2, 100, levelRaise(2)));
  const { machine, levels } = witness();
  before.disk.crash("lost");
  const after = new TallyNode({ disk: before.disk, machines: [machine] });
  t.equal(after.replicated.level, FIRST_LEVEL, "the level change is lost if it wasn't flushed");
  after.apply(entry(2, 100, levelRaise(2)));
  after.apply(entry(3, 100, draw(1, 1)));
  after.flush();
  t.equal(after.reopened().replicated.level, 2, "the level change survives once it is flushed");
  t.same(levels, [2]);
});

t.test("a late or duplicate command to raise the feature level has no effect", async (t) => {
  const node = new TallyNode();
  node.apply(entry(1, 100, levelRaise(2), levelRaise(2), levelRaise(1)));
  t.equal(node.replicated.level, 2);
});

t.test("a node that doesn't support the cluster's feature level stops, and reports which version to run", async (t) => {
  const old = new TallyNode({ newestLevel: 1 });
  t.throws(
    () => old.apply(entry(1, 100, levelRaise(2))),
    /is at feature level 2.*supports levels up to 1: upgrade to the version/,
  );
  const node = new TallyNode();
  node.apply(entry(1, 100, levelRaise(NEWEST_LEVEL)));
  node.flush();
  const { disk } = node;
  disk.crash("lost");
  const refusal = new RegExp(`is at feature level ${NEWEST_LEVEL}.*supports levels up to 1: upgrade to the version`);
  t.throws(() => new TallyNode({ disk, newestLevel: 1 }), refusal);
});

t.test("versions that predate feature levels can open the state only while it is at feature level 1", async (t) => {
  const node = new TallyNode();
  node.apply(entry(1, 100, registrationOf(1, "this life")));
  node.flush();
  t.match(identityText(node.disk), /format=1 /);
  node.apply(entry(2, 100, levelRaise(2)));
  node.flush();
  t.match(identityText(node.disk), /format=2 /, "level 2 writes format 2, which those versions can't open");
  t.equal(node.reopened().replicated.level, 2);
});
