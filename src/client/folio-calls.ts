import { checkList, checkObject, checkValue } from "./arguments.js";
import { PlainCalls } from "./generated/calls.js";
import type { ExportOptions, ImportOptions, OldNumber } from "./generated/options.js";
import type { FolioEvent, ImportedNumbers } from "./generated/records.js";
import { eventsRequest, exportRecordsRequest } from "./generated/requests.js";
import { shapes } from "./generated/shapes.js";
import { importInCalls } from "./imports.js";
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
    const checked = checkObject(options, shapes.ImportOptions, "options");
    const list = checkList(numbers, shapes.OldNumber, "numbers");
    return importInCalls(checkValue(prefix, "text!", "prefix"), list, checked, (request) =>
      this.caller.run("importNumbers", request, { repeatability: checked.dryRun ? "read" : "keyed", options: checked }),
    );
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
