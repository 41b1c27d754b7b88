import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import {
  type Attributes,
  type Context,
  type HrTime,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  TraceFlags,
  type Tracer,
  trace,
  ValueType,
} from "@opentelemetry/api";
import { detectResources, envDetector, type Resource, resourceFromAttributes } from "@opentelemetry/resources";
import {
  AggregationTemporality,
  type CollectionResult,
  type DataPoint,
  DataPointType,
  type Histogram,
  MeterProvider,
  type MetricData,
  type MetricProducer,
  PeriodicExportingMetricReader,
} from "@opentelemetry/sdk-metrics";
import { BatchSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import type { MetricObjectWithValues, MetricValue, MetricValueWithName, Registry } from "prom-client";
import type { CallSpan, FinishedSpan, Tracing } from "../../api/observability/spans.js";
import { plainEnvironment } from "../../config/parsers.js";
import { Exporters } from "./exporters.js";
import { openTelemetrySettings } from "./open-telemetry-settings.js";

/** W3C Trace Context, version 00. */
const TRACEPARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;

/** How long a stopping node waits for the collector to accept the remaining data. */
const FLUSH_MS_MAX = 2000;

export interface OpenTelemetryOptions {
  /** OTEL_EXPORTER_OTLP_ENDPOINT, which an embedded node doesn't get from the environment; "" if it isn't set. */
  readonly endpoint: string;
  readonly nodeId: number | "auto";
  readonly version: string;
  readonly registry: Registry;
  readonly warn: (sentence: string) => void;
}

/** Sends spans and the metrics of /metrics to a collector. Returns undefined if OTEL_SDK_DISABLED is true. */
export function startOpenTelemetry(options: OpenTelemetryOptions): Tracing | undefined {
  const { endpoint, nodeId, version, registry, warn } = options;
  // The libraries read the environment themselves, and would take quotes as part of a value.
  const names = Object.keys(process.env).filter((name) => name.startsWith("OTEL_"));
  Object.assign(process.env, plainEnvironment(process.env, names));
  if (process.env["OTEL_SDK_DISABLED"]?.trim().toLowerCase() === "true") return undefined;
  const settings = openTelemetrySettings({ ...process.env, OTEL_EXPORTER_OTLP_ENDPOINT: endpoint }, warn);
  const { tracesTo, metricsTo } = settings;
  const exporters = new Exporters(warn);
  const defaults = { "service.name": "folio", "service.version": version, "service.instance.id": `node-${nodeId}` };
  // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES.
  const resource = resourceFromAttributes(defaults).merge(detectResources({ detectors: [envDetector] }));
  const spans = new TracerProvider({
    resource,
    sampler: settings.sampler,
    spanProcessors: tracesTo
      ? [new BatchSpanProcessor({ exporter: exporters.forTraces(tracesTo), ...settings.spans })]
      : [],
  });
  const reader =
    metricsTo &&
    new PeriodicExportingMetricReader({
      exporter: exporters.forMetrics(metricsTo),
      metricProducers: [new RegistryProducer(registry, resource)],
      ...settings.metrics,
    });
  const metrics = new MeterProvider({ resource, readers: reader ? [reader] : [] });
  return new Spans(spans.getTracer("folio", version), async () => {
    const sent = Promise.allSettled([spans.shutdown(), metrics.shutdown()]);
    // Stop waiting if the collector is gone or slow. The exporters would keep retrying for ten seconds or more.
    const gone = Promise.all([tracesTo, metricsTo].map((destination) => destination && isGone(destination.url)));
    await Promise.race([sent, gone, pause(FLUSH_MS_MAX, undefined, { ref: false })]);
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
    const span = this.#tracer.startSpan(name, { kind: SpanKind.SERVER }, parseContext(parent));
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
    this.#tracer.startSpan(name, { startTime: startedAt, attributes }, parseContext(parent)).end(endedAt);
  }
}

function parseContext(parent: string | undefined): Context {
  const [, traceId, spanId, flags] = TRACEPARENT.exec(parent ?? "") ?? [];
  if (traceId === undefined || spanId === undefined || flags === undefined) return ROOT_CONTEXT;
  const traceFlags = Number.parseInt(flags, 16);
  return trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId, traceFlags, isRemote: true });
}

type Metric = MetricObjectWithValues<MetricValue<string> | MetricValueWithName<string>>;
type Sample = MetricValueWithName<string>;

/** Converts the metrics of /metrics to OpenTelemetry's format. */
class RegistryProducer implements MetricProducer {
  readonly #registry: Registry;
  readonly #resource: Resource;
  readonly #startTime: HrTime = toHrTime(Date.now());

  constructor(registry: Registry, resource: Resource) {
    this.#registry = registry;
    this.#resource = resource;
  }

  async collect(): Promise<CollectionResult> {
    const metrics = (await this.#registry.getMetricsAsJSON()) as Metric[];
    const endTime = toHrTime(Date.now());
    const converted = metrics.flatMap((metric) => this.#convert(metric, endTime) ?? []);
    const scopeMetrics = [{ scope: { name: "folio" }, metrics: converted }];
    return { resourceMetrics: { resource: this.#resource, scopeMetrics }, errors: [] };
  }

  #convert({ name, help, type, values }: Metric, endTime: HrTime): MetricData | undefined {
    const shared = {
      descriptor: { name, description: help, unit: "", valueType: ValueType.DOUBLE },
      aggregationTemporality: AggregationTemporality.CUMULATIVE,
    };
    const point = <Value>(labels: Attributes, value: Value): DataPoint<Value> => {
      return { startTime: this.#startTime, endTime, attributes: labels, value };
    };
    // At runtime prom-client's types are lower-case strings, despite its type declarations.
    switch (String(type)) {
      case "counter": {
        const dataPoints = values.map(({ labels, value }) => point(labels as Attributes, value));
        return { ...shared, dataPointType: DataPointType.SUM, isMonotonic: true, dataPoints };
      }
      case "gauge": {
        const dataPoints = values.map(({ labels, value }) => point(labels as Attributes, value));
        return { ...shared, dataPointType: DataPointType.GAUGE, dataPoints };
      }
      case "histogram": {
        const dataPoints = histograms(name, values as Sample[]).map(({ labels, value }) => point(labels, value));
        return { ...shared, dataPointType: DataPointType.HISTOGRAM, dataPoints };
      }
      default:
        return undefined;
    }
  }
}

/** One histogram per label set. Prometheus's buckets are cumulative, OpenTelemetry's are not. */
function histograms(name: string, samples: readonly Sample[]): { labels: Attributes; value: Histogram }[] {
  const found = new Map<string, { labels: Attributes; below: [number, number][]; sum: number; count: number }>();
  for (const { metricName, labels, value } of samples) {
    const { le, ...rest } = labels as Readonly<Record<string, string | number>>;
    const key = JSON.stringify(rest);
    const histogram = found.get(key) ?? { labels: rest, below: [], sum: 0, count: 0 };
    found.set(key, histogram);
    if (metricName === `${name}_sum`) histogram.sum = value;
    else if (metricName === `${name}_count`) histogram.count = value;
    else if (le !== "+Inf") histogram.below.push([Number(le), value]);
  }
  return [...found.values()].map(({ labels, below, sum, count }) => {
    const totals = [...below.map(([, total]) => total), count];
    const counts = totals.map((total, index) => total - (totals[index - 1] ?? 0));
    return { labels, value: { buckets: { boundaries: below.map(([bound]) => bound), counts }, sum, count } };
  });
}

function toHrTime(ms: number): HrTime {
  return [Math.floor(ms / 1000), (ms % 1000) * 1e6];
}
