import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { TypeBoxTypeProvider } from "@fastify/type-provider-typebox";
import type {
  FastifyBaseLogger,
  FastifyInstance,
  RawReplyDefaultExpression,
  RawRequestDefaultExpression,
  RawServerDefault,
} from "fastify";
import type { Registry } from "prom-client";
import type { AccessProblem } from "../../../lib/access-problem.js";
import type { Administration } from "../../../lib/administration.js";
import type { InvariantViolation } from "../../../lib/assert.js";
import type { ConnectionBudget } from "../../../lib/net/connection-limit.js";
import type { Lookup } from "../../../lib/net/listen-all.js";
import type { CallerSecurity } from "../../../lib/tls/tls-server.js";
import type { ApiKeys, CallerAccess, KeyLag } from "../auth/api-keys.js";
import type { EventTickets } from "../auth/event-tickets.js";
import type { Bearer } from "../auth/jwt.js";
import type { RateLimiter } from "../auth/rate-limit.js";
import type { Role } from "../auth/roles.js";
import type { KeyTokens } from "../auth/token-issuer.js";
import type { TrustedProxies } from "../auth/trusted-proxies.js";
import type { Backend, CheckpointSigner, SecurityWarning } from "../backend.js";
import type { RequestLogOptions } from "../observability/request-log.js";
import type { CallSpan } from "../observability/spans.js";
import type { Problem } from "../schema/problem.js";

/** What demonstrations may do to this node. */
export interface DemoOptions {
  /** Ends the process at once. */
  readonly kill: () => void;
}

/** What a plugin serves below /api/v1, behind the node's access control. */
export interface PluginRoutes {
  /** For OpenAPI. */
  readonly tags: readonly { readonly name: string; readonly description: string }[];
  /** Fields for GET /cluster, by which the console chooses and sets up its pages. */
  readonly features: Readonly<Record<string, boolean | string>>;
  /** The sequences that it is set up to draw from. They can't resume as complete after a restore. */
  readonly sequences?: readonly string[];
  /** @param scope its hooks and handlers don't affect other routes */
  register(scope: RestApp, reporting: Pick<RestOptions, "logger" | "crash">): void;
}

export interface RestOptions extends RequestLogOptions {
  readonly backend: Backend;
  readonly administration: Administration;
  readonly signer: CheckpointSigner;
  readonly access: CallerAccess;
  /** Issues tokens for keys; undefined: this node issues none. */
  readonly keyTokens?: Pick<KeyTokens, "issue"> | undefined;
  /** Security problems to report in GET /cluster. */
  readonly safety?: (() => readonly SecurityWarning[]) | undefined;
  readonly accessProblems?: (() => readonly AccessProblem[]) | undefined;
  /** Issues and opens tickets for web pages that follow events. Default: tickets are valid at this node only. */
  readonly tickets?: EventTickets | undefined;
  /** Who may read metrics and details of health; absent: any caller. */
  readonly monitors?: ApiKeys | undefined;
  /** Undefined: calls are not limited. */
  readonly limiter: RateLimiter | undefined;
  readonly metrics: Registry;
  /** Folio's version, for the documentation and /health. */
  readonly version: string;
  /** The longest time that the backend keeps a request waiting. Socket timeouts are longer. */
  readonly requestDeadlineMs: number;
  /** Origins whose pages may call, such as https://erp.example, or "*"; default: none but this node's own. */
  readonly allowedOrigins?: readonly string[];
  /** Undefined: the connection's address is the caller's. */
  readonly proxies?: TrustedProxies | undefined;
  /** Undefined: callers connect without TLS. */
  readonly tls?: CallerSecurity | undefined;
  /** Requests arrive through this node's workers, which terminate TLS. */
  readonly isBehindWorkers?: boolean;
  /** How long a connection may wait for its next request. */
  readonly keepAliveTimeoutMs: number;
  /** Absent: there are no demonstrations. */
  readonly demo?: DemoOptions | undefined;
  /** The plugins' routes. Absent: the node serves only the numbering API. */
  readonly plugins?: readonly PluginRoutes[];
  /** The connection limit; undefined: none. */
  readonly connectionsMax?: number;
  /** The total connection limit, which this port shares with the node's other ports. */
  readonly budget?: ConnectionBudget;
  /** Another process accepts the connections and hands them over. */
  readonly isHandedOver?: boolean;
  /** How long a client may take to read a response once the app closes. Default: 5000. */
  readonly drainMs?: number;
  /** Resolves host names. Default: the system's resolver. */
  readonly lookup?: Lookup;
  /** Ends the process after an invariant was violated during a request. */
  readonly crash: (violation: InvariantViolation) => void;
}

