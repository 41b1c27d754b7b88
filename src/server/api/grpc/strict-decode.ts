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

/**
 * No RPC accepts a longer list, and most set a lower limit. Items are counted before they are decoded, because an empty
 * one takes two bytes on the wire and hundreds on the heap.
 */
const ITEMS_MAX = 10_000;

/** A message's lists, and its nested messages to check as well, by field number. */
export type Layout = Readonly<Record<number, FieldLayout>>;

interface FieldLayout {
  /** The field's name, if it is a list. */
  readonly list?: string;
  /** Set if the field holds messages. */
  readonly message?: Layout;
}

const NONE: Layout = {};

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
  layout: Layout = NONE,
): Message | Malformed {
  try {
    const reader = new BinaryReader(bytes, decodeUtf8);
    requireFields(reader, reader.len, layout);
    reader.pos = 0;
    return decoder.decode(reader);
  } catch (error) {
    if (error instanceof TypeError) return new Malformed("a string field is not valid UTF-8");
    if (error instanceof Error) return new Malformed(error.message);
    throw error;
  }
}

/**
 * @throws Error unless the bytes are a sequence of fields and nothing else, and no list is too long. The same goes for
 * the nested messages in `layout`.
 */
function requireFields(reader: BinaryReader, end: number, layout: Layout): void {
  let lengths: Map<string, number> | undefined;
  while (reader.pos < end) {
    const [field, wireType] = reader.tag();
    const known = wireType === WireType.LengthDelimited ? layout[field] : undefined;
    if (known?.list !== undefined) {
      lengths ??= new Map();
      const length = (lengths.get(known.list) ?? 0) + 1;
      if (length > ITEMS_MAX) throw new Error(`${known.list} has more than ${ITEMS_MAX} items, which no call accepts`);
      lengths.set(known.list, length);
    }
    if (known?.message === undefined) reader.skip(wireType, field);
    else requireFields(reader, reader.uint32() + reader.pos, known.message);
  }
  if (reader.pos !== end) throw new Error("a field extends past the end of its message");
}
