import { hasCounter, isKeyInUse, listScopeSpellings } from "../../../../src/sequence/public/queries.js";
import { type Books, insist, type Sequence, same } from "./books.js";
import { NO_SCOPE } from "./formats.js";
import { type Folio, read } from "./reader.js";

// Checks the queries that say whether a site, a tenant or a key is already in use.

function scopeKeysOf({ series }: Sequence): readonly string[] {
  return [...new Set([...series.values()].map(({ scopeKey }) => scopeKey))];
}

export async function judgeHasCounter(_books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix } = sequence;
  const used = scopeKeysOf(sequence);
  const any = await read(folio, hasCounter, { prefix });
  same(`whether ${prefix} has a counter`, any, used.length > 0);
  for (const scopeKey of [...used, "site=unused"]) {
    const found = await read(folio, hasCounter, { prefix, scopeKey });
    same(`whether ${prefix} has a counter for ${scopeKey}`, found, used.includes(scopeKey));
  }
}

export async function judgeScopeSpellings(_books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix } = sequence;
  const used = scopeKeysOf(sequence);
  for (const key of used) {
    const { scopeKeys } = await read(folio, listScopeSpellings, { prefix, like: [key.toLowerCase()] });
    const expected = used.filter((other) => other.toLowerCase() === key.toLowerCase());
    same(`the spellings of ${key} in ${prefix}`, [...scopeKeys].sort(), expected.sort());
  }
}

/** A key that certainly still has all of its numbers is in use, and one that no call has sent is free. */
export async function judgeKeysInUse(books: Books, folio: Folio): Promise<void> {
  const isInUse = async (principal: string, prefix: string, idempotencyKey: string) => {
    const provenance = { principal, clientId: "", generatedBy: "", correlationId: "", requestId: "" };
    const request = { count: 1, batch: false, contiguous: false, scope: NO_SCOPE, documentDate: "", documentRef: "" };
    const command = { kind: "draw", provenance, prefix, idempotencyKey, ...request } as const;
    return read(folio, isKeyInUse, command);
  };
  for (const [name, uses] of books.keys) {
    const [principal = "", prefix = "", key = "", ...rest] = name.split(" ");
    insist(!(await isInUse(principal, prefix, "never sent")), `an unused key of ${prefix} is in use`);
    const use = uses.at(-1);
    if (rest.length > 0 || use?.grant === undefined || uses.some(({ isUncertain }) => isUncertain)) continue;
    if (use.expiresAt <= books.steadyTime || use.documentRef !== "" || !use.request.startsWith('["draw"')) continue;
    if (books.held(use.grant).length < use.grant.holdings.length) continue;
    insist(await isInUse(principal, prefix, key), `the key ${key} of ${prefix} isn't in use`);
  }
}