/** A fastify instance that infers request types from the schemas. */
export type RestApp = FastifyInstance<
  RawServerDefault,
  RawRequestDefaultExpression,
  RawReplyDefaultExpression,
  FastifyBaseLogger,
  TypeBoxTypeProvider
>;

declare module "fastify" {
  interface FastifyInstance {
    /**
     * Listens at every address of a host name.
     * @param port 0: a free one
     * @returns the port
     * @throws the system's own error
     */
    readonly listenAt: (host: string, port: number) => Promise<number>;
    /**
     * From now on, each response closes its connection.
     * @returns when busy clients have sent one more request, whose response closes their connection
     */
    readonly endKeepAlive: () => Promise<void>;
    /** Handles an error that comes after the status was sent. @returns the problem to tell the client */
    readonly reportError: (error: unknown, request: FastifyRequest) => Problem;
    /** Whether the request was pipelined behind a response that closes the connection. It is then not executed. */
    readonly isLate: (request: IncomingMessage) => boolean;
    /** When the connection became idle, by `performance.now()`; undefined while it has a request. */
    idleSince(socket: Socket): number | undefined;
  }
  interface FastifyContextConfig {
    /** The role that the route needs. Outside /api/v1, a route without one is open and not rate-limited. */
    readonly access?: Role;
    /** Lets a node that lags this much still admit callers by the keys that it has. Default: "entries". */
    readonly toleratedLag?: KeyLag;
    /** The key may come as OAuth client credentials, by Basic authentication or in the body. */
    readonly takesClientCredentials?: true;
    /** The credentials may come as a ticket in the URL, since a browser's EventSource can't send headers. */
    readonly takesTicket?: true;
    /** The sequence that applies if a request names none. Default: all of them. */
    readonly defaultPrefix?: string;
    /** Lowers the role for one sequence: a request that names this prefix needs only the drawer role, not `access`. */
    readonly drawersPrefix?: string;
    /** The sequences that a request names. Default: `prefix` in the path, query and body. */
    readonly sequencesIn?: (request: { readonly params: unknown; readonly body: unknown }) => readonly unknown[];
    /** With `preview=true` in the query, the route changes nothing and readers may call it, whatever `access` says. */
    readonly hasPreview?: true;
    /**
     * Restricted keys may call the route without naming a sequence, because it concerns no sequence, filters its
     * response, or checks the key's restrictions itself.
     */
    readonly allowsRestrictedKeys?: true;
  }
  interface FastifyRequest {
    /** The caller's name. Set for routes that have `access`. */
    principal: string;
    /** The caller's former names. */
    earlierPrincipals: readonly string[] | undefined;
    isAdministrator: boolean;
    /**
     * The id of the request's API key, if it is stored in the cluster (`folio keys`) rather than in a node's settings.
     */
    keyId: string | undefined;
    /** The key is restricted to some sequences or sites. */
    isRestricted: boolean;
    /** The sequences that the key is restricted to; undefined: it reads all. */
    readablePrefixes: readonly string[] | undefined;
    /** The verified bearer token; undefined if there was none. */
    bearer: Bearer | undefined;
    /** The role that the request needed when it arrived. */
    neededRole: Role;
    /** How long it waited for the cluster's current keys, which counts against its deadline. */
    waitedMs: number;
    /** Call after a read has its data, and before any of it is sent (endpoint/still-admitted.ts). @throws Problem */
    confirmAccess(): void | Promise<void>;
    /** For streams and long polls: like `confirmAccess`, but also fails once a token has expired. @throws Problem */
    reauthorize(): Promise<void>;
    /** The caller's highest role and its restrictions; undefined if its credentials are no longer valid. */
    permissions(): { readonly role: Role; readonly prefixes: string[]; readonly sites: string[] } | undefined;
    /** Why the request failed; undefined if it didn't. */
    problem: Problem | undefined;
    /** Set if tracing is enabled. */
    span: CallSpan | undefined;
  }
}
