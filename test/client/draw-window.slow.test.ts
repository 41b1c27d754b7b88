import { setImmediate as settled } from "node:timers/promises";
import t from "tap";
import { LoadBalancer } from "../../src/client/balancer.js";
import { FolioError } from "../../src/client/error.js";
import { attemptMsOf, defaultRetryLimits, withFailover } from "../../src/client/failover.js";
import { type Admission, DrawWindow, type WindowClock } from "../../src/client/grpc/draw-window.js";

// DrawWindow limits how many draws a client has in flight, so that an overloaded node doesn't execute draws whose
// callers have given up. A draw ends as `succeeded`, as `unsent` (it expired in the client), or as `lost` (it was sent
// and timed out, so nobody got its number).

const TICK_MS = 10;
const TIMED_OUT = new FolioError("OUTCOME_UNKNOWN", "timed out");

class SimulatedClock implements WindowClock {
  #tick = 0;
  readonly #timers = new Map<number, Set<() => void>>();

  now(): number {
    return this.#tick * TICK_MS;
  }

  after(delayMs: number, run: () => void): () => void {
    const tick = this.#tick + Math.max(1, Math.ceil(delayMs / TICK_MS));
    const due = this.#timers.get(tick) ?? new Set();
    this.#timers.set(tick, due.add(run));
    return () => due.delete(run);
  }

  async advance(): Promise<void> {
    // The stack traces of 100 000 unsent draws would take much of this file's time.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    try {
      for (const run of this.#timers.get(++this.#tick) ?? []) run();
      await settled();
    } finally {
      Error.stackTraceLimit = stackTraceLimit;
    }
  }
}

interface Load {
  readonly deadlineMs: number;
  readonly roundTripMs: number;
  /** The draws that the node completes in a second, at a given time. */
  readonly capacity: (nowMs: number) => number;
  /** This many draws start in each tick, until `total` have. */
  readonly perTick: number;
  readonly total: number;
  /** This many more start in the first tick. They count towards `total`. */
  readonly burst?: number;
  readonly clients?: number;
  readonly sequences?: number;
  /** From then on, the first client also draws from another sequence every 100 ms, with a deadline of 2 s. */
  readonly checkoutsFromMs?: number;
}

/**
 * Runs a load against a node that executes every draw in order. Like a real node, it may give up on a draw after half
 * of the attempt's timeout. The caller then gets OUTCOME_UNKNOWN, but the draw is still executed.
 */
async function simulate(load: Load) {
  const { deadlineMs, roundTripMs, capacity, perTick, total, burst = 0, clients = 1, sequences = 1 } = load;
  const clock = new SimulatedClock();
  const windows = Array.from({ length: clients }, () => new DrawWindow(new LoadBalancer([0]), clock));
  const draw = { deadlineMs, repeatability: "keyed", requestId: "id" } as const;
  const queue: (() => void)[] = [];
  const waitsMs: number[] = [];
  const send =
    (deadlineMs: number) =>
    ({ waitedMs }: Admission<number>) =>
      new Promise<void>((resolve, reject) => {
        waitsMs.push(waitedMs);
        const timeoutMs = Math.min(attemptMsOf(deadlineMs, draw), deadlineMs - waitedMs);
        clock.after(roundTripMs + timeoutMs / 2, () => reject(TIMED_OUT));
        queue.push(() => clock.after(roundTripMs, resolve));
      });
  const ended = { succeeded: 0, unsent: 0, lost: 0 };
  const succeededOnes: number[] = [];
  let failedCheckouts = 0;
  for (let started = 0; ended.succeeded + ended.unsent + ended.lost < total; await clock.advance()) {
    for (const last = Math.min(total, Math.max(started, burst) + perTick); started < last; started++) {
      const index = started;
      void windows[index % clients]?.run({ ...draw, prefix: `S${index % sequences}` }, send(deadlineMs)).then(
        () => {
          ended.succeeded = succeededOnes.push(index);
        },
        ({ code }: FolioError) => ended[code === "NOT_EXECUTED" ? "unsent" : "lost"]++,
      );
    }
    if (clock.now() >= (load.checkoutsFromMs ?? Number.POSITIVE_INFINITY) && clock.now() % 100 === 0) {
      windows[0]?.run({ ...draw, prefix: "SHOP", deadlineMs: 2000 }, send(2000)).catch(() => failedCheckouts++);
    }
    for (const execute of queue.splice(0, (capacity(clock.now()) * TICK_MS) / 1000)) execute();
  }
  return { ...ended, succeededOnes, failedCheckouts, waitsMs, tookMs: clock.now() };
}

