import { setTimeout as sleep } from "node:timers/promises";
import type { Test } from "tap";
import { OperatingFailure } from "../../src/lib/errors.js";
import type { Backend } from "../../src/server/api/backend.js";
import { until } from "../cluster/harness/wait.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";
import { faultyProxyTo } from "./faulty-proxy.js";
import type { Driver } from "./language.js";

/** So long that no attempt times out, and every success of the test counts as recent. */
const DEADLINE_MS = 3_600_000;
const SHORT_DEADLINE_MS = 200;

/** A node that holds all draws until the test ends them, and a client of it. */
async function holdingNode(t: Test, driver: Driver) {
  const domain = await domainBackend(t);
  let held: { readonly document: string; readonly outcome: (failure?: Error) => void }[] = [];
  let isHolding = true;
  // A client resends a draw if its stream seems lost. That copy can arrive after the test has let the original succeed.
  const succeeded = new Set<string>();
  const backend: Backend = {
    ...domain,
    propose: async (command) => {
      if (command.kind !== "draw") throw new Error("only draws are expected");
      const document = command.documentRef;
      const isHeld = isHolding && !succeeded.has(document);
      const failure = isHeld && (await new Promise<Error | undefined>((outcome) => held.push({ document, outcome })));
      if (failure) throw failure;
      succeeded.add(document);
      return domain.propose(command);
    },
  };
  const { address } = await startTestServer(t, { backend });
  const proxy = await faultyProxyTo(address);
  t.teardown(() => proxy.close());
  await driver.run("client", { addresses: [proxy.address], deadline_ms: DEADLINE_MS });
  t.teardown(() => driver.run("close", {}));
  let [drawn, ended] = [0, 0];
  const draw = (fields = {}) => driver.run("next", { prefix: "SG", document_ref: `order ${++drawn}`, ...fields });
  const documents = () => new Set(held.map(({ document }) => document));
  const end = (failure?: Error) => {
    for (const { outcome } of held) outcome(failure);
    held = [];
  };
  return {
    end,
    proxy,
    drawMany: (count: number, fields = {}) =>
      Promise.all(Array.from({ length: count }, () => draw(fields).finally(() => ended++))),
    ended: (count: number) => until(() => ended >= count, { what: `${count} draws to end` }),
    /** Waits until the draws with these ordinal numbers are held. */
    receives: (first: number, last: number) => {
      const expected = Array.from({ length: last - first + 1 }, (_, index) => `order ${first + index}`);
      return until(() => expected.every((document) => documents().has(document)), { what: "the draws to arrive" });
    },
    stopHolding: () => {
      isHolding = false;
      end();
    },
    /** Asserts that exactly this many draws arrive, and that one more with a short deadline is not sent. */
    holds: async (count: number, what: string) => {
      await until(() => documents().size >= count, { what: `${count} draws to arrive` });
      // A client over its minimum limit sends a draw only if others succeeded within a quarter of its timeout. Wait,
      // so that this isn't true for the short deadline.
      await sleep(SHORT_DEADLINE_MS / 4);
      const unsent = { error: { code: "NOT_EXECUTED", message: /was not sent/ } };
      t.match(await draw({ deadline_ms: SHORT_DEADLINE_MS }), unsent);
      t.equal(documents().size, count, what);
      return documents();
    },
  };
}

/**
 * Tests the client's limit on draws in flight. These cases aren't in clients/behaviours.yaml, because they control
 * when each draw ends, and inspect what the node receives.
 */
export async function testOverload(t: Test, driver: Driver): Promise<void> {
  await t.test("the draws in flight follow the recent successes", (t) => testDrawWindow(t, driver));
  await t.test("a stalled node doesn't make a client give up streams", (t) => testStall(t, driver));
  await t.test("sequences take turns", (t) => testTurns(t, driver));
  await t.test("draws that are stuck at one node don't keep others from a healthy one", (t) => testSilence(t, driver));
}

async function testTurns(t: Test, driver: Driver): Promise<void> {
  const node = await holdingNode(t, driver);
  const run = node.drawMany(700);
  await node.holds(256, "the run fills the window");
  const checkout = node.drawMany(1, { prefix: "DN", document_ref: "checkout" });
  await node.holds(256, "the checkout waits");
  node.end();
  t.ok((await node.holds(256, "the next draws are sent")).has("checkout"), "the checkout passed the waiting run");
  node.stopHolding();
  await Promise.all([run, checkout]);
}

/** Of two nodes that both claim to lead, the one that the client has chosen freezes. */
async function testSilence(t: Test, driver: Driver): Promise<void> {
  const domain = await domainBackend(t);
  const stuck: (() => void)[] = [];
  let [chosen, isFrozen] = [0, false];
  const startNode = (id: number) => {
    const propose: Backend["propose"] = async (command) => {
      chosen ||= id;
      if (isFrozen && id === chosen) await new Promise<void>((thaw) => stuck.push(thaw));
      return domain.propose(command);
    };
    return startTestServer(t, { backend: { ...domain, propose, isLeader: true } });
  };
  const addresses = [(await startNode(1)).address, (await startNode(2)).address];
  await driver.run("client", { addresses, deadline_ms: DEADLINE_MS });
  t.teardown(() => driver.run("close", {}));
  const next = () => driver.run("next", { prefix: "SG" });
  await next();
  isFrozen = true;
  const run = Array.from({ length: 300 }, next);
  t.match(await Promise.race(run), { answer: { prefix: "SG" } });
  t.ok(stuck.length > 0 && stuck.length <= 256, `${stuck.length} draws are at the frozen node`);
  isFrozen = false;
  for (const thaw of stuck) thaw();
  t.same(
    (await Promise.all(run)).filter((outcome) => "error" in outcome),
    [],
  );
}

/**
 * A client must keep using streams after a stall. Unary calls cost a node several times as much, and would keep it
 * overloaded.
 */
async function testStall(t: Test, driver: Driver): Promise<void> {
  const node = await holdingNode(t, driver);
  const timedOut = await node.drawMany(40, { deadline_ms: 600 });
  t.equal(timedOut.filter((outcome) => "error" in outcome).length, 40);
  const before = node.proxy.asked();
  const burst = node.drawMany(100);
  await node.receives(41, 140);
  const calls = node.proxy.asked() - before;
  t.ok(calls < 100, `100 draws arrived in ${calls} calls`);
  node.stopHolding();
  await burst;
}

async function testDrawWindow(t: Test, driver: Driver): Promise<void> {
  const node = await holdingNode(t, driver);
  const burst = node.drawMany(1100);
  const first = await node.holds(256, "a new client sends 256 draws");
  node.end(new OperatingFailure("OUTCOME_UNKNOWN", "timed out"));
  t.same(await node.holds(256, "retries take the place of new draws"), first);
  node.end();
  await node.holds(256, "256 successes allow 256 draws");
  node.end();
  await node.holds(512, "512 successes allow 512 draws");
  node.end();
  await node.ended(1024);
  const more = node.drawMany(224);
  await node.holds(300, "there is room for more, but not for a draw with a short deadline");
  node.stopHolding();
  const failed = [...(await burst), ...(await more)].filter((outcome) => "error" in outcome);
  t.same(failed, []);
}
