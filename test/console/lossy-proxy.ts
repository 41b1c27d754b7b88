import { createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import type { Test } from "tap";
import { once } from "../cluster/harness/wait.js";

export interface LossyProxy {
  readonly origin: string;
  /** Drops the responses of the next writes whose path matches. The node still executes them. */
  lose(path: RegExp, count?: number): void;
}

/** Starts an HTTP proxy between a browser and the node at `origin`. */
export async function lossyProxyTo(t: Test, origin: string): Promise<LossyProxy> {
  let losses = { path: /^/, count: 0 };
  const server = createServer((request, response) => {
    const { method, url = "/" } = request;
    const isLost = method !== "GET" && losses.count > 0 && losses.path.test(url);
    if (isLost) losses.count -= 1;
    const onward = forward(`${origin}${url}`, { method, headers: request.headers, agent: false }, (answer) => {
      // A gateway's 502 always reaches the page. After a broken connection, Chromium may resend the request by itself.
      if (isLost) answer.resume().on("end", () => response.writeHead(502).end());
      else answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    onward.on("error", () => response.destroy());
    response.on("close", () => onward.destroy());
    request.pipe(onward);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close().closeAllConnections());
  return {
    origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    lose: (path, count = 1) => {
      losses = { path, count };
    },
  };
}
