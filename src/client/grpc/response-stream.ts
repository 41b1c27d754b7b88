import type { Client, ClientReadableStream, Metadata, ServiceError } from "@grpc/grpc-js";
import { FolioError } from "../error.js";
import { folioErrorOf } from "./errors.js";

interface OpeningOptions {
  readonly metadata: Metadata;
  readonly timeoutMs: number;
  readonly requestId: string;
  /** Ends the stream. */
  readonly signal: AbortSignal | undefined;
}

/** Nodes send a heartbeat at least every 10 s. */
const SILENCE_MS = 30_000;

/** The part of ts-proto's output that describes an RPC. */
export interface Rpc<Request, Response> {
  readonly path: string;
  readonly requestSerialize: (request: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

class Silence extends Error {}

/** A stream of responses at one node. */
export class ResponseStream<Response extends object> {
  readonly #call: ClientReadableStream<Response>;
  readonly #responses: AsyncIterator<Response, void>;
  readonly #failure: (error: unknown) => FolioError;
  readonly #signal: AbortSignal | undefined;
  readonly #cancel = () => this.#call.cancel();
  #first: Response | undefined;

  private constructor(
    call: ClientReadableStream<Response>,
    failure: (error: unknown) => FolioError,
    signal: AbortSignal | undefined,
  ) {
    this.#call = call;
    this.#signal = signal;
    signal?.addEventListener("abort", this.#cancel);
    // This listener stays after the reader has left: an error without one would end the process.
    call.on("error", () => {});
    this.#responses = call[Symbol.asyncIterator]();
    this.#failure = failure;
  }

  /**
   * Resolves with the first response, which comes at once where a node can serve.
   * @throws FolioError, or the signal's reason
   */
  static async open<Request, Response extends object>(
    { address, channel }: { readonly address: string; readonly channel: Client },
    { path, requestSerialize, responseDeserialize }: Rpc<Request, Response>,
    request: Request,
    { metadata, timeoutMs, requestId, signal }: OpeningOptions,
  ): Promise<ResponseStream<Response>> {
    const failure = (error: unknown) => {
      if (error instanceof FolioError) return error;
      if (isServiceError(error)) return folioErrorOf(error, address, requestId);
      const reason = error instanceof Error ? error.message : String(error);
      const isUnanswered = error instanceof Silence;
      return new FolioError("NOT_EXECUTED", `${address}: ${reason}`, { requestId, isUnanswered, cause: error });
    };
    signal?.throwIfAborted();
    try {
      const call = channel.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, metadata);
      const stream = new ResponseStream(call, failure, signal);
      try {
        stream.#first = await stream.#next(timeoutMs);
        return stream;
      } catch (error) {
        stream.close();
        throw error;
      }
    } catch (error) {
      signal?.throwIfAborted();
      throw failure(error);
    }
  }

  /** @throws FolioError when the stream breaks off */
  async *responses(): AsyncGenerator<Response, void, undefined> {
    try {
      for (let response = this.#first; response !== undefined; response = await this.#next(SILENCE_MS)) yield response;
    } catch (error) {
      throw this.#failure(error);
    }
  }

  close(): void {
    this.#signal?.removeEventListener("abort", this.#cancel);
    this.#cancel();
  }

  async #next(timeoutMs: number): Promise<Response | undefined> {
    let isSilent = false;
    const silence = setTimeout(() => {
      isSilent = true;
      this.#call.cancel();
    }, timeoutMs);
    try {
      const { value } = await this.#responses.next();
      return value ?? undefined;
    } catch (error) {
      throw isSilent ? new Silence(`nothing was heard for ${Math.ceil(timeoutMs / 1000)} s`, { cause: error }) : error;
    } finally {
      clearTimeout(silence);
    }
  }
}

function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && "metadata" in error && "details" in error;
}
