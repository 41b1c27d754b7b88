import type { FastifyReply, FastifySchema } from "fastify";
import { type TProperties, Type } from "typebox";
import { type EndpointDependencies, type NodeServices, runInContext } from "../endpoint/context.js";
import type { DialectEndpoint, RestContext, RouteEndpoint } from "../endpoint/endpoint.js";
import { confirmAfter } from "../endpoint/still-admitted.js";
import { Problem } from "../schema/problem.js";
import { idempotencyHeaders, noExtraProperties, optionalPrefix, requireSamePrefix } from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";
import { respondToLongRead } from "./long-read.js";
import { KEY_HEADER, readDeadline, readIdempotencyKey, readOptionsFor, requestCaller } from "./request-context.js";
import { Resends } from "./resends.js";
import type { RestApp } from "./types.js";
import { withoutBody } from "./validator.js";

const KEY_FIELD = "idempotency_key";

/** Mounts an endpoint from `defineEndpoint`. Its handler gets the fields of the path, query and body as one object. */
export function addRoute(
  app: RestApp,
  endpoint: RouteEndpoint,
  dependencies: EndpointDependencies,
  services: NodeServices,
): void {
  const { access, allowsRestrictedKeys, bodyBytesMax, extraTimeoutMs, status = 200 } = endpoint;
  const [method = "", url = ""] = endpoint.route.split(" ");
  const schema = routeSchema(endpoint, method, url);
  const isBodyOptional = method === "POST" && (Object(schema.body).required ?? []).length === 0;
  const takesKey = KEY_FIELD in endpoint.request;
  app.route({
    method,
    url,
    schema,
    config: { access, ...(allowsRestrictedKeys && { allowsRestrictedKeys }), ...endpoint.config },
    ...(bodyBytesMax !== undefined && { bodyLimit: bodyBytesMax }),
    ...(isBodyOptional && { preValidation: withoutBody }),
    handler: async (request, reply): Promise<unknown> => {
      const params = Object(request.params);
      // A body without a schema hasn't been validated.
      const sent = { ...Object(request.query), ...Object(schema.body === undefined ? {} : request.body) };
      if ("prefix" in params) requireSamePrefix(params, sent);
      const fields = { ...sent, ...params, ...(takesKey && { [KEY_FIELD]: readIdempotencyKey(request) }) };
      if (method === "GET") reply.header("cache-control", "no-store");
      else dependencies.shared(Resends).check(request.id);
      const writeOptions = readDeadline(request);
      if (extraTimeoutMs !== undefined) {
        const timeoutMs = app.server.timeout + (writeOptions?.deadlineMs ?? 0) + extraTimeoutMs;
        reply.raw.setTimeout?.(timeoutMs, () => reply.raw.destroy());
      }
      const call = {
        caller: requestCaller(request),
        writeOptions,
        readOptions: readOptionsFor(reply),
        keyField: KEY_HEADER,
        confirmAccess: () => request.confirmAccess(),
      };
      reply.status(status);
      const handled = runInContext(dependencies, call, fields, (common) => {
        const context: RestContext = { ...common, ...services, reply };
        return endpoint.handler(fields, context);
      });
      const work = method === "GET" ? confirmAfter(handled, call.confirmAccess) : handled;
      if (endpoint.isLongRead) return respondToLongRead(reply, work, dependencies.backend);
      const response = await work;
      if (takesKey && Object(response).replayed) reply.header("idempotency-replayed", "true");
      return reply.statusCode === 304 ? reply.send() : response;
    },
  });
}

/** How an older system writes a successful response. */
export interface Dialect {
  send(reply: FastifyReply, result: object): FastifyReply;
}

/** Mounts a plugin's endpoints. The scope validates requests, writes errors and checks restricted keys in its own way. */
export function addDialectRoutes(app: RestApp, dialect: Dialect, endpoints: readonly DialectEndpoint[]): void {
  for (const endpoint of endpoints) {
    const { name, summary, description, tag, params, query, headers, body, responses, access, bodyBytesMax } = endpoint;
    const [method = "", url = ""] = endpoint.route.split(" ");
    const about = { operationId: name, summary, description, tags: tag && [tag] };
    const schema = { ...about, params, querystring: query, headers, body, response: responses };
    app.route({
      method,
      url,
      schema: Object.fromEntries(Object.entries(schema).filter(([, part]) => part !== undefined)),
      config: { ...(access !== "anyone" && { access }), allowsRestrictedKeys: true, ...endpoint.config },
      ...(bodyBytesMax !== undefined && { bodyLimit: bodyBytesMax }),
      handler: async (request, reply) => {
        // A reply is a thenable, which resolves to undefined once it has been sent.
        const handle = async () => endpoint.handler(request, reply.code(endpoint.status ?? 200));
        // A handler confirms the access itself if it sends its own response, or answers a change without making one.
        const confirm = () => (reply.sent ? undefined : request.confirmAccess());
        const confirmRejection = async (error: unknown) => {
          // A rejection changes nothing, but it can tell what the state holds.
          if (error instanceof Problem && error.status < 500) await confirm();
          throw error;
        };
        const work = method === "GET" ? confirmAfter(handle(), confirm) : handle().catch(confirmRejection);
        const result: object | undefined = await work;
        return result === undefined ? reply : dialect.send(reply, result);
      },
    });
  }
}

/** Splits the request's fields into path, query and body. */
function routeSchema(endpoint: RouteEndpoint, method: string, url: string): FastifySchema {
  const { name, tag, summary, description, deprecated, example, inQuery = [], status = 200 } = endpoint;
  const headers = KEY_FIELD in endpoint.request ? idempotencyHeaders : endpoint.headers;
  const pick = (isIncluded: (field: string) => boolean): TProperties =>
    Object.fromEntries(Object.entries(endpoint.request).filter(([field]) => isIncluded(field)));
  const params = pick((field) => url.includes(`:${field}`));
  const query = pick((field) => inQuery.includes(field));
  const others = pick((field) => !(field in params || field in query || field === KEY_FIELD));
  const payload = Type.Object(method !== "GET" && "prefix" in params ? { ...optionalPrefix, ...others } : others, {
    ...noExtraProperties,
    examples: [{ ...("prefix" in others && { prefix: "INV" }), ...example.request }],
  });
  const hasFields = (fields: TProperties) => Object.keys(fields).length > 0;
  return {
    operationId: name,
    tags: [tag],
    summary,
    ...(description !== undefined && { description }),
    ...(deprecated && { deprecated }),
    ...(headers && { headers }),
    ...(hasFields(params) && { params: Type.Object(params, noExtraProperties) }),
    ...(hasFields(query) && { querystring: Type.Object(query, noExtraProperties) }),
    ...(method === "POST" ? hasFields(others) && { body: payload } : { querystring: payload }),
    response: {
      [status]: { ...endpoint.response, examples: [example.response] },
      ...endpoint.otherResponses,
      ...problemResponses,
    },
  };
}
