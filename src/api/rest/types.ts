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
import type { InvariantViolation } from "../../lib/assert.js";
import type { Lookup } from "../../lib/net/listen-all.js";
import type { CallerSecurity } from "../../lib/tls/tls-server.js";
import type { ApiKeys, CallerAccess } from "../auth/api-keys.js";
import type { EventTickets } from "../auth/event-tickets.js";
import type { Bearer } from "../auth/jwt.js";
import type { RateLimiter } from "../auth/rate-limit.js";
import type { Role } from "../auth/roles.js";
import type { KeyTokens } from "../auth/token-issuer.js";
import type { TrustedProxies } from "../auth/trusted-proxies.js";
import type { Administration, Backend, CheckpointSigner, SecurityWarning } from "../backend.js";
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
  /** Added to the answer of GET /cluster: the console chooses its pages by them. */
  readonly features: Readonly<Record<string, boolean>>;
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
  /** What is open at this node, or missing; absent: it does not say. */
  readonly safety?: (() => readonly SecurityWarning[]) | undefined;
  /** For pages that follow events; absent: tickets count at this node only. */
  readonly tickets?: EventTickets | undefined;
  /** Who may read metrics and details of health; absent: any caller. */
  readonly monitors?: ApiKeys | undefined;
  /** Undefined: calls are not limited. */
  readonly limiter: RateLimiter | undefined;
  readonly metrics: Registry;
  /** Of Folio, for documentation and health. */
  readonly version: string;
  /** The longest that the backend makes a call wait, ms; sockets are kept longer. */
  readonly requestDeadlineMs: number;
  /** Origins whose pages may call, such as https://erp.example, or "*"; default: none but this node's own. */
  readonly allowedOrigins?: readonly string[];
  /** Undefined: the connection's address is the caller's. */
  readonly proxies?: TrustedProxies | undefined;
  /** Undefined: callers connect without TLS. */
  readonly tls?: CallerSecurity | undefined;
  /** Callers come by way of this node's front processes, which speak TLS with them. */
  readonly isBehindWorkers?: boolean;
  /** How long a connection may wait for its next request. */
  readonly keepAliveTimeoutMs: number;
  /** Absent: there are no demonstrations. */
  readonly demo?: DemoOptions | undefined;
  /** Absent: numbers only. */
  readonly plugins?: readonly PluginRoutes[];
  /** How many connections there may be at once; undefined: as many as the system has room for. */
  readonly connectionsMax?: number;
  /** Another process takes the connections, and hands them over. */
  readonly isHandedOver?: boolean;
  /** How long a caller may take over an answer once the app closes; default 5000. */
  readonly drainMs?: number;
  /** How the host's name is looked up; default: as the system does it. */
  readonly lookup?: Lookup;
  /** Ends the process: an invariant did not hold while a request was answered. */
  readonly crash: (violation: InvariantViolation) => void;
}

/** The app with types drawn from the schemas. */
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
     * From now on each answer ends its connection.
     * @returns when busy clients have sent one more request, whose response closes their connection
     */
    readonly endKeepAlive: () => Promise<void>;
    /** Whether the request came behind one whose answer ends the connection: it is not carried out. */
    readonly isLate: (request: IncomingMessage) => boolean;
    /** Since when the connection has had no request, by `performance.now()`; undefined while it has one. */
    idleSince(socket: Socket): number | undefined;
  }
  interface FastifyContextConfig {
    /** Who may call the route; absent: any caller, and without a limit. */
    readonly access?: Role;
    /** The key may come as OAuth has it, by Basic authentication or in the body. */
    readonly takesClientCredentials?: true;
    /** Whom the call is from may stand in a ticket in the URL, since browsers let pages send no header with it. */
    readonly takesTicket?: true;
    /** The sequence that is meant where a call names none; absent: all of them. */
    readonly defaultPrefix?: string;
    /** For this sequence, drawers may call it, whatever `access` says. */
    readonly drawersPrefix?: string;
    /** Which sequences a call names; absent: those that path, query and body have as `prefix`. */
    readonly sequencesIn?: (request: { readonly params: unknown; readonly body: unknown }) => readonly unknown[];
    /** With `preview=true` in its query it promises its caller nothing, and readers may call it, whatever `access` says. */
    readonly hasPreview?: true;
    /** Callers who are held to some sequences may call it without naming one: it is about none, leaves out the others, or judges by itself. */
    readonly allowsRestrictedKeys?: true;
  }
  interface FastifyRequest {
    /** Who calls; known in handlers of routes that have `access`. */
    principal: string;
    /** What the caller may have been called before. */
    earlierPrincipals: readonly string[] | undefined;
    isAdministrator: boolean;
    /** Which of the keys that the cluster holds it came with. */
    keyId: string | undefined;
    /** It may change some sequences only, or numbers of some sites. */
    isRestricted: boolean;
    /** Which sequences; undefined: it reads all. */
    readablePrefixes: readonly string[] | undefined;
    /** What a token says of the caller; undefined: there was none. */
    bearer: Bearer | undefined;
    /** Whether the caller would still be let in; of routes that have `access`. */
    isStillAuthorized(): Promise<boolean>;
    /** Why it was refused; undefined: it was not. */
    problem: Problem | undefined;
    /** Where traces are kept. */
    span: CallSpan | undefined;
  }
}
