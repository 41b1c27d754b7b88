// Finds the table's numbers that Folio has yet to draw, such as those that an import missed. A run would repeat them.

import type { Api } from "../../api-calls/calls.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import { parseDefinition } from "../../api-calls/format-history.js";
import type { Definition } from "../../sequence/public/definitions.js";
import { type PlacedCounter, placeReader } from "../../sequence/public/formats.js";
import type { Database, Query } from "./database.js";
import { isKnown } from "./draws.js";
import type { Table } from "./table.js";

const FETCH_ROWS = 10_000;
/** A preview starts with the released numbers that will be reused. This many usually reach the new ones. */
const PREVIEW_COUNT = 100;

interface TableNumber extends PlacedCounter {
  readonly fullNumber: string;
}

/** Keeps the highest number of each of a sequence's counters. Numbers in another format can't be drawn. */
class HighestNumbers {
  readonly definition: Definition;
  readonly read: (fullNumber: string) => PlacedCounter | undefined;
  readonly bySeries = new Map<string, TableNumber>();

  constructor(definition: Definition) {
    this.definition = definition;
    this.read = placeReader(definition);
  }

  add(fullNumber: string): void {
    const found = this.read(fullNumber);
    if (found === undefined || found.counter > this.definition.maximum) return;
    const { counter, place } = found;
    // With a step of 2, another system may have the even numbers. Its highest must not hide the highest odd one.
    const series = `${counter % this.definition.step} ${place.period} ${place.scopeKey}`;
    if (counter > (this.bySeries.get(series)?.counter ?? -1)) this.bySeries.set(series, { counter, place, fullNumber });
  }
}

/** @returns for each of these sequences, the highest number of each series that its counter hasn't passed */
export async function findNumbersAhead(
  database: Database,
  folio: Api,
  table: Table,
  prefixes: readonly string[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const sequences = new Map<string, HighestNumbers>();
  for (const prefix of prefixes) {
    const config = await folio.call("getSequence", { prefix });
    sequences.set(prefix, new HighestNumbers(parseDefinition(prefix, config)));
  }
  if (sequences.size > 0) await database.transaction((query) => readNumbers(query, table, sequences));
  const ahead = new Map<string, readonly string[]>();
  for (const [prefix, highest] of sequences) {
    const numbers: string[] = [];
    for (const number of highest.bySeries.values()) {
      if (await couldBeDrawn(folio, highest, number)) numbers.push(number.fullNumber);
    }
    ahead.set(prefix, numbers.sort());
  }
  return ahead;
}

/** SQL can't find the highest: as text, INV-9 comes after INV-10, and only the format says where the counter is. */
async function readNumbers(query: Query, { name, sql }: Table, sequences: ReadonlyMap<string, HighestNumbers>) {
  await query(`DECLARE numbers NO SCROLL CURSOR FOR
    SELECT ${sql.prefix} AS prefix, ${sql.number} AS number FROM ${name} t WHERE ${sql.number} <> ''`);
  for (;;) {
    const rows = await query<{ prefix: string; number: string }>(`FETCH ${FETCH_ROWS} FROM numbers`);
    if (rows.length === 0) return;
    for (const { prefix, number } of rows) sequences.get(prefix)?.add(number);
  }
}

async function couldBeDrawn(folio: Api, { definition, read }: HighestNumbers, number: TableNumber): Promise<boolean> {
  const { prefix, step } = definition;
  if (await isKnown(folio, prefix, number.fullNumber)) return false;
  const next = (await previewSeries(folio, prefix, number)).map((fullNumber) => read(fullNumber)?.counter);
  const last = next.at(-1);
  if (last === undefined) return false;
  return next.includes(number.counter) || (number.counter > last && (number.counter - last) % step === 0);
}

/** The next numbers of a number's series. There are none if it rejects draws, as in a year that is closed for good. */
async function previewSeries(folio: Api, prefix: string, { place }: TableNumber): Promise<readonly string[]> {
  const { site, partition, documentType } = place.scope;
  // The number's own date is the last day of its period. In the current period, that may be too far ahead for a draw.
  for (const date of new Set(["", place.date])) {
    const request = {
      prefix,
      count: PREVIEW_COUNT,
      ...(date !== "" && { document_date: date }),
      ...(site !== "" && { site }),
      ...(partition !== "" && { partition }),
      ...(documentType !== "" && { document_type: documentType }),
    };
    const preview = await unless(FORBIDDEN, folio.call("previewNumbers", request));
    if (preview?.period === place.period && preview.count > 0) return preview.full_numbers;
  }
  return [];
}
