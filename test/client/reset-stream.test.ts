import { constants, createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import t, { type Test } from "tap";
import { FolioClient as FetchClient } from "../../src/client/fetch.js";
import { FolioClient } from "../../src/client/folio-client.js";
import { GetNextResponse } from "../../src/generated/sequentialid/sequential_id.js";
import { once } from "../cluster/harness/wait.js";
import { failureOf } from "../support/client.js";
import { scriptedNode } from "./scripted-node.js";

type Ending = (stream: ServerHttp2Stream) => void;

const ENDINGS: Readonly<Record<string, Ending>> = {
  ENHANCE_YOUR_CALM: (stream) => stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM),
  INADEQUATE_SECURITY: (stream) => stream.close(constants.NGHTTP2_INADEQUATE_SECURITY),
  too_many_pings: ({ session }) =>
    session?.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM, 0, Buffer.from("too_many_pings")),
  "OK and no message": (stream) => respond(stream, 0),
  "two messages": (stream) => respond(stream, 2),
  "an HTML page": (stream) => {
    stream.respond({ ":status": 200, "content-type": "text/html" });
    stream.end("<html>Please sign in</html>");
  },
  "a GOAWAY that has the code REFUSED_STREAM but includes the call": ({ session, id }) =>
    session?.goaway(constants.NGHTTP2_REFUSED_STREAM, id),
};

function respond(stream: ServerHttp2Stream, messages = 1): void {
  const message = GetNextResponse.encode(GetNextResponse.fromPartial({ fullNumber: "SG1", counter: 1n })).finish();
  const frame = Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message]);
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.end(Buffer.concat(Array(messages).fill(frame)));
}

/** A client of a proxy that reads the first draw and ends it without a response. It answers the later ones. */
async function behindProxy(t: Test, end: Ending) {
  const requests: Buffer[] = [];
  const proxy = createServer().on("stream", (stream, headers) => {
    stream.on("error", () => undefined);
    if (!headers[":path"]?.endsWith("/GetNext")) {
      return stream.respond({ "content-type": "application/grpc", "grpc-status": "12" }, { endStream: true });
    }
    stream.once("data", (request: Buffer) => (requests.push(request) === 1 ? end(stream) : respond(stream)));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const client = new FolioClient({ addresses: [`127.0.0.1:${(proxy.address() as AddressInfo).port}`] });
  t.teardown(() => {
    client.close();
    proxy.close();
  });
  return { client, requests };
}

for (const [name, end] of Object.entries(ENDINGS)) {
  t.test(`a draw that a proxy ends with ${name} has an unknown outcome, and is retried under its key`, async (t) => {
    const keyed = await behindProxy(t, end);
    t.match(await keyed.client.next("SG", { idempotencyKey: "key-17" }), { fullNumber: "SG1" });
    t.match(keyed.requests.map(String), [/key-17/, /key-17/]);

    const keyless = await behindProxy(t, end);
    await failureOf(t, keyless.client.next("SG", { idempotencyKey: "" }), "OUTCOME_UNKNOWN");
    t.equal(keyless.requests.length, 1);
  });
}

t.test("a draw that a proxy refuses is retried, even without a key", async (t) => {
  const { client, requests } = await behindProxy(t, (stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM));
  t.match(await client.next("SG", { idempotencyKey: "" }), { fullNumber: "SG1" });
  t.equal(requests.length, 2);
});

t.test("a gateway's HTTP 404 fails with NOT_FOUND", async (t) => {
  const { client } = await behindProxy(t, (stream) => stream.respond({ ":status": 404 }, { endStream: true }));
  await failureOf(t, client.next("SG"), "NOT_FOUND");
});

t.test("over REST, a gateway's page or its own server error leaves the outcome unknown", async (t) => {
  const replies = [
    new Response("<html>Please sign in</html>"),
    new Response(null, { status: 204 }),
    Response.json({ code: "REQUEST_TIMEOUT" }, { status: 504 }),
    Response.json({ code: "NOT_FOUND" }, { status: 502 }),
    Response.json({ code: "INTERNAL_ERROR" }, { status: 502 }),
  ];
  for (const reply of replies) {
    const client = new FetchClient({ addresses: ["http://127.0.0.1"], fetch: async () => reply });
    await failureOf(t, client.next("SG", { idempotencyKey: "" }), "OUTCOME_UNKNOWN");
  }
});

t.test("a request that is larger than the node accepts fails with PAYLOAD_TOO_LARGE", async (t) => {
  const node = await scriptedNode(["answer"]);
  const client = new FolioClient({ addresses: [node.address] });
  t.teardown(() => {
    client.close();
    node.stop();
  });
  await failureOf(t, client.next("SG", { generatedBy: "x".repeat(5 * 1024 * 1024) }), "PAYLOAD_TOO_LARGE");
});
