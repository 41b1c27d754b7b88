import type { Test } from "tap";
import { OperatingFailure } from "../../src/lib/errors.js";
import type { Draw } from "../../src/sequence/command.js";
import type { Backend } from "../../src/server/api/backend.js";
import { draw, NumberingWorld, seed } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";
import type { Driver, Fields } from "./language.js";

const HOUR_MS = 3_600_000;

/** Three gRPC servers over one state in memory, whose clock, leader and failures the test controls. */
async function stage(t: Test, driver: Driver) {
  const world = new NumberingWorld();
  const shared = await domainBackend(t, world);
  world.apply(seed({ keysMax: 60 }));
  const cluster = {
    world,
    leader: 0,
    /** Faults to inject. Each of the next attempts consumes one. */
    faults: [] as ((command: Draw) => never)[],
    keys: [] as string[],
    drawsAt: [] as number[],
    readsAt: [] as number[],
    next: (fields: Fields = {}) => driver.run("next", { prefix: "SG", ...fields }),
    lose: (command: Draw): never => {
      world.apply(command);
      throw new OperatingFailure("OUTCOME_UNKNOWN", "the answer was lost");
    },
  };
  const addresses: string[] = [];
  for (const node of [0, 1, 2]) {
    const backend: Backend = {
      ...shared,
      get isLeader() {
        return cluster.leader === node;
      },
      propose: async (command) => {
        if (command.kind !== "draw") throw new Error("only draws are expected");
        cluster.keys.push(command.idempotencyKey);
        cluster.drawsAt.push(node);
        return cluster.faults.shift()?.(command) ?? world.apply(command);
      },
      query: (...query) => {
        cluster.readsAt.push(node);
        return shared.query(...query);
      },
    };
    addresses.push((await startTestServer(t, { backend })).address);
  }
  await driver.run("client", { addresses, attempts_max: 2 });
  t.teardown(() => driver.run("close", {}));
  return cluster;
}

/**
 * Tests how a client uses idempotency lanes and follows the leader. These cases aren't in clients/behaviours.yaml,
 * because they inspect what the nodes receive.
 */
export async function drawsInLanes(t: Test, driver: Driver): Promise<void> {
  for (const [name, run] of Object.entries(CASES))
    await t.test(name, async (t) => run(t, await stage(t, driver), driver));
}

type Case = (t: Test, cluster: Awaited<ReturnType<typeof stage>>, driver: Driver) => Promise<void>;

const CASES: Readonly<Record<string, Case>> = {
  "draws and batches take turns in one lane, and a rejected draw keeps its turn": async (t, { next, keys }, driver) => {
    await next();
    await driver.run("next_batch", { prefix: "DN", count: 2 });
    t.match(await next({ document_date: "1900-01-01" }), { error: { code: "VALIDATION_ERROR" } });
    await next();
    const parts = keys.map((key) => key.split("~"));
    t.same(
      parts.map(([, , turn]) => turn),
      ["1", "2", "3", "3"],
    );
    t.equal(new Set(parts.map(([, lane]) => lane)).size, 1);
    t.equal(new Set(keys).size, 4);
  },

  "a draw for a document has no key, and is retried": async (t, { next, keys, faults, lose }) => {
    faults.push(lose, lose, lose);
    t.match(await next({ document_ref: "a" }), { error: { code: "OUTCOME_UNKNOWN", message: /same document_ref$/ } });
    t.match(await next({ document_ref: "a" }), { answer: { counter: 1, replayed: true } });
    t.same(keys, ["", "", "", ""]);
  },

  "a blank document draws no second number in a retry": async (t, { next, faults, lose }) => {
    faults.push(lose);
    t.match(await next({ document_ref: " \u00a0" }), { answer: { counter: 1, replayed: true } });
  },

  "a client whose copy took its turn continues under a new name": async (t, { world, next, keys }) => {
    await next();
    const [, lane = ""] = keys[0]?.split("~") ?? [];
    world.drawn(draw("SG", { idempotencyKey: `~${lane}~2~the-copy` }));
    t.match(await next(), { answer: { counter: 3, replayed: false } });
    t.equal(keys.length, 3);
    t.notMatch(keys[2], lane.slice(0, 16));
  },

  "a client continues after its lane has expired": async (t, { world, next, keys }) => {
    await next();
    await next();
    world.time += 25 * HOUR_MS;
    t.match(await next(), { answer: { counter: 3, replayed: false } });
    t.match(keys.slice(2), [/~3~/, /~1~/]);
    t.match(await next({ idempotency_key: keys[1] }), { error: { code: "OUTCOME_UNKNOWN", field: "idempotency_key" } });
    t.equal(keys.length, 5, "a caller's expired key is neither retried nor replaced");
  },

  "a retry that comes too late draws no second number": async (t, { world, next, keys, faults }) => {
    await next();
    faults.push((command) => {
      world.apply(command);
      world.time += 25 * HOUR_MS;
      throw new OperatingFailure("OUTCOME_UNKNOWN", "the answer was lost");
    });
    t.match(await next(), { error: { code: "OUTCOME_UNKNOWN", idempotency_key: keys[1] } });
    t.match(await next(), { answer: { counter: 3 } });
  },

  "the key in an error finds its number after 1000 more draws": async (t, { next, keys, faults, lose }) => {
    await next();
    faults.push(lose, lose);
    t.match(await next(), { error: { code: "OUTCOME_UNKNOWN", idempotency_key: keys[1] } });
    for (let round = 0; round < 20; round++) await Promise.all(Array.from({ length: 50 }, () => next()));
    t.match(await next({ idempotency_key: keys[1] }), { answer: { counter: 2, replayed: true } });
    t.match(await next(), { answer: { counter: 1003 } });
  },

  "draws follow the leader, and reads stay spread": async (t, cluster, driver) => {
    const { next, drawsAt, readsAt, faults, lose } = cluster;
    for (const leader of [0, 2, 1]) {
      cluster.leader = leader;
      for (let count = 0; count < 6; count++) {
        await (leader === 2 ? driver.run("next_batch", { prefix: "SG", count: 2 }) : next());
        for (const prefix of ["SG", "DN"]) await driver.run("get_config", { prefix });
      }
      t.same(drawsAt.slice(-3), [leader, leader, leader]);
      t.same(readsAt.slice(-3).sort(), [0, 1, 2]);
    }
    faults.push(lose);
    t.match(await next(), { answer: { replayed: true } });
    t.not(drawsAt.at(-1), cluster.leader, "the retry goes to another node");
  },
};
