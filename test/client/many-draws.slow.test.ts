import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { Registry } from "prom-client";
import t, { type Test } from "tap";
import type { FolioClient } from "../../src/client/folio-client.js";
import { RequestMetrics } from "../../src/server/api/observability/request-metrics.js";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { NumberingWorld } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";
import { openClient } from "../support/client.js";
import { scriptedNode } from "./scripted-node.js";

function clientOf(t: Test, ...addresses: string[]): FolioClient {
  // These tests count calls, so no attempt may time out and be retried on a busy machine.
  return openClient(t, { addresses, deadlineMs: WAIT_MS, retry: { backoffFirstMs: 1, backoffMaxMs: 2 } });
}

/** A gRPC server that counts its draws by RPC. */
async function countedNode(t: Test, world = new NumberingWorld()) {
  const registry = new Registry();
  const backend = await domainBackend(t, world);
  const edge = await startTestServer(t, { backend, requestMetrics: new RequestMetrics(registry) });
  const drawCount = async (method: string): Promise<number> => {
    const metric = await registry.getSingleMetric("grpc_requests_total")?.get();
    return (metric?.values ?? []).reduce(
      (sum, { labels, value }) => sum + (labels["method"] === method ? value : 0),
      0,
    );
  };
  return { edge, drawCount };
}

const drawMany = (client: FolioClient, count: number, options = {}) =>
  Promise.all(Array.from({ length: count }, () => client.next("SG", options)));

t.test("concurrent draws share a stream, and get their numbers in the order of the calls", async (t) => {
  const { edge, drawCount } = await countedNode(t);
  const client = clientOf(t, edge.address);
  const numbers = (await drawMany(client, 500)).map(({ counter }) => counter);
  t.same(
    numbers,
    Array.from({ length: 500 }, (_, place) => place + 1),
  );
  // The client sends up to 8 concurrent draws as unary calls, and the rest on a stream.
  t.equal(await drawCount("GetNext"), 8);
  t.equal(await drawCount("StreamNext"), 492);
  t.equal((await client.next("SG")).counter, 501);
  t.equal(await drawCount("GetNext"), 9, "a single draw uses a unary call");
});

t.test("an open stream doesn't keep the process alive unless a draw is in flight", async (t) => {
  const { edge, drawCount } = await countedNode(t);
  const program = `
    const { FolioClient } = await import(${JSON.stringify(new URL("../../src/client/folio-client.js", import.meta.url))});
    const { ClientDuplexStreamImpl } = await import("@grpc/grpc-js/build/src/call.js");
    ClientDuplexStreamImpl.prototype.end = () => console.log("the stream was ended");
    const client = new FolioClient({ addresses: ["${edge.address}"], deadlineMs: Infinity });
    for (let count = 0; count < 5; count++) console.log((await client.next("SG")).counter);
    console.log((await client.status("SG")).totalGenerated);`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program]);
  t.equal(stdout, "1\n2\n3\n4\n5\n5\n");
  t.ok(await drawCount("StreamNext"));
});

t.test("draws with a custom deadline are also sent over the stream", async (t) => {
  const { edge, drawCount } = await countedNode(t);
  const client = clientOf(t, edge.address);
  for (let count = 0; count < 3; count++) await client.next("SG", { deadlineMs: 30_000 });
  // The client only switches to a stream after two unary calls, so just the third draw uses it.
  t.equal(await drawCount("StreamNext"), 1);
});

t.test("the client falls back to unary calls if streams are unimplemented", async (t) => {
  const node = await scriptedNode(["answer"]);
  t.teardown(() => node.stop());
  const client = clientOf(t, node.address);
  t.equal((await drawMany(client, 50)).length, 50);
  t.equal(node.draws.length, 50);
});

t.test("a rejection on a stream fails only its own draw", async (t) => {
  const { edge } = await countedNode(t);
  const client = clientOf(t, edge.address);
  const good = drawMany(client, 20);
  const bad = client.next("SG", { documentDate: "2026-02-30" });
  await t.rejects(bad, { name: "FolioError", code: "VALIDATION_ERROR", field: "document_date" });
  t.equal((await good).length, 20);
});

t.test("concurrent draws can share a request id, and one with an oversized field is rejected", async (t) => {
  const { edge } = await countedNode(t);
  const client = clientOf(t, edge.address);
  const numbers = await drawMany(client, 50, { requestId: "nightly" });
  t.equal(new Set(numbers.map(({ counter }) => counter)).size, 50);
  const long = Promise.all([
    ...Array.from({ length: 20 }, () => client.next("SG")),
    client.next("SG", { clientId: "x".repeat(9000) }),
  ]);
  await t.rejects(long, { code: "VALIDATION_ERROR", field: "client_id" });
});

t.test("when a node stops or disconnects, its pending draws complete exactly once on another node", async (t) => {
  const world = new NumberingWorld();
  const nodes = [await countedNode(t, world), await countedNode(t, world), await countedNode(t, world)];
  const client = clientOf(t, ...nodes.map(({ edge }) => edge.address));
  const drawing = Array.from({ length: 100 }, async () => {
    const counters: number[] = [];
    for (let draw = 0; draw < 20; draw++) counters.push((await client.next("SG")).counter);
    return counters;
  });
  await client.next("SG");
  await nodes[0]?.edge.server.drain();
  nodes[1]?.edge.server.close();
  const numbers = (await Promise.all(drawing)).flat();
  t.equal(new Set(numbers).size, 2000);
});

t.test("closing a client finishes the calls that were made, and rejects later ones", async (t) => {
  const { edge } = await countedNode(t);
  const client = clientOf(t, edge.address);
  const made = drawMany(client, 600);
  client.close();
  await t.rejects(client.next("SG"), { code: "NOT_EXECUTED", message: /closed/ });
  t.equal((await made).length, 600);
});
