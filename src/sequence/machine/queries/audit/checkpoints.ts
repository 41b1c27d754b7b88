import { journalLink } from "../../../../raft/machine.js";
import type { ChainHead } from "../../../checkpoint-text.js";
import { chainHead } from "../../audit/chain.js";
import type { EarlierHeads } from "../../audit/earlier-heads.js";
import type { Reading } from "../../reading.js";
import { type Absent, absent, type OrShared, unsavedCopy, wasUsed } from "../existence.js";
import type { Caches } from "../queries.js";

export interface CheckpointListing extends OrShared {
  /** undefined: all sequences. */
  readonly prefix: string | undefined;
  /** Start after this prefix. */
  readonly after: string;
  readonly limit: number;
}

interface CheckpointPage {
  readonly heads: readonly ChainHead[];
  /** For each head: the count and hash of the records that predate chains. */
  readonly earlier: readonly ChainHead[];
  /** The head of the whole journal, numbered by entry, with the prefix "". Only on the first page of all sequences. */
  readonly journal?: ChainHead | undefined;
  readonly next: string | undefined;
}

/** The head of each sequence's chain, ordered by prefix. */
export async function listCheckpoints(
  reading: Reading,
  { prefix, after, limit, orShared }: CheckpointListing,
  { earlierHeads }: Caches,
): Promise<CheckpointPage | Absent> {
  if (prefix !== undefined) {
    const isKnown = wasUsed(reading, prefix) || (orShared === true && unsavedCopy(reading, prefix) !== undefined);
    if (!isKnown) return absent(reading, prefix);
    const head = reading.chain.head(prefix);
    return withEarlier(reading, earlierHeads, head === undefined ? [] : [chainHead(prefix, head)], { next: undefined });
  }
  const heads = await reading.chain.heads(after, limit + 1);
  const page = heads.slice(0, limit);
  const next = heads.length > limit ? page.at(-1)?.prefix : undefined;
  return withEarlier(reading, earlierHeads, page, {
    next,
    journal: after === "" ? await journalHead(reading) : undefined,
  });
}

/**
 * Adds `earlier`: for each sequence, the count and hash of the audit records that are older than its hash chain. They
 * were written by versions of Folio that had no such chains.
 */
async function withEarlier(
  reading: Reading,
  earlierHeads: EarlierHeads,
  heads: readonly ChainHead[],
  more: Pick<CheckpointPage, "next" | "journal">,
): Promise<CheckpointPage> {
  const earlier: ChainHead[] = [];
  for (const { prefix } of heads) earlier.push(await earlierHeads.of(reading, prefix));
  return { heads, earlier, ...more };
}

async function journalHead(reading: Reading): Promise<ChainHead | undefined> {
  const { index = 0 } = (await reading.lastEntry()) ?? {};
  const link = journalLink(reading, index);
  return link === undefined ? undefined : { prefix: "", record: index, link };
}
