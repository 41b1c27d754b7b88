import { Parser } from "saxen";

/** Returns an element's raw attributes. `decoded` resolves their entities. */
type Attributes = () => Readonly<Record<string, string>>;

/** Callbacks for readXml(). Element names have no namespace prefix. */
export interface XmlVisitor {
  readonly open?: (name: string, attributes: Attributes, decoded: (text: string) => string) => void;
  readonly close?: (name: string) => void;
  readonly text?: (text: string) => void;
  /** Polled after each chunk; true stops the parsing. */
  readonly isDone?: () => boolean;
}

const CHUNK_BYTES = 65_536;
/** The limit for chunks without any tag. The parser rescans them with each new chunk, which takes quadratic time. */
const SILENT_CHUNKS_MAX = 100;

/** Streams through a document of any length. @throws Error for malformed XML */
export function readXml(xml: Uint8Array, { open, close, text, isDone }: XmlVisitor): void {
  const parser = new Parser();
  const decoder = new TextDecoder();
  let silentChunks = 0;
  parser.on("openTag", (name, attributes, decoded) => {
    silentChunks = 0;
    open?.(localName(name), attributes, decoded);
  });
  parser.on("closeTag", (name) => {
    silentChunks = 0;
    close?.(localName(name));
  });
  if (text !== undefined) parser.on("text", (value, decoded) => text(decoded(value))).on("cdata", text);
  for (let from = 0; from < xml.length; from += CHUNK_BYTES) {
    parser.write(decoder.decode(xml.subarray(from, from + CHUNK_BYTES), { stream: true }));
    if (isDone?.() === true) return;
    silentChunks += 1;
    if (silentChunks > SILENT_CHUNKS_MAX) throw new Error("an element has no end");
  }
  parser.end();
}

function localName(name: string): string {
  return name.slice(name.indexOf(":") + 1);
}
