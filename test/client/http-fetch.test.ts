import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import t, { type Test } from "tap";
import { FolioRestClient, type RestCall } from "../../src/client/rest/client.js";
import { httpFetch, trustedFetch } from "../../src/client/rest/fetch.js";
import { connectRest } from "../../src/tools/cli/base/connection.js";
import { once, until } from "../cluster/harness/wait.js";
import { silentServer } from "./silent-server.js";

// The command line sends its requests with node:http. Each case must end as it does with Node's own `fetch`.

const STATUS = JSON.stringify({ prefix: "Büro" });
const READ: RestCall = { method: "GET", path: "/status/INV", repeatability: "read" };
const WRITE: RestCall = { method: "DELETE", path: "/sequences/INV", body: { reason: "ü" }, repeatability: "once" };

async function serve(t: Test, respond: (response: ServerResponse, request: IncomingMessage) => unknown) {
  const server = createServer((request, response) => void respond(response, request));
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

for (const [name, fetch] of Object.entries({ fetch: trustedFetch(undefined), "node:http": httpFetch(undefined) })) {
  const clientOf = (address: string, deadlineMs = 20_000) =>
    new FolioRestClient({ servers: [address], apiKey: " clé\n", deadlineMs, retry: { attemptsMax: 1 } }, fetch);

  t.test(`${name} sends the body and the headers that nodes and gateways need`, async (t) => {
    const { address } = await serve(t, async (response, request) => {
      const body = (await buffer(request)).toString();
      response
        .setHeader("Idempotency-Replayed", "true")
        .end(JSON.stringify({ prefix: "INV", body, ...request.headers }));
    });
    t.has(await clientOf(address).call(WRITE), {
      body: '{"reason":"ü"}',
      "content-type": "application/json",
      "cache-control": "no-cache",
      "user-agent": "node",
      "x-api-key": "clé",
      replayed: true,
    });
  });

  t.test(`${name} reads a gateway's compressed response, and rejects one that is cut off`, async (t) => {
    let bytes = gzipSync(STATUS);
    const { address } = await serve(t, (response) => response.setHeader("content-encoding", "gzip").end(bytes));
    t.same(await clientOf(address).call(READ), { prefix: "Büro" });
    t.same(
      await clientOf(address)
        .longRead(READ)
        .then(({ body }) => body),
      { prefix: "Büro" },
    );
    bytes = bytes.subarray(0, 20);
    await t.rejects(clientOf(address).call(WRITE), { code: "OUTCOME_UNKNOWN" });
  });

  t.test(`${name} doesn't follow a redirect`, async (t) => {
    const paths: unknown[] = [];
    const { address } = await serve(t, (response, { url }) => {
      paths.push(url);
      response.writeHead(302, { location: "/login" }).end();
    });
    await t.rejects(clientOf(address).call(WRITE), { code: "OUTCOME_UNKNOWN", message: /answered 302 Found/ });
    t.same(paths, ["/api/v1/sequences/INV"]);
  });

  t.test(`${name} only reports NOT_EXECUTED if the request can't have arrived`, async (t) => {
    const closed = await serve(t, () => undefined);
    await once(closed.server.close(), "close");
    await t.rejects(clientOf(closed.address).call(WRITE), { code: "NOT_EXECUTED", message: /ECONNREFUSED/ });
    const reset = await serve(t, (response) => response.destroy());
    await t.rejects(clientOf(reset.address).call(WRITE), { code: "OUTCOME_UNKNOWN" });
    const cutOff = await serve(t, (response) => response.write(STATUS, () => response.destroy()));
    await t.rejects(clientOf(cutOff.address).call(WRITE), { code: "OUTCOME_UNKNOWN" });
    const plain = await serve(t, (response) => response.end(STATUS));
    await t.rejects(clientOf(`https://${plain.address}`).call(WRITE), { code: "NOT_EXECUTED", message: /not use TLS/ });
    const grpc = await serve(t, (_, { socket }) => socket.end(Buffer.of(0, 0, 0, 4, 0, 0, 0, 0, 0)));
    await t.rejects(clientOf(grpc.address).call(WRITE), { code: "NOT_EXECUTED", message: /the gRPC port/ });
  });

  t.test(`${name} gives up at the deadline, before the headers or after them`, async (t) => {
    const late = { code: "OUTCOME_UNKNOWN", message: /did not answer in time/ };
    await t.rejects(clientOf((await silentServer(t)).address, 100).call(WRITE), late);
    const { address } = await serve(t, (response) => response.write("{"));
    await t.rejects(clientOf(address, 200).call(WRITE), late);
  });

  t.test(`${name} streams a download, and closes it when the reader stops`, async (t) => {
    let isClosed = false;
    const { address } = await serve(t, (response) => {
      response.on("close", () => {
        isClosed = true;
      });
      response.setHeader("content-type", "application/x-ndjson").write("first\n");
    });
    for await (const chunk of (await clientOf(address).download("/export/INV")).chunks) {
      t.equal(Buffer.from(chunk).toString(), "first\n");
      break;
    }
    await until(() => isClosed);
    t.ok(isClosed);
  });
}

t.test("a request whose connection isn't ready after ten seconds counts as not executed", async (t) => {
  const { setTimeout: start } = globalThis;
  t.capture(globalThis, "setTimeout", (run: () => void, ms: number) => start(run, ms === 10_000 ? 50 : ms));
  // The TLS handshake never ends.
  const servers = [`https://${(await silentServer(t)).address}`];
  const client = new FolioRestClient({ servers, retry: { attemptsMax: 1 } }, httpFetch(undefined));
  await t.rejects(client.call(WRITE), { code: "NOT_EXECUTED", message: /CONNECT_TIMEOUT/ });
});

t.test("a host that becomes unreachable on an open connection may have executed the request", async (t) => {
  const outcomes = { connect: "NOT_EXECUTED", read: "OUTCOME_UNKNOWN", write: "OUTCOME_UNKNOWN" };
  for (const [syscall, code] of Object.entries(outcomes)) {
    const cause = Object.assign(new Error(`${syscall} EHOSTUNREACH`), { code: "EHOSTUNREACH", syscall });
    // node:http reports the socket's error, and `fetch` wraps it.
    for (const error of [cause, new TypeError("fetch failed", { cause })]) {
      const options = { servers: ["127.0.0.1:8080"], retry: { attemptsMax: 1 } };
      await t.rejects(new FolioRestClient(options, () => Promise.reject(error)).call(WRITE), { code }, syscall);
    }
  }
});

t.test("the command line leaves a proxy from the environment to fetch", async (t) => {
  const { address } = await serve(t, (response) => response.end(STATUS));
  const fetches = t.capture(globalThis, "fetch", fetch);
  for (const [value, count] of [
    [undefined, 0],
    ["1", 1],
  ] as const) {
    t.intercept(process, "env", { value: { NODE_USE_ENV_PROXY: value } });
    await connectRest({ server: address, output: "json" }).call(READ);
    t.equal(fetches().length, count, `NODE_USE_ENV_PROXY=${value}`);
  }
});