/** Twice the capacity for 12 s. */
const OVERLOAD = { deadlineMs: 2000, roundTripMs: 0, capacity: () => 2000, perTick: 40, total: 48_000 };

t.test("under overload the node works at its capacity, and no number is lost", async (t) => {
  for (const change of [{}, { roundTripMs: 200 }, { clients: 3 }, { sequences: 5000 }, { deadlineMs: 5000 }]) {
    const { succeeded, unsent, lost } = await simulate({ ...OVERLOAD, ...change });
    t.ok(succeeded >= 23_000 && unsent > 0, `${succeeded} succeed with ${JSON.stringify(change)}`);
    t.equal(lost, 0);
  }
});

t.test("under sustained overload, draws are sent in order, and with time for a whole attempt", async (t) => {
  const { waitsMs, succeededOnes } = await simulate({ ...OVERLOAD, total: 24_000 });
  t.ok(succeededOnes.every((index, at) => index > (succeededOnes[at - 1] ?? -1)));
  // Calls keep arriving for 6 s, in which the node completes 12 000.
  t.ok(Math.max(...waitsMs.slice(0, 12_000)) <= 1000);
});

t.test("once overload has lasted for a whole deadline, draws are sent with time for a retry", async (t) => {
  // Calls keep arriving for a minute, in which the node completes 12 000. An attempt takes up to 5 s.
  const load = { deadlineMs: 15_000, roundTripMs: 0, capacity: () => 200, perTick: 3, total: 18_000 };
  const failover = (nowMs: number) => (nowMs >= 45_000 && nowMs < 46_000 ? 0 : 200);
  for (const change of [{}, { sequences: 5000 }, { capacity: failover }]) {
    const { waitsMs, succeeded } = await simulate({ ...load, ...change });
    const longestMs = Math.max(...waitsMs.slice(0, 12_000));
    t.ok(longestMs < 9000 && succeeded > 12_000, `${succeeded} succeed, after up to ${longestMs} ms in the queue`);
  }
  // Here, the node completes 24 000 while calls arrive.
  const waitsMs = (await simulate(OVERLOAD)).waitsMs.slice(0, 24_000);
  const late = waitsMs.filter((waitedMs) => waitedMs > 500).length;
  t.ok(late < 0.1 * waitsMs.length, `with a deadline of 2 s, ${late} of ${waitsMs.length} waited for over 500 ms`);
});

t.test("a surge that fits into its deadline completes, even if it lasts for longer than that", async (t) => {
  const surge = { deadlineMs: 15_000, roundTripMs: 0, capacity: () => 400, perTick: 6, total: 15_000 };
  t.match(await simulate(surge), { succeeded: 15_000 });
});

t.test("the draws of a burst that don't fit into their deadline are its last ones", async (t) => {
  for (const roundTripMs of [0, 130, 200]) {
    const { succeededOnes, unsent, lost } = await simulate({ ...OVERLOAD, roundTripMs, perTick: 200, total: 6000 });
    t.ok(unsent > 0 && succeededOnes.every((index, at) => index === at), `${unsent} are unsent, and ${lost} lost`);
  }
});

t.test("a burst doesn't give up while it has a quarter of its deadline left", async (t) => {
  const burst = { deadlineMs: 2000, roundTripMs: 200, capacity: () => 10_000, perTick: 2000, total: 2000 };
  t.match(await simulate(burst), { succeeded: 2000 });
});

t.test("a billing run doesn't starve the checkouts on the same client", async (t) => {
  const run = { deadlineMs: 15_000, roundTripMs: 200, capacity: () => 1500, perTick: 6000, total: 6000 };
  for (const checkoutsFromMs of [0, 2000]) {
    t.match(await simulate({ ...run, checkoutsFromMs }), { succeeded: 6000, failedCheckouts: 0 });
  }
});

