/** The bytes are not a valid message of the peer protocol. */
export class MalformedFrame extends Error {
  override readonly name = "MalformedFrame";
}

/** The generated decoders throw errors of several classes. Whichever it is, the bytes are at fault. */
export function readOrReject<T>(decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    if (error instanceof MalformedFrame) throw error;
    throw new MalformedFrame(`a message cannot be read: ${String(error)}`, { cause: error });
  }
}

/** A Buffer over the same memory. */
export function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
