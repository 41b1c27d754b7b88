import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { Test } from "tap";
import { fetch, once } from "../../../cluster/harness/wait.js";

type Decide = (
  request: IncomingMessage,
  body: string,
  forward: (node: string) => Promise<Response>,
) => Promise<Response>;

/** The 200 with which a gateway asks its user to sign on. */
export const signOnPage = () => Response.json({ login_url: "/sso" });

/** Starts a gateway that sends whatever `decide` returns. @returns its URL */
export async function gateway(t: Test, decide: Decide): Promise<string> {
  const server = createServer(async (request, response) => {
    const body = await text(request);
    const { host: _host, connection: _connection, ...headers } = request.headers as Record<string, string>;
    const forward = (node: string) =>
      fetch(`${node}${request.url}`, { method: String(request.method), headers, body: body || null });
    const reply = await decide(request, body, forward);
    response.writeHead(reply.status, { "content-type": reply.headers.get("content-type") ?? "" });
    response.end(Buffer.from(await reply.arrayBuffer()));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
