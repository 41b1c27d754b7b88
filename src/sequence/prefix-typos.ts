import { isNearly } from "../lib/similar-names.js";

/** A cluster with more sequences generates their names, and reading them all would take too long. */
export const PREFIXES_COMPARED_MAX = 2000;

export interface PrefixInUse {
  readonly prefix: string;
  /** false: a draw created it. */
  readonly explicit: boolean;
  readonly createdAt: number;
}

export interface Typo {
  readonly prefix: string;
  readonly meant: string;
}

/** The suspects that a draw created, and whose prefix is one keystroke away from a defined or older one. */
export function typosAmong(suspects: readonly PrefixInUse[], inUse: readonly PrefixInUse[]): readonly Typo[] {
  const known = inUse.map(spelt);
  return suspects.map(spelt).flatMap((suspect) => {
    const meant = suspect.explicit ? undefined : known.find((other) => isTypoOf(suspect, other));
    return meant === undefined ? [] : [{ prefix: suspect.prefix, meant: meant.prefix }];
  });
}

export function typoRemedy({ prefix }: Typo): string {
  return `delete it with folio config delete ${prefix} --force --reason typo, or keep it with folio config set ${prefix} --active`;
}

function spelt({ prefix, explicit, createdAt }: PrefixInUse) {
  const text = prefix.toUpperCase();
  return { prefix, explicit, createdAt, text, letters: text.replace(/[0-9]/g, "") };
}

/** PO and SO are two words. */
const WORD_LENGTH_MAX = 2;

function isTypoOf(suspect: ReturnType<typeof spelt>, other: ReturnType<typeof spelt>): boolean {
  if (suspect.text === other.text) return suspect.createdAt > other.createdAt;
  // TILL1 and TILL2 are a family.
  if (suspect.letters === other.letters || other.text.length === 1) return false;
  // So are SHOP-A and SHOP-B, if draws created both.
  if (!other.explicit)
    return other.createdAt < suspect.createdAt && isNearly(suspect.text, other.text, Number.POSITIVE_INFINITY);
  return isNearly(suspect.text, other.text, WORD_LENGTH_MAX);
}
