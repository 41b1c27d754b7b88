import { daysOfPeriod } from "../../../sequence/public/definitions.js";
import type { Api } from "../../api-calls/calls.js";
import { errorCode, FORBIDDEN } from "../../api-calls/errors.js";
import type { PlacedNumber } from "../match-numbers.js";
import type { ListRows } from "../number-lists/number-list.js";
import type { ListedSequence } from "../read-files.js";
import type { Finding } from "../reconciling/findings.js";
import { issuedNumbers } from "../reconciling/issued-numbers.js";
import type { IssuedNumbers } from "../reconciling/match-issues.js";
import { listedNumbers, type MonthExport, whyWholeTrail } from "../reconciling/period-numbers.js";
import { prepareList } from "../reconciling/prepare-list.js";
import { reconcile } from "../reconciling/reconcile.js";

/**
 * A number that isn't a plain draw of its month, such as a reservation, takes up to two requests to look up. With more
 * of them than this, the whole trail is read instead, at a thousand records a request.
 */
const LOOKUPS_MAX = 100;

interface Reader {
  readonly client: Api;
  /** Without it, even one month's list reads the whole audit trail. */
  readonly exportMonth?: MonthExport;
}

/**
 * Finds the numbers that Folio already has under another date than the list, where the list's date fits the number.
 * @param candidates the list's numbers that Folio may already have
 * @param repeated how many of them it has
 */
export async function findCorrections(
  reader: Reader,
  sequence: ListedSequence,
  numbers: ListRows,
  candidates: readonly PlacedNumber[],
  repeated: number,
): Promise<readonly Finding[]> {
  const dated = candidates.filter(({ documentDate, isVoid }) => documentDate !== "" && !isVoid);
  if (dated.length === 0) return [];
  const planned = new Map(dated.map(({ fullNumber, documentDate }) => [fullNumber, documentDate]));
  const list = prepareList(sequence.formats, numbers, { skipsOthers: true });
  // The other candidates have no date to correct, and Folio may have all of them.
  const known = repeated - (candidates.length - dated.length);
  const { findings } = await reconcile(
    list,
    async (needsDates) =>
      (await readMonth(reader, sequence, list.index.month, planned.keys(), known)) ??
      issuedNumbers(reader.client, sequence)(needsDates),
  );
  // If the listed date is outside the number's period, the plan has substituted another day. Don't overwrite Folio's
  // date with that one.
  return findings.filter(
    ({ kind, firstFullNumber, listedDates }) => kind === "date" && planned.get(firstFullNumber) === listedDates[0],
  );
}

/**
 * Reads the month's numbers and the listed ones, as `reconcile --period-only` does.
 * @param month undefined if the list has several
 * @param known how many of the listed numbers Folio has at least
 * @returns undefined if the whole trail must be read instead
 */
async function readMonth(
  { client, exportMonth }: Reader,
  sequence: ListedSequence,
  month: string | undefined,
  listed: Iterable<string>,
  known: number,
): Promise<IssuedNumbers | undefined> {
  const days = month === undefined ? undefined : daysOfPeriod(sequence.formats[0], month);
  if (days === undefined || exportMonth === undefined) return undefined;
  try {
    if ((await whyWholeTrail(client, sequence, days)) !== undefined) return undefined;
    const request = { days, asOf: undefined, listed, exportMonth };
    return await listedNumbers(client, sequence, request, (explained) => known - explained <= LOOKUPS_MAX);
  } catch (error) {
    // The user didn't ask for this shortcut, so it must not fail an import. Unlike the trail's pages, a download
    // doesn't wait for a rate limit.
    if ([...FORBIDDEN, "RATE_LIMIT_EXCEEDED"].includes(errorCode(error))) return undefined;
    throw error;
  }
}
