import { randomUUID } from "node:crypto";
import {
  type ChannelCredentials,
  type Client,
  type ClientReadableStream,
  Metadata,
  type ServiceError,
} from "@grpc/grpc-js";
import {
  type ConfirmBatchRequest,
  type GetNextRequest,
  type GetNextResponse,
  SequentialIDServiceService as rpcs,
} from "../../generated/sequentialid/sequential_id.js";
import { errorText } from "../../lib/thrown.js";
import { checkClientOptions, checkValue, invalid, MAY_SHARE } from "../arguments.js";
import { LoadBalancer } from "../balancer.js";
import { FolioError } from "../error.js";
import { type RetryLimits, retryLimits, withFailover } from "../failover.js";
import { requireUnicode } from "../fields.js";
import { LanesByCaller } from "../idempotency-lanes.js";
import { subjectOf, type Token, withToken } from "../token.js";
import type { Call, CallOptions, RequestOf, ResponseOf, Responses, RpcName, Transport } from "../transport.js";
import { NodeConnection } from "./connection.js";
import { type DrawAttempt, isInstrumented } from "./draw-stream.js";
import { type Admission, DrawWindow } from "./draw-window.js";
import { explainUnreached, folioErrorOf } from "./errors.js";
import type { GrpcCall } from "./internals.js";
import { SharedConfirms } from "./shared-confirms.js";
import { channelSecurity, type TlsOptions } from "./tls.js";

export interface FolioClientOptions {
  /** gRPC addresses of the nodes, host:port. Draws and confirms go to the leader, reads to each in turn; all fail over. */
  readonly addresses: readonly string[];
  readonly apiKey?: string;
  /** An access token, such as a tenant's, or a function that returns a valid one for each call. */
  readonly token?: Token | undefined;
  /** The timeout for a call, including retries. Default: 15 000. */
  readonly deadlineMs?: number;
  readonly retry?: Partial<Omit<RetryLimits, "deadlineMs">>;
  /** `true` enables TLS with Node's default certificate authorities. Default: plaintext. */
  readonly tls?: boolean | TlsOptions;
  /**
   * grpc-js credentials, for what `tls` can't express, such as a fresh token on each call. They override `tls`. Draws
   * normally share one gRPC stream, whose headers are sent only once. So with these credentials, each draw is a
   * separate call, unless so many are in flight that the client needs the stream to keep up.
   */
  readonly channelCredentials?: ChannelCredentials;
}

/** Sends a request once to one node. `at` has this attempt's timeout, request id and other details. */
type Attempt<Request, Response> = (
  node: NodeConnection,
  rpc: Rpc<Request, Response>,
  request: Request,
  metadata: Metadata,
  at: Omit<DrawAttempt, "request">,
) => Promise<Response>;

/** The values that all attempts of a call send. */
interface Identity {
  readonly requestId: string;
  readonly authorization: string | undefined;
}

/** Decoding an empty buffer gives a message in which every field has its default value. */
const NO_BYTES = Buffer.alloc(0);

/** A day. After 24 days, this process's timers overflow. */
const ATTEMPT_MS_MAX = 86_400_000;

/** The frequent writes besides single draws. A follower would have to forward them. */
const PREFER_LEADER: ReadonlySet<RpcName> = new Set([
  "numberDocuments",
  "reserve",
  "confirm",
  "confirmBatch",
  "release",
  "releaseBatch",
  "void",
  "voidBatch",
]);

/** Sends calls over gRPC, with failover and the retries that are safe for each. */
export class GrpcTransport implements Transport {
  readonly #balancer: LoadBalancer<NodeConnection>;
  readonly #nodes: readonly NodeConnection[];
  readonly #lanes = new LanesByCaller();
  readonly #window: DrawWindow<NodeConnection>;
  /** Undefined with custom credentials, which may name another caller in each call. */
  readonly #confirms: SharedConfirms | undefined;
  readonly #limits: RetryLimits;
  readonly #apiKey: string | undefined;
  readonly #token: Token | undefined;
  /** The calls that were made and haven't ended. */
  #calls = 0;

