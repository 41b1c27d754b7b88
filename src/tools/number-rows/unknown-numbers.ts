// For the dry run: finds the kinds of numbers in a table that Folio doesn't know. Numbers that only differ in their
// digits have the same shape, so a provisional number or an old format has its own.

import type { Api } from "../api-calls/calls.js";
import type { Query } from "./database.js";
import { isKnown } from "./latest-number.js";
import type { Table } from "./table.js";

/** How many shapes of numbers are looked up in each sequence. */
const SHAPES_MAX = 10;
/** How many of a shape's numbers are looked up, for its drafts and for its final rows. */
const LOOKUPS_MAX = 100;

/** The last numbers of one shape, from the last backwards. There is one more than is looked up, if there are more. */
export interface Shape {
  readonly drafts: readonly string[];
  readonly finals: readonly string[];
}

/** A shape's last numbers, back to the first that Folio knows. */
export interface UnknownNumbers {
  readonly example: string;
  readonly rows: number;
  /** How many of those rows have no `final_at`. */
  readonly drafts: number;
  /** The counting stopped at its limit. */
  readonly may_be_more: boolean;
  /** One of the numbers of the drafts, and one of the final rows. */
  readonly draft_example: string | null;
  readonly final_example: string | null;
}

/** Each sequence's most common shapes. */
export async function readShapes(query: Query, { name, sql }: Table): Promise<ReadonlyMap<string, readonly Shape[]>> {
  const last = (condition: string) =>
    `coalesce(array_agg(number ORDER BY number DESC) FILTER (WHERE ${condition} AND place <= ${LOOKUPS_MAX + 1}), '{}')`;
  const sequences = await query<{ prefix: string; shapes: Shape[] }>(
    `WITH numbered AS (
       SELECT coalesce(${sql.prefix}, '') AS prefix, translate(${sql.number}, '0123456789', '') AS digitless,
         ${sql.number} AS number, ${sql.final_at} IS NULL AS is_draft
       FROM ${name} t WHERE ${sql.number} <> ''
     ), placed AS (
       SELECT *, row_number() OVER (PARTITION BY prefix, digitless, is_draft ORDER BY number DESC) AS place FROM numbered
     ), grouped AS (
       SELECT prefix, digitless, count(*) AS size,
         json_build_object('drafts', ${last("is_draft")}, 'finals', ${last("NOT is_draft")}) AS shape
       FROM placed GROUP BY 1, 2
     )
     SELECT prefix, to_json((array_agg(shape ORDER BY size DESC, digitless))[1:${SHAPES_MAX}]) AS shapes
     FROM grouped GROUP BY 1`,
  );
  return new Map(sequences.map(({ prefix, shapes }) => [prefix, shapes]));
}

export async function findUnknown(folio: Api, prefix: string, shapes: readonly Shape[]): Promise<UnknownNumbers[]> {
  const untilKnown = async (numbers: readonly string[]) => {
    const unknown: string[] = [];
    for (const number of numbers.slice(0, LOOKUPS_MAX)) {
      if (await isKnown(folio, prefix, number)) break;
      unknown.push(number);
    }
    return { unknown, isCut: unknown.length === LOOKUPS_MAX && numbers.length > LOOKUPS_MAX };
  };
  const found: UnknownNumbers[] = [];
  for (const shape of shapes) {
    const [drafts, finals] = [await untilKnown(shape.drafts), await untilKnown(shape.finals)];
    const all = [...drafts.unknown, ...finals.unknown];
    const example = all.toSorted().at(-1);
    if (example === undefined) continue;
    found.push({
      example,
      rows: all.length,
      drafts: drafts.unknown.length,
      may_be_more: drafts.isCut || finals.isCut,
      draft_example: drafts.unknown[0] ?? null,
      final_example: finals.unknown[0] ?? null,
    });
  }
  return found;
}
