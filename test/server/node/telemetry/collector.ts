import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Test } from "tap";
import { once } from "../../../cluster/harness/wait.js";

interface Attribute {
  readonly key: string;
  readonly value: { readonly stringValue?: string };
}
interface Span {
  readonly name: string;
  /** Status code 2 is an error. */
  readonly status: { readonly code: number; readonly message?: string };
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
}
interface Sent {
  readonly resourceSpans?: readonly {
    readonly resource: { readonly attributes: readonly Attribute[] };
    readonly scopeSpans: readonly { readonly spans: readonly Span[] }[];
  }[];
  readonly resourceMetrics?: readonly {
    readonly scopeMetrics: readonly { readonly metrics: readonly { readonly name: string }[] }[];
  }[];
}

/** Starts a collector that accepts OTLP over HTTP, and decodes what comes as JSON. */
export async function collector(t: Test, port = 0, status = 200) {
  const requests: { readonly url: unknown; readonly headers: object; readonly body: string }[] = [];
  const sent: Sent[] = [];
  const server = createServer(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const { url, headers } = request;
    const body = Buffer.concat(chunks).toString();
    requests.push({ url, headers, body });
    response.statusCode = status;
    if (headers["content-type"] !== "application/json") return void response.end();
    sent.push(JSON.parse(body) as Sent);
    response.setHeader("content-type", "application/json").end("{}");
  });
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  const close = async (): Promise<void> => {
    const closed = once(server, "close");
    server.close();
    server.closeAllConnections();
    await closed;
  };
  t.teardown(close);
  const spans = () =>
    sent.flatMap(({ resourceSpans = [] }) =>
      resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)),
    );
  const metrics = () =>
    sent.flatMap(({ resourceMetrics = [] }) =>
      resourceMetrics.flatMap(({ scopeMetrics }) =>
        scopeMetrics.flatMap((scope) => scope.metrics.map(({ name }) => name)),
      ),
    );
  /** The resource attributes of the first spans. */
  const resource = () => {
    const [first] = sent.flatMap(({ resourceSpans = [] }) => resourceSpans);
    return Object.fromEntries(first?.resource.attributes.map(({ key, value }) => [key, value.stringValue]) ?? []);
  };
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    spans,
    metrics,
    resource,
    sent,
    requests,
  };
}
