import { maxHeaderSize } from "node:http";
import type { TypeBoxTypeProvider } from "@fastify/type-provider-typebox";
import { type FastifyRequest, fastify } from "fastify";
import { ConnectionLimit } from "../../../lib/net/connection-limit.js";
import { ANONYMOUS } from "../auth/api-keys.js";
import { RequestLog, requestIdGenerator } from "../observability/request-log.js";
import type { FinishedRequest } from "../observability/request-metrics.js";
import { REQUEST_ID, REQUEST_ID_EXPECTED } from "../schema/fields.js";
import { invalidField, type Problem } from "../schema/problem.js";
import { BODY_LIMIT_BYTES, frameworkProblem, handleClientError, handleErrors } from "./error-handler.js";
import { PARAMETER_LENGTH_MAX } from "./hooks/not-found.js";
import { acceptJsonOnly } from "./json-body.js";
import { enableTls, listenEverywhere } from "./listen.js";
import { clientAddress, onFinished } from "./request-context.js";
import { responseSerializer } from "./serializer.js";
import { endConnectionsOnClose } from "./shutdown.js";
import type { RestApp, RestOptions } from "./types.js";
import { requestValidator } from "./validator.js";

/** The time limit for receiving a whole request. */
const ARRIVAL_TIMEOUT_MS = 30_000;
/**
 * The time limit for receiving the headers. It must be below ARRIVAL_TIMEOUT_MS, which Node's default isn't. Otherwise
 * Node swaps the two limits.
 */
const HEADERS_TIMEOUT_MS = 15_000;
/** Twice Node's default, since a large token may come in two headers, or as a ticket in the URL. */
const HEADER_BYTES_MAX = Math.max(maxHeaderSize, 32_768);
/** How often Node checks both limits. */
const ARRIVAL_CHECK_MS = 5000;
/** A socket's idle timeout is the backend's deadline plus this margin. */
const IDLE_MARGIN_MS = 20_000;
const DRAIN_MS = 5000;

/** The options that the node's and the workers' REST servers share. */
export type ServerOptions = Omit<
  RestOptions,
  "backend" | "administration" | "signer" | "access" | "limiter" | "metrics" | "version"
>;

/** Creates a fastify instance with the limits of a REST port. */
export function createRestServer(options: ServerOptions): RestApp {
  const newRequestId = requestIdGenerator();
  const { proxies, keepAliveTimeoutMs } = options;
  const app: RestApp = fastify({
    // A child logger for each request is expensive. Errors go to the node's logger instead.
    logger: false,
    bodyLimit: BODY_LIMIT_BYTES,
    requestTimeout: ARRIVAL_TIMEOUT_MS,
    http: {
      requestTimeout: ARRIVAL_TIMEOUT_MS,
      maxHeaderSize: HEADER_BYTES_MAX,
      headersTimeout: HEADERS_TIMEOUT_MS,
      connectionsCheckingInterval: ARRIVAL_CHECK_MS,
    },
    connectionTimeout: options.requestDeadlineMs + IDLE_MARGIN_MS,
    keepAliveTimeout: keepAliveTimeoutMs,
    // Only for `request.host`. The client's address comes from `clientAddress`, as over gRPC.
    ...(proxies === undefined ? {} : { trustProxy: (address?: string) => proxies.has(address ?? "") }),
    forceCloseConnections: "idle",
    // During shutdown, the backend decides whether it can still serve a request.
    return503OnClosing: false,
    routerOptions: { maxParamLength: PARAMETER_LENGTH_MAX },
    onProtoPoisoning: "error",
    onConstructorPoisoning: "error",
    requestIdHeader: false,
    genReqId: ({ headers: { "x-request-id": id } }) =>
      typeof id === "string" && REQUEST_ID.test(id) ? id : newRequestId(),
    frameworkErrors: frameworkProblem,
    clientErrorHandler: (error, socket) => {
      // Load balancers open connections in advance. One that has sent nothing yet gets the keep-alive timeout.
      if (error.code === "ERR_HTTP_REQUEST_TIMEOUT" && socket.bytesRead === 0) socket.setTimeout(keepAliveTimeoutMs);
      else handleClientError(error, socket, newRequestId());
    },
  }).withTypeProvider<TypeBoxTypeProvider>();

  app.setValidatorCompiler(requestValidator);
  app.setSerializerCompiler(responseSerializer);
  acceptJsonOnly(app);
  return app;
}

/** Adds request ids, error handling, the request log, TLS, listening and graceful shutdown. */
export function addServerHooks(app: RestApp, options: ServerOptions): void {
  app.addHook("onRequest", (request, reply, done) => {
    reply.header("x-request-id", request.id);
    done(checkRequestId(request) ?? checkQueryEncoding(request));
  });
  handleErrors(app, options);
  logResponses(app, options);
  enableTls(app, options.isBehindWorkers === true ? undefined : options.tls);
  // This order makes a shutdown stop accepting connections before it waits for the remaining clients.
  listenEverywhere(app, connectionCap(options), options.lookup);
  endConnectionsOnClose(app, options.drainMs ?? DRAIN_MS);
}

function checkRequestId({ id, headers: { "x-request-id": sent = id } }: FastifyRequest): Problem | undefined {
  return sent === id ? undefined : invalidField("X-Request-ID", REQUEST_ID_EXPECTED);
}

/**
 * Rejects a query with invalid percent-encoding. fastify would pass it on undecoded, so a client_id of "%ff" would
 * reach the journal as is.
 */
function checkQueryEncoding({ url }: FastifyRequest): Problem | undefined {
  const start = url.indexOf("?");
  try {
    if (start >= 0) decodeURIComponent(url.slice(start));
    return undefined;
  } catch {
    return invalidField("", "sent with a correctly percent-encoded query string");
  }
}

function connectionCap({ connectionsMax, budget, logger, isHandedOver }: ServerOptions): ConnectionLimit | undefined {
  if (connectionsMax === undefined) return undefined;
  return new ConnectionLimit({ edge: "REST", connectionsMax, budget, logger, isHandedOver });
}

/** The route label of requests that matched none. */
const NO_ROUTE = "none";

function logResponses(app: RestApp, options: ServerOptions): void {
  const log = new RequestLog(options);
  app.decorateRequest("problem", undefined);
  app.decorateRequest("span", undefined);
  if (options.tracing !== undefined) {
    app.addHook("onRequest", (request, _reply, done) => {
      const { traceparent } = request.headers;
      const name = `${request.method} ${request.routeOptions.url ?? NO_ROUTE}`;
      request.span = log.begin(name, typeof traceparent === "string" ? traceparent : undefined);
      done();
    });
  }
  const report = (call: FinishedRequest, request: FastifyRequest): void => {
    const { id, url, problem, headers } = request;
    const described = () => ({ request_id: id, caller: clientAddress(request, options.proxies), url });
    log.answered(call, described, request.span);
    if (problem === undefined) return;
    const { access = "reader" } = request.routeOptions.config;
    // A caller with invalid credentials isn't anonymous.
    const isAnonymous = headers["x-api-key"] === undefined && headers.authorization === undefined;
    const who = request.principal === ANONYMOUS && !isAnonymous ? {} : { principal: request.principal };
    log.refused(call, described, { role: access, problem, ...who });
  };
  onFinished(app, report, NO_ROUTE);
}
