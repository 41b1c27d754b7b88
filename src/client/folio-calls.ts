import { type EventsOptions, followEvents } from "./events.js";
import { exportedRecords } from "./exports.js";
import { PlainCalls } from "./generated/calls.js";
import type { ExportOptions, ImportOptions, OldNumber } from "./generated/options.js";
import type { FolioEvent, ImportedNumbers } from "./generated/records.js";
import { eventsRequest, exportRecordsRequest } from "./generated/requests.js";
import { importInCalls } from "./imports.js";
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
  importNumbers(prefix: string, numbers: readonly OldNumber[], options: ImportOptions): Promise<ImportedNumbers> {
    return importInCalls(prefix, numbers, options, (request) =>
      this.caller.run("importNumbers", request, { repeatability: "read", options }),
    );
  }

  /** Every record of a sequence up to now, as JSON, oldest first: a line each, they are a file that `folio verify` checks. */
  exportRecords(prefix: string, options: ExportOptions = {}): AsyncGenerator<string, void, undefined> {
    const request = exportRecordsRequest(prefix, options);
    return exportedRecords((after) => this.caller.open("exportRecords", { ...request, after }, options));
  }

  /**
   * What happened to the sequences, oldest first, and then whatever happens, without an end. When a node fails, the next one goes on: no
   * event is missed, and none comes twice.
   */
  events(options: EventsOptions = {}): AsyncGenerator<FolioEvent, void, undefined> {
    const request = eventsRequest(options);
    return followEvents((after) => this.caller.open("watch", { ...request, after }, options), options);
  }

  /** Ends the connections. Calls under way still get their answer, but are not repeated. */
  close(): void {
    this.caller.close();
  }
}
