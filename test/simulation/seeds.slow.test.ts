import t from "tap";
import { loadConfig } from "../../src/server/config/config.js";
import { Divergence } from "./checkers/divergence.js";
import { EventQueue } from "./engine/event-queue.js";
import { type LinkWeather, SimulatedNetwork, steadyWeather } from "./engine/network.js";
import { NodeTime } from "./engine/node-time.js";
import { FAST_ELECTION_MS, type Plan } from "./engine/plan/plan.js";
import { planRun } from "./engine/plan/plan-run.js";
import { Random } from "./engine/random.js";
import { stayWithLeader } from "./engine/recovery-phase.js";
import type { SimulatedNode } from "./engine/simulated-node.js";
import { Simulation } from "./engine/simulation.js";
import type { World, WorldNode } from "./engine/world.js";
import { type RunOutcome, runPlan, runSeed } from "./run.js";
import { asSeedResult, runnerHere, runnerInThread, runSeeds, type SeedResult } from "./seed-runs.js";
import { shrink } from "./shrink.js";

// Tests the Raft simulator itself. A seed in a title is the run that once exposed that mistake in
// the simulator. A link's "weather" is its simulated delay, loss and bandwidth.

const outcomes = new Map<number, RunOutcome>();

/** Runs a seed and caches the outcome for other tests, because each run takes several seconds. */
async function outcomeOf(seed: number): Promise<RunOutcome> {
  const outcome = outcomes.get(seed) ?? (await runSeed(seed, { isTraced: seed <= 2 }));
  outcomes.set(seed, outcome);
  return outcome;
}

t.test("simulated clusters with random faults violate no invariant (seeds 3 to 5)", async (t) => {
  for (const seed of [3, 4, 5]) {
    t.equal((await outcomeOf(seed)).violation, undefined, `npm run simulate -- --seed ${seed} --trace`);
  }
});

t.test("some runs have a node's default timing", async (t) => {
  const { electionTimeoutMs, heartbeatMs } = loadConfig({});
  const seeds = Array.from({ length: 200 }, (_, seed) => seed);
  const isDefault = (plan: Plan) => plan.electionTimeoutMs === electionTimeoutMs && plan.heartbeatMs === heartbeatMs;
  t.ok(seeds.some((seed) => isDefault(planRun({ seed }))));
});

t.test("the same seed produces a byte-identical trace", async (t) => {
  const [one, again, other] = [await outcomeOf(1), await runSeed(1, { isTraced: true }), await outcomeOf(2)];
  t.equal(again.trace?.digest, one.trace?.digest);
  t.ok(Math.min(one.trace?.lines.length ?? 0, other.trace?.lines.length ?? 0) > 500, "both runs were traced");
  t.not(other.trace?.digest, one.trace?.digest, "a different seed produces a different trace");
});

t.test("the simulator ignores a queued heartbeat once its stream has closed (seed 200000863)", async (t) => {
  const queue = new EventQueue();
  const time = new NodeTime(queue, { originMs: 0 });
  const stream = { open: true };
  queue.schedule(1, "input", time, () => {}).heartbeat = { term: 2, stream };
  time.pause();
  const event = queue.take();
  t.ok(event !== undefined && !time.offer(event), "the event is held while the node is paused");
  t.equal(time.isHeartbeatWaiting(2, 300), true);
  stream.open = false;
  t.equal(time.isHeartbeatWaiting(2, 300), false);
});

t.test("the simulator treats a faulty node as sound once it starts on a peer's snapshot (seed 790154)", async (t) => {
  // `Divergence` tracks which nodes had their state corrupted on purpose ("faulty") and which are correct ("sound").
  const divergence = new Divergence({} as World);
  const node = { integrity: "sound", status: "off", durable: { stateGeneration: 1 } } as WorldNode;
  divergence.begin(node);
  divergence.opened(node, 1);
  t.equal(node.integrity, "faulty", "a node that restarts on the same state stays faulty");
  divergence.opened(node, 2);
  t.equal(node.integrity, "sound");
});

t.test("the simulator ends a snapshot transfer when it resets a congested link (seed 276885)", async (t) => {
  const queue = new EventQueue();
  const network = new SimulatedNetwork({ queue, random: new Random(1, "network"), calm: steadyWeather(1) });
  const start = async (id: number, peer: number) => {
    const transport = network.transport({ id, storeId: `store ${id}`, time: new NodeTime(queue, { originMs: 0 }) });
    await transport.start({
      connected: () => {},
      disconnected: () => {},
      received: () => {},
      membersChangeRequested: () => {},
      describeRequested: () => {
        throw new Error("no node asks for a description");
      },
      snapshotRequested: (_peer, _least, respond) =>
        respond({ source: { next: (done) => done(undefined, new Uint8Array(1_000_000)), close: () => {} } }),
    });
    transport.setPeers([{ id: peer, address: `node ${peer}` }]);
    return transport;
  };
  await start(1, 2);
  const receiver = await start(2, 1);
  network.weather(1, 2).bitsPerSecond = 250_000;
  const events: string[] = [];
  receiver.fetchSnapshot(1, 1, { chunk: () => events.push("chunk"), ended: (failure) => events.push(String(failure)) });
  queue.advance(1000);
  t.ok(network.bytesSent(1, 2) > 1_000_000, "the link has a queue of more than 30 s");
  t.same(events, []);
  network.calmDown(1, 2);
  queue.advance(100);
  t.match(events, [/the connection was lost/]);
});

