import { DiagLogLevel, diag } from "@opentelemetry/api";
import { OTLPMetricExporter as JsonMetrics } from "@opentelemetry/exporter-metrics-otlp-http";
import { OTLPMetricExporter as ProtobufMetrics } from "@opentelemetry/exporter-metrics-otlp-proto";
import { OTLPTraceExporter as JsonTraces } from "@opentelemetry/exporter-trace-otlp-http";
import { OTLPTraceExporter as ProtobufTraces } from "@opentelemetry/exporter-trace-otlp-proto";
import type { PushMetricExporter } from "@opentelemetry/sdk-metrics";
import type { SpanExporter } from "@opentelemetry/sdk-trace";
import { propertiesOf } from "../../../lib/properties.js";
import type { Destination } from "./open-telemetry-settings.js";

/** Each kind of warning is logged at most this often. */
const QUIET_MS = 60_000;
const KINDS_MAX = 20;
/** A warning may quote the collector's response. */
const LENGTH_MAX = 500;

interface Exporter<Items, Result> {
  export(items: Items, done: (result: Result) => void): void;
}

/** Creates OpenTelemetry's exporters, and logs their failures, which they would otherwise keep to themselves. */
export class Exporters {
  readonly #warn: (sentence: string) => void;
  /** The kinds of warning that were logged recently. */
  readonly #quiet = new Set<string>();

  constructor(warn: (sentence: string) => void) {
    this.#warn = warn;
    // The libraries warn about invalid variables, dropped spans and partly accepted exports. Their errors repeat the
    // failed exports, with less about the cause.
    const ignore = () => undefined;
    const log = (...parts: unknown[]) =>
      this.#log(String(parts[0]).replace(/\d+/g, ""), `OpenTelemetry: ${parts.join(" ")}`);
    const logger = { warn: log, error: ignore, info: ignore, debug: ignore, verbose: ignore };
    diag.setLogger(logger, { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true });
  }

  forTraces({ url, isProtobuf }: Destination): SpanExporter {
    const exporter: SpanExporter = isProtobuf ? new ProtobufTraces({ url }) : new JsonTraces({ url });
    this.#logFailures(exporter, "traces", url);
    return exporter;
  }

  forMetrics({ url, isProtobuf }: Destination): PushMetricExporter {
    const exporter: PushMetricExporter = isProtobuf ? new ProtobufMetrics({ url }) : new JsonMetrics({ url });
    this.#logFailures(exporter, "metrics", url);
    return exporter;
  }

  #logFailures<Items, Result extends { readonly error?: Error }>(
    exporter: Exporter<Items, Result>,
    what: string,
    url: string,
  ): void {
    const send = exporter.export.bind(exporter);
    exporter.export = (items, done) =>
      send(items, (result) => {
        if (result.error !== undefined) {
          const { code, message } = propertiesOf(result.error);
          const cause = typeof code === "number" ? `HTTP ${code} ${message}` : message || code;
          this.#log(what, `${what} could not be exported to ${new URL(url).origin}: ${cause}`);
        }
        done(result);
      });
  }

  #log(kind: string, sentence: string): void {
    if (this.#quiet.has(kind) || this.#quiet.size >= KINDS_MAX) return;
    this.#quiet.add(kind);
    setTimeout(() => this.#quiet.delete(kind), QUIET_MS).unref();
    this.#warn(sentence.slice(0, LENGTH_MAX));
  }
}
