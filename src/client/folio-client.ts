import { FolioCalls } from "./folio-calls.js";
import { type FolioClientOptions, GrpcTransport } from "./grpc/transport.js";

/**
 * Folio over gRPC. Every call rejects with FolioError only (error.ts), after the retries that are safe for it: reads and
 * draws with an idempotency key are repeated until the deadline; resets, changes and draws without a key only where a
 * node said, or the connection shows, that they were not executed.
 */
export class FolioClient extends FolioCalls {
  constructor(options: FolioClientOptions) {
    super(new GrpcTransport(options));
  }
}
