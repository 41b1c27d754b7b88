/** A read that uses an index, or skips part of the history, gives the same answer as a plain scan. */

import type { AuditRecord } from "../../../../src/sequence/audit-trail.js";
import {
  type AuditFilter,
  findPeriod,
  findPeriodEntries,
  listRecords,
  type RecordPage,
} from "../../../../src/sequence/public/queries.js";
import { type Books, insist, type Sequence, same } from "./books.js";
import { allGaps, type Folio, read, sample } from "./reader.js";

const EVERY_ENTRY = [{ first: 1, last: Number.MAX_SAFE_INTEGER }];
const idsOf = (records: readonly AuditRecord[]) => records.map(({ messageId }) => messageId);

async function trail(folio: Folio, prefix: string, filter: AuditFilter): Promise<AuditRecord[]> {
  const records: AuditRecord[] = [];
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: RecordPage = await read(folio, listRecords, { prefix, after, limit: 20, filter });
    records.push(...page.records);
    after = page.next;
  }
  return records;
}

export async function judgeIndexedReads(_books: Books, folio: Folio, { prefix }: Sequence): Promise<void> {
  const all = await trail(folio, prefix, {});
  const kinds = ["reset", "configured", "deleted", "periodClosed"] as const;
  const undated = all.filter(({ kind }) => kinds.some((one) => one === kind));
  same("records without a day", idsOf(await trail(folio, prefix, { kinds })), idsOf(undated));
  await comparePeriods(folio, prefix, all);
  await compareUnconfirmed(folio, prefix);
}

async function comparePeriods(folio: Folio, prefix: string, all: readonly AuditRecord[]): Promise<void> {
  const dayOf = ({ documentDate, time }: AuditRecord) => documentDate || new Date(time).toISOString().slice(0, 10);
  const corrected = all.filter(({ kind }) => kind === "dateCorrected");
  const months = new Set(all.filter(({ ranges }) => ranges?.length).map((record) => dayOf(record).slice(0, 7)));
  for (const period of [...sample([...months], 3), ...sample(corrected, 1).map(dayOf)]) {
    const { days } = await read(folio, findPeriod, { prefix, period });
    insist(days !== undefined, `${period} isn't a period`);
    const corrections = corrected.filter((record) => dayOf(record).startsWith(period));
    const found = await read(folio, findPeriodEntries, { prefix, days, withMoved: true });
    same(`corrections into ${period}`, idsOf(found.corrections), idsOf(corrections));
    const scanned = await folio.period(prefix, period, { entries: EVERY_ENTRY, corrections });
    same(`summary and export of ${period}`, await folio.period(prefix, period), scanned);
  }
}

async function compareUnconfirmed(folio: Folio, prefix: string): Promise<void> {
  const list = async (selected: string, since: number) => {
    const unconfirmed = { since, before: Number.MAX_SAFE_INTEGER };
    const gaps = await allGaps(folio, { prefix: selected, states: [], unconfirmed });
    return gaps
      .filter((gap) => gap.prefix === prefix)
      .map(({ numbers, draw }) => ({ ...numbers, id: draw?.messageId, time: draw?.time ?? 0 }));
  };
  const all = await list(prefix, 0);
  for (const since of sample([...new Set(all.map(({ time }) => time))], 2)) {
    const expected = all.filter(({ time }) => time >= since);
    // Under a pattern, the node searches in another way.
    for (const selected of [prefix, prefix.replace(/[^:]+$/, "*")]) {
      same(`unconfirmed numbers of ${selected} since ${since}`, await list(selected, since), expected);
    }
  }
}
