import { type Rule, type Rules, supports } from "../../levels.js";
import { CHECKS, isCheck } from "./check-digits.js";
import { PADDING_MAX } from "./counter.js";
import { parseLetters } from "./letters.js";
import {
  type DateToken,
  literal,
  problem,
  type ScopeField,
  type TemplateItem,
  type TemplateProblem,
} from "./template.js";

type Items = readonly TemplateItem[] | TemplateProblem;

interface Token {
  /** What stands between its braces. If it has a `pattern`, these are examples. */
  readonly names: readonly string[];
  readonly pattern?: RegExp;
  /** The rule that introduced it. */
  readonly needs?: Rule | undefined;
  readonly read: (name: string, prefix: string) => Items;
}

/** A fiscal year by both of its calendar years, such as 26-27, 2026/27 or 2026-2027. */
const BOTH_YEARS = /^FY:(YY|YYYY)([-/._ ])(YY|YYYY)$/;
const CHECK = "CHECK:";

/**
 * Every token of a template. The parser, its list of valid tokens and the level that a template needs all come from
 * here. That list is stored with a rejection, so released tokens must keep their order and names.
 */
export const TOKENS: readonly Token[] = [
  { names: ["PREFIX"], read: (_, prefix) => [literal(prefix)] },
  plain("SEQ", { kind: "counter", width: 0 }),
  { names: ["SEQ:6"], pattern: /^SEQ:[1-9]\d?$/, read: paddedCounter },
  { names: ["SEQ:AA001..ZZ999"], pattern: /^SEQ:.*\.\./, read: letteredCounter },
  ...(["YYYY", "YY", "MM", "DD", "DOY", "WW", "Q", "FY"] as const).map((name) => date(name, name)),
  date("FY:YY", "FYYY"),
  date("FY:START", "FYSTART"),
  date("FY:START:YY", "FYSTARTYY"),
  ...(["IYYY", "IY", "BBBB", "BB", "G", "E", "EE"] as const).map((name) => date(name, name)),
  { names: ["FY:YY-YY", "FY:YYYY-YY", "FY:YYYY-YYYY"], pattern: BOTH_YEARS, read: bothYears },
  scope("SITE", "site"),
  scope("PARTITION", "partition"),
  scope("TYPE", "documentType"),
  ...Object.keys(CHECKS)
    .filter(isCheck)
    .map((algorithm) => plain(CHECK + algorithm, { kind: "check", algorithm }, CHECKS[algorithm].needs)),
];

function plain(name: string, item: TemplateItem, needs?: Rule): Token {
  return { names: [name], needs, read: () => [item] };
}

function date(name: string, token: DateToken): Token {
  return plain(name, { kind: "date", token });
}

function scope(name: string, field: ScopeField): Token {
  return plain(name, { kind: "scope", field });
}

function paddedCounter(name: string): Items {
  const width = Number(name.slice("SEQ:".length));
  return width <= PADDING_MAX ? [{ kind: "counter", width }] : invalidWidth(name);
}

function letteredCounter(name: string): Items {
  const letters = parseLetters(name.slice("SEQ:".length), PADDING_MAX);
  return "problem" in letters ? letters : [{ kind: "counter", width: letters.alphabets.length, letters }];
}

function bothYears(name: string): Items {
  const [, begins, between = "", ends] = BOTH_YEARS.exec(name) ?? [];
  return [
    { kind: "date", token: begins === "YY" ? "FYSTARTYY" : "FYSTART" },
    literal(between),
    { kind: "date", token: ends === "YY" ? "FYYY" : "FY" },
  ];
}

const BY_NAME = new Map(TOKENS.flatMap((token) => token.names.map((name) => [name, token])));

/** @param name what stands between the braces */
export function tokenNamed(name: string): Token | undefined {
  return BY_NAME.get(name) ?? TOKENS.find(({ pattern }) => pattern?.test(name));
}

/** A token's items. One that needs a newer level is rejected in the same way as by a version that doesn't know it. */
export function readToken(name: string, prefix: string, rules: Rules): Items {
  const token = tokenNamed(name);
  return token !== undefined && supports(rules, token.needs) ? token.read(name, prefix) : unknownToken(name, rules);
}

function unknownToken(name: string, rules: Rules): TemplateProblem {
  const [word] = name.split(":");
  if (word === "SEQ") return invalidWidth(name);
  const text = `{${name}}`;
  const valid = TOKENS.flatMap(({ names, needs }) => (supports(rules, needs) ? names : []));
  const algorithms = valid.filter((other) => other.startsWith(CHECK)).map((check) => check.slice(CHECK.length));
  const checks = `{${CHECK}${algorithms.join("|")}}`;
  if (word === "CHECK") return problem("unknownCheck", { text, tokens: checks });
  const others = valid.filter((other) => !other.startsWith(CHECK)).map((other) => `{${other}}`);
  return problem("unknownToken", { text, tokens: [...others, checks].join(" ") });
}

function invalidWidth(name: string): TemplateProblem {
  return problem("invalidWidth", { text: `{${name}}`, max: PADDING_MAX });
}
