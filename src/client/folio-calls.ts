import type * as wire from "../generated/sequentialid/sequential_id.js";
import { checkList, checkObject, checkValue } from "./arguments.js";
import { FolioError } from "./error.js";
import { optionalInt64 } from "./fields.js";
import { PlainCalls } from "./generated/calls.js";
import type { ExportOptions, ImportOptions, OldNumber } from "./generated/options.js";
import {
  type DrawnMeanwhile,
  type FolioEvent,
  type ImportedNumbers,
  type ImportedSeries,
  importedNumbersOf,
} from "./generated/records.js";
import { eventsRequest, exportRecordsRequest } from "./generated/requests.js";
import { shapes } from "./generated/shapes.js";
import { type EventsOptions, exportedRecords, followEvents } from "./streams.js";
import type { Transport } from "./transport.js";

/**
 * All calls to Folio, over gRPC (folio-client.ts) or in process (src/node/embedded). Each rejects only with FolioError.
 */
export class FolioCalls extends PlainCalls {
  protected constructor(caller: Transport) {
    super(caller);
  }

  /**
   * Imports numbers that another system issued (operators), ascending within each series. The series continue after
   * them. A long list is sent in several calls. After a failure, send the whole list again: nothing is imported twice.
   */
  async importNumbers(prefix: string, numbers: readonly OldNumber[], options: ImportOptions): Promise<ImportedNumbers> {
    return importInCalls(this.caller, prefix, numbers, options);
  }

  /**
   * Yields every record of a sequence as JSON, oldest first. Written one per line, they are a file that `folio verify`
   * checks.
   */
  async *exportRecords(prefix: string, options: ExportOptions = {}): AsyncGenerator<string, void, undefined> {
    const checked = checkObject(options, shapes.ExportOptions, "options");
    const request = exportRecordsRequest(checkValue(prefix, "text!", "prefix"), checked);
    yield* exportedRecords((after) => this.caller.open("exportRecords", { ...request, after }, checked));
  }

  /**
   * Yields past events, oldest first, and then new ones as they happen. If a node fails, it continues on another: no
   * event is missed or repeated.
   */
  async *events(options: EventsOptions = {}): AsyncGenerator<FolioEvent, void, undefined> {
    const checked = checkObject(options, shapes.EventsOptions, "options");
    const request = eventsRequest(checked);
    yield* followEvents((after) => this.caller.open("watch", { ...request, after }, checked), checked);
  }

  /** Closes the connections. Calls in flight still get their response, but aren't retried. */
  close(): void {
    this.caller.close();
  }
}

/** The maximum that a node accepts in one call. */
const NUMBERS_PER_CALL = 1000;

/** Sends a list of any length in consecutive calls. */
export async function importInCalls(
  transport: Pick<Transport, "run">,
  sequence: string,
  list: readonly OldNumber[],
  given: ImportOptions,
): Promise<ImportedNumbers> {
  const options = checkObject(given, shapes.ImportOptions, "options");
  const numbers = checkList(list, shapes.OldNumber, "numbers");
  const prefix = checkValue(sequence, "text!", "prefix");
  const { reason, dryRun = false, clientId = "", correlationId = "", generatedBy = "" } = options;
  const send = async (from: number, fields: Pick<wire.ImportNumbersRequest, "dryRun" | "behind" | "lastNumbers">) => {
    const listed = numbers.slice(from, from + NUMBERS_PER_CALL).map(numberOf);
    const request = { prefix, numbers: listed, reason, ...fields, clientId, correlationId, generatedBy };
    const sent = transport.run("importNumbers", request, { repeatability: fields.dryRun ? "read" : "keyed", options });
    return importedNumbersOf(await sent.catch((error) => Promise.reject(inWholeList(from, fields.dryRun, error))));
  };
  // A dry run finds each series' last number. The first call names them, so that no draw in between repeats one.
  const ends = new Map<string, string>();
  for (let from = 0; !dryRun && numbers.length > NUMBERS_PER_CALL && from < numbers.length; from += NUMBERS_PER_CALL) {
    const found = await send(from, { dryRun: true, behind: [], lastNumbers: [] });
    for (const one of found.series) ends.set(`${one.period}/${one.scopeKey}`, one.lastFullNumber);
  }
  // If one call can't name them all, the latest series go first.
  const lastNumbers = [...ends.values()].reverse();
  const drawnMeanwhile: DrawnMeanwhile[] = [];
  const series = new Map<string, ImportedSeries>();
  const counts = { takenOver: 0, repeated: 0 };
  let from = 0;
  do {
    const behind = dryRun ? [...series.values()].map(({ lastFullNumber }) => lastFullNumber) : [];
    const imported = await send(from, {
      dryRun,
      behind,
      lastNumbers: lastNumbers.slice(from, from + NUMBERS_PER_CALL),
    });
    drawnMeanwhile.push(...imported.drawnMeanwhile);
    counts.takenOver += imported.takenOver;
    counts.repeated += imported.repeated;
    for (const one of imported.series) {
      const key = `${one.period}/${one.scopeKey}`;
      series.set(key, joined(series.get(key), one));
    }
    from += NUMBERS_PER_CALL;
  } while (from < numbers.length);
  return { ...counts, series: [...series.values()], drawnMeanwhile };
}

function numberOf({ fullNumber, count, documentRef = "", documentDate = "" }: OldNumber): wire.OldNumber {
  return { fullNumber, count: optionalInt64(count, "count"), documentRef, documentDate };
}

function joined(before: ImportedSeries | undefined, next: ImportedSeries): ImportedSeries {
  if (before === undefined) return next;
  const { firstFullNumber, count, missing } = before;
  return { ...next, firstFullNumber, count: count + next.count, missing: missing + next.missing };
}

/** Turns an index within one call into the index within the whole list, and says what the earlier calls did. */
function inWholeList(from: number, dryRun: boolean, error: unknown): unknown {
  if (!(error instanceof FolioError) || from === 0) return error;
  const inList = (text: string) => text.replace(/^numbers\/(\d+)/, (_, place) => `numbers/${from + Number(place)}`);
  const { code, requestId, retryAfterMs, isUnreached, isUnanswered } = error;
  const done = dryRun ? "" : ` (the first ${from} entries are imported, and are skipped if you send the list again)`;
  const details = { requestId, retryAfterMs, isUnreached, isUnanswered, field: inList(error.field), cause: error };
  return new FolioError(code, inList(error.message) + done, details);
}
