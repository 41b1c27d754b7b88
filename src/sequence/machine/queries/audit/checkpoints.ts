import { journalLink } from "../../../../raft/machine.js";
import type { Found, Query, QueryAnswer } from "../../../query.js";
import type { ChainHead } from "../../../query-types/audit.js";
import { chainHead } from "../../audit/chain.js";
import type { EarlierHeads } from "../../audit/earlier-heads.js";
import type { Reading } from "../../reading.js";
import { absent, unsavedCopy, wasUsed } from "../existence.js";

export async function listCheckpoints(
  reading: Reading,
  query: Query<"checkpoints">,
  earlierHeads: EarlierHeads,
): Promise<QueryAnswer<"checkpoints">> {
  const { prefix, after, limit } = query;
  if (prefix !== undefined) {
    const isKnown = wasUsed(reading, prefix) || unsavedCopy(reading, query, prefix) !== undefined;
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
  more: Pick<Found<"checkpoints">, "next" | "journal">,
): Promise<Found<"checkpoints">> {
  const earlier: ChainHead[] = [];
  for (const { prefix } of heads) earlier.push(await earlierHeads.of(reading, prefix));
  return { kind: "checkpoints", heads, earlier, ...more };
}

async function journalHead(reading: Reading): Promise<ChainHead | undefined> {
  const { index = 0 } = (await reading.lastEntry()) ?? {};
  const link = journalLink(reading, index);
  return link === undefined ? undefined : { prefix: "", record: index, link };
}
