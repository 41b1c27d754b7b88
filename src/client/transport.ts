import type { SequentialIDServiceService } from "../generated/sequentialid/sequential_id.js";
import type { Repeatability } from "./failover.js";

type Rpcs = typeof SequentialIDServiceService;
export type RpcName = keyof Rpcs;
export type RequestOf<Name extends RpcName> = ReturnType<Rpcs[Name]["requestDeserialize"]>;
export type ResponseOf<Name extends RpcName> = ReturnType<Rpcs[Name]["responseDeserialize"]>;

/** Options that every call takes. */
export interface CallOptions {
  /** The timeout for the whole call, including retries. Defaults to the client's deadline. */
  readonly deadlineMs?: number;
  /** Identifies the call in the nodes' logs and the audit trail. Generated if omitted. */
  readonly requestId?: string;
}

/**
 * What keeps a retried draw from getting a second number: the caller's idempotency key ("" for none), the draw's
 * document, or a key that the client generates ("lane", see idempotency-lanes.ts).
 */
export type DrawGuard = { readonly key: string } | "document" | "lane";

export interface Call {
  readonly repeatability: Repeatability;
  /** For a draw: what makes it safe to retry. */
  readonly draw?: DrawGuard;
  readonly options: CallOptions;
  /** The caller's role, for in-process calls. Over the network, the API key or token decides the role. */
  readonly role?: "reader" | "drawer" | "operator" | "administrator";
}

/** A server stream. */
export interface Responses<Response> {
  /** @throws FolioError if the stream fails */
  responses(): AsyncGenerator<Response, void, undefined>;
  close(): void;
}

/** Carries RPCs to Folio, over gRPC or in process. Rejects only with FolioError. */
export interface Transport {
  /** The deadline of calls that set none, if it can differ from the default. */
  readonly deadlineMs?: number;
  /** Makes a unary call. Text fields that the request omits default to "", and unknown fields are ignored. */
  run<Name extends RpcName>(rpc: Name, request: Partial<RequestOf<Name>>, call: Call): Promise<ResponseOf<Name>>;
  /** Resolves when the first response arrives. */
  open<Name extends RpcName>(
    rpc: Name,
    request: RequestOf<Name>,
    options: CallOptions & { readonly signal?: AbortSignal },
  ): Promise<Responses<ResponseOf<Name>>>;
  close(): void;
}
