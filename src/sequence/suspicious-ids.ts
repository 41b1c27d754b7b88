import { localName } from "./tenants.js";

/** A description of each kind of suspicious id, worded to complete "… looks like". */
export const SUSPICIOUS_IDS = {
  expression: "an unevaluated expression",
  no_value: 'a spelling of "no value"',
  bare_prefix: "a prefix with nothing after it",
  rounded: "a number that a spreadsheet has rounded",
} as const;

export type SuspiciousId = keyof typeof SUSPICIOUS_IDS;

/**
 * Detects a document id that a bug probably produced, such as "undefined" or "INV-". Other documents would get the same
 * id, and so the same number.
 */
export function suspiciousId(id: string): SuspiciousId | undefined {
  if (id === "" || hasUuidShape(id)) return undefined;
  const text = id.trim();
  if (NO_VALUE.test(text)) return "no_value";
  if (EXPRESSION.test(text)) return "expression";
  if (ROUNDED.test(text)) return "rounded";
  return isBarePrefix(text) ? "bare_prefix" : undefined;
}

/**
 * Whether an id or key is a placeholder, which can't tell documents apart. A rejection is for good, so this is a closed
 * list. Other suspicious ids, such as "order-17-null" or "ymoTphq-", can be real, and only deserve a warning.
 * @param prefix the sequence that the id is for, if any
 */
export function isMissingId(id: string, prefix = ""): boolean {
  const text = id.trim();
  if (text.endsWith("undefined") || text.endsWith("[object Object]")) return true;
  if (endsInSeparator(text) && isKnownPrefix(text, prefix)) return true;
  // This runs for every draw, and nearly every id ends it here.
  if (text === "" || /[1-9]/.test(text)) return false;
  // A digit can make an id unique, but those of the all-zero UUID don't.
  return (NO_VALUE.test(text) || EXPRESSION.test(text)) && !text.replace(/0{8}(-?0000){4}0{8}/, "").includes("0");
}

/** The start of the message that rejects a placeholder. */
export function missingValueProblem(subject: string, text: string): string {
  return `${subject} is ${JSON.stringify(text)}, which looks like a missing value`;
}

/** Whether a tenant, site, partition or document type is what JavaScript prints for a missing one. NA is a real site. */
export function isMissingName(name: string): boolean {
  const text = name.trim();
  return text === "undefined" || text === "null" || text === "[object Object]";
}

/**
 * A fast path that spares UUIDs the regular expressions, since this runs for every draw. It excludes the all-zero UUID
 * by its version digit, so that this one is still reported.
 */
function hasUuidShape(id: string): boolean {
  return id.length === 36 && id[8] === "-" && id[13] === "-" && id[18] === "-" && id[23] === "-" && id[14] !== "0";
}

function anyOf(...patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join("|"));
}

const NO_VALUE = anyOf(
  /(undefined|null|None)$/,
  // Short words need a separator before them, since a random id can end in any three letters.
  /(^|[\W_])(undefined|UNDEFINED|null|Null|NULL|none|None|NONE|nil|NIL|NaN|nan|N\/A|n\/a)[)>\]}"']?$/,
  /^(NA|[Ff]alse|FALSE|\\N|""|''|\[\])$|<(NA|no value)>$/,
  // The integer key of an unsaved row in Java or .NET. After a prefix, 0 is often a real position, as in "order-17-0".
  /^0$/,
  // A spreadsheet's errors, in any language: #REF!, #NAME?, #DIV/0!, #NV, and a column that is too narrow.
  /#¡?[A-Z/0]{3,12}[!?]$|^#(NV|N\/[BD]|#+)$/,
  /0{8}(-0000){4}0{8}[)}]?$|(^|[\W_])0{32}$/,
);

const EXPRESSION = anyOf(
  // {{ id }}, ${id}, #{id}, @{id}, {!Id}, {% id %}, <%= id %>, $(id)
  /\{[{%!]|[$#@%]\{|<%|\$\(/,
  // {}, {0}, {row.id}, <id>. A UUID in braces has dashes or digits, and a mail's <id@host> has an @.
  /\{(\d?|\$?[A-Za-z_][A-Za-z_.[\]'" ]{0,60})\}|<[A-Za-z_][A-Za-z_. -]{0,60}>/,
  // $id, $json.id, %ID%, %s, and a formula
  /(^|[-_:/ ])(\$[A-Za-z_][A-Za-z_.:]{0,60}|%[A-Za-z_]{1,60}%|%[sdv])$|^=[A-Z$]/,
  // An object that was printed instead of its id, in JavaScript, Python and .NET
  /\[object \w+\]|<(function|bound method|built-in|coroutine) | object at 0x|System\.(Object|Collections|Threading)\b/,
  // The same for a binary UUID or another array: System.Byte[] in .NET, [B@1b6d3586 in Java, and Array in PHP
  /System\.\w{1,20}\[\]|\[([BCIJ]|L[\w.$]{1,100};)@[\da-f]{1,8}$|(^|[-_:/ ])(Array|Resource id #\d+)$/,
);

/** 1.28570E+18, 1,2857E+18 or 1E+18. Without a point or a plus sign, it could be hexadecimal. */
const ROUNDED = /(^|[-_:/ ])\d([.,]\d+[Ee]\+?|[Ee]\+)\d{2,3}$/;

const SEPARATORS = "-_:/#.|";
const BETWEEN_WORDS = new RegExp(`[${SEPARATORS} ]+`);
/** invoice, Invoice, creditNote, INV, INV2026 or 2026. */
const WORD = /^(\p{Lu}{1,12}|\p{Lu}?\p{Ll}{2,16}(\p{Lu}\p{Ll}{3,12})?|\p{Lo}{1,12})?\d{0,4}$/u;
const WORDS_MAX = 3;

/**
 * Detects an id such as "INV-", whose variable part is missing. A trailing separator isn't enough, because one random
 * base64url id in 32 ends in "-" or "_". So the text before it must also read as a few words.
 */
function isBarePrefix(text: string): boolean {
  if (!endsInSeparator(text)) return false;
  const words = text.split(BETWEEN_WORDS).slice(0, -1);
  return words.length <= WORDS_MAX && words.every((word) => WORD.test(word));
}

function endsInSeparator(text: string): boolean {
  return text !== "" && SEPARATORS.includes(text.slice(-1));
}

/** The words that programs put before a row's id. The empty one covers an id that has nothing but separators. */
// biome-ignore format: several to a line
const PREFIX_WORDS = new Set([
  "", "bill", "cart", "credit", "creditnote", "doc", "document", "inv", "invoice", "order", "payment", "receipt", "sale",
]);

function isKnownPrefix(text: string, prefix: string): boolean {
  const bare = (name: string) => name.split(BETWEEN_WORDS).join("").toLowerCase();
  const word = bare(text);
  return PREFIX_WORDS.has(word) || word === bare(prefix) || word === bare(localName(prefix));
}
