/** The interface through which the reference's checks query Folio, and helpers for paging. */

import {
  type ExportPage,
  exportRecords,
  type Gap,
  type GapCursor,
  type GapSearch,
  listGaps,
  type PeriodEntries,
  type Query,
} from "../../../../src/sequence/public/queries.js";
import type { Finding } from "../../../../src/tools/lists/reconciling/findings.js";
import { type Found, isFound } from "../../questions.js";
import { type Books, type Call, insist } from "./books.js";

export interface SummaryLine {
  readonly month: string;
  readonly first_full_number: string;
  readonly last_full_number: string;
  readonly total: number;
  readonly cancelled: number;
}

/** The read-only operations of the system under test. */
export interface Folio {
  query<Fields, Answer>(query: Query<Fields, Answer>, fields: NoInfer<Fields>): Promise<Awaited<Answer>>;
  /** GET /summary */
  summary(prefix: string): Promise<readonly SummaryLine[]>;
  /** The lines of a period's summary and export. With `entries`, the node reads those instead of searching for them. */
  period(prefix: string, period: string, entries?: PeriodEntries): Promise<readonly string[]>;
  /** The faults and missing numbers that `folio verify` finds in an export. `isPart`: the lines are only its tail. */
  verify(lines: readonly string[], isPart: boolean): readonly unknown[];
  /** What `folio reconcile` finds in a list of these full numbers. */
  reconcile(prefix: string, fullNumbers: readonly string[]): Promise<readonly Finding[]>;
  /** The numbers in a result, formatted as the API formats them. */
  numbersIn(result: Call["result"]): Call["numbers"];
}

export type QueryJudge = (books: Books, folio: Folio) => Promise<void>;

export async function read<Fields, Answer>(
  folio: Folio,
  query: Query<Fields, Answer>,
  fields: NoInfer<Fields>,
): Promise<Found<Answer>> {
  const response = await folio.query(query, fields);
  insist(isFound<Answer>(response), `${query.name} answered ${Object(response).kind}`);
  return response;
}

export async function allGaps(folio: Folio, query: Pick<GapSearch, "prefix" | "states" | "unconfirmed">) {
  const gaps: Gap[] = [];
  let after: GapCursor | undefined;
  do {
    const page = await read(folio, listGaps, { after, limit: 7, ...query });
    gaps.push(...page.gaps);
    after = page.next;
  } while (after !== undefined);
  return gaps;
}

export async function exportLines(folio: Folio, prefix: string): Promise<string[]> {
  const lines: string[] = [];
  for (let after: number | undefined = 0; after !== undefined; ) {
    const page: ExportPage = await read(folio, exportRecords, { prefix, after, until: 0 });
    lines.push(...page.lines);
    after = page.next;
  }
  return lines;
}

/** Up to `count` items, evenly spread, always with the newest. Reading every number would make a life slow. */
export function sample<Item>(items: readonly Item[], count: number): Item[] {
  const distance = Math.ceil(items.length / count);
  return items.filter((_, index) => (items.length - 1 - index) % distance === 0);
}