  constructor(options: FolioClientOptions) {
    this.#limits = retryLimits(options);
    if (!Array.isArray(options.addresses)) throw invalid("addresses", 'must be an array of "host:port"');
    const addresses = options.addresses.map(checkAddress);
    this.#token = options.token;
    this.#apiKey = checkValue(options.apiKey, "text", "apiKey");
    const { channelCredentials } = options;
    const tls = options.tls ?? false;
    const targets = addresses.map((address) => ({
      address,
      ...(channelCredentials ? { credentials: channelCredentials } : channelSecurity(tls, address)),
    }));
    const usesTls = channelCredentials?._isSecure() ?? tls !== false;
    checkClientOptions(options, ["addresses", "token", "tls", "channelCredentials"], usesTls, "set tls");
    const metadata = (authorization?: string) => this.#metadata(authorization);
    // A firewall that dropped one idle connection has usually dropped them all. Reconnect them together, because
    // timing out on each in turn would use up the call's deadline.
    const onSilence = (since: number) => {
      for (const node of this.#nodes) node.reconnectIfSilent(since);
    };
    const hasCustomCredentials = channelCredentials !== undefined;
    this.#confirms = hasCustomCredentials ? undefined : new SharedConfirms();
    this.#nodes = targets.map((target) => new NodeConnection({ ...target, hasCustomCredentials, metadata, onSilence }));
    this.#balancer = new LoadBalancer(this.#nodes, ({ message }) => explainUnreached(addresses, usesTls, message));
    this.#window = new DrawWindow(this.#balancer);
  }

  get deadlineMs(): number {
    return this.#limits.deadlineMs;
  }

  close(): void {
    this.#balancer.close();
    this.#disconnectIfDone();
  }

  #disconnectIfDone(): void {
    if (this.#balancer.closed && this.#calls === 0) for (const node of this.#nodes) node.close();
  }

  /** Makes a call with its token, and keeps the connections open until it has ended. */
  async #call<Result>(
    requestId: string,
    deadlineMs: number,
    send: (authorization: string | undefined, leftMs: number) => Promise<Result>,
  ): Promise<Result> {
    if (this.#balancer.closed) throw new FolioError("NOT_EXECUTED", "the client is closed", { requestId });
    this.#calls += 1;
    try {
      return await withToken(this.#token, deadlineMs, send);
    } finally {
      this.#calls -= 1;
      this.#disconnectIfDone();
    }
  }

  run<Name extends RpcName>(name: Name, fields: Partial<RequestOf<Name>>, call: Call): Promise<ResponseOf<Name>> {
    const request = Object.assign(rpcs[name].requestDeserialize(NO_BYTES), fields) as RequestOf<Name>;
    requireUnicode(request);
    const { requestId = randomUUID(), deadlineMs = this.#limits.deadlineMs } = call.options;
    const mayShare = name === "confirmBatch" && this.#mayShare(call);
    return this.#call(requestId, deadlineMs, (authorization, leftMs) => {
      const identity = { requestId, authorization };
      if (!mayShare || this.#confirms === undefined) return this.#send(name, request, call, identity, leftMs);
      const terms = { authorization, deadlineMs, leftMs };
      return this.#confirms.confirm(request as ConfirmBatchRequest, terms, (list, callMs) =>
        this.#send("confirmBatch", list, call, identity, callMs),
      ) as Promise<ResponseOf<Name>>;
    });
  }

  /** A call with its own request id or trace would lose that in a shared one. */
  #mayShare({ options }: Call): boolean {
    const isTraced = this.#nodes.some(({ channel }) => isInstrumented(channel));
    return MAY_SHARE in options && options.requestId === undefined && !isTraced;
  }

