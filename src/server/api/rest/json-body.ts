import { isUtf8 } from "node:buffer";
import type { FastifyRequest } from "fastify";
import { invalidField, type Problem } from "../schema/problem.js";
import { displayName } from "../schema/validator.js";
import { parseWhenDue } from "./scheduler.js";
import type { RestApp } from "./types.js";

/** Property names that could pollute a prototype. No request has such a field. */
const POISON = ["__proto__", "constructor"];

/**
 * Accepts only application/json in valid UTF-8 and without duplicate keys, so that no text is stored with replacement
 * characters. fastify's parser reports malformed JSON and prototype poisoning with the same error; this one tells them
 * apart.
 */
export function acceptJsonOnly(app: RestApp): void {
  const parse = app.getDefaultJsonParser("error", "error");
  app.removeAllContentTypeParsers();
  app.addContentTypeParser<Buffer>("application/json", { parseAs: "buffer" }, (request, body, done) => {
    const read = () => {
      if (!isUtf8(body)) {
        done(invalidField("", "JSON in UTF-8"));
        return;
      }
      const text = body.toString("utf8");
      const tooLong = findLongList(request, text);
      if (tooLong !== undefined) return done(tooLong);
      const check = (error: Error | null, value?: unknown) => {
        if (error) return done(describeBadJson(text));
        const duplicate = findDuplicateKey(text);
        return duplicate === undefined ? done(null, value) : done(invalidField(displayName(duplicate), "sent once"));
      };
      const value = parseHarmless(text);
      if (value === undefined) void parse(request, text, check);
      else check(null, value);
    };
    // Many clients send the type with every call. Routes that need a body reject its absence.
    if (body.length === 0) done(null, undefined);
    else parseWhenDue(body.length, read);
  });
}

/**
 * Parses with plain JSON.parse, which is several times faster than fastify's parser, if the text can't poison a
 * prototype. Poisoning needs the key `__proto__` or `prototype`, written literally or with \u escapes.
 * @returns undefined if fastify's parser must decide
 */
