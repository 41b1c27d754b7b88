import { setImmediate as settled } from "node:timers/promises";
import t from "tap";
import { LoadBalancer } from "../../src/client/balancer.js";
import { FolioError } from "../../src/client/error.js";
import { withFailover } from "../../src/client/failover.js";
import { Lanes, LanesByCaller } from "../../src/client/idempotency-lanes.js";
import { NEWEST_LEVEL } from "../../src/raft/state-machine/feature-levels.js";
import { snakeCase } from "../../src/sequence/text.js";
import { draw, fullNumbers, NumberingWorld } from "../sequence/world.js";
import { Random } from "../simulation/engine/random.js";

// A lane's keys have the form ~client.lane~turn~nonce, so ".1~2~" matches the second turn of the client's first lane.

const LIMITS = { deadlineMs: Number.POSITIVE_INFINITY, attemptsMax: 3, backoffFirstMs: 0, backoffMaxMs: 0 };

function keyFrom(lanes: Lanes, failure?: FolioError): Promise<string> {
  return lanes.run("lane", { idempotencyKey: "" }, 1000, async ({ idempotencyKey }) => {
    if (failure !== undefined) throw failure;
    return idempotencyKey;
  });
}

t.test("an idempotency lane is discarded after being idle for an hour", async (t) => {
  let now = 0;
  const lanes = new Lanes(() => now);
  await keyFrom(lanes);
  now += 3_599_999;
  t.match(await keyFrom(lanes), ".1~2~");
  now += 3_600_000;
  t.match(await keyFrom(lanes), ".2~1~");
});

t.test("when the server rejects a new idempotency lane, the client keeps using an existing one", async (t) => {
  const lanes = new Lanes();
  await Promise.allSettled([keyFrom(lanes), keyFrom(lanes, new FolioError("NOT_EXECUTED", "no room for another key"))]);
  t.match(await keyFrom(lanes), ".1~2~");
});

t.test("the lanes of at most 10 000 callers are kept", async (t) => {
  const callers = new LanesByCaller();
  const first = callers.of("first");
  for (let count = 1; count < 10_000; count++) callers.of(String(count));
  t.equal(callers.of("first"), first);
  t.equal(callers.of("one more"), callers.of("one more"));
  t.not(callers.of("first"), first);
});

/** One call of a program, with the numbers that all its attempts drew. */
interface Call {
  readonly prefix: string;
  readonly drew: string[];
  outcome?: string | FolioError;
}

/** An attempt in the simulated network. It can still reach the node after its client has timed out. */
interface Packet {
  readonly call: Call;
  readonly idempotencyKey: string;
  readonly resolve: (number: string) => void;
  readonly reject: (error: FolioError) => void;
}

/** The real client logic and state machine, with a network between them that delays, duplicates and loses requests. */
class Simulation {
  readonly calls: Call[] = [];
  readonly seen = new Set<string>();
  readonly #world = new NumberingWorld();
  readonly #random: Random;
  readonly #clients = [this.#newClient(), this.#newClient()];
  readonly #network: Packet[] = [];

  constructor(seed: number) {
    this.#random = new Random(seed, "lanes");
    // Lanes need level 6. Half of the runs start below it, and are upgraded at a random step.
    this.#world.level = seed % 2 === 0 ? NEWEST_LEVEL : 5;
  }

  #newClient(): Lanes {
    return new Lanes(() => this.#world.time);
  }

  step(): void {
    const steps = [
      { weight: 250, run: () => this.#call() },
      { weight: 700, run: () => this.#deliver() },
      { weight: 5, run: () => this.#clients.splice(this.#random.integer(0, 1), 1, this.#newClient()) },
      { weight: 5, run: () => Object.assign(this.#world, { level: NEWEST_LEVEL }) },
    ];
    this.#world.time += this.#random.integer(0, 20_000);
    this.#random.weighted(steps).run();
  }

  #call(): void {
    const call: Call = { prefix: this.#random.pick(["INV", "DN"]), drew: [] };
    this.calls.push(call);
    const send = ({ idempotencyKey }: { readonly idempotencyKey: string }) =>
      withFailover(
        new LoadBalancer([1, 2, 3]),
        LIMITS,
        { repeatability: "keyed" },
        () => new Promise<string>((resolve, reject) => this.#network.push({ call, idempotencyKey, resolve, reject })),
      );
    const end = (outcome: string | FolioError) => Object.assign(call, { outcome });
    this.#random.pick(this.#clients).run("lane", { idempotencyKey: "" }, LIMITS.deadlineMs, send).then(end, end);
  }

  #deliver(): void {
    if (this.#network.length === 0) return;
    const packet = this.#random.pick(this.#network);
    if (this.#random.chance(0.7)) this.#network.splice(this.#network.indexOf(packet), 1);
    if (this.#random.chance(0.3)) {
      packet.reject(new FolioError("OUTCOME_UNKNOWN", "timed out"));
      if (this.#random.chance(0.5)) return;
    }
    const { call, idempotencyKey } = packet;
    const result = this.#world.apply(draw(call.prefix, { idempotencyKey }));
    if (result.kind === "refused") {
      // The node rejects an outdated turn. Either its call is still waiting, or this is a delayed copy of a finished
      // one.
      this.seen.add(call.outcome === undefined ? "lost turn" : "late copy");
      packet.reject(new FolioError(result.code, result.detail, { field: snakeCase(result.field) }));
    } else if (result.kind === "drawn") {
      if (result.replayed) this.seen.add("replay");
      else call.drew.push(...fullNumbers(result));
      packet.resolve(fullNumbers(result).join());
    }
  }

  /** Simulates a cloned client process, which sends the same lane and turn as the original, but with its own nonce. */
  copy(): void {
    const original = this.#network.at(-1);
    if (original === undefined) return;
    const call: Call = { prefix: original.call.prefix, drew: [] };
    const idempotencyKey = original.idempotencyKey.replace(/[^~]+$/, `the-copy-${this.calls.push(call)}`);
    const end = (outcome: string | FolioError) => {
      call.outcome ??= outcome;
    };
    this.#network.push({ call, idempotencyKey, resolve: end, reject: end });
  }

  /** Whether the call drew at most once, and its caller has that number or a key that finds it. */
  isRight({ prefix, drew, outcome }: Call): boolean {
    if (typeof outcome === "string") return drew.join() === outcome;
    const idempotencyKey = outcome?.idempotencyKey;
    if (idempotencyKey === undefined || drew.length !== 1) return drew.length <= 1;
    this.seen.add("found by its key");
    return this.#world.number(prefix, { idempotencyKey }) === drew[0];
  }
}

t.test(
  "each number goes to exactly one caller despite retries, delayed duplicate requests, and crashed or cloned clients",
  async (t) => {
    const seen = new Set<string>();
    const wrong: object[] = [];
    for (let seed = 1; seed <= 12; seed++) {
      const simulation = new Simulation(seed);
      for (let step = 1; step <= 800; step++) {
        simulation.step();
        if (step % 25 === 0) simulation.copy();
        await settled();
      }
      wrong.push(...simulation.calls.filter((call) => !simulation.isRight(call)).map((call) => ({ seed, ...call })));
      for (const event of simulation.seen) seen.add(event);
    }
    t.same(wrong.slice(0, 3), []);
    t.same([...seen].sort(), ["found by its key", "late copy", "lost turn", "replay"]);
  },
);
