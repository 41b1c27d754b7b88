import { EventEmitter } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Metadata } from "@grpc/grpc-js";
import { Registry } from "prom-client";
import type { Test } from "tap";
import { FolioClient } from "../../src/client/folio-client.js";
import { OperatingFailure } from "../../src/lib/errors.js";
import { ApiKeys } from "../../src/server/api/auth/api-keys.js";
import type { Backend } from "../../src/server/api/backend.js";
import { RequestMetrics } from "../../src/server/api/observability/request-metrics.js";
import { once } from "../cluster/harness/wait.js";
import { NumberingWorld } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";
import { type Fault, faultyProxyTo, type IdleFault, type ProxyOptions } from "./faulty-proxy.js";
import { firewallTo } from "./firewall.js";
import type { Driver, Fields } from "./language.js";

const STREAMS_MAX = 4;
const KEY = "test-client";
/** No test waits this long, so a draw that only recovers through its timeout fails the test. */
const DEADLINE_MS = 3_600_000;

/** A gRPC server over a state in memory, and a client whose retries are turned off. */
async function createFixture(t: Test, driver: Driver) {
  const registry = new Registry();
  const shared = await domainBackend(t, new NumberingWorld());
  const keys = new ApiKeys({ clients: [KEY], admins: [] });
  const node = {
    isKeyRevoked: false,
    /** Runs before each proposal. */
    beforePropose: async (_deadlineMs: number): Promise<void> => undefined,
  };
  const backend: Backend = {
    ...shared,
    propose: async (command, options) => {
      await node.beforePropose(options?.deadlineMs ?? Number.POSITIVE_INFINITY);
      return shared.propose(command, options);
    },
  };
  const authorise = keys.authorise.bind(keys);
  keys.authorise = (key, ...rest) => authorise(node.isKeyRevoked ? "revoked" : key, ...rest);
  const requestMetrics = new RequestMetrics(registry);
  const { address, server, client } = await startTestServer(t, {
    backend,
    access: keys,
    requestMetrics,
    drainMs: DEADLINE_MS,
    connectionsMax: 2 * STREAMS_MAX,
  });
  let counter = 0;
  const next = (fields: Fields = {}) => driver.run("next", { prefix: "SG", ...fields });
  const expectNext = async (fields: Fields = {}, expected: Fields = {}) =>
    t.match(await next(fields), { answer: { counter: ++counter, ...expected } }, `draws number ${counter}`);
  const served = async (method: string): Promise<number> => {
    const { values = [] } = (await registry.getSingleMetric("grpc_requests_total")?.get()) ?? {};
    return values.reduce((sum, { labels, value }) => sum + (labels["method"] === method ? value : 0), 0);
  };
  /** Creates the client, and draws until it has had the chance to open a stream. */
  const connect = async (to = address, options: Fields = {}) => {
    await driver.run("client", {
      addresses: [to],
      api_key: KEY,
      attempts_max: 1,
      deadline_ms: DEADLINE_MS,
      ...options,
    });
    t.teardown(() => driver.run("close", {}));
    for (let count = 0; count < 3; count++) await expectNext();
  };
  const connectThroughProxy = async (options: ProxyOptions = {}) => {
    const proxy = await faultyProxyTo(address, options);
    t.teardown(() => proxy.close());
    await connect(proxy.address);
    return proxy;
  };
  const connectThroughFirewall = async () => {
    const firewall = await firewallTo(address);
    t.teardown(() => firewall.close());
    await connect(firewall.address);
    return firewall;
  };
  return {
    node,
    server,
    client,
    address,
    next,
    expectNext,
    served,
    connect,
    connectThroughProxy,
    connectThroughFirewall,
  };
}

type Case = (t: Test, fixture: Awaited<ReturnType<typeof createFixture>>) => Promise<void>;

/** Tests how a gRPC client sends "sparse" draws, which come one at a time (clients/README.md#streams). */
export async function testSparseDraws(t: Test, driver: Driver, keepsIdleStreams: boolean): Promise<void> {
  const cases = { ...(keepsIdleStreams ? CASES : CASES_WITHOUT_IDLE_STREAMS), ...endedStreamCases(driver) };
  for (const [name, run] of Object.entries(cases))
    await t.test(name, async (t) => run(t, await createFixture(t, driver)));
}

