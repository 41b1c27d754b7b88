import { once } from "node:events";
import { createServer, type Server, type ServerResponse } from "node:http";
import { type CallerSecurity, secureServer } from "../../../lib/tls/tls-server.js";
import { connectionsMax } from "../../config/connection-limits.js";

/**
 * Serves the REST port while the node waits to join: it passes liveness probes and says why the node isn't ready. The real
 * app replaces it once the stores are open and the membership is known.
 */
export class StartupServer {
  readonly #server: Server;
  readonly #secure: { close(): void } | undefined;
  #reason = "Waiting for the cluster to add this node.";
  #isRetired = false;
  /** Undefined if the cluster is to assign it. */
  readonly #nodeId: number | undefined;

  private constructor(nodeId: number | "auto" | undefined, tls: CallerSecurity | undefined) {
    this.#nodeId = nodeId === "auto" ? undefined : nodeId;
    this.#server = createServer((request, response) => {
      request.resume();
      const [path] = (request.url ?? "").split("?");
      switch (path) {
        case "/livez":
          return respond(response, 200, { status: "live" });
        case "/ready":
        case "/readyz":
          return respond(response, 503, { ready: false, reason: this.#reason });
        case "/health":
          return respond(response, 503, { status: "unavailable", ready: false, reason: this.#reason });
        default:
          return respond(response, 503, this.#problem(), "application/problem+json");
      }
    });
    this.#server.maxConnections = connectionsMax().rest;
    this.#secure = tls === undefined ? undefined : secureServer(this.#server, tls);
  }

  /**
   * @param tls undefined: no TLS
   * @throws the system's own error, which names the address, if the port is in use
   */
  static async open(
    { host, port, nodeId }: { readonly host: string; readonly port: number; readonly nodeId?: number | "auto" },
    tls: CallerSecurity | undefined,
  ): Promise<StartupServer> {
    const startup = new StartupServer(nodeId, tls);
    startup.#server.listen({ host, port });
    await once(startup.#server, "listening");
    return startup;
  }

  /** Sets the reason that probes report. */
  setReason(reason: string): void {
    this.#reason = reason;
  }

  setRetired(isRetired: boolean): void {
    this.#isRetired = isRetired;
  }

  /** Frees the port. Also drops connections in their TLS handshake, which would otherwise keep getting answers from here. */
  async close(): Promise<void> {
    const closed = once(this.#server, "close");
    this.#server.close();
    this.#secure?.close();
    this.#server.closeAllConnections();
    await closed;
  }

  #problem(): object {
    return {
      type: "urn:folio:problem:not-executed",
      title: "Certainly not executed: retry freely",
      status: 503,
      detail: this.#reason,
      code: "NOT_EXECUTED",
      // As in the response of GET /api/v1/cluster, where `folio members --wait` looks for them.
      ...(!this.#isRetired && { joining: true, node_id: this.#nodeId }),
    };
  }
}

function respond(response: ServerResponse, status: number, body: object, mediaType = "application/json"): void {
  const headers = { "content-type": mediaType, "cache-control": "no-store" };
  response.writeHead(status, status === 503 ? { ...headers, "retry-after": "1" } : headers).end(JSON.stringify(body));
}