  #send<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    call: Call,
    { requestId, authorization }: Identity,
    callMs: number,
  ): Promise<ResponseOf<Name>> {
    const rpc = rpcNamed(name);
    // Single draws can share a stream.
    const attempt = name === "getNext" ? (drawAt as unknown as Attempt<RequestOf<Name>, ResponseOf<Name>>) : invoke;
    const metadata = this.#metadata(authorization, requestId);
    const isIdempotent = call.repeatability !== "once";
    const endsAt = performance.now() + callMs;
    const { draw, repeatability } = call;
    // From the outside in: the window limits the draws in flight, the lanes give a draw its idempotency key if it
    // needs one, and `withFailover` tries one node after the other. Each token subject has its own lanes.
    const lanes = this.#lanes.of(subjectOf(authorization));
    const send = ({ waitedMs = 0, queuedBehind = 0, pickNode }: Partial<Admission<NodeConnection>>) =>
      lanes.run(draw, request, callMs, (keyed, leftMs) =>
        withFailover(
          this.#balancer,
          this.#limitsFor(leftMs),
          { draw, repeatability, waitedMs, pickNode },
          (node, timeoutMs) =>
            node.attempt((connectingMs) =>
              attempt(node, rpc, keyed, metadata, {
                requestId,
                authorization,
                isIdempotent,
                timeoutMs: Math.max(1, timeoutMs - connectingMs),
                endsAt,
                queuedBehind,
              }),
            ),
        ),
      );
    if (draw === undefined) return send(PREFER_LEADER.has(name) ? { pickNode: this.#leaderFirst } : {});
    const { prefix } = request as GetNextRequest;
    return this.#window.run({ prefix, deadlineMs: callMs, repeatability, requestId }, send);
  }

  readonly #leaderFirst = (isRetry: boolean) =>
    (isRetry ? undefined : this.#balancer.servingLeader) ?? this.#balancer.next("others");

  /** Opens a server stream at the first node that responds. */
  async open<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions & { readonly signal?: AbortSignal },
  ): Promise<Responses<ResponseOf<Name>>> {
    const rpc = rpcNamed(name);
    requireUnicode(request);
    const { requestId = randomUUID(), deadlineMs = this.#limits.deadlineMs, signal } = options;
    return this.#call(requestId, deadlineMs, (authorization, leftMs) => {
      const metadata = this.#metadata(authorization, requestId);
      return withFailover(this.#balancer, this.#limitsFor(leftMs), { repeatability: "read" }, (node, timeoutMs) =>
        node.attempt((connectingMs) => {
          const options = { metadata, timeoutMs: Math.max(1, timeoutMs - connectingMs), requestId, signal };
          return ResponseStream.open(node, rpc, request, options);
        }),
      );
    });
  }

  #metadata(authorization?: string, requestId?: string): Metadata {
    const metadata = new Metadata();
    if (this.#apiKey !== undefined) setText(metadata, "x-api-key", this.#apiKey);
    if (authorization !== undefined) metadata.set("authorization", authorization);
    if (requestId !== undefined) setText(metadata, "x-request-id", requestId);
    return metadata;
  }

  #limitsFor(deadlineMs: number): RetryLimits {
    return deadlineMs === this.#limits.deadlineMs ? this.#limits : { ...this.#limits, deadlineMs };
  }
}

/** A REST URL would otherwise fail with a confusing name resolution error. */
function checkAddress(address: string): string {
  if (typeof address === "string" && !/^\s*(https?:|$)/i.test(address)) return address.trim();
  throw invalid(
    "addresses",
    `must be gRPC addresses, as host:port, not "${address}"; for REST, import folio-numbers/fetch`,
  );
}

/** gRPC metadata accepts only printable ASCII, and its own error doesn't name the header. */
function setText(metadata: Metadata, name: string, value: string): void {
  if (!/^[\x20-\x7e]+$/.test(value)) throw invalid(name, "must be printable ASCII characters");
  metadata.set(name, value);
}

