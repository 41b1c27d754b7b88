import { once } from "node:events";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { type Client, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { runProgram } from "../../../../bench/lib/child.js";
import { fileDescriptor } from "../../../../src/generated/sequentialid/sequential_id.descriptor.js";
import { GetNextRequest } from "../../../../src/generated/sequentialid/sequential_id.js";
import { WAIT_MS } from "../../../cluster/harness/wait.js";
import { withoutUnixProgram } from "../../../support/probes.js";
import { errorOf, responseOf, sendBytes, startTestServer } from "../harness/grpc.js";
import { drawn } from "../harness/scripted-backend.js";

const SERVICE = "sequentialid.SequentialIDService";
const identity = (buffer: Buffer): Buffer => buffer;

/** Encodes a protobuf message with one string field. */
function stringField(field: number, value: string): Buffer {
  return Buffer.from(new BinaryWriter().tag(field, WireType.LengthDelimited).string(value).finish());
}

/** Decodes the values of one length-delimited field of a protobuf message, without descending into nested messages. */
function valuesOf(bytes: Uint8Array, wanted: number): Uint8Array[] {
  const reader = new BinaryReader(bytes);
  const values: Uint8Array[] = [];
  while (reader.pos < reader.len) {
    const [field, wireType] = reader.tag();
    if (field === wanted && wireType === WireType.LengthDelimited) values.push(reader.bytes());
    else reader.skip(wireType, field);
  }
  return values;
}

/** Sends one ServerReflectionInfo request, and returns the response. */
function reflect(raw: Client, version: "v1" | "v1alpha", request: Buffer): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    const stream = raw.makeBidiStreamRequest(path, identity, identity);
    stream.once("data", resolve);
    stream.once("error", reject);
    stream.write(request);
    stream.end();
  });
}

t.test("reflection v1 and v1alpha list the public services and return their descriptors", async (t) => {
  const { raw } = await startTestServer(t);
  for (const version of ["v1", "v1alpha"] as const) {
    // The field numbers are those of reflection.proto. In a request, 7 is list_services and 4 is
    // file_containing_symbol. In a response, 6 has the services and 4 the files. In a file's descriptor, 1 is its name
    // and 4 its messages.
    const listed = await reflect(raw, version, stringField(7, "*"));
    const [list] = valuesOf(listed, 6);
    const names = valuesOf(list ?? new Uint8Array(), 1).map((service) =>
      Buffer.from(valuesOf(service, 1)[0] ?? []).toString(),
    );
    t.same(
      names.sort(),
      ["grpc.health.v1.Health", "sequential_id.SequentialIDService", SERVICE, "stock.StockService"],
      version,
    );
    const found = await reflect(raw, version, stringField(4, `${SERVICE}.GetNext`));
    const [file] = valuesOf(valuesOf(found, 4)[0] ?? new Uint8Array(), 1);
    const expectedDescriptor = Buffer.from(fileDescriptor, "base64");
    t.same(
      valuesOf(file ?? new Uint8Array(), 1),
      valuesOf(expectedDescriptor, 1),
      "the descriptor has the file's name",
    );
    t.equal(
      valuesOf(file ?? new Uint8Array(), 4).length,
      valuesOf(expectedDescriptor, 4).length,
      "the descriptor has all of the file's messages",
    );
  }
});

// Unlike the JavaScript libraries, Go's protobuf validates the descriptors that it gets.
t.test("grpcurl describes every service, and checks the health", { skip: withoutUnixProgram("grpcurl") }, async (t) => {
  const { port } = await startTestServer(t);
  const grpcurl = (...words: string[]) => runProgram("grpcurl", ["-plaintext", `127.0.0.1:${port}`, ...words], WAIT_MS);
  t.same(JSON.parse(await grpcurl("grpc.health.v1.Health/Check")), { status: "SERVING" });
  t.match(JSON.parse(await grpcurl("grpc.health.v1.Health/List")), { statuses: { [SERVICE]: { status: "SERVING" } } });
  t.equal((await grpcurl("describe")).match(/ is a service:/g)?.length, 4);
});

async function healthOf(raw: Client, service: string): Promise<number> {
  const answer = await responseOf<Buffer>(sendBytes(raw, "/grpc.health.v1.Health/Check", stringField(1, service)));
  const reader = new BinaryReader(answer);
  reader.tag();
  return reader.uint32();
}

