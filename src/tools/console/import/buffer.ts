// The part of Node's Buffer that the list reader needs, for browsers. scripts/console.mjs injects it.

const decoders = { utf8: new TextDecoder("utf-8", { ignoreBOM: true }), latin1: new TextDecoder("latin1") };

export class Buffer extends Uint8Array {
  // biome-ignore lint/suspicious/noExplicitAny: accepts any source of bytes, like Node's Buffer.from
  static override from(source: any): Buffer {
    const bytes = typeof source === "string" ? new TextEncoder().encode(source) : new Uint8Array(source);
    return new Buffer(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  override toString(encoding: keyof typeof decoders = "utf8"): string {
    return decoders[encoding].decode(this);
  }
}

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}
