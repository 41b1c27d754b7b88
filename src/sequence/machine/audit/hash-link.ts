import { createHash, hash } from "node:crypto";

/** Where an entry's records stand in their sequence's chain, in hexadecimal digits. */
export interface Links {
  /** "": they are the first. */
  readonly previous: string;
  readonly link: string;
}

const LINKS = /,"previous":"((?:[0-9a-f]{64})?)","link":"([0-9a-f]{64})"\}$/;

/**
 * The link that follows, in hexadecimal digits: SHA-256 over the one before in hexadecimal digits and the records of one entry, each of them on a line of
 * its own. Text, so that others can make it, too (docs/audit.md).
 */
export function nextLink(previous: string, lines: string): string {
  // Digits take half the time of a buffer.
  return hash("sha256", `${previous}\n${lines}`, "hex");
}

/** The last record of an entry says in an export where the entry stands; the links are no part of what is hashed. */
export function withLinks(record: string, { previous, link }: Links): string {
  return `${record.slice(0, -1)},"previous":"${previous}","link":"${link}"}`;
}

/** A line of an export, taken apart again. */
export function withoutLinks(line: string): { readonly record: string; readonly links: Links | undefined } {
  const [tail, previous, link] = LINKS.exec(line) ?? [];
  if (tail === undefined || previous === undefined || link === undefined) return { record: line, links: undefined };
  return { record: `${line.slice(0, -tail.length)}}`, links: { previous, link } };
}

/** Records of before there were chains, oldest first, as if they had been written at once: one link for all of them. */
export class EarlierRecords {
  readonly #hash = createHash("sha256").update("\n");
  #records = 0;

  get records(): number {
    return this.#records;
  }

  add(record: string): void {
    this.#records++;
    this.#hash.update(`${record}\n`);
  }

  /** In hexadecimal digits, of those so far. */
  link(): string {
    return this.#hash.copy().digest("hex");
  }
}
