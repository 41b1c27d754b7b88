import { Metadata, type MethodDefinition, type ServiceError } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { localName } from "../../../../src/sequence/tenants.js";
import { EventFeed } from "../../../../src/server/api/events/feed.js";
import { services } from "../../../../src/server/node/grpc-server.js";
import { stockService } from "../../../../src/shop/api/grpc/stock-rpcs.js";
import { LoneReplica, stockOf } from "../../../shop/api/inventory/stock-edge.js";
import { startTestServer } from "../harness/grpc.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";
import { ownSigner } from "../harness/signer.js";

type Fields = Readonly<Record<string, unknown>>;

/** Builds a request for the RPC, with `prefix` in every field that can name a sequence. */
function requestFor(prefix: string, { requestDeserialize }: MethodDefinition<unknown, unknown>): Fields {
  const empty = requestDeserialize(Buffer.alloc(0)) as Fields;
  const fields: Fields = {
    prefix,
    numberSequence: prefix,
    fullNumber: `${localName(prefix)}-4242`,
    reason: "to see it",
    ttlSeconds: 60n,
    numbers: [{ prefix, fullNumber: `${prefix}-4243`, messageId: "" }],
    dryRun: true,
    createIfNotExists: true,
    config: { prefix, format: "X-%d" },
    draws: [{ requestId: "1", request: { prefix }, timeoutMs: 0n }],
  };
  const counted = empty["count"] === 0 ? { count: 1 } : {};
  return { ...empty, ...counted, ...Object.fromEntries(Object.entries(fields).filter(([name]) => name in empty)) };
}

/**
 * Starts a server, and calls it with a key that is restricted to `prefixes`. Each sequence has drawn number 4242, and
 * the shop has the product MUG. Both are easy to spot if a response leaks them.
 */
async function restrictedCaller(t: Test, prefixes = ["INV"], sequences = ["INV", "ZETA"]) {
  const { backend, access, callRest, make } = await startServerWithKeys(t);
  for (const prefix of sequences) {
    await callRest("POST", `/config/${prefix}`, { format_template: "{PREFIX}-{SEQ:4}" });
    await callRest("POST", `/reset/${prefix}`, { new_value: 4241, reason: "to be seen" });
    await callRest("POST", "/next", { prefix });
  }
  const stock = stockOf(new LoneReplica(3));
  const products = [{ productId: "MUG", name: "Mug", available: 5, price: 1, version: 0 }];
  const author = { principal: "boss", requestId: "", storeId: "" };
  await stock.change({ author, body: { $case: "create", value: { products } } });
  const plugins = [stockService(stock)];
  const { raw } = await startTestServer(t, { backend, access, plugins });
  const metadata = new Metadata();
  metadata.set("x-api-key", await make("shop", "operator", { prefixes }));
  const { signal } = new AbortController();
  const parts = { backend, feed: new EventFeed(backend), plugins, signer: ownSigner() };
  const methods = services({ ...parts, version: "1", leaving: signal }, signal).flatMap(([definition]) =>
    Object.values(definition),
  ) as readonly MethodDefinition<unknown, unknown>[];
  /** Calls the RPC for a sequence, and returns its first response or its error as text. */
  const answerTo = (method: MethodDefinition<unknown, unknown>, prefix: string) =>
    new Promise<string>((resolve) => {
      const { path, requestSerialize, responseDeserialize, requestStream, responseStream } = method;
      const request = requestFor(prefix, method);
      const reply = (answer: unknown) =>
        resolve(JSON.stringify(answer, (_name, value) => (typeof value === "bigint" ? String(value) : value)) ?? "");
      const failed = (error: ServiceError) => resolve(`${error.code}: ${error.details}`);
      if (!responseStream) {
        raw.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, metadata, (error, answer) =>
          error === null ? reply(answer) : failed(error),
        );
        return;
      }
      const open = () => raw.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
      const stream = requestStream
        ? open().end(request)
        : raw.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, metadata);
      stream.once("data", (answer: unknown) => {
        reply(answer);
        stream.cancel();
      });
      stream.on("error", failed);
    });
  return { methods, answerTo };
}

t.test("no RPC leaks another sequence to a restricted key", async (t) => {
  const { methods, answerTo } = await restrictedCaller(t);
  t.ok(methods.length > 30, "the test found the RPCs");
  for (const method of methods) {
    const answer = await answerTo(method, "ZETA");
    const isRefused = /restricted to (INV|specific sequences)/.test(answer);
    if (!isRefused) t.notMatch(answer, /ZETA|424\d/, method.path);
  }
});

t.test("no RPC rejects a restricted key because of a sequence that it has access to", async (t) => {
  const { methods, answerTo } = await restrictedCaller(t);
  for (const method of methods) t.notMatch(await answerTo(method, "INV"), /restricted to INV/, method.path);
});

t.test("no RPC leaks another tenant's data to a tenant's key", async (t) => {
  const { methods, answerTo } = await restrictedCaller(t, ["acme:*"], ["acme:INV", "rival:ZETA"]);
  for (const prefix of ["rival:ZETA", "rival:*", "*:*", "acme:*", "acme:INV", ""]) {
    for (const method of methods) {
      const answer = await answerTo(method, prefix);
      // A rejection repeats the prefix that the caller sent.
      const reply =
        prefix === "" ? answer : answer.replaceAll(`can't read ${prefix}`, "").replaceAll(`can't change ${prefix}`, "");
      t.notMatch(reply, /rival|ZETA|MUG/, `${method.path} about ${prefix}`);
    }
  }
});