/** Longer than a client waits before it considers a stream idle, or resends a draw. */
const QUIET_MS = 400;
const IDLE_FAULTS: readonly IdleFault[] = [
  "reset",
  "drop request",
  "drop response",
  "reset at request",
  "reset at response",
];

function idleFaultCases(fault: IdleFault): [string, Case][] {
  const keyless = { idempotency_key: "" };
  const run =
    (fields: Fields): Case =>
    async (t, { connectThroughProxy, expectNext }) => {
      t.equal((await connectThroughProxy()).breakStreams(fault), 1, "a stream was open");
      await expectNext(fields);
      await expectNext();
    };
  return [
    [`a draw survives a broken idle stream: ${fault}`, run({})],
    [`a draw without a key survives a broken idle stream: ${fault}`, run(keyless)],
  ];
}

/**
 * A case in which a burst of draws follows a silently dropped stream. @param earlier the size of a burst before the
 * drop
 */
function burstCase(fields: Fields, earlier = 0): Case {
  return async (t, { connectThroughProxy, next }) => {
    const burst = (length: number) => Promise.all(Array.from({ length }, () => next(fields)));
    const proxy = await connectThroughProxy();
    await burst(earlier);
    proxy.breakStreams("drop response");
    await sleep(QUIET_MS);
    const outcomes = await burst(30);
    const counters = outcomes.map((outcome) => Number(Object(outcome).answer?.counter));
    t.same(
      counters.sort((a, b) => a - b),
      counters.map((_, index) => 4 + earlier + index),
    );
  };
}

/** Cases in which a stream ends with OK or UNIMPLEMENTED while draws are waiting for their responses. */
function endedStreamCases(driver: Driver): Record<string, Case> {
  const length = 12;
  /** Returns each draw's error code, or "number". The proxy holds the draws, so that the client is busy. */
  const burst = async (t: Test, address: string, streams: Fault, fields: Fields) => {
    const proxy = await faultyProxyTo(address, { streams, gathers: length });
    t.teardown(() => proxy.close());
    await driver.run("client", { addresses: [proxy.address], api_key: KEY, deadline_ms: DEADLINE_MS });
    t.teardown(() => driver.run("close", {}));
    const outcomes = await Promise.all(Array.from({ length }, () => driver.run("next", { prefix: "SG", ...fields })));
    return new Set(outcomes.map((outcome) => ("error" in outcome ? outcome.error["code"] : "number")));
  };
  const keyless =
    (fault: Fault, expected: readonly string[]): Case =>
    async (t, { address, served }) => {
      t.same([...(await burst(t, address, fault, { idempotency_key: "" }))].sort(), expected);
      t.ok((await served("GetNext")) + (await served("StreamNext")) <= length, "no draw ran twice");
    };
  const rejected =
    (fault: Fault): Case =>
    async (t, { node, address }) => {
      let proposals = 0;
      const all = new EventEmitter();
      const arrived = once(all, "arrived");
      node.beforePropose = async () => {
        if (++proposals === length) all.emit("arrived");
        await arrived;
        node.isKeyRevoked = true;
      };
      t.same([...(await burst(t, address, fault, {}))].sort(), ["OUTCOME_UNKNOWN", "number"]);
    };
  const inDoubt = (["false OK", "late unknown"] as const).flatMap((fault) => [
    [`a draw without a key isn't resent after a proxy's ${fault}`, keyless(fault, ["OUTCOME_UNKNOWN", "number"])],
    [`a draw stays in doubt if its retry is rejected after a proxy's ${fault}`, rejected(fault)],
  ]);
  return {
    ...Object.fromEntries(inDoubt),
    "a draw without a key is resent if the node ends the stream without reading it": keyless("unread", ["number"]),
    "a draw without a key is resent if a proxy doesn't route streams": keyless("unknown", ["number"]),
  };
}

