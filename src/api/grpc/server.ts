import type { Socket } from "node:net";
import { type Server, ServerCredentials } from "@grpc/grpc-js";
import type { Logger } from "pino";
import { listenFailure } from "../../lib/errors.js";
import { ConnectionCap } from "../../lib/net/connection-limit.js";
import type { Lookup } from "../../lib/net/listen-all.js";
import { SecurePort } from "../../lib/tls/tls-acceptor.js";
import type { CallerSecurity } from "../../lib/tls/tls-server.js";
import { IdleConnections } from "./idle-connections.js";
import { Listener } from "./listener.js";

export interface GrpcPortOptions {
  readonly logger: Logger;
  /** How long `drain` waits for calls under way; default 5000. */
  readonly drainMs?: number;
  /** How many connections there may be at once; undefined: as many as the system has room for. */
  readonly connectionsMax?: number;
  /** Another process takes the connections, and hands them over. */
  readonly isHandedOver?: boolean;
  /** Undefined: callers connect without TLS. */
  readonly tls?: CallerSecurity | undefined;
  /** How the host's name is looked up; default: as the system does it. */
  readonly lookup?: Lookup;
  /** Called when clients are sent elsewhere: draw streams must finish gracefully. */
  readonly leaves?: () => void;
  /** Called when open-ended streams must end. */
  readonly ends?: () => void;
}

/** A port for callers over gRPC. */
export interface GrpcServer {
  /**
   * @param port 0: a free one
   * @returns the port
   * @throws Error whose message names the address and why it cannot be listened on
   */
  listen(host: string, port: number): Promise<number>;
  /** At a socket in the file system. */
  listenByFile(path: string): Promise<void>;
  /** Sends callers elsewhere: no connection is taken any more, and none takes another call. Those under way go on. */
  sendAway(): void;
  /** Reports NOT_SERVING, takes no new connection or call, and waits for calls under way; breaks them off after `drainMs`. */
  drain(): Promise<void>;
  /** Ends every connection at once. Not needed after `drain`, and harmless. */
  close(): void;
}

const DRAIN_MS = 5000;
/** The longest that a timer takes. */
const NEVER_MS = 2 ** 31 - 1;

/** @param server with its services, listening nowhere */
export function openGrpcPort(server: Server, options: GrpcPortOptions): GrpcServer {
  const { connectionsMax, logger, isHandedOver, ends } = options;
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  const limits = { edge: "gRPC", logger, isHandedOver };
  const cap = connectionsMax === undefined ? undefined : new ConnectionCap({ ...limits, connectionsMax });
  const serve = (socket: Socket) => injector.injectConnection(socket);
  const secure = options.tls && new SecurePort({ ...options.tls, protocol: "h2", minVersion: "TLSv1.2" }, serve);
  const take = secure === undefined ? serve : (socket: Socket) => secure.take(socket);
  const listener = new Listener({ take, cap, idle: new IdleConnections(server), lookup: options.lookup });
  /**
   * Lets every connection end when its calls have ended, and breaks it after `limitMs`: streams of reflection last as long
   * as their client likes, and without channelz forceShutdown of grpc-js 1.14.7 breaks nothing.
   *
   * @returns when the last one has ended
   */
  const end = async (limitMs: number): Promise<void> => {
    ends?.();
    // Sessions first, so that clients still hear why their calls break off.
    injector.drain(limitMs);
    secure?.close();
    await listener.close(limitMs);
  };
  return {
    listen: async (host, port) => {
      const bound = await listener.listen(host, port).catch((error: Error) => {
        throw listenFailure("gRPC", host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`, error);
      });
      return bound;
    },
    listenByFile: async (path) => {
      await listener.listenByFile(path);
    },
    sendAway: () => {
      void listener.refuse();
      injector.drain(NEVER_MS);
      options.leaves?.();
    },
    drain: async () => {
      await Promise.all([end(options.drainMs ?? DRAIN_MS), shutDown(server)]);
    },
    close: () => {
      void end(0);
      server.forceShutdown();
    },
  };
}

/** Takes no more calls; ends when the last connection has ended. */
function shutDown(server: Server): Promise<void> {
  return new Promise((resolve, reject) => {
    server.tryShutdown((error) => {
      if (error === undefined) resolve();
      else reject(error);
    });
  });
}
