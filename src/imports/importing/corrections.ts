import { type Api, isUnsupported } from "../../api-calls/calls.js";
import { errorCode, FORBIDDEN } from "../../api-calls/errors.js";
import { daysOfPeriod } from "../../sequence/public/definitions.js";
import type { PlacedNumber } from "../match-numbers.js";
import type { ListRows } from "../number-lists/number-list.js";
import type { ListedSequence } from "../read-files.js";
import type { Finding } from "../reconciling/findings.js";
import { issuedNumbers } from "../reconciling/issued-numbers.js";
import type { IssuedNumbers } from "../reconciling/match-issues.js";
import { type MonthExport, periodNumbers, whyWholeTrail } from "../reconciling/period-numbers.js";
import { prepareList } from "../reconciling/prepare-list.js";
import { reconcile } from "../reconciling/reconcile.js";

interface Reader {
  readonly client: Api;
  /** Without it, even one month's list reads the whole audit trail. */
  readonly exportMonth?: MonthExport;
}

/**
 * Finds the numbers that Folio already has under another date than the list, where the list's date fits the number.
 * @param candidates the list's numbers that Folio may already have
 */
export async function findCorrections(
  reader: Reader,
  sequence: ListedSequence,
  numbers: ListRows,
  candidates: readonly PlacedNumber[],
): Promise<readonly Finding[]> {
  const dated = candidates.filter(({ documentDate, isVoid }) => documentDate !== "" && !isVoid);
  if (dated.length === 0) return [];
  const planned = new Map(dated.map(({ fullNumber, documentDate }) => [fullNumber, documentDate]));
  const list = prepareList(sequence.formats, numbers, { skipsOthers: true });
  const { findings } = await reconcile(
    list,
    async (needsDates) =>
      (await readMonth(reader, sequence, list.index.month, planned.keys())) ??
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
 * @returns undefined if the whole trail must be read instead
 */
async function readMonth(
  { client, exportMonth }: Reader,
  sequence: ListedSequence,
  month: string | undefined,
  listed: Iterable<string>,
): Promise<IssuedNumbers | undefined> {
  const days = month === undefined ? undefined : daysOfPeriod(sequence.formats[0], month);
  if (days === undefined || exportMonth === undefined) return undefined;
  try {
    if ((await whyWholeTrail(client, sequence, days)) !== undefined) return undefined;
    return await periodNumbers(client, sequence, { days, asOf: undefined, listed, exportMonth });
  } catch (error) {
    // The user didn't ask for this shortcut, so it must not fail an import. An older node lacks its calls, and unlike
    // the trail's pages, a download doesn't wait for a rate limit.
    if (isUnsupported(error) || [...FORBIDDEN, "RATE_LIMIT_EXCEEDED"].includes(errorCode(error))) return undefined;
    throw error;
  }
}
