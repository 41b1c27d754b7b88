import { Parser } from "saxen";

/** Their values are as they stand there: `decoded` makes text of them. */
type Attributes = () => Readonly<Record<string, string>>;

/** Names come without the prefix of their namespace. */
export interface XmlVisitor {
  readonly open?: (name: string, attributes: Attributes, decoded: (text: string) => string) => void;
  readonly close?: (name: string) => void;
  readonly text?: (text: string) => void;
  /** Asked now and then: nothing more is wanted. */
  readonly isDone?: () => boolean;
}

const CHUNK_BYTES = 65_536;
/** Whole chunks without an end of anything: each would be gone through again with the next one. */
const SILENT_CHUNKS_MAX = 100;

/** Goes through a document of any length, and keeps nothing of it. @throws Error for what is not XML */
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
