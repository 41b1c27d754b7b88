import { shellWord } from "./shell-word.js";

/**
 * A message without its wording: an id in a catalog, and the values of its placeholders. State machines store these
 * instead of sentences, so that nodes with different wording still write the same bytes.
 */
export interface Message {
  readonly id: string;
  readonly values: MessageValues;
}

/**
 * A placeholder's value. It must not be English text, which could differ between versions: use a nested Message for a
 * phrase. A list is rendered with commas.
 */
type MessageValue = string | number | Message | readonly MessageValue[];
type MessageValues = Readonly<Record<string, MessageValue>>;

/**
 * Sentences by id. A placeholder starts with a lowercase letter, as in `{prefix}`, so `{SEQ}` is plain text.
 * `{site|shell}` quotes its value for a shell. A value can't be stored in quotes, because quoting depends on the
 * platform's Unicode version.
 */
export type Catalog = Readonly<Record<string, string>>;

type Placeholders<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? (Name extends Uncapitalize<Name> ? (Name extends `${infer Bare}|shell` ? Bare : Name) : never) | Placeholders<Rest>
  : never;

/** The arguments that follow an id: its values, if its sentence has placeholders. */
export type ValuesFor<Text> = [Placeholders<Text>] extends [never]
  ? []
  : [values: Readonly<Record<Placeholders<Text>, MessageValue>>];

/** Renders a message as a sentence. If the catalog lacks its id, it returns the message as JSON. */
export function renderMessage(catalog: Catalog, message: Message): string {
  const show = (value: MessageValue = ""): string => {
    if (typeof value !== "object") return String(value);
    return "id" in value ? renderMessage(catalog, value) : value.map(show).join(", ");
  };
  const sentence = catalog[message.id] ?? JSON.stringify(message);
  return sentence.replace(/\{([a-z]\w*)(\|shell)?\}/g, (_, name: string, shell?: string) => {
    const text = show(message.values[name]);
    return shell === undefined ? text : shellWord(text);
  });
}

/** ASCII's record separator, which no sentence starts with. */
const MARK = "\u001e";

/**
 * Encodes a message for a stored field in which older versions stored a sentence. Keys are sorted, so equal messages
 * give equal bytes.
 */
export function encodeMessage(message: Message): string {
  const sorted = (_name: string, value: unknown) =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value;
  return MARK + JSON.stringify(message, sorted);
}

/** The message in a stored text, or the text itself if it is a sentence. */
export function decodeStored(stored: string): Message | string {
  if (!stored.startsWith(`${MARK}{"id":`)) return stored;
  try {
    return JSON.parse(stored.slice(1));
  } catch {
    // It is a sentence after all. One from an older version can start with a caller's text, which may look like the
    // mark.
    return stored;
  }
}

/** The sentence for a stored text. One that was stored as a sentence keeps its wording. */
export function renderStored(catalog: Catalog, stored: string): string {
  const message = decodeStored(stored);
  return typeof message === "string" ? message : renderMessage(catalog, message);
}
