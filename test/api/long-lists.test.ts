import { create, createFileRegistry, type DescMessage, fromBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import t from "tap";
import { Type } from "typebox";
import { olderDefinition, sequentialIdDefinition } from "../../src/api/grpc/service-definitions.js";
import { Malformed } from "../../src/api/grpc/strict-decode.js";
import { fileDescriptor as olderDescriptor } from "../../src/generated/sequential_id/sequential_id.descriptor.js";
import { fileDescriptor } from "../../src/generated/sequentialid/sequential_id.descriptor.js";
import { stockProtocol } from "../../src/shop/api/grpc/stock-rpcs.js";
import { plainApp } from "../../src/shop/api/inventory/base-app.js";
import { call, postText, startTestServer } from "./harness/rest.js";

const field = (number: number, bytes: Uint8Array) =>
  new BinaryWriter().tag(number, WireType.LengthDelimited).bytes(bytes).finish();

/** For each list in a message, at any depth: the message with this many empty items in that list. */
function withEachList(message: DescMessage, length: number): Uint8Array[] {
  return message.fields.flatMap((one) => {
    const nested = one.message === undefined ? [] : withEachList(one.message, length);
    const isList = one.fieldKind === "list" || one.fieldKind === "map";
    const own = isList ? [Buffer.concat(Array(length).fill(field(one.number, Buffer.of())))] : [];
    return [...own, ...nested.map((bytes) => field(one.number, bytes))];
  });
}

t.test("gRPC rejects every list of more than 10 000 items before decoding it", async (t) => {
  const protocols = [
    { definition: sequentialIdDefinition, fileDescriptor },
    { definition: olderDefinition, fileDescriptor: olderDescriptor },
    stockProtocol,
  ];
  let lists = 0;
  for (const protocol of protocols) {
    const file = [fromBinary(FileDescriptorProtoSchema, Buffer.from(protocol.fileDescriptor, "base64"))];
    const services = [...createFileRegistry(create(FileDescriptorSetSchema, { file })).files].flatMap(
      (one) => one.services,
    );
    for (const { localName, input } of services.flatMap(({ methods }) => methods)) {
      const decode = (bytes: Uint8Array) => protocol.definition[localName]?.requestDeserialize(Buffer.from(bytes));
      for (const bytes of withEachList(input, 10_000)) t.notOk(decode(bytes) instanceof Malformed, localName);
      for (const bytes of withEachList(input, 10_001)) {
        t.match(decode(bytes).reason, /^[\w.]+ has more than 10000 items/, localName);
        lists++;
      }
    }
  }
  t.ok(lists > 0);
});

const items = (length: number, item = "{}") => Array(length).fill(item).join();

t.test("REST rejects a list that is too long before parsing it", async (t) => {
  const { app } = await startTestServer(t);
  for (const name of ["documents", "\\u0064ocuments"]) {
    // The parser would report that the text is cut off.
    const { status, body } = await call(app, postText("/api/v1/documents", `{"${name}":[${items(300_000)}`));
    t.equal(status, 400);
    t.match(body, { detail: "documents must be an array of 1 to 1000 documents", errors: [{ field: "documents" }] });
  }
});

t.test("only the items of a list that the schema limits are counted", async (t) => {
  const app = plainApp();
  t.teardown(() => app.close());
  const body = Type.Object({
    memo: Type.Unknown(),
    rows: Type.Array(Type.Object({ tags: Type.Array(Type.Unknown(), { maxItems: 2 }) })),
  });
  app.post("/", { schema: { body } }, async () => ({}));
  const send = (tags: string) =>
    app.inject(postText("/", `{"memo":{"tags":[${items(5000)}]},"rows":[{"tags":[]},{"tags":[${tags}]}]}`));
  for (const tags of ['"a,\\",b,c","],["', '[1,2,3],{"a":1,"b":2,"c":3}'])
    t.equal((await send(tags)).statusCode, 200, tags);
  t.match((await send("1,2,3,")).json(), { message: "rows.1.tags must be a list of at most 2 items" });
});
