// What a country's tax portal rejects or merges, although the profile allows it. These are only warnings: apply never
// reads them, because not every document goes to the portal. ../definition-checks/profile-sources.md has the sources.

import type { Definition, ProfileName } from "../definition/definition.js";
import { profileNamed } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { formatPattern } from "../definition/overlap-index.js";
import { type Cell, commonText } from "../definition/template/overlap.js";
import { tenantOf } from "../tenants.js";

interface Portal {
  /** Matches each character that the portal rejects. `rule` says so to a user. */
  readonly rejects?: { readonly characters: RegExp; readonly rule: string };
  /** Says to a user that the portal ignores letter case; absent if it doesn't. */
  readonly ignoresCase?: string;
}

const PORTALS: Readonly<Partial<Record<ProfileName, Portal>>> = {
  france: {
    rejects: { characters: /[^A-Za-z0-9+_/-]/gu, rule: "French e-invoices only allow A-Z, a-z, 0-9 and + - _ /" },
  },
  italy: { rejects: { characters: /\P{ASCII}/gu, rule: "Italian e-invoices only allow ASCII" } },
  india: { ignoresCase: "India's invoice portal ignores letter case" },
};

/** The warnings about one definition. Each is a sentence with its remedy. */
export interface PortalWarnings {
  readonly ofItself: readonly string[];
  /** A number that the portal would take for one of another format. The caller may have to hide that sequence's name. */
  readonly twin?: CaseTwin | undefined;
}

export interface CaseTwin {
  /** The sequence with the other format. It is the same sequence if that is one of its earlier formats. */
  readonly prefix: string;
  /** In capitals, as the portal stores it. */
  readonly fullNumber: string;
}

export function portalOf({ profile }: Pick<Definition, "profile">): Portal | undefined {
  const name = profileNamed(profile);
  return name && PORTALS[name];
}

/** Warns of characters in the format's fixed text, which includes the prefix and the separator; otherwise "". */
export function characterWarning(definition: Definition): string {
  if (portalOf(definition)?.rejects === undefined) return "";
  const fixedText = templateOf(definition).items.map((item) => (item.kind === "literal" ? item.text : ""));
  const rejected = describeRejected(definition, fixedText.join(""));
  return (
    rejected && `the numbers of ${definition.prefix} contain ${rejected}: if you send such invoices, change the format`
  );
}

/** For example: `"." and "#", but French e-invoices only allow …`; "" if the portal accepts the text. */
function describeRejected(definition: Definition, text: string): string {
  const { rejects } = portalOf(definition) ?? {};
  const found = [...new Set(rejects && text.match(rejects.characters))];
  if (found.length === 0) return "";
  return `${found.map((one) => (one === " " ? "a space" : JSON.stringify(one))).join(" and ")}, but ${rejects?.rule}`;
}

/** One site, partition or document type that has its own counter in a period. */
export interface ScopeInUse {
  readonly period: string;
  readonly value: string;
}

/** Warns of the first site, partition or document type whose numbers the portal rejects or merges; otherwise "". */
export function scopeWarning(definition: Definition, inUse: readonly ScopeInUse[]): string {
  const { prefix, scope } = definition;
  const { ignoresCase } = portalOf(definition) ?? {};
  const noun = scope.replace("_", " ");
  const spellings = new Map<string, string>();
  for (const { period, value } of inUse) {
    const rejected = describeRejected(definition, value);
    if (rejected !== "") {
      return `the numbers of ${prefix} for the ${noun} ${JSON.stringify(value)} contain ${rejected}: if you send such invoices, use another name`;
    }
    const key = `${period}/${value.toUpperCase()}`;
    const other = spellings.get(key);
    if (other !== undefined && ignoresCase !== undefined) {
      const names = [other, value].sort().map((name) => JSON.stringify(name));
      return `the ${noun}s ${names.join(" and ")} of ${prefix} count separately, but ${ignoresCase}, so it takes their numbers for duplicates: use one spelling`;
    }
    spellings.set(key, value);
  }
  return "";
}

/** A format's pattern, prepared for many comparisons. */
export interface Spelling {
  readonly pattern: readonly Cell[];
  /** The same array if the format has no small letters. */
  readonly inCapitals: readonly Cell[];
}

export function spellingOfPattern(pattern: readonly Cell[]): Spelling {
  const hasSmallLetters = pattern.some(({ character }) => character !== character.toUpperCase());
  const capital = (cell: Cell) => ({ ...cell, character: cell.character.toUpperCase() });
  return { pattern, inCapitals: hasSmallLetters ? pattern.map(capital) : pattern };
}

/**
 * A number that both formats produce only if letter case is ignored, as INV-{SEQ} and Inv-{SEQ} do. Formats that produce
 * exactly the same number are left to the overlap check, which rejects them unless a caller allows it.
 */
export function caseTwinOf(a: Spelling, b: Spelling): string | undefined {
  if (a.pattern === a.inCapitals && b.pattern === b.inCapitals) return undefined;
  const merged = commonText(a.inCapitals, b.inCapitals);
  return merged !== undefined && commonText(a.pattern, b.pattern) === undefined ? merged : undefined;
}

/** @param twin `prefix` may be a description instead, such as "another sequence" */
export function twinWarning(definition: Definition, { prefix: other, fullNumber }: CaseTwin): string {
  const { prefix } = definition;
  const rival = other === prefix ? "one of its earlier formats" : other;
  return `${prefix} and ${rival} could produce numbers that differ only in letter case, such as ${fullNumber}, but ${portalOf(definition)?.ignoresCase}: choose a format that differs in more than that`;
}

/**
 * The warnings about each sequence of a new cluster, which has no counters or earlier formats yet.
 * @param pause yields to the event loop
 */
export async function initialPortalWarnings(
  definitions: readonly Definition[],
  pause: () => Promise<void>,
): Promise<readonly string[]> {
  const spellings = definitions.map((one) => ({ prefix: one.prefix, ...spellingOfPattern(formatPattern(one)) }));
  const warnings: string[] = [];
  for (const [index, definition] of definitions.entries()) {
    const ours = spellings[index];
    let warning = characterWarning(definition);
    if (ours !== undefined && portalOf(definition)?.ignoresCase !== undefined) {
      const other = spellings.find((one) => tenantOf(one.prefix) === tenantOf(ours.prefix) && caseTwinOf(ours, one));
      if (other) warning = twinWarning(definition, { prefix: other.prefix, fullNumber: caseTwinOf(ours, other) ?? "" });
      await pause();
    }
    warnings.push(warning);
  }
  return warnings;
}
