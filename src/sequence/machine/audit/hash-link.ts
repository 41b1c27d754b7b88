import { createHash, hash } from "node:crypto";

/** The links before and after an entry's records, in hexadecimal. */
export interface Links {
  /** "" for the chain's first entry. */
  readonly previous: string;
  readonly link: string;
}

const LINKS = /,"previous":"((?:[0-9a-f]{64})?)","link":"([0-9a-f]{64})"\}$/;

/**
 * Computes the next link: the SHA-256 of the previous link and the entry's records, each on its own line, in
 * hexadecimal. The input is plain text, so that auditors can compute it with other tools (docs/audit.md).
 */
export function nextLink(previous: string, lines: string): string {
  // Hexadecimal output takes half the time of a buffer.
  return hash("sha256", `${previous}\n${lines}`, "hex");
}

/** Appends the links to an entry's last record, for an export. They aren't part of what is hashed. */
export function withLinks(record: string, { previous, link }: Links): string {
  return `${record.slice(0, -1)},"previous":"${previous}","link":"${link}"}`;
}

/** Splits a line of an export into its record and its links. */
export function withoutLinks(line: string): { readonly record: string; readonly links: Links | undefined } {
  const [tail, previous, link] = LINKS.exec(line) ?? [];
  if (tail === undefined || previous === undefined || link === undefined) return { record: line, links: undefined };
  return { record: `${line.slice(0, -tail.length)}}`, links: { previous, link } };
}

/**
 * Hashes a sequence's records from before the cluster had audit chains (level 3). They have no links, so
 * they are hashed together, oldest first, as if they were one entry.
 */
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

  /** The link over the records so far, in hexadecimal. */
  link(): string {
    return this.#hash.copy().digest("hex");
  }
}
