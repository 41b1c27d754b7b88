import { FolioCalls } from "./folio-calls.js";
import { type FolioClientOptions, GrpcTransport } from "./grpc/transport.js";

/**
 * Folio over gRPC. Every call rejects only with FolioError. Reads, and draws with a document or key, are retried until
 * the deadline. Resets, changes and draws without a key are retried only if they certainly weren't executed.
 */
export class FolioClient extends FolioCalls {
  constructor(options: FolioClientOptions) {
    super(new GrpcTransport(options));
  }
}
