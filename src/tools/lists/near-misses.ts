// A near miss is a row such as n-0004 or N-004 in a list for N-{SEQ:4}. It doesn't fit the format, but probably means
// N-0004. If it were left out like a credit note, Folio could give that number to a second document.

import { type Definition, givenScope } from "../../sequence/public/definitions.js";
import {
  type LookAlike,
  lookAlikeReader,
  type MeantNumber,
  type NumberPlace,
  numberHead,
  placeReader,
} from "../../sequence/public/formats.js";
import { orShared } from "../api-calls/audit-reader.js";
import type { Api } from "../api-calls/calls.js";
import { FORBIDDEN, unless } from "../api-calls/errors.js";
import { items } from "../api-calls/pages.js";
import { createPlacer, hasNumber, isMismatch } from "./match-numbers.js";
import { dashRepairer } from "./number-lists/look-alikes.js";
import type { NumberList } from "./number-lists/number-list.js";
import { foldedScope } from "./number-lists/other-texts.js";
import { readOtherFormats } from "./other-formats.js";
import { abridge, type Line } from "./spreadsheet/rows.js";

export interface NearMiss {
  readonly line: Line;
  readonly text: string;
  /** The number that the text probably means. */
  readonly fullNumber: string;
  /** The typo may be in the counter, so the text could mean any number. */
  readonly hasWrongCheck: boolean;
  /** The counter may not have passed the real number, so a draw would issue it again. */
  readonly wouldRepeat: boolean;
}

export type NearMisses = ReadonlyMap<Line, NearMiss>;

type Candidate = LookAlike & Pick<NearMiss, "line" | "text">;

/** Beyond this limit, a row counts as a near miss that would repeat. */
const SERIES_READ_MAX = 100;

/**
 * @param formats the formats that the list is read in, the current one first
 * @param imported the last number of each series that is about to be imported
 */
export async function findNearMisses(
  client: Api,
  formats: readonly [Definition, ...Definition[]],
  list: NumberList,
  imported: readonly MeantNumber[] = [],
): Promise<NearMisses> {
  const [definition] = formats;
  const found = new Map<Line, NearMiss>();
  const candidates = list.hasCounters ? [] : findCandidates(formats, list);
  if (candidates.length === 0) return found;
  const isForeign = await foreignNumberTest(client, definition);
  const own = candidates.filter(({ text }) => !isForeign(text));
  const others = new Set(own.filter(({ text }) => list.isOtherText(text)));
  for (const known of await withKnownScope(client, definition, others)) others.delete(known);
  const seriesOf = ({ period, scopeKey }: NumberPlace) => `${period}/${scopeKey}`;
  const ends = new Map(imported.map(({ place, counter }) => [seriesOf(place), counter]));
  const passed = new Map<string, number>();
  for (const { line, text, fullNumber, counter, place, hasWrongCheck } of own.filter((one) => !others.has(one))) {
    const series = seriesOf(place);
    const isAhead = counter > (ends.get(series) ?? -1);
    if (isAhead && !passed.has(series) && passed.size < SERIES_READ_MAX) {
      passed.set(series, await readPassedCounter(client, definition, place));
    }
    const wouldRepeat = hasWrongCheck || (isAhead && counter > (passed.get(series) ?? -1));
    found.set(line, { line, text, fullNumber, hasWrongCheck, wouldRepeat });
  }
  return found;
}

function findCandidates(formats: readonly [Definition, ...Definition[]], list: NumberList): readonly Candidate[] {
  const [definition] = formats;
  const [read, placers] = [lookAlikeReader(definition), formats.map((format) => createPlacer(format, false))];
  const candidates: Candidate[] = [];
  list.each((row) => {
    if (!hasNumber(row, list.mayBeNumber) || placers.some((place) => !isMismatch(place(row)))) return;
    // In a row with a range, the last number is the one that the counter must pass.
    const text = read(row.last) === undefined ? row.text : row.last;
    const meant = read(text);
    if (meant !== undefined && meant.counter <= definition.maximum) candidates.push({ ...meant, line: row.line, text });
  });
  return candidates;
}

