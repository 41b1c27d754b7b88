import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";

/**
 * Bytes that aren't a message of the expected type. If the decoder threw instead, grpc-js would respond with INTERNAL.
 */
export class Malformed {
  constructor(readonly reason: string) {}
}

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Proto3 strings are UTF-8: a caller's broken text must not be stored with replacement characters in it. */
function decodeUtf8(bytes: Uint8Array): string {
  return utf8.decode(bytes);
}

/** The fields that hold nested messages to check as well, by field number. */
export interface NestedMessages extends ReadonlyMap<number, NestedMessages> {}

const NONE: NestedMessages = new Map();

interface Decoder<Message> {
  decode(reader: BinaryReader): Message;
}

/**
 * Decodes a request more strictly than the generated code, which stops silently at a zero tag or a stray end-group tag,
 * and accepts invalid UTF-8.
 * @returns Malformed instead of throwing
 */
export function decodeRequest<Message>(
  decoder: Decoder<Message>,
  bytes: Uint8Array,
  nested: NestedMessages = NONE,
): Message | Malformed {
  try {
    const reader = new BinaryReader(bytes, decodeUtf8);
    requireFields(reader, reader.len, nested);
    reader.pos = 0;
    return decoder.decode(reader);
  } catch (error) {
    if (error instanceof TypeError) return new Malformed("a string field is not valid UTF-8");
    if (error instanceof Error) return new Malformed(error.message);
    throw error;
  }
}

/** @throws Error unless the bytes are a sequence of fields and nothing else, and so are those of `nested` messages */
function requireFields(reader: BinaryReader, end: number, nested: NestedMessages): void {
  while (reader.pos < end) {
    const [field, wireType] = reader.tag();
    const inner = wireType === WireType.LengthDelimited ? nested.get(field) : undefined;
    if (inner === undefined) reader.skip(wireType, field);
    else requireFields(reader, reader.uint32() + reader.pos, inner);
  }
  if (reader.pos !== end) throw new Error("a field extends past the end of its message");
}
