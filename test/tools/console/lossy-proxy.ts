import { createServer, request as forward, type IncomingMessage } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import type { Test } from "tap";
import { once } from "../../cluster/harness/wait.js";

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
  const usedSockets = new WeakSet<Socket>();
  const server = createServer(async (request, response) => {
    const { method, url = "/", socket } = request;
    const isReused = usedSockets.has(socket);
    usedSockets.add(socket);
    const isLost = method !== "GET" && losses.count > 0 && losses.path.test(url);
    if (isLost) losses.count -= 1;
    const body = await buffer(request).catch(() => undefined);
    const isWrite = method !== "GET" && !url.includes("/sequences/plan") && !body?.includes('"dry_run":true');
    const signature = `${url} ${body}`;
    if (hangUp?.request === signature) response.on("finish", hangUp.onResent);
    const cut = isWrite && hangUp?.request === undefined ? hangUp : undefined;
    if (cut) cut.request = signature;
    const send = (onAnswer: (answer: IncomingMessage) => void) => {
      const onward = forward(`${origin}${url}`, { method, headers: request.headers, agent: false }, onAnswer);
      onward.on("error", () => response.destroy());
      response.on("close", () => onward.destroy());
      onward.end(body);
    };
    const passOn = (answer: IncomingMessage) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    // Chromium only resends a request if it had reused the connection. It opens a new one when the others are busy,
    // and then the proxy resends in its place. The page can't tell the difference.
    const causeResend = (onResent: () => void) => {
      if (isReused) return void response.destroy();
      response.on("finish", onResent);
      send(passOn);
    };
    send((answer) => {
      // A gateway's 502 always reaches the page.
      if (isLost) answer.resume().on("end", () => response.writeHead(502).end());
      else if (cut) answer.resume().on("end", () => void cut.meanwhile().finally(() => causeResend(cut.onResent)));
      else passOn(answer);
    });
  });
  // Keep idle connections open, so that Chromium can reuse them.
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