/** Three nodes that hold their draws until the test ends them. */
function heldNodes() {
  const clock = new SimulatedClock();
  const nodes = [0, 1, 2].map(() => [] as ((outcome: { atLeader: boolean } | Promise<never>) => void)[]);
  const balancer = new LoadBalancer(nodes);
  const window = new DrawWindow(balancer, clock);
  const draw = { prefix: "RUN", deadlineMs: 60_000, repeatability: "keyed", requestId: "id" } as const;
  for (let count = 0; count < 2000; count++) {
    void window.run(draw, ({ pickNode }) =>
      withFailover(balancer, defaultRetryLimits, { ...draw, pickNode }, (node) => new Promise((end) => node.push(end))),
    );
  }
  let first: number | undefined;
  const nodeAt = (offset: number) => nodes[((first ?? 0) + offset) % 3] ?? [];
  /** The draws at each node after this time, starting with the node that the client chose first. */
  const loadsAfter = async (ms: number) => {
    for (const endMs = clock.now() + ms; clock.now() < endMs; ) await clock.advance();
    first ??= nodes.findIndex((node) => node.length > 0);
    return [0, 1, 2].map((offset) => nodeAt(offset).length);
  };
  return { nodeAt, loadsAfter };
}

t.test("a sequence moves on from a follower only when its draws there have ended", async (t) => {
  const { nodeAt, loadsAfter } = heldNodes();
  t.same(await loadsAfter(10), [256, 0, 0]);
  for (const end of nodeAt(0).splice(1)) end({ atLeader: false });
  t.same(await loadsAfter(1000), [1, 0, 0]);
  nodeAt(0).pop()?.({ atLeader: false });
  t.same(await loadsAfter(10), [0, 256, 0]);
  for (const end of nodeAt(1).splice(0)) end({ atLeader: true });
  t.same(await loadsAfter(10), [0, 512, 0]);
});

t.test("the retries of a sequence go to one node, and no waiting draw overtakes them", async (t) => {
  const { nodeAt, loadsAfter } = heldNodes();
  await loadsAfter(10);
  for (const end of nodeAt(0).splice(0)) end(Promise.reject(new FolioError("NOT_EXECUTED", "shutting down")));
  t.same(await loadsAfter(10), [0, 256, 0]);
});

t.test("draws pass a silent node, and each node's draws in flight stay limited", async (t) => {
  const { loadsAfter } = heldNodes();
  t.same(await loadsAfter(1400), [256, 0, 0]);
  t.same(await loadsAfter(200), [256, 256, 0]);
  t.same(await loadsAfter(10_000), [256, 256, 256]);
});

t.test("after a node stalls for a second, the client again draws as fast as the node can serve", async (t) => {
  const capacity = (nowMs: number) => (nowMs >= 3000 && nowMs < 4000 ? 0 : 2000);
  const { succeeded, lost } = await simulate({ ...OVERLOAD, capacity });
  t.ok(succeeded >= 21_000, `${succeeded} succeed`);
  t.ok(lost <= 1200, `${lost} are lost`);
});

t.test("a burst with the default deadline completes, despite a long round trip or a slow node", async (t) => {
  const burst = { deadlineMs: 15_000, perTick: 10_000, total: 10_000 };
  for (const [roundTripMs, perSecond] of [
    [0, 800],
    [200, 10_000],
    [400, 10_000],
    [400, 1000],
  ] as const) {
    t.match(await simulate({ ...burst, roundTripMs, capacity: () => perSecond }), { succeeded: 10_000 });
  }
});

t.test("the client completes a backlog of 10 000 requests while new requests keep arriving", async (t) => {
  const load = { deadlineMs: 15_000, roundTripMs: 200, burst: 10_000, perTick: 4, total: 16_000 };
  for (const perSecond of [800, 1000]) {
    t.match(await simulate({ ...load, capacity: () => perSecond }), { succeeded: 16_000 });
  }
});

t.test("a long round trip doesn't limit the rate", async (t) => {
  const load = { deadlineMs: 15_000, roundTripMs: 200, capacity: () => 20_000, perTick: 100, total: 40_000 };
  const { succeeded, tookMs } = await simulate(load);
  t.equal(succeeded, 40_000);
  t.ok(tookMs <= 4000 + 200 + 2 * TICK_MS, `the last draw didn't wait: ${tookMs} simulated ms`);
});
