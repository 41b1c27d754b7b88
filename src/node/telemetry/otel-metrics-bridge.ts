import { type Attributes, type HrTime, ValueType } from "@opentelemetry/api";
import type { Resource } from "@opentelemetry/resources";
import {
  AggregationTemporality,
  type CollectionResult,
  type DataPoint,
  DataPointType,
  type Histogram,
  type MetricData,
  type MetricProducer,
} from "@opentelemetry/sdk-metrics";
import type { MetricObjectWithValues, MetricValue, MetricValueWithName, Registry } from "prom-client";

type Metric = MetricObjectWithValues<MetricValue<string> | MetricValueWithName<string>>;
type Sample = MetricValueWithName<string>;

/** Converts the metrics of /metrics to OpenTelemetry's format. */
export class RegistryProducer implements MetricProducer {
  readonly #registry: Registry;
  readonly #resource: Resource;
  readonly #startTime: HrTime = timeOf(Date.now());

  constructor(registry: Registry, resource: Resource) {
    this.#registry = registry;
    this.#resource = resource;
  }

  async collect(): Promise<CollectionResult> {
    const metrics = (await this.#registry.getMetricsAsJSON()) as Metric[];
    const endTime = timeOf(Date.now());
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
    const one = found.get(key) ?? { labels: rest, below: [], sum: 0, count: 0 };
    found.set(key, one);
    if (metricName === `${name}_sum`) one.sum = value;
    else if (metricName === `${name}_count`) one.count = value;
    else if (le !== "+Inf") one.below.push([Number(le), value]);
  }
  return [...found.values()].map(({ labels, below, sum, count }) => {
    const totals = [...below.map(([, total]) => total), count];
    const counts = totals.map((total, place) => total - (totals[place - 1] ?? 0));
    return { labels, value: { buckets: { boundaries: below.map(([bound]) => bound), counts }, sum, count } };
  });
}

function timeOf(ms: number): HrTime {
  return [Math.floor(ms / 1000), (ms % 1000) * 1e6];
}