/** Sends a single draw, on the node's stream or as a unary call. */
function drawAt(...[node, rpc, request, metadata, at]: Parameters<Attempt<GetNextRequest, GetNextResponse>>) {
  return node.draws.draw({ request, ...at }, (timeoutMs) => invoke(node, rpc, request, metadata, { ...at, timeoutMs }));
}

function invoke<Request, Response>(
  node: NodeConnection,
  rpc: Rpc<Request, Response>,
  request: Request,
  metadata: Metadata,
  { timeoutMs, requestId }: { readonly timeoutMs: number; readonly requestId: string },
): Promise<Response> {
  const deadline = Date.now() + Math.min(timeoutMs, ATTEMPT_MS_MAX);
  return new Promise((resolve, reject) => {
    let call: GrpcCall = {};
    const answered = (error: ServiceError | null, response?: Response): void => {
      if (error !== null) reject(folioErrorOf(error, call, node.address, requestId));
      else if (response === undefined)
        reject(new FolioError("OUTCOME_UNKNOWN", `${node.address} sent an empty response`));
      else resolve(response);
    };
    const { path, requestSerialize, responseDeserialize } = rpc;
    try {
      call = node.channel.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        metadata,
        { deadline },
        answered,
      );
    } catch (error) {
      // grpc-js throws here if the client was closed.
      if (!(error instanceof Error)) throw error;
      reject(new FolioError("NOT_EXECUTED", `${node.address}: ${error.message}`, { requestId, cause: error }));
    }
  });
}

function rpcNamed<Name extends RpcName>(name: Name): Rpc<RequestOf<Name>, ResponseOf<Name>> {
  return rpcs[name] as unknown as Rpc<RequestOf<Name>, ResponseOf<Name>>;
}

interface OpeningOptions {
  readonly metadata: Metadata;
  readonly timeoutMs: number;
  readonly requestId: string;
  /** Ends the stream. */
  readonly signal: AbortSignal | undefined;
}

/** A server stream that is silent for this long is broken, because nodes send a heartbeat at least every 10 s. */
const SILENCE_MS = 30_000;

/** The part of ts-proto's output that describes an RPC. */
export interface Rpc<Request, Response> {
  readonly path: string;
  readonly requestSerialize: (request: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

class Silence extends Error {}

/** A stream of responses at one node. */
class ResponseStream<Response extends object> {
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
   * Resolves with the first response, which a healthy node sends immediately.
   * @throws FolioError, or the signal's reason
   */
  static async open<Request, Response extends object>(
    { address, channel }: { readonly address: string; readonly channel: Client },
    { path, requestSerialize, responseDeserialize }: Rpc<Request, Response>,
    request: Request,
    { metadata, timeoutMs, requestId, signal }: OpeningOptions,
  ): Promise<ResponseStream<Response>> {
    let call: ClientReadableStream<Response> | undefined;
    const failure = (error: unknown) => {
      if (error instanceof FolioError) return error;
      if (isServiceError(error)) return folioErrorOf(error, call ?? {}, address, requestId);
      const reason = errorText(error);
      const isUnanswered = error instanceof Silence;
      return new FolioError("NOT_EXECUTED", `${address}: ${reason}`, { requestId, isUnanswered, cause: error });
    };
    signal?.throwIfAborted();
    try {
      call = channel.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, metadata);
      const stream = new ResponseStream(call, failure, signal);
      try {
        stream.#first = await stream.#next(Math.min(timeoutMs, ATTEMPT_MS_MAX));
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

  /** @throws FolioError if the stream fails */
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
      throw isSilent ? new Silence(`no response for ${Math.ceil(timeoutMs / 1000)} s`, { cause: error }) : error;
    } finally {
      clearTimeout(silence);
    }
  }
}

function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && "metadata" in error && "details" in error;
}
