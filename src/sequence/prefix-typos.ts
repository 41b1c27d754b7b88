import { isOneEditAway } from "../lib/similar-names.js";
import { localName, tenantOf } from "./tenants.js";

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

/** The suspects that were created by a draw and are one keystroke away from a defined or older prefix of their tenant. */
export function typosAmong(suspects: readonly PrefixInUse[], inUse: readonly PrefixInUse[]): readonly Typo[] {
  const known = inUse.map(withSpelling);
  return suspects.map(withSpelling).flatMap((suspect) => {
    const meant = suspect.explicit
      ? undefined
      : known.find((other) => other.tenant === suspect.tenant && isTypoOf(suspect, other));
    return meant === undefined ? [] : [{ prefix: suspect.prefix, meant: meant.prefix }];
  });
}

/** Deleting the sequence is never advised: the next draw with the same typo would create it again and repeat its numbers. */
export function typoRemedy({ prefix }: Typo): string {
  return `fix the client and deactivate the sequence with folio config set ${prefix} --no-active, or keep it with folio config set ${prefix} --active`;
}

function withSpelling({ prefix, explicit, createdAt }: PrefixInUse) {
  const text = localName(prefix).toUpperCase();
  return { prefix, tenant: tenantOf(prefix), explicit, createdAt, text, letters: text.replace(/[0-9]/g, "") };
}

/** Prefixes this short, such as PO and SO, differ by one letter without being typos. */
const WORD_LENGTH_MAX = 2;

function isTypoOf(suspect: ReturnType<typeof withSpelling>, other: ReturnType<typeof withSpelling>): boolean {
  if (suspect.text === other.text) return suspect.createdAt > other.createdAt;
  // Prefixes that differ only in digits, such as TILL1 and TILL2, are not typos.
  if (suspect.letters === other.letters || other.text.length === 1) return false;
  // Neither are SHOP-A and SHOP-B, if draws created both.
  if (!other.explicit)
    return other.createdAt < suspect.createdAt && isOneEditAway(suspect.text, other.text, Number.POSITIVE_INFINITY);
  return isOneEditAway(suspect.text, other.text, WORD_LENGTH_MAX);
}
