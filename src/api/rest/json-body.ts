import { isUtf8 } from "node:buffer";
import { invalidField, type Problem } from "../schema/problem.js";
import { displayName } from "../schema/validator.js";
import { findDuplicateKey } from "./duplicate-json-keys.js";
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
 * Skips fastify's parser, which is several times slower, for a text that can't poison a prototype: that takes the key
 * `__proto__` or `prototype`, literally or with \u escapes.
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
  return invalidField(field, "absent: no request has a field of this name");
}
