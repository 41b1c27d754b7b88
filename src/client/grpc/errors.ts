import { type ServiceError, status } from "@grpc/grpc-js";
import { ErrorInfo, RetryInfo, Status } from "../../generated/folio_client/status_details.js";
import { parsePositions } from "../../lib/rejected-positions.js";
import { FolioError, type FolioErrorCode, isFolioErrorCode, START_HINT, type Unreached } from "../error.js";

/**
 * grpc-js's messages for a call that never left this process, or that the node certainly didn't read. After any other
 * lost connection the outcome is unknown.
 */
const NEVER_SENT =
  /^(No connection established|Name resolution failed|Channel closed before call started|Stream refused by server)/;

/**
 * Codes for statuses without ErrorInfo, which come from grpc-js, a proxy, or another server. Any other status,
 * including a reset stream or an unreadable response, means OUTCOME_UNKNOWN.
 */
const codeOfStatus: ReadonlyMap<status, FolioErrorCode> = new Map([
  [status.INVALID_ARGUMENT, "VALIDATION_ERROR"],
  [status.UNAUTHENTICATED, "UNAUTHENTICATED"],
  [status.PERMISSION_DENIED, "FORBIDDEN"],
  [status.NOT_FOUND, "NOT_FOUND"],
  [status.UNIMPLEMENTED, "NOT_FOUND"],
  [status.FAILED_PRECONDITION, "CONFLICT"],
  [status.ABORTED, "PRECONDITION_FAILED"],
  [status.RESOURCE_EXHAUSTED, "PAYLOAD_TOO_LARGE"],
]);

/**
 * gRPC also makes up statuses for a stream that was reset, perhaps after the node executed the call: RESOURCE_EXHAUSTED
 * for ENHANCE_YOUR_CALM and for too many pings, and PERMISSION_DENIED for INADEQUATE_SECURITY. Only the text tells them
 * from a rejection.
 */
function mayBeReset({ code, details }: Pick<ServiceError, "code" | "details">): boolean {
  if (code === status.RESOURCE_EXHAUSTED) return !details.startsWith("Received message larger than max");
  return code === status.PERMISSION_DENIED && details.startsWith("Protocol not secure enough");
}

/** @param codes for statuses without ErrorInfo */
export function folioErrorOf(
  error: Pick<ServiceError, "code" | "details" | "metadata">,
  address: string,
  requestId: string,
  codes: ReadonlyMap<status, FolioErrorCode> = codeOfStatus,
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
  if (error.code === status.UNAVAILABLE && NEVER_SENT.test(error.details)) {
    return new FolioError("NOT_EXECUTED", text, { requestId, isUnreached: true, cause: error });
  }
  const isUnanswered = error.code === status.DEADLINE_EXCEEDED;
  const code = mayBeReset(error) ? undefined : codes.get(error.code);
  return new FolioError(code ?? "OUTCOME_UNKNOWN", text, {
    requestId,
    isUnanswered,
    cause: error,
  });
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
