import type * as wire from "../generated/sequentialid/sequential_id.js";
import { checkList, checkObject, checkText } from "./arguments.js";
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
 * All calls to Folio, over gRPC (folio-client.ts) or in process (src/server/node/embedded). Each rejects only with
 * FolioError.
 */
export class FolioCalls extends PlainCalls {
  protected constructor(caller: Transport) {
    super(caller);
  }

  /**
   * Imports numbers that another system issued. Needs the operator role. List each series' numbers in ascending order:
   * its draws then continue after them. A long list is sent in several calls. After a failure, send the whole list
   * again: nothing is imported twice.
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
    const request = exportRecordsRequest(checkText(prefix), checked);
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

  /** Rejects new calls, and closes the connections once the others have ended. Those are still sent, but not retried. */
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
  const options = checkObject(given, shapes.ImportOptions);
  const numbers = checkList(list, shapes.OldNumber, "numbers");
  const prefix = checkText(sequence);
  const { reason, dryRun = false, clientId = "", correlationId = "", generatedBy = "" } = options;
  const sendAll = async (isDryRun: boolean, ends: readonly string[] = []): Promise<ImportedNumbers> => {
    const all = { takenOver: 0, repeated: 0, series: [] as ImportedSeries[], drawnMeanwhile: [] as DrawnMeanwhile[] };
    const series = new Map<string, ImportedSeries>();
    for (let from = 0; from === 0 || from < numbers.length; from += NUMBERS_PER_CALL) {
      const part = <Item>(items: readonly Item[]) => items.slice(from, from + NUMBERS_PER_CALL);
      // A dry run stores nothing, so each of its calls is told where the earlier calls left each series.
      const behind = dryRun ? lastNumbersOf(all) : [];
      const fields = { numbers: part(numbers).map(numberOf), dryRun: isDryRun, behind, lastNumbers: part(ends) };
      const request = { prefix, reason, ...fields, clientId, correlationId, generatedBy };
      const sent = transport.run("importNumbers", request, { repeatability: isDryRun ? "read" : "keyed", options });
      const imported = importedNumbersOf(
        await sent.catch((error) => Promise.reject(inWholeList(from, isDryRun, error))),
      );
      all.takenOver += imported.takenOver;
      all.repeated += imported.repeated;
      all.drawnMeanwhile.push(...imported.drawnMeanwhile);
      for (const one of imported.series) {
        const key = `${one.period}/${one.scopeKey}`;
        series.set(key, joined(series.get(key), one));
      }
      all.series = [...series.values()];
    }
    return all;
  };
  if (dryRun || numbers.length <= NUMBERS_PER_CALL) return sendAll(dryRun);
  // The import takes several calls, and a draw between two of them could issue a number that is later in the list. To
  // prevent that, a dry run first finds each series' last number. The real import sends these as `lastNumbers`, and
  // from then on draws continue after them. One call carries at most NUMBERS_PER_CALL of them. Reversing them protects
  // the series at the end of the list first: those are usually the current ones, which callers draw from.
  return sendAll(false, lastNumbersOf(await sendAll(true)).reverse());
}

function lastNumbersOf({ series }: ImportedNumbers): string[] {
  return series.map((one) => one.lastFullNumber);
}

function numberOf(one: OldNumber): wire.OldNumber {
  return { documentRef: "", documentDate: "", ...one, count: optionalInt64(one.count, "count") };
}

function joined(before: ImportedSeries | undefined, next: ImportedSeries): ImportedSeries {
  if (!before) return next;
  const { firstFullNumber, count, missing } = before;
  return { ...next, firstFullNumber, count: count + next.count, missing: missing + next.missing };
}

/** Turns an index within one call into the index within the whole list, and says what the earlier calls did. */
function inWholeList(from: number, dryRun: boolean, error: unknown): unknown {
  if (!(error instanceof FolioError) || from === 0) return error;
  const inList = (text: string) => text.replace(/(?<=^numbers\/)\d+/, (place) => `${from + Number(place)}`);
  const done = dryRun ? "" : ` (the first ${from} entries are imported, and are skipped if you send the list again)`;
  return new FolioError(error.code, inList(error.message) + done, {
    ...error,
    field: inList(error.field),
    cause: error,
  });
}
