import { type Agent, request } from "node:http";

/** The outcome of one HTTP call. */
export type CallOutcome =
  | { readonly kind: "answered"; readonly status: number; readonly body: unknown }
  /** The connection was refused: nothing was sent. */
  | { readonly kind: "notSent" }
  /** The request may have been sent, and no response came. */
  | { readonly kind: "lost"; readonly why: string };

export interface HttpCall {
  readonly url: URL;
  /** For TLS, an agent of `node:https`. */
  readonly agent: Agent;
  /** Sent as JSON by POST; undefined: a GET. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
}

/** Makes one call without retries. It never rejects. */
export function httpCall({ url, agent, body, headers = {}, timeoutMs }: HttpCall): Promise<CallOutcome> {
  return new Promise((resolve) => {
    const method = body === undefined ? "GET" : "POST";
    const type = body === undefined ? {} : { "content-type": "application/json" };
    const call = request(url, { agent, method, headers: { ...type, ...headers } }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        text += chunk;
      });
      response.on("error", (error) => resolve({ kind: "lost", why: error.message }));
      response.on("end", () => {
        try {
          resolve({ kind: "answered", status: response.statusCode ?? 0, body: JSON.parse(text) });
        } catch {
          resolve({ kind: "lost", why: `the response is not JSON: ${text.slice(0, 100)}` });
        }
      });
    });
    call.setTimeout(timeoutMs, () => call.destroy(new Error("timed out")));
    call.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "ECONNREFUSED") resolve({ kind: "notSent" });
      else resolve({ kind: "lost", why: error.code ?? error.message });
    });
    call.end(body === undefined ? undefined : JSON.stringify(body));
  });
}