/** Returns a test for the numbers of other sequences, and of this one's earlier formats once it is in use. */
async function foreignNumberTest(client: Api, definition: Definition): Promise<(text: string) => boolean> {
  const formats = await readOtherFormats(client, definition);
  const readers = formats.map((format) => ({ head: numberHead(format), read: placeReader(format) }));
  const fits = (text: string) => readers.some(({ head, read }) => text.startsWith(head) && read(text) !== undefined);
  const withDashes = dashRepairer(fits, { formats });
  return (text) => fits(withDashes(text));
}

/**
 * The rows whose site, partition or type the sequence has used. A list knows only its own sites, so it takes "MUC 7" for
 * a remark if it has no other number of MUC.
 */
async function withKnownScope(client: Api, definition: Definition, rows: ReadonlySet<Candidate>) {
  const scoped = [...rows].filter(({ place }) => foldedScope(place.scope).length > 0);
  if (scoped.length === 0) return [];
  const known = new Set<string>();
  const read = placeReader(definition);
  const readAll = async () => {
    for await (const record of items(client, "listRecords", { prefix: definition.prefix })) {
      const scope = read(record.first_full_number ?? "")?.place.scope;
      for (const value of scope === undefined ? [] : foldedScope(scope)) known.add(value);
    }
  };
  await unless([...FORBIDDEN, "NOT_FOUND"], readAll());
  return scoped.filter(({ place }) => foldedScope(place.scope).some((value) => known.has(value)));
}

/** The counter up to which a series issues no new numbers; -1 if the cluster can't tell. */
async function readPassedCounter(client: Api, definition: Definition, place: NumberPlace): Promise<number> {
  const { prefix } = definition;
  const { site, partition, documentType } = givenScope(place.scope);
  const scope = { site, partition, document_type: documentType };
  const rejections = [...FORBIDDEN, "VALIDATION_ERROR", "NOT_FOUND", "CONFLICT", "EXHAUSTED"];
  const status = await unless(rejections, client.call("getStatus", { ...orShared(prefix), ...scope }));
  if (status?.period === place.period) return status.current_counter;
  // A status only shows the current period. A rejected preview proves nothing, since a period can be reopened.
  const request = { prefix, ...scope, count: 1, document_date: place.date || undefined };
  const [next = ""] = (await unless(rejections, client.call("previewNumbers", request)))?.full_numbers ?? [];
  return (placeReader(definition)(next)?.counter ?? 0) - 1;
}

export function nearMissReason({ fullNumber, hasWrongCheck, wouldRepeat }: NearMiss): string {
  if (hasWrongCheck) return `looks like ${fullNumber}, but its check digits are wrong, so it could be any number`;
  return `looks like ${fullNumber}${wouldRepeat ? ", which Folio would issue again" : ""}`;
}

/** Says why the list must not be imported, and how to go on; undefined if no near miss would be issued again. */
export function nearMissProblem(nearMisses: NearMisses): string | undefined {
  const rows = [...nearMisses.values()].filter(({ wouldRepeat }) => wouldRepeat);
  if (rows.length === 0) return undefined;
  const shown = abridge(rows.map(({ line, text, fullNumber }) => `${fullNumber} (line ${line}: ${text})`));
  const doubt = rows.some((row) => row.hasWrongCheck) ? " Wrong check digits can also mean a mistyped counter." : "";
  return `Folio would issue numbers again that the list seems to have: ${shown}.${doubt} Correct these rows, or pass --no-near-miss-check if they belong to other documents`;
}

export function nearMissesJson(nearMisses: NearMisses): readonly object[] {
  return [...nearMisses.values()].map(({ line, text, fullNumber, wouldRepeat }) => {
    return { line, text, full_number: fullNumber, would_repeat: wouldRepeat };
  });
}