const CASES_WITHOUT_IDLE_STREAMS: Readonly<Record<string, Case>> = {
  "sparse draws are unary calls": async (t, { connect, expectNext, served }) => {
    await connect();
    await expectNext();
    t.same([await served("GetNext"), await served("StreamNext")], [4, 0]);
  },

  "a burst survives the loss of an earlier burst's stream": burstCase({}, 30),
  "a burst without keys survives the loss of an earlier burst's stream": burstCase({ idempotency_key: "" }, 30),
};

const CASES: Readonly<Record<string, Case>> = {
  "sparse draws share one stream": async (t, { connectThroughProxy, expectNext, served }) => {
    const proxy = await connectThroughProxy();
    await sleep(QUIET_MS);
    await expectNext({ document_ref: "a" }, { replayed: false });
    t.same([await served("GetNext"), await served("StreamNext"), proxy.asked()], [2, 2, 3]);
  },

  ...Object.fromEntries(IDLE_FAULTS.flatMap(idleFaultCases)),

  "a burst survives a dropped idle stream": burstCase({}),
  "a burst without keys survives a dropped idle stream": burstCase({ idempotency_key: "" }),

  "a draw survives a silently dropped connection": async (_, { connectThroughFirewall, expectNext }) => {
    (await connectThroughFirewall()).forget();
    await expectNext();
    await expectNext();
  },

  "a draw survives a closed connection": async (_, { connectThroughFirewall, expectNext }) => {
    (await connectThroughFirewall()).disconnect();
    await expectNext();
    await expectNext();
  },

  "sparse draws fall back to unary calls if streams are unimplemented": async (
    t,
    { connectThroughProxy, expectNext },
  ) => {
    const proxy = await connectThroughProxy({ streams: "unknown" });
    await expectNext();
    t.equal(proxy.asked(), 5, "the proxy saw four unary draws and one stream");
  },

  "sparse draws fall back to unary calls if a proxy stalls streams": async (t, { connectThroughProxy, expectNext }) => {
    const proxy = await connectThroughProxy({ streams: "hang" });
    await expectNext();
    t.equal(proxy.asked(), 5, "the proxy saw four unary draws and one stream");
  },

  "a client keeps drawing when the node ends its stream to make room": async (t, fixture) => {
    await fixture.connect();
    const withKey = new Metadata();
    withKey.set("x-api-key", KEY);
    const idle = once(fixture.client.streamNext(withKey).resume(), "status");
    for (let count = 0; count < 3 * STREAMS_MAX; count++) {
      const other = new FolioClient({ addresses: [fixture.address], apiKey: KEY });
      t.teardown(() => other.close());
      for (let draws = 0; draws < 3; draws++) await other.next("DN");
    }
    t.match(await idle, [{ code: 0 }], "the node closed a stream that is newer than the client's");
    await fixture.expectNext();
  },

  "a slow node draws once, and the number is not marked as a replay": async (_, { node, connect, expectNext }) => {
    await connect();
    // Both copies of the draw wait, as they would during an election.
    const elected = sleep(QUIET_MS);
    node.beforePropose = () => elected;
    await expectNext({}, { replayed: false });
    await expectNext();
  },

  "a draw that no leader accepts before its deadline is NOT_EXECUTED": async (t, { node, connect, next }) => {
    await connect(undefined, { deadline_ms: 6000 });
    node.beforePropose = async (deadlineMs) => {
      t.ok(deadlineMs < 2000, "the proposal gets the attempt's deadline");
      await sleep(Math.min(deadlineMs, 2 * QUIET_MS));
      throw new OperatingFailure("NOT_EXECUTED", "no leader");
    };
    t.match(await next(), { error: { code: "NOT_EXECUTED" } });
  },

  "a revoked key is rejected on an open stream": async (t, { node, connect, next, served }) => {
    await connect();
    node.isKeyRevoked = true;
    t.match(await next({ request_id: "mine" }), { error: { code: "UNAUTHENTICATED", request_id: "mine" } });
    t.equal(await served("StreamNext"), 2);
  },

  "an idle stream doesn't delay a shutdown": async (t, { server, connect, served }) => {
    await connect();
    t.equal(await served("StreamNext"), 1);
    await t.resolves(server.drain());
  },
};