const SERVING = 1;
const NOT_SERVING = 2;

/** Calls Health.Watch, and waits until it reports the wanted status. */
async function watchFor(t: Test, raw: Client, wanted: number): Promise<void> {
  const stream = raw.makeServerStreamRequest(
    "/grpc.health.v1.Health/Watch",
    identity,
    identity,
    stringField(1, SERVICE),
  );
  stream.on("error", () => {});
  for (;;) {
    const [answer] = (await once(stream, "data")) as [Buffer];
    if (new BinaryReader(answer.subarray(1)).uint32() === wanted) break;
  }
  stream.cancel();
  t.pass(`the watcher received status ${wanted}`);
}

t.test("the standard gRPC health service reflects the node's readiness under both service names", async (t) => {
  const { raw, backend } = await startTestServer(t);
  t.equal(await healthOf(raw, ""), SERVING);
  t.equal(await healthOf(raw, SERVICE), SERVING);
  const unknown = await errorOf(sendBytes(raw, "/grpc.health.v1.Health/Check", stringField(1, "no.Such")));
  t.equal(unknown.code, status.NOT_FOUND);
  backend.view = { ...backend.view, ready: false };
  await watchFor(t, raw, NOT_SERVING);
  t.equal(await healthOf(raw, ""), NOT_SERVING);
  backend.view = { ...backend.view, ready: true };
  await watchFor(t, raw, SERVING);
  t.equal(await healthOf(raw, SERVICE), SERVING);
});

t.test(
  "draining finishes in-flight calls and rejects new ones, without waiting for health watch streams",
  async (t) => {
    const { client, raw, backend, server } = await startTestServer(t, { drainMs: 60_000 });
    let finish = (): void => {};
    const request = new Promise<void>((resolve) => {
      backend.result = () => {
        resolve();
        return new Promise((done) => {
          finish = () => done(drawn);
        });
      };
    });
    const watcher = raw.makeServerStreamRequest(
      "/grpc.health.v1.Health/Watch",
      identity,
      identity,
      stringField(1, SERVICE),
    );
    const statuses: number[] = [];
    watcher.on("data", (answer: Buffer) => statuses.push(new BinaryReader(answer.subarray(1)).uint32()));
    const watchEnded = once(watcher, "end");
    await once(watcher, "data");
    const underWay = responseOf<{ counter: bigint }>((done) =>
      client.getNext(GetNextRequest.fromPartial({ prefix: "SG" }), done),
    );
    await request;
    const draining = server.drain();
    await watchEnded;
    t.same(statuses, [SERVING, NOT_SERVING]);
    const late = await errorOf((done) =>
      raw.makeUnaryRequest("/grpc.health.v1.Health/Check", identity, identity, stringField(1, ""), done),
    );
    t.equal(late.code, status.UNAVAILABLE);
    finish();
    t.equal((await underWay).counter, 1n);
    await draining;
  },
);

t.test("draining times out if a call never finishes", async (t) => {
  const { client, backend, server } = await startTestServer(t, { drainMs: 1 });
  const request = new Promise<void>((resolve) => {
    backend.result = () => {
      resolve();
      return new Promise(() => {});
    };
  });
  const hanging = errorOf((done) => client.getNext(GetNextRequest.fromPartial({ prefix: "SG" }), done));
  await request;
  await server.drain();
  server.close();
  const { code } = await hanging;
  // The reset stream or the lost connection, whichever the client sees first.
  t.ok(code === status.CANCELLED || code === status.UNAVAILABLE, status[code]);
});

t.test("if the port is already in use, the error names the address", async (t) => {
  const { port } = await startTestServer(t);
  const other = startTestServer(t).then(({ server }) => server.listen("127.0.0.1", port));
  await t.rejects(other, { message: new RegExp(`^gRPC cannot listen on 127\\.0\\.0\\.1:${port}: .*EADDRINUSE`) });
});

t.test("the server listens on an IPv6 host, or fails with an error that shows the address in brackets", async (t) => {
  const { server } = await startTestServer(t);
  const listening = await server.listen("::1", 0).then(
    () => true,
    (error: Error) => /^gRPC cannot listen on \[::1\]:0: /.test(error.message),
  );
  t.ok(listening);
});
