import { create, createFileRegistry, type DescMessage, fromBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import fc from "fast-check";
import type { FastifyRequest } from "fastify";
import t from "tap";
import { Type } from "typebox";
import { fileDescriptor as olderDescriptor } from "../../../src/generated/sequential_id/sequential_id.descriptor.js";
import { fileDescriptor } from "../../../src/generated/sequentialid/sequential_id.descriptor.js";
import { olderDefinition, sequentialIdDefinition } from "../../../src/server/api/grpc/service-definitions.js";
import { Malformed } from "../../../src/server/api/grpc/strict-decode.js";
import { findLongList } from "../../../src/server/api/rest/json-body.js";
import { stockProtocol } from "../../../src/shop/api/grpc/stock-rpcs.js";
import { plainApp } from "../../../src/shop/api/inventory/base-app.js";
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

t.test("REST rejects a body with over 10 000 unknown values before parsing it", async (t) => {
  const { app } = await startTestServer(t);
  const names = Array.from({ length: 20_000 }, (_, index) => `"k${index}":0`).join();
  // Each text is cut off, which the parser would report.
  const texts = {
    memo: `{"memo":[${items(20_000)}`,
    "me?mo": `{"me\\nmo":${"[".repeat(20_000)}`,
    k10000: `{${names}`,
    "documents.1.k10000": `{"documents":[{},{${names}`,
    "prefix.10000": `{"prefix":[${items(20_000, "0")}`,
  };
  for (const [field, text] of Object.entries(texts)) {
    const { body } = await call(app, postText("/api/v1/documents", text));
    t.match(body, { status: 400, detail: /more than 10000 unknown values/, errors: [{ field }] }, field);
  }
  const misspelt = `{"prefix":"SG","documents":[${items(1000, '{"document_ref":"a","clientId":"b","memo":{}}')}]}`;
  t.match((await call(app, postText("/api/v1/documents", misspelt))).body, { detail: /clientId is not a field/ });
});

const scan = (body: object, text: string) =>
  findLongList({ routeOptions: { schema: { body } } } as FastifyRequest, text.padEnd(4096))?.errors[0]?.field;

t.test("a route that ignores unknown fields accepts any number of them", async (t) => {
  t.equal(scan(Type.Object({}), `{"memo":[${items(20_000)}]}`), undefined);
});

t.test("the scanner finds the same long list as a walk of the parsed body, and never throws", async (t) => {
  const tags = Type.Array(Type.Unknown(), { maxItems: 2 });
  const schema = Type.Object({ tags, rows: Type.Array(Type.Object({ tags }), { maxItems: 3 }) });
  const walk = (node: object | undefined, value: unknown, path: readonly string[]): string | undefined => {
    if (node === undefined || typeof value !== "object" || value === null) return undefined;
    const { items, maxItems, properties = {} } = Object(node);
    for (const [name, member] of Object.entries(value)) {
      if (Array.isArray(value) && Number(name) === maxItems) return path.join(".");
      const inner = Array.isArray(value) ? items : new Map(Object.entries(properties)).get(name);
      const found = walk(inner, member, [...path, name]);
      if (found !== undefined) return found;
    }
    return undefined;
  };
  const marks = fc.string({ unit: fc.constantFrom(...'"\\,:[]{} 0u', '"tags":', '"rows":'), maxLength: 30 });
  const name = fc.oneof(fc.constantFrom("tags", "rows", "constructor"), marks);
  const other = fc.oneof(marks, fc.jsonValue({ maxDepth: 2 }), fc.dictionary(name, fc.array(marks, { maxLength: 4 })));
  const listOf = (item: fc.Arbitrary<unknown>) => fc.oneof(fc.array(item, { maxLength: 4 }), other);
  const row = fc.record({ memo: other, tags: listOf(other) }, { requiredKeys: [] });
  const body = fc.record({ memo: other, rows: listOf(row), tags: listOf(other) }, { requiredKeys: [] });
  const results = new Set<string | undefined>();
  const property = fc.property(body, fc.nat(2), fc.boolean(), marks, fc.nat(), (value, indent, escapes, junk, cut) => {
    const plain = JSON.stringify(value, null, indent);
    const text = escapes ? plain.replaceAll('"tags":', '"t\\u0061gs" :') : plain;
    scan(schema, text.slice(0, cut % text.length) + junk);
    const expected = walk(schema, JSON.parse(text), []);
    results.add(expected?.replace(/\d/, "N"));
    return scan(schema, text) === expected;
  });
  t.doesNotThrow(() => fc.assert(property, { seed: 1, numRuns: 500 }));
  t.same(results, new Set([undefined, "tags", "rows", "rows.N.tags"]));
});