t.test("a seed gives the same run in another thread, with or without tracing", async (t) => {
  const bySeed = new Map<number, SeedResult>();
  const runners = [runnerInThread(), runnerHere(runSeed)];
  const runs = await runSeeds(runners, {
    from: 1,
    nodeCount: undefined,
    goesOn: (seed) => seed <= 3,
    ended: async (seed, result) => {
      bySeed.set(seed, result);
    },
  });
  await Promise.all(runners.map((runner) => runner.close()));
  t.equal(runs, 3);
  t.same([...bySeed.keys()].sort(), [1, 2, 3], "each seed ran once");
  for (const [seed, result] of bySeed) t.same(result, asSeedResult(await outcomeOf(seed)), `seed ${seed}`);
});

t.test("a failing run is shrunk to a smaller one that shows the same violation", async (t) => {
  const plan = planRun({ seed: 31 });
  const [fault] = plan.faults;
  const needed = plan.operations.slice(10, 12);
  const finished = await runPlan({ ...plan, faults: [], operations: [], chaosMs: 100 }, { isTraced: false });
  // A fake bug that needs two particular calls. Without them, the first fault causes a different violation, which
  // shrinking must not accept.
  const runWithBug = async (candidate: Plan) => {
    const isWhole = needed.every((step) => candidate.operations.includes(step));
    const checker = isWhole ? "the bug" : candidate.faults.includes(fault as never) ? "another" : undefined;
    const violation = checker === undefined ? undefined : { checker, message: "", atMs: 0 };
    return { ...finished, plan: candidate, violation };
  };
  const small = await shrink(plan, "the bug", { runsMax: 600, runPlan: runWithBug });
  t.same(small.plan.operations, needed);
  t.same(small.plan.faults, []);
  t.ok(small.plan.chaosMs < plan.chaosMs, "the shrunk run is shorter");
  t.ok(small.runs < 100, `${small.runs} runs`);
});

t.test("the simulator reports no violation on lossy links as long as the leader keeps serving", async (t) => {
  const judged: (string | undefined)[] = [];
  for (let seed = 1; seed <= 10; seed++) {
    const plan = idlePlan(seed, { loss: 0.3, reordering: true });
    const { violation } = await runPlan(plan, { isTraced: false });
    // At this loss, a leader sometimes hears no majority and is right to step down, or the first draw is late.
    if (/lost term|completed no draw/.test(violation?.message ?? "")) continue;
    judged.push(violation && `seed ${seed}: ${violation.checker}: ${violation.message}`);
  }
  t.same(judged.filter(Boolean), []);
  t.ok(judged.length >= 4, `${judged.length} of 10 runs served in time and kept their leader`);
});

t.test("the simulation only flags a follower for requesting votes if its link is reliable (seed 101201)", async (t) => {
  /**
   * Drops all messages from the leader to a follower for a second, so that it asks for votes. Afterwards, the link
   * loses the fraction `loss` of them. Returns the violation that the checker reports, if any.
   */
  async function afterSilence(loss: number) {
    const simulation = new Simulation(idlePlan(1, steadyWeather(1), 3), { isTraced: false });
    simulation.begin();
    await simulation.runUntil(simulation.plan.chaosMs);
    const { nodes, network } = simulation;
    const leader = nodes.find(({ isLeader }) => isLeader) as SimulatedNode;
    const follower = nodes.find(({ isLeader }) => !isLeader) as SimulatedNode;
    const before = follower.preVoteCount;
    simulation.later(2100, () => Object.assign(network.weather(leader.id, follower.id), { loss: 1 }));
    simulation.later(3100, () => Object.assign(network.weather(leader.id, follower.id), { loss }));
    await stayWithLeader(simulation, nodes, 2000);
    t.ok(follower.preVoteCount > before, "the follower asked for votes");
    return simulation.violation?.message;
  }
  t.equal(await afterSilence(0.01), undefined);
  t.match(await afterSilence(0), /asked for votes, though it can hear its leader/);
});

/** A short run without faults or calls. */
function idlePlan(seed: number, weather: Partial<LinkWeather>, nodeCount?: number): Plan {
  const plan = planRun({ seed, nodeCount, electionTimeoutMs: FAST_ELECTION_MS });
  return { ...plan, weather: { ...plan.weather, ...weather }, faults: [], operations: [], chaosMs: 3000 };
}
