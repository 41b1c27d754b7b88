import type { FastifyContextConfig, FastifyReply, FastifyRequest } from "fastify";
import type { Static, TObject, TProperties, TSchema } from "typebox";
import type { Role } from "../auth/roles.js";
import type { EndpointContext, NodeServices } from "./context.js";
import type { RpcName, RpcResponse } from "./rpc.js";

/** The context of an endpoint without an RPC, which only ever runs on a node's REST server. */
export interface RestContext extends EndpointContext, NodeServices {
  /** For response headers. `reply.request` has the request's. */
  readonly reply: FastifyReply;
}

/** A validated request. */
export type Fields<Request extends TProperties> = Static<TObject<Request>>;

interface Access {
  readonly access: Role;
  /** Keys that are restricted to some sequences may call it without naming one. */
  readonly allowsRestrictedKeys?: true;
}

/** Everything about a route except its fields and its handler. */
interface Route extends Access {
  /** Relative to /api/v1. Fields that aren't in the path go in the body of a POST, or else in the query. */
  readonly route: `${"GET" | "POST" | "DELETE"} /${string}`;
  /** The fields of a POST that go in the query. */
  readonly inQuery?: readonly string[];
  /** The request headers that the handler reads. */
  readonly headers?: TObject;
  /** Further access rules: see `FastifyContextConfig` in rest/types.ts. */
  readonly config?: Omit<FastifyContextConfig, keyof Access>;
  /** Default: 64 KiB. */
  readonly bodyBytesMax?: number;
  /** How much longer than usual the connection may stay idle while the handler runs. */
  readonly extraTimeoutMs?: number;
  /** The handler may take minutes. Its connection stays open, and a client can ask for heartbeats meanwhile. */
  readonly isLongRead?: true;
  /** Default: 200. */
  readonly status?: 201;
  /** The schemas of other statuses that the handler sends through `reply`. */
  readonly otherResponses?: Readonly<Record<number, TSchema>>;
  readonly tag: "numbers" | "sequences" | "audit" | "cluster" | "administration" | "demonstrations";
  readonly summary: string;
  readonly description?: string;
  readonly deprecated?: true;
}

type ContextFor<Rpc extends RpcName> = [Rpc] extends [never] ? RestContext : EndpointContext;

/** A route, and optionally an RPC with the same fields. */
export interface RouteDefinition<
  Name extends string,
  Rpc extends RpcName,
  Request extends TProperties,
  Response extends TSchema,
> extends Route {
  /** The operationId in /openapi.json. Generated clients name their methods after it. */
  readonly name: Name;
  /** Its messages must have exactly the fields of `request` and `response`, with int64 for integers. */
  readonly rpc?: Rpc;
  /** Over REST, a field named `idempotency_key` is the header Idempotency-Key. */
  readonly request: Request;
  readonly response: Response;
  /** For /openapi.json. Path parameters are left out. */
  readonly example: { readonly request?: Partial<Fields<Request>>; readonly response: Static<Response> };
  handler(request: Fields<Request>, context: ContextFor<Rpc>): Promise<Static<Response>>;
}

/** An RPC whose messages differ from every route's fields. Its handler returns the protobuf message. */
export interface RpcDefinition<Rpc extends RpcName, Request extends TProperties> extends Access {
  readonly rpc: Rpc;
  readonly route?: undefined;
  /** The sequences that a message names. Default: its `prefix` or `reservation_id`. */
  readonly sequencesIn?: (message: object) => readonly unknown[];
  readonly request: Request;
  handler(request: Fields<Request>, context: EndpointContext): Promise<RpcResponse<Rpc>>;
}

/**
 * A plugin's route that imitates the wire format of a system that Folio replaces. Its path, query and body each have
 * their own schema. The handler returns a plain result, and a `Dialect` sends it in that system's format: see
 * `addDialectRoutes` in rest/route.ts.
 */
export interface DialectEndpoint<
  Params extends TSchema = TSchema,
  Query extends TSchema = TSchema,
  Body extends TSchema = TSchema,
> extends Pick<Route, "config" | "bodyBytesMax" | "status" | "summary" | "description"> {
  /** The operationId in /openapi.json. */
  readonly name?: string;
  /** Relative to the path prefix of the fastify scope that the route is added to. */
  readonly route: `${"GET" | "POST" | "PUT" | "DELETE"} /${string}`;
  readonly access: Role | "anyone";
  readonly tag?: string;
  readonly params?: Params;
  readonly query?: Query;
  readonly headers?: TObject;
  readonly body?: Body;
  /** The schemas for /openapi.json, by status. */
  readonly responses?: Readonly<Record<number, TSchema>>;
  /** @returns the result, or `reply` if it has sent the response itself */
  handler(
    request: FastifyRequest<{ Params: Static<Params>; Querystring: Static<Query>; Body: Static<Body> }>,
    reply: FastifyReply,
  ): Promise<object>;
}

/** Any route, for the code that serves it. */
export interface RouteEndpoint extends Route {
  readonly name: string;
  readonly rpc?: RpcName;
  readonly request: TProperties;
  readonly response: TSchema;
  readonly example: { readonly request?: object; readonly response: object };
  handler(request: object, context: EndpointContext): Promise<object>;
}

export type Endpoint = RouteEndpoint | RpcDefinition<RpcName, TProperties>;

/**
 * Declares a call with one request and one response. The route, the RPC and the entry in /openapi.json are all built from
 * the declaration, and `request` is the only check of the fields. List the result in endpoints.ts.
 */
export function defineEndpoint<
  const Name extends string,
  Request extends TProperties,
  Response extends TSchema,
  Rpc extends RpcName = never,
>(definition: RouteDefinition<Name, Rpc, Request, Response>): RouteDefinition<Name, Rpc, Request, Response> {
  return definition;
}

/** Declares an RPC whose messages differ from every route's fields. List the result in endpoints.ts. */
export function defineRpc<Rpc extends RpcName, Request extends TProperties>(
  definition: RpcDefinition<Rpc, Request>,
): RpcDefinition<Rpc, Request> {
  return definition;
}

/** Declares a plugin's route in the wire format of another system. */
export function defineDialectRoute<Params extends TSchema, Query extends TSchema, Body extends TSchema>(
  definition: DialectEndpoint<Params, Query, Body>,
): DialectEndpoint {
  return definition;
}
