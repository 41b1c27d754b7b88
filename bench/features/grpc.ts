import { finished } from "node:stream/promises";
import { createFileRegistry, fromBinary, fromJson, type JsonObject, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { Client, credentials, Metadata } from "@grpc/grpc-js";
import { fileDescriptor as numbers } from "../../src/generated/sequentialid/sequential_id.descriptor.js";
import { fileDescriptor as stock } from "../../src/generated/stock/stock.descriptor.js";
import { type Caller, callsOf, type Target } from "./caller.js";
import { REQUEST_OF_RPC, REQUESTS } from "./requests.js";
import type { Fields } from "./rest.js";

/** Their messages don't have the fields of the route with the same name. */
const UNLIKE_ROUTE = ["changeStock"];

function methodsOf(descriptor: string) {
  const file = fromBinary(FileDescriptorProtoSchema, Buffer.from(descriptor, "base64"));
  return [...createFileRegistry(file, () => undefined)].flatMap((type) =>
    type.kind === "service" ? type.methods : [],
  );
}

/** Sends plain RPCs, and leaves their responses undecoded. */
export function grpcCaller({ state, address, apiKey }: Target): Caller {
  const methods = new Map([numbers, stock].flatMap(methodsOf).map((method) => [method.localName, method]));
  const client = new Client(address, credentials.createInsecure());
  const metadata = Metadata.fromHttp2Headers({ "x-api-key": apiKey });
  const asIs = (bytes: Buffer) => bytes;
  const send = async (name: string, fields: Fields) => {
    const method = methods.get(name);
    if (method === undefined) throw new Error(`there is no RPC ${name}`);
    const path = `/${method.parent.typeName}/${method.name}`;
    const request = Buffer.from(toBinary(method.input, fromJson(method.input, fields as JsonObject)));
    // On the wire, a unary response is a stream of one message.
    await finished(client.makeServerStreamRequest(path, asIs, asIs, request, metadata).resume());
  };
  const sampleOf = (name: string) => (UNLIKE_ROUTE.includes(name) ? "" : (REQUEST_OF_RPC[name] ?? name));
  const calls = callsOf(state, REQUESTS, { names: [...methods.keys()], sampleOf, send });
  return { name: "grpc", ...calls, close: () => client.close() };
}
