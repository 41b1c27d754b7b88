import { type ServiceError, status } from "@grpc/grpc-js";
import { ErrorInfo, RetryInfo, Status } from "../../generated/folio_client/status_details.js";
import { parsePositions } from "../../lib/rejected-positions.js";
import { FolioError, type FolioErrorCode, isFolioErrorCode, START_HINT, type Unreached } from "../error.js";
import { endedAlone, type GrpcCall } from "./internals.js";

/** grpc-js's messages for a call that never left this process. */
const NEVER_SENT = /^(No connection established|Name resolution failed|Channel closed before call started)/;

type Rejections = ReadonlyMap<status, readonly [code: FolioErrorCode, text?: RegExp]>;

/**
 * The statuses without ErrorInfo that prove a rejection. Any other means OUTCOME_UNKNOWN. gRPC makes up some of them
 * for a reset stream or a broken response, perhaps after the node executed the call, so those count only with the text
 * of a rejection.
 */
const REJECTIONS: Rejections = new Map([
  [status.INVALID_ARGUMENT, ["VALIDATION_ERROR"]],
  [status.UNAUTHENTICATED, ["UNAUTHENTICATED"]],
  [status.NOT_FOUND, ["NOT_FOUND"]],
  [status.FAILED_PRECONDITION, ["CONFLICT"]],
  [status.ABORTED, ["PRECONDITION_FAILED"]],
  // Gateways choose their own text. gRPC uses the excluded one for a reset with INADEQUATE_SECURITY.
  [status.PERMISSION_DENIED, ["FORBIDDEN", /^(?!Protocol not secure enough)/]],
  [status.UNIMPLEMENTED, ["NOT_FOUND", /^$|does not implement|unknown (service|method)|method not found|\b404\b/i]],
  // A node's limit for requests. Any other limit may have been exceeded by the response.
  [status.RESOURCE_EXHAUSTED, ["PAYLOAD_TOO_LARGE", /^Received message larger than max \(\d+ vs 1048576\)/]],
]);

/**
 * Whether the call never left this process, or the server refused it unread. grpc-js also reports a refusal for every
 * call on a connection that ends with the code REFUSED_STREAM, even for those that were executed.
 */
function wasNotRead(text: string, call: GrpcCall): boolean {
  return NEVER_SENT.test(text) || (text.startsWith("Stream refused by server") && endedAlone(call));
}

export function folioErrorOf(
  error: Pick<ServiceError, "code" | "details" | "metadata">,
  call: GrpcCall,
  address: string,
  requestId: string,
  rejections = REJECTIONS,
): FolioError {
  const trailer = error.metadata.get("grpc-status-details-bin")[0];
  const details = Buffer.isBuffer(trailer) ? readStatusDetails(trailer) : undefined;
  if (details?.domain === "folio" && isFolioErrorCode(details.reason)) {
    return new FolioError(details.reason, error.details, {
      field: details.metadata.get("field") ?? "",
      rejected: parsePositions(details.metadata.get("rejected") ?? ""),
      requestId,
      ...(details.retryAfterMs === undefined ? {} : { retryAfterMs: details.retryAfterMs }),
      cause: error,
    });
  }
  const text = `${address}: ${error.details.replace(/ Last error: (undefined|null)\.?| Resolution note: $/g, "")}`;
  if (error.code === status.UNAVAILABLE && wasNotRead(error.details, call)) {
    return new FolioError("NOT_EXECUTED", text, { requestId, isUnreached: true, cause: error });
  }
  const isUnanswered = error.code === status.DEADLINE_EXCEEDED;
  const [code, proof] = rejections.get(error.code) ?? [];
  const isRejected = code !== undefined && (proof?.test(error.details) ?? true);
  return new FolioError(isRejected ? code : "OUTCOME_UNKNOWN", text, { requestId, isUnanswered, cause: error });
}

/** Names the likely cause when no node could be reached. @param message gRPC's message for the last attempt */
export function explainUnreached(addresses: readonly string[], usesTls: boolean, message: string): Unreached {
  const summary = `No Folio node answers at ${addresses.join(", ")}.`;
  // This can also happen to a client that was connected, because certificates expire.
  if (/certificate/i.test(message)) return { summary: `${summary} A certificate was rejected: check the tls option.` };
  return { summary, setupHint: setupHintFor(addresses, usesTls, message) };
}

function setupHintFor(addresses: readonly string[], usesTls: boolean, message: string): string {
  const proxy = proxyVariable(addresses);
  if (proxy !== undefined) return `gRPC uses the proxy in ${proxy}: to connect directly, add the host to no_proxy.`;
  if (/ECONNREFUSED/.test(message)) return START_HINT;
  if (/Name resolution|UNREACH|ETIMEDOUT/.test(message)) return "Check the address and the network.";
  const cause = usesTls ? "does not use TLS: remove the tls option" : "requires TLS: set the tls option";
  return `Either this is not the gRPC port (9090 by default; 8080 is REST), or the node ${cause}.`;
}

/** The environment variable that makes gRPC use a proxy for one of the addresses, if any. */
function proxyVariable(addresses: readonly string[]): string | undefined {
  const { env } = process;
  const exempt = (env["no_grpc_proxy"] || env["no_proxy"] || "").split(",").map((host) => host.trim());
  const isExempt = (address: string) =>
    exempt.some((host) => host !== "" && address.replace(/:\d+$/, "").endsWith(host));
  return addresses.every(isExempt) ? undefined : ["grpc_proxy", "https_proxy", "http_proxy"].find((name) => env[name]);
}

/** The details that a node sends with a gRPC status: google.rpc.ErrorInfo and google.rpc.RetryInfo. */
export interface StatusDetails {
  readonly domain: string;
  readonly reason: string;
  readonly metadata: ReadonlyMap<string, string>;
  readonly retryAfterMs: number | undefined;
}

const ERROR_INFO = "type.googleapis.com/google.rpc.ErrorInfo";
const RETRY_INFO = "type.googleapis.com/google.rpc.RetryInfo";

/**
 * Reads a `grpc-status-details-bin` trailer (google.rpc.Status). undefined if it carries no ErrorInfo, or if it cannot be
 * read: then the status alone counts.
 */
export function readStatusDetails(bytes: Uint8Array): StatusDetails | undefined {
  try {
    return decodeStatus(bytes);
  } catch (error) {
    if (error instanceof Error) return undefined;
    throw error;
  }
}

function decodeStatus(bytes: Uint8Array): StatusDetails | undefined {
  const details = new Map(Status.decode(bytes).details.map(({ typeUrl, value }) => [typeUrl, value]));
  const [errorInfo, retryInfo] = [details.get(ERROR_INFO), details.get(RETRY_INFO)];
  if (errorInfo === undefined) return undefined;
  const { reason, domain, metadata } = ErrorInfo.decode(errorInfo);
  const retryAfterMs = retryInfo && decodeRetryDelayMs(retryInfo);
  return { reason, domain, metadata: new Map(Object.entries(metadata)), retryAfterMs };
}

function decodeRetryDelayMs(bytes: Uint8Array): number {
  const { seconds = 0, nanos = 0 } = RetryInfo.decode(bytes).retryDelay ?? {};
  return seconds * 1000 + nanos / 1e6;
}
