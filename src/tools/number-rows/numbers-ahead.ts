// Finds the table's numbers that Folio has yet to draw, such as those that an import missed. A run would repeat them.

import type { Definition } from "../../sequence/public/definitions.js";
import { type PlacedCounter, placeReader } from "../../sequence/public/formats.js";
import type { Api } from "../api-calls/calls.js";
import { CommandFailure, unless } from "../api-calls/errors.js";
import { exitCode } from "../api-calls/exit-code.js";
import { parseDefinition } from "../api-calls/format-history.js";
import type { Database, Query } from "./database.js";
import { isKnown } from "./latest-number.js";
import { isRejection } from "./rejections.js";
import type { Table } from "./table.js";

const FETCH_ROWS = 10_000;
/** A preview starts with the released numbers that will be reused. This many usually reach the new ones. */
const PREVIEW_COUNT = 100;

interface TableNumber extends PlacedCounter {
  readonly fullNumber: string;
}

/**
 * Keeps the highest number of each of a sequence's counters, for each date that its numbers show. A counter that never
 * restarts can have 2005-0500 and 2027-0005, of which only the second can still be drawn. Numbers in another format
 * can't be drawn at all.
 */
class HighestNumbers {
  readonly definition: Definition;
  readonly read: (fullNumber: string) => PlacedCounter | undefined;
  readonly bySeries = new Map<string, Map<string, TableNumber>>();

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
    const byDate = this.bySeries.get(series) ?? new Map<string, TableNumber>();
    this.bySeries.set(series, byDate);
    if (counter > (byDate.get(place.date)?.counter ?? -1)) byDate.set(place.date, { counter, place, fullNumber });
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
    const config = await unless(["NOT_FOUND"], folio.call("getSequence", { prefix }));
    // Folio still knows the numbers of a sequence that was deleted.
    if (config !== undefined) sequences.set(prefix, new HighestNumbers(parseDefinition(prefix, config)));
  }
  if (sequences.size > 0) await database.transaction((query) => readNumbers(query, table, sequences));
  const ahead = new Map<string, readonly string[]>();
  for (const [prefix, highest] of sequences) {
    const numbers: string[] = [];
    for (const byDate of highest.bySeries.values()) {
      const number = await findHighestAhead(folio, highest, [...byDate.values()]);
      if (number !== undefined) numbers.push(number);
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

/** @returns the highest of one series' numbers that could still be drawn */
async function findHighestAhead(folio: Api, sequence: HighestNumbers, numbers: readonly TableNumber[]) {
  const { prefix, step } = sequence.definition;
  for (const number of numbers.toSorted((one, other) => other.counter - one.counter)) {
    const { counter, fullNumber } = number;
    if (await isKnown(folio, prefix, fullNumber)) return undefined;
    const next = await previewCounters(folio, sequence, number);
    const last = next.at(-1);
    if (last === undefined) continue;
    return next.includes(counter) || (counter > last && (counter - last) % step === 0) ? fullNumber : undefined;
  }
  return undefined;
}

/** The next counters for a number's date and site. There are none if Folio rejects such a draw, as in a closed year. */
async function previewCounters(folio: Api, { definition, read }: HighestNumbers, { place }: TableNumber) {
  const { site, partition, documentType } = place.scope;
  // The number's own date is the last day that fits it. In the current period, that may be too far ahead for a draw.
  for (const date of new Set(["", place.date])) {
    const request = {
      prefix: definition.prefix,
      count: PREVIEW_COUNT,
      ...(date !== "" && { document_date: date }),
      ...(site !== "" && { site }),
      ...(partition !== "" && { partition }),
      ...(documentType !== "" && { document_type: documentType }),
    };
    const preview = await folio.call("previewNumbers", request).catch((error: unknown) => {
      if (!isRejection(error)) throw error;
    });
    // During the pause after a restore, a preview has no numbers, although they can be drawn afterwards.
    if (preview?.refusal_code === "NOT_EXECUTED")
      throw new CommandFailure(exitCode.notExecuted, `the table's numbers can't be checked yet: ${preview.refusal}`);
    const next = (preview?.full_numbers ?? []).flatMap((fullNumber) => read(fullNumber) ?? []);
    if (next[0]?.place.date === place.date) return next.map(({ counter }) => counter);
  }
  return [];
}
