import { plainList } from "../../node/config/unquote.js";

export const HIDDEN = "[hidden]";

/** A shorter secret would match ordinary text by chance. */
const SECRET_LENGTH_MIN = 4;

/** Patterns of secrets that other programs may have written. Folio's own log has none. */
const SHAPES: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(-----END [A-Z ]*PRIVATE KEY-----|$)/g, HIDDEN],
  [/\bfolio_[\w-]{20,}/g, HIDDEN],
  [/\b(Bearer|Basic)\s+[\w.~+/=-]+/gi, `$1 ${HIDDEN}`],
  [/((?:api[_-]?keys?|password|secret|token)["']?\s*[:=]\s*["']?)[^\s"',;&}[]+/gi, `$1${HIDDEN}`],
  [/(:\/\/)[^/\s@"']+@/g, `$1${HIDDEN}@`],
  // A query string may name a person. Only a space or an unescaped quote ends it, because callers can send any other
  // byte.
  [/(?<=\/[^ \t\r\n"?]*\?)(?:\\.|[^ \t\r\n"\\])+/g, HIDDEN],
];

/** Returns a function that hides secrets in text. @param secrets known values, hidden wherever they occur */
export function redactor(secrets: readonly string[]): (text: string) => string {
  const known = [...new Set(secrets)].filter(({ length }) => length >= SECRET_LENGTH_MIN);
  // Replace longer secrets first, since one may contain another.
  known.sort((left, right) => right.length - left.length);
  return (text) => {
    const without = known.reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), text);
    return SHAPES.reduce((rest, [shape, instead]) => rest.replace(shape, instead), without);
  };
}

/** The keys in API_KEYS or ADMIN_API_KEYS, with and without the names before them. */
export function keysIn(variable: string): readonly string[] {
  return plainList(variable).flatMap((part) => [part, part.replace(/^[^:]*:\s+/, "")]);
}
