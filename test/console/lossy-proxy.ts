import { createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { Test } from "tap";
import { once } from "../cluster/harness/wait.js";

export interface LossyProxy {
  readonly origin: string;
  /** Drops the responses of the next writes whose path matches. The node still executes them. */
  lose(path: RegExp, count?: number): void;
  /**
   * Lets the node execute the next write, runs `meanwhile`, and closes the connection without a response. Chromium then
   * resends the request by itself. Resolves once the node has answered that resend.
   */
  hangUp(meanwhile: () => Promise<unknown>): Promise<void>;
}

/** Starts an HTTP proxy between a browser and the node at `origin`. */
export async function lossyProxyTo(t: Test, origin: string): Promise<LossyProxy> {
  let losses = { path: /^/, count: 0 };
  let hangUp: { meanwhile: () => Promise<unknown>; onResent: () => void; request?: string } | undefined;
  const server = createServer(async (request, response) => {
    const { method, url = "/" } = request;
    const isLost = method !== "GET" && losses.count > 0 && losses.path.test(url);
    if (isLost) losses.count -= 1;
    const body = await buffer(request).catch(() => undefined);
    const isWrite = method !== "GET" && !url.includes("/sequences/plan") && !body?.includes('"dry_run":true');
    const signature = `${url} ${body}`;
    if (hangUp?.request === signature) response.on("finish", hangUp.onResent);
    const cut = isWrite && hangUp?.request === undefined ? hangUp : undefined;
    if (cut) cut.request = signature;
    const onward = forward(`${origin}${url}`, { method, headers: request.headers, agent: false }, (answer) => {
      // A gateway's 502 always reaches the page.
      if (isLost) answer.resume().on("end", () => response.writeHead(502).end());
      else if (cut) answer.resume().on("end", () => void cut.meanwhile().finally(() => response.destroy()));
      else answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    onward.on("error", () => response.destroy());
    response.on("close", () => onward.destroy());
    onward.end(body);
  });
  // Chromium only resends a request if it had reused the connection, so keep idle ones open.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close().closeAllConnections());
  return {
    origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    hangUp: (meanwhile) =>
      new Promise((onResent) => {
        hangUp = { meanwhile, onResent };
      }),
    lose: (path, count = 1) => {
      losses = { path, count };
    },
  };
}
