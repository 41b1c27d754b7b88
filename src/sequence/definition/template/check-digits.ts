import type { Rule } from "../../levels.js";

interface Check {
  readonly width: number;
  /** Ignores characters that it doesn't use. */
  readonly digitsOf: (text: string) => string;
  readonly needs?: Rule;
  readonly coversLetters?: true;
  /** Its standard fixes the length of a number, so the counter must not gain a digit. */
  readonly hasFixedLength?: true;
}

const ALGORITHMS = {
  /** ISO/IEC 7812-1 annex B. */
  luhn: { width: 1, digitsOf: luhn },
  damm: { width: 1, digitsOf: damm },
  /** ISO 7064 MOD 97-10, which also uses the letters A to Z in either case (A = 10 … Z = 35). */
  mod97: { width: 2, digitsOf: mod97, coversLetters: true },
  /** GS1 General Specifications, section 7.9.1. */
  gs1: { width: 1, digitsOf: gs1, hasFixedLength: true },
  /** The Swiss QR reference: modulo 10, recursive. */
  qr: { width: 1, digitsOf: qr, hasFixedLength: true },
  /** The Belgian structured reference. */
  ogm: { width: 2, digitsOf: ogm, hasFixedLength: true },
  /** ISO 11649. The only check that covers the text after it. */
  rf: { width: 2, digitsOf: (text) => mod97(`${text}RF`), coversLetters: true },
} satisfies Record<string, Check>;

export type CheckAlgorithm = keyof typeof ALGORITHMS;
export const CHECKS: Readonly<Record<CheckAlgorithm, Check>> = ALGORITHMS;

/** The quasigroup of order 10 of H. M. Damm's thesis (2004), row by interim digit. */
const DAMM = [
  "0317598642",
  "7092154863",
  "4206871359",
  "1750983426",
  "6123045978",
  "3674209581",
  "5869720134",
  "8945362017",
  "9438617205",
  "2581436790",
] as const;
/** The carry after each sum of the previous carry and a digit. */
const QR_CARRY = "0946827135";
const ZERO = 48;
const NINE = 57;
const LETTER_A = 65;
const LETTER_Z = 90;
const SMALL_A = 97;
const SMALL_Z = 122;

export function isCheck(name: string): name is CheckAlgorithm {
  return Object.hasOwn(CHECKS, name);
}

/**
 * Joins the pieces of a number, and computes those that are checks. A check covers the text before it, except `rf`,
 * which covers the text after it. A check that follows `rf` only covers the text between the two.
 * @param checks each piece's algorithm; undefined for other pieces
 */
export function withChecks(
  checks: readonly (CheckAlgorithm | undefined)[],
  pieces: readonly string[],
  from = 0,
): string {
  let text = "";
  for (let index = from; index < checks.length; index++) {
    const check = checks[index];
    if (check === "rf") {
      const reference = withChecks(checks, pieces, index + 1);
      return text + CHECKS.rf.digitsOf(reference) + reference;
    }
    text += check === undefined ? pieces[index] : CHECKS[check].digitsOf(text);
  }
  return text;
}

function luhn(text: string): string {
  let sum = 0;
  let doubled = true;
  for (let i = text.length - 1; i >= 0; i--) {
    const digit = text.charCodeAt(i) - ZERO;
    if (digit < 0 || digit > 9) continue;
    if (!doubled) sum += digit;
    else sum += digit > 4 ? 2 * digit - 9 : 2 * digit;
    doubled = !doubled;
  }
  return String((10 - (sum % 10)) % 10);
}

function damm(text: string): string {
  let interim = 0;
  for (let i = 0; i < text.length; i++) {
    const digit = text.charCodeAt(i) - ZERO;
    if (digit < 0 || digit > 9) continue;
    interim = Number(DAMM[interim]?.[digit]);
  }
  return String(interim);
}

function mod97(text: string): string {
  let remainder = 0;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit >= ZERO && unit <= NINE) remainder = (remainder * 10 + unit - ZERO) % 97;
    else if (unit >= LETTER_A && unit <= LETTER_Z) remainder = (remainder * 100 + unit - LETTER_A + 10) % 97;
    else if (unit >= SMALL_A && unit <= SMALL_Z) remainder = (remainder * 100 + unit - SMALL_A + 10) % 97;
  }
  return String(98 - ((remainder * 100) % 97)).padStart(2, "0");
}

function gs1(text: string): string {
  let sum = 0;
  let weight = 3;
  for (let i = text.length - 1; i >= 0; i--) {
    const digit = text.charCodeAt(i) - ZERO;
    if (digit < 0 || digit > 9) continue;
    sum += weight * digit;
    weight = 4 - weight;
  }
  return String((10 - (sum % 10)) % 10);
}

function qr(text: string): string {
  let carry = 0;
  for (let i = 0; i < text.length; i++) {
    const digit = text.charCodeAt(i) - ZERO;
    if (digit >= 0 && digit <= 9) carry = Number(QR_CARRY[(carry + digit) % 10]);
  }
  return String((10 - carry) % 10);
}

function ogm(text: string): string {
  let remainder = 0;
  for (let i = 0; i < text.length; i++) {
    const digit = text.charCodeAt(i) - ZERO;
    if (digit >= 0 && digit <= 9) remainder = (remainder * 10 + digit) % 97;
  }
  return String(remainder === 0 ? 97 : remainder).padStart(2, "0");
}