function parseHarmless(text: string): unknown {
  if (text.includes("proto") || text.includes("\\u")) return undefined;
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function describeBadJson(text: string): Problem {
  if (text.trim() === "") return invalidField("", "a JSON object, not an empty body");
  try {
    JSON.parse(text);
  } catch {
    return invalidField("", "well-formed JSON");
  }
  // The JSON is well-formed, so the parser rejected one of these names, possibly escaped.
  const field = POISON.find((name) => text.includes(name)) ?? "__proto__";
  return invalidField(field, "omitted: this field name is not allowed");
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

/**
 * Finds the first duplicate key of the outermost object. JSON.parse silently keeps the last value, while a gateway or a
 * log may keep the first, so the request is ambiguous.
 * @param text well-formed JSON
 */
export function findDuplicateKey(text: string): string | undefined {
  const seen = new Set<string>();
  let depth = 0;
  let opening = 0;
  let closing = 0;
  for (let at = 0; at < text.length; at++) {
    switch (text.charCodeAt(at)) {
      case QUOTE:
        opening = at;
        closing = closingQuote(text, at);
        at = closing;
        break;
      case COLON: {
        if (depth !== 1) break;
        const name = unquote(text.slice(opening, closing + 1));
        if (seen.has(name)) return name;
        seen.add(name);
        break;
      }
      case OPEN_BRACE:
      case OPEN_BRACKET:
        depth++;
        break;
      case CLOSE_BRACE:
      case CLOSE_BRACKET:
        depth--;
        break;
    }
  }
  return undefined;
}

/** A shorter body is cheap to parse and validate, whatever it holds. */
const SCANNED_LENGTH_MIN = 4096;
/** A body with fewer unknown values is left to the validator, whose errors are more helpful. */
const UNKNOWN_VALUES_MAX = 10_000;

interface SchemaNode {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  readonly items?: SchemaNode;
  readonly maxItems?: number;
  readonly additionalProperties?: unknown;
}

/**
 * Finds a list with more items than the route's schema allows, without parsing the body. A megabyte of empty items
 * would take many times as much memory to parse and validate. If the route rejects unknown fields, the values that its
 * schema doesn't describe count as one more list.
 */
export function findLongList(request: FastifyRequest, text: string): Problem | undefined {
  if (text.length < SCANNED_LENGTH_MIN) return undefined;
  const position = new SchemaPosition(Object(request.routeOptions.schema?.body));
  let quoted = "";
  let tooLong: Problem | undefined;
  for (let at = 0; at < text.length && tooLong === undefined; at++) {
    switch (text.charCodeAt(at)) {
      case QUOTE:
        quoted = text.slice(at, closingQuote(text, at) + 1);
        at += quoted.length - 1;
        break;
      case COLON:
        if (!position.enterField(quoted)) return undefined;
        quoted = "";
        break;
      case COMMA:
        tooLong = position.countUnknown() ?? position.countItem();
        break;
      case OPEN_BRACE:
        tooLong = position.open("");
        break;
      case OPEN_BRACKET:
        tooLong = position.open(0);
        break;
      case CLOSE_BRACE:
      case CLOSE_BRACKET:
        position.close();
        break;
    }
  }
  return tooLong;
}

/** Follows a scan of JSON text through the text's schema. */
class SchemaPosition {
  /** The open objects and arrays, each with the name or index of its current member. */
  readonly #levels: { readonly schema: SchemaNode; member: string | number }[] = [];
  /** The depth within a value that the schema doesn't describe. */
  #unknownDepth = 0;
  #unknownValues = 0;

  constructor(private readonly root: SchemaNode) {}

  /** @returns the result of `countUnknown` for the object or array that begins */
  open(member: "" | 0): Problem | undefined {
    const tooMany = this.countUnknown();
    const schema = this.#memberSchema();
    if (schema === undefined) this.#unknownDepth++;
    else this.#levels.push({ schema, member });
    return tooMany;
  }

  close(): void {
    if (this.#unknownDepth > 0) this.#unknownDepth--;
    else this.#levels.pop();
  }

  /** @returns false if the name is malformed, which the parser reports */
  enterField(quoted: string): boolean {
    const level = this.#current();
    try {
      if (level !== undefined) level.member = unquote(quoted);
      return true;
    } catch {
      return false;
    }
  }

  /** @returns the error if another item follows the last one that the list may have */
  countItem(): Problem | undefined {
    const level = this.#current();
    if (typeof level?.member !== "number") return undefined;
    const { maxItems, description } = level.schema;
    if (++level.member !== maxItems) return undefined;
    const path = this.#levels.slice(0, -1).map(({ member }) => member);
    return invalidField(path.join("."), description ?? `a list of at most ${maxItems} items`);
  }

  /** Counts the current value if the schema doesn't describe it. @returns the error if that is one too many */
  countUnknown(): Problem | undefined {
    if (this.root.additionalProperties !== false || this.#memberSchema() !== undefined) return undefined;
    if (++this.#unknownValues <= UNKNOWN_VALUES_MAX) return undefined;
    const field = displayName(this.#levels.map(({ member }) => member).join("."));
    return invalidField(field, `omitted: the request has more than ${UNKNOWN_VALUES_MAX} unknown values`);
  }

  #current() {
    return this.#unknownDepth > 0 ? undefined : this.#levels.at(-1);
  }

  #memberSchema(): SchemaNode | undefined {
    if (this.#unknownDepth > 0) return undefined;
    const level = this.#levels.at(-1);
    if (level === undefined) return this.root;
    const { items, properties = {} } = level.schema;
    if (typeof level.member === "number") return items;
    return Object.hasOwn(properties, level.member) ? properties[level.member] : undefined;
  }
}

/** Finds the next unescaped quote after the opening one. */
function closingQuote(text: string, opening: number): number {
  let at = text.indexOf('"', opening + 1);
  while (at > 0 && isEscaped(text, at)) at = text.indexOf('"', at + 1);
  return at < 0 ? text.length : at;
}

function isEscaped(text: string, at: number): boolean {
  let backslashes = 0;
  while (text.charAt(at - 1 - backslashes) === "\\") backslashes++;
  return backslashes % 2 === 1;
}

function unquote(quoted: string): string {
  return quoted.includes("\\") ? String(JSON.parse(quoted)) : quoted.slice(1, -1);
}
