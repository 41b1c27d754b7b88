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
 * All calls to Folio, wherever it runs: over gRPC (folio-client.ts), or in this very program (src/node/embedded). Each rejects with
 * FolioError only (error.ts).
 */
export class FolioCalls extends PlainCalls {
  protected constructor(caller: Transport) {
    super(caller);
  }

  /**
   * Takes over numbers that another system issued (administrators), ascending within each series; they count on behind them. A list of
   * any length is sent in several calls: whatever fails, send all of it again, and nothing is taken over twice.
   */
  async importNumbers(prefix: string, numbers: readonly OldNumber[], options: ImportOptions): Promise<ImportedNumbers> {
    const checked = checkObject(options, shapes.ImportOptions, "options");
    const list = checkList(numbers, shapes.OldNumber, "numbers");
    return importInCalls(checkValue(prefix, "text!", "prefix"), list, checked, (request) =>
      this.caller.run("importNumbers", request, { repeatability: "read", options: checked }),
    );
  }

  /** Every record of a sequence up to now, as JSON, oldest first: a line each, they are a file that `folio verify` checks. */
  async *exportRecords(prefix: string, options: ExportOptions = {}): AsyncGenerator<string, void, undefined> {
    const checked = checkObject(options, shapes.ExportOptions, "options");
    const request = exportRecordsRequest(checkValue(prefix, "text!", "prefix"), checked);
    yield* exportedRecords((after) => this.caller.open("exportRecords", { ...request, after }, checked));
  }

  /**
   * What happened to the sequences, oldest first, and then whatever happens, without an end. When a node fails, the next one goes on: no
   * event is missed, and none comes twice.
   */
  async *events(options: EventsOptions = {}): AsyncGenerator<FolioEvent, void, undefined> {
    const checked = checkObject(options, shapes.EventsOptions, "options");
    const request = eventsRequest(checked);
    yield* followEvents((after) => this.caller.open("watch", { ...request, after }, checked), checked);
  }

  /** Ends the connections. Calls under way still get their answer, but are not repeated. */
  close(): void {
    this.caller.close();
  }
}
