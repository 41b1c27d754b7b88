import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import {
  type Context,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  TraceFlags,
  type Tracer,
  trace,
} from "@opentelemetry/api";
import { OTLPMetricExporter } from "@opentelemetry/exporter-metrics-otlp-http";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import { detectResources, envDetector, resourceFromAttributes } from "@opentelemetry/resources";
import { MeterProvider, PeriodicExportingMetricReader } from "@opentelemetry/sdk-metrics";
import { BatchSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import type { Registry } from "prom-client";
import type { CallSpan, FinishedSpan, Tracing } from "../../api/observability/spans.js";
import { openTelemetrySettings } from "./open-telemetry-settings.js";
import { RegistryProducer } from "./otel-metrics-bridge.js";

/** W3C Trace Context, version 00. */
const TRACEPARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;

/** How long a stopping node waits for the collector to accept the remaining data. */
const FLUSH_MS_MAX = 2000;

export interface OpenTelemetryOptions {
  /** The collector's URL, only to check at shutdown that it answers. The exporters read OTEL_EXPORTER_OTLP_* themselves. */
  readonly endpoint: string;
  readonly nodeId: number | "auto";
  readonly version: string;
  readonly registry: Registry;
  readonly warn: (sentence: string) => void;
}

/** Sends spans and the metrics of /metrics to a collector. Returns undefined if OTEL_SDK_DISABLED is true. */
export function startOpenTelemetry(options: OpenTelemetryOptions): Tracing | undefined {
  const { endpoint, nodeId, version, registry, warn } = options;
  if (process.env["OTEL_SDK_DISABLED"]?.trim().toLowerCase() === "true") return undefined;
  const settings = openTelemetrySettings(process.env, warn);
  const own = { "service.name": "folio", "service.version": version, "service.instance.id": `node-${nodeId}` };
  // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES.
  const resource = resourceFromAttributes(own).merge(detectResources({ detectors: [envDetector] }));
  // The exporters find their endpoints in OTEL_EXPORTER_OTLP_ENDPOINT or their own variables.
  const spans = new TracerProvider({
    resource,
    sampler: settings.sampler,
    spanProcessors: settings.sendsTraces
      ? [new BatchSpanProcessor({ exporter: new OTLPTraceExporter(), ...settings.spans })]
      : [],
  });
  const reader = () =>
    new PeriodicExportingMetricReader({
      exporter: new OTLPMetricExporter(),
      metricProducers: [new RegistryProducer(registry, resource)],
      ...settings.metrics,
    });
  const metrics = new MeterProvider({ resource, readers: settings.sendsMetrics ? [reader()] : [] });
  return new Spans(spans.getTracer("folio", version), async () => {
    const sent = Promise.allSettled([spans.shutdown(), metrics.shutdown()]);
    // The exporters would keep retrying for ten seconds or more.
    await Promise.race([sent, isGone(endpoint), pause(FLUSH_MS_MAX, undefined, { ref: false })]);
  });
}

/** Resolves if nothing listens at the endpoint, otherwise never. */
function isGone(endpoint: string): Promise<void> {
  const { protocol, hostname, port } = new URL(endpoint);
  return new Promise((resolve) => {
    const socket = connect(Number(port) || (protocol === "https:" ? 443 : 80), hostname.replace(/^\[|\]$/g, ""));
    socket.unref();
    socket.once("connect", () => socket.destroy());
    socket.once("error", () => resolve());
  });
}

class Spans implements Tracing {
  readonly #tracer: Tracer;
  readonly stop: () => Promise<void>;

  constructor(tracer: Tracer, stop: () => Promise<void>) {
    this.#tracer = tracer;
    this.stop = stop;
  }

  begin(name: string, parent: string | undefined): CallSpan {
    const span = this.#tracer.startSpan(name, { kind: SpanKind.SERVER }, contextOf(parent));
    const { traceId, spanId, traceFlags } = span.spanContext();
    const isKept = (traceFlags & TraceFlags.SAMPLED) !== 0;
    return {
      traceparent: isKept ? `00-${traceId}-${spanId}-01` : undefined,
      end: (attributes, failure) => {
        span.setAttributes(attributes);
        if (failure !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: failure });
        span.end();
      },
    };
  }

  record(name: string, parent: string, { startedAt, endedAt, attributes }: FinishedSpan): void {
    this.#tracer.startSpan(name, { startTime: startedAt, attributes }, contextOf(parent)).end(endedAt);
  }
}

function contextOf(parent: string | undefined): Context {
  const [, traceId, spanId, flags] = TRACEPARENT.exec(parent ?? "") ?? [];
  if (traceId === undefined || spanId === undefined || flags === undefined) return ROOT_CONTEXT;
  const traceFlags = Number.parseInt(flags, 16);
  return trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId, traceFlags, isRemote: true });
}
