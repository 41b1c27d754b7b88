import { once } from "node:events";
import { listenFailure } from "../../../lib/errors.js";
import { errorText } from "../../../lib/thrown.js";
import { TrustedProxies } from "../../api/auth/trusted-proxies.js";
import type { Config } from "../../config/config.js";
import { connectionsMax } from "../../config/connection-limits.js";
import { addressAt } from "../../config/parsers.js";
import { openSecurity } from "../join/tls.js";
import { PLUGINS } from "../plugins/registry.js";
import { createLogger } from "../telemetry/logger.js";
import { SealedCredentials } from "./credentials.js";
import { DrawForwarder } from "./draw-forwarder.js";
import { buildWorkerGrpcServer } from "./grpc-server.js";
import type { ToNode, ToWorker } from "./messages.js";
import { buildWorkerRestServer } from "./rest-server.js";

/** Runs a worker process (pool.ts) until the node closes it. */
export async function runWorker(config: Config): Promise<void> {
  const post = (message: ToNode): void => {
    // The node may have exited. This process then exits too.
    if (process.connected) process.send?.(message, undefined, undefined, () => undefined);
  };
  // The node answers "starts" with "begin", which has its id and its Unix sockets (`inner`) for proxied requests.
  const firstMessage = once(process, "message") as Promise<[ToWorker]>;
  post({ kind: "starts" });
  const [begin] = await firstMessage;
  if (begin.kind !== "begin") return;
  const { nodeId } = begin;
  const logger = createLogger({ level: config.logLevel, nodeId }, { write: (line) => post({ kind: "line", line }) });
  process.removeAllListeners("warning").on("warning", (warning) => logger.warn({ err: warning }, warning.message));
  // Only the node talks to its peers.
  const security = await openSecurity({ ...config, nodeId, peerTlsDir: "" }, logger);
  // A worker knows no API keys. It passes each caller's credentials on to the node, which checks them.
  const access = new SealedCredentials(config.tokens !== undefined || config.tokenSecret !== "");
  const draws = new DrawForwarder(access, post);
  const shared = {
    logger,
    logRequests: config.logRequests,
    requestMetrics: draws,
    access,
    draws,
    proxies: config.trustedProxies.length === 0 ? undefined : new TrustedProxies(config.trustedProxies),
    tls: security.callers,
    // The node's process accepts the connections, and node:cluster hands them to this one.
    isHandedOver: true,
    crash: (violation: Error) => {
      logger.fatal({ err: violation }, "this worker process violated an invariant and is exiting");
      process.exitCode = 1;
      // Disconnect rather than exit, so that the log line is sent first.
      process.disconnect();
    },
  };
  const limits = connectionsMax();
  const { requestDeadlineMs, keepAliveTimeoutMs, host, port, grpcPort } = config;
  const times = { requestDeadlineMs, keepAliveTimeoutMs };
  const rest = await buildWorkerRestServer({
    ...shared,
    ...times,
    connectionsMax: limits.rest,
    innerPath: begin.inner.rest,
  });
  const plugins = PLUGINS.flatMap(({ protocols }) => protocols);
  const grpc = buildWorkerGrpcServer({ ...shared, plugins, connectionsMax: limits.grpc, innerPath: begin.inner.grpc });
  process.on("message", (message: ToWorker) => {
    if (message.kind === "answers") draws.take(message.answers);
    if (message.kind === "disconnectClients") {
      grpc.disconnectClients();
      void rest.endKeepAlive().then(() => post({ kind: "clientsDisconnected" }));
    }
    if (message.kind === "close") void Promise.all([rest.close(), grpc.drain()]).then(() => process.exit());
  });
  try {
    await rest.listenAt(host, port).catch((error: Error) => {
      throw listenFailure("REST", addressAt(host, port), error);
    });
    await grpc.listen(host, grpcPort);
    post({ kind: "listens" });
  } catch (error) {
    post({ kind: "fails", sentence: errorText(error) });
    process.disconnect();
  }
}
