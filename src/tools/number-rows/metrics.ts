// Serves /metrics and /health. A request never reaches the database or Folio: it only reads what the loop has noted.

import { once } from "node:events";
import { createServer } from "node:http";
import { Counter, Gauge, Registry } from "prom-client";
import { errorText } from "../../lib/thrown.js";
import { setupFailure } from "./database-settings.js";
import type { Status } from "./numbering.js";

const CONNECTIONS_MAX = 100;
const SILENCE_MS = 30_000;

export interface MetricsOptions {
  readonly host: string;
  readonly port: number;
  /** The value of the label `table`. */
  readonly table: string;
  readonly status: () => Status;
}

/** @returns a function that closes the server @throws CommandFailure if it can't listen */
export async function serveMetrics({ host, port, table, status }: MetricsOptions): Promise<() => void> {
  const server = createServer(({ url = "" }, response) => {
    const respond = (code: number, body: string, type = "text/plain; charset=utf-8") =>
      void response.writeHead(code, { "content-type": type }).end(body);
    const [path] = url.split("?");
    if (path === "/metrics") {
      const registry = registryOf(table, status());
      void registry.metrics().then((text) => respond(200, text, registry.contentType));
    } else if (path !== "/health") respond(404, "the valid paths are /metrics and /health\n");
    else if (status().isAlive) respond(200, "alive\n");
    else respond(503, "the loop has hung\n");
  });
  server.maxConnections = CONNECTIONS_MAX;
  server.setTimeout(SILENCE_MS);
  await once(server.listen(port, host), "listening").catch((error: unknown) => {
    throw setupFailure(`can't serve metrics at --metrics-host ${host}, --metrics-port ${port}: ${errorText(error)}`);
  });
  // A failed accept must not end the numbering.
  server.on("error", () => undefined);
  return () => server.close().closeAllConnections();
}

function registryOf(table: string, { waiting, stoppedSequences, numbered, succeededAtMs }: Status): Registry {
  const registry = new Registry();
  const common = { labelNames: ["table"], registers: [registry] };
  const gauge = (name: string, value: number, help: string) =>
    new Gauge({ name, help, ...common }).set({ table }, value);
  if (waiting !== undefined) {
    gauge("number_rows_waiting", waiting.count, "Final rows that have no number");
    gauge("number_rows_oldest_wait_seconds", waiting.oldestSeconds, "The time since the oldest of them became final");
  }
  gauge("number_rows_stopped_sequences", stoppedSequences, "Sequences that draw nothing until this copy is restarted");
  gauge(
    "number_rows_last_success_timestamp_seconds",
    succeededAtMs / 1000,
    "When this copy last finished a page of rows, even an empty one; 0 if it never has",
  );
  const help = "Rows that this copy has numbered";
  new Counter({ name: "number_rows_numbered_total", help, ...common }).inc({ table }, numbered);
  return registry;
}
