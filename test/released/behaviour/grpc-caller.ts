import { execFileSync } from "node:child_process";
import {
  createFileRegistry,
  type DescMessage,
  type DescMethod,
  type FileRegistry,
  fromBinary,
  fromJson,
  type JsonValue,
  toBinary,
} from "@bufbuild/protobuf";
import { isReflectList, isReflectMap, isReflectMessage, reflect } from "@bufbuild/protobuf/reflect";
import { FeatureSet_FieldPresence } from "@bufbuild/protobuf/wkt";
import { Client, credentials, Metadata, type StatusObject, status } from "@grpc/grpc-js";
import { WAIT_MS, within } from "../../cluster/harness/wait.js";
import { ROOT } from "../../runner/files.js";
import { compileProtocols, INTERNAL } from "../protocols.js";
import { type Observation, readText } from "./observation.js";
import type { Rpc } from "./scenario.js";

/** The gRPC definitions that a client's code is generated from. */
export interface Protocol {
  /** The public RPCs, by `SERVICE/RPC`. */
  readonly rpcs: ReadonlyMap<string, DescMethod>;
  /** The messages in an error's trailer. */
  readonly errors: FileRegistry;
}

/** The .proto files of a release or, by default, of this checkout, and the standard health service. */
export function protocolOf(commit?: string): Protocol {
  const released = (folder: string) => {
    if (commit === undefined) return createFileRegistry(compileProtocols(folder));
    const archive = execFileSync("git", ["archive", `${commit}:${folder}`], { cwd: ROOT, timeout: WAIT_MS });
    return createFileRegistry(compileProtocols("-#format=tar", archive));
  };
  const health = createFileRegistry(compileProtocols("node_modules/grpc-health-check/proto"));
  const methods = [...released("proto"), ...health].flatMap((type) =>
    type.kind === "service" && !INTERNAL.test(type.typeName) ? type.methods : [],
  );
  return {
    rpcs: new Map(methods.map((method) => [`${method.parent.typeName}/${method.name}`, method])),
    errors: released("clients/proto"),
  };
}

type Fields = Readonly<Record<string, unknown>>;

/** Calls a node like a client that was generated from this protocol, and so can't see fields that were added later. */
export class GrpcCaller {
  readonly #client: Client;
  readonly #protocol: Protocol;

  constructor(address: string, protocol: Protocol) {
    this.#client = new Client(address, credentials.createInsecure());
    this.#protocol = protocol;
  }

  /**
   * Makes one call. A watch never ends, so it is cancelled after its first response. `fill` replaces placeholders such
   * as `$message_id` with the ids that this build returned.
   */
  async send({ rpc, metadata, body }: Rpc, fill: (text: string) => string): Promise<Observation> {
    const method = this.#protocol.rpcs.get(rpc);
    if (method === undefined) throw new Error(`the release has no ${rpc}`);
    const sent = new Metadata();
    for (const [name, value] of Object.entries(metadata)) if (value !== "") sent.set(name, fill(value));
    // On the wire, every kind of call is a stream in both directions.
    const call = this.#client.makeBidiStreamRequest(
      `/${rpc}`,
      (request: JsonValue) => Buffer.from(toBinary(method.input, fromJson(method.input, request))),
      (bytes) => decode(method.output, bytes),
      sent,
      { deadline: Date.now() + WAIT_MS },
    );
    const headers: Record<string, string> = {};
    call.on("metadata", (initial: Metadata) => {
      for (const id of initial.get("x-request-id")) headers["x-request-id"] = String(id);
    });
    const responses: Fields[] = [];
    const ended = new Promise<StatusObject | undefined>((resolve) => {
      call.on("data", (response: Fields) => {
        responses.push(response);
        if (method.name.startsWith("Watch")) resolve(undefined);
      });
      call.on("error", resolve).on("end", () => resolve(undefined));
    });
    for (const request of [JSON.parse(fill(body))].flat()) call.write(request);
    call.end();
    const error = await within(`the response to ${rpc}`, ended).finally(() => call.cancel());
    const failure = error && { message: error.details, ...this.#readTrailer(error.metadata) };
    return { status: status[error?.code ?? status.OK], headers, failure, body: bodyOf(method, responses) };
  }

  close(): void {
    this.#client.close();
  }

  #readTrailer(trailers: Metadata): Fields {
    const [trailer] = trailers.get("grpc-status-details-bin");
    if (!Buffer.isBuffer(trailer)) return {};
    const read = (name: string, bytes: Uint8Array) => {
      const type = this.#protocol.errors.getMessage(name.replace("type.googleapis.com/google.rpc.", "folio_client."));
      return type && decode(type, bytes);
    };
    const { code, details } = read("folio_client.Status", trailer) as {
      code: number;
      details: { type_url: string; value: Uint8Array }[];
    };
    // A caller skips the details that it doesn't know.
    return { code, details: details.flatMap(({ type_url, value }) => read(type_url, value) ?? []) };
  }
}

function bodyOf({ methodKind, name }: DescMethod, responses: readonly Fields[]): unknown {
  if (methodKind === "unary" && responses.length === 1) return responses[0];
  if (name !== "StreamNext") return [...responses];
  // StreamNext may send its answers in any order and split them over any number of messages, so merge and sort them.
  // The comparison ignores `request_id`, but here the caller chose it, so rename it to `draw` to have it compared.
  return responses
    .flatMap(({ answers }) => answers as Fields[])
    .map(({ request_id, ...answer }) => ({ draw: String(request_id), ...answer }))
    .sort((a, b) => a.draw.localeCompare(b.draw));
}

function decode(type: DescMessage, bytes: Uint8Array): Fields {
  return plain(reflect(type, fromBinary(type, bytes))) as Fields;
}

/**
 * Converts a protobuf value to plain data. Unlike protobuf's JSON form, it includes empty and unset (null) fields.
 * Otherwise a field that gains a value would look like a new field, which the comparison allows.
 */
function plain(value: unknown): unknown {
  if (isReflectList(value)) return [...value].map(plain);
  if (isReflectMap(value)) return Object.fromEntries([...value].map(([key, item]) => [key, plain(item)]));
  if (typeof value === "bigint") return Number(value);
  if (typeof value === "string") return readText(value);
  if (!isReflectMessage(value)) return value;
  return Object.fromEntries(
    value.fields.map((field) => {
      const hasValue = field.presence === FeatureSet_FieldPresence.IMPLICIT || value.isSet(field);
      return [field.name, hasValue ? plain(value.get(field)) : null];
    }),
  );
}
