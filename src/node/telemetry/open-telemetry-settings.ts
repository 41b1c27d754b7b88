import {
  AlwaysOffSampler,
  AlwaysOnSampler,
  ParentBasedSampler,
  type Sampler,
  TraceIdRatioBasedSampler,
} from "@opentelemetry/sdk-trace";

/**
 * Variables that OpenTelemetry specifies but its Node libraries leave to the application:
 * https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/
 */
export interface OpenTelemetrySettings {
  readonly sampler: Sampler;
  readonly sendsTraces: boolean;
  readonly sendsMetrics: boolean;
  readonly spans: {
    readonly scheduledDelayMillis: number;
    readonly exportTimeoutMillis: number;
    readonly maxQueueSize: number;
    readonly maxExportBatchSize: number;
  };
  readonly metrics: { readonly exportIntervalMillis: number; readonly exportTimeoutMillis: number };
}

/** @param warn called for each invalid value, which is ignored: the specification doesn't let it stop the program */
export function openTelemetrySettings(env: NodeJS.ProcessEnv, warn: (sentence: string) => void): OpenTelemetrySettings {
  const number = (name: string, preset: number, most = Number.MAX_SAFE_INTEGER): number => {
    const text = env[name]?.trim() ?? "";
    const value = Number(text);
    if (text === "" || (value > 0 && value <= most)) return text === "" ? preset : value;
    warn(`${name} must be a number above 0, not "${text}": ${preset} counts`);
    return preset;
  };
  const sends = (name: string): boolean => {
    const chosen = env[name]?.trim().toLowerCase() ?? "";
    if (!["", "otlp", "none"].includes(chosen)) warn(`${name} may be otlp or none, not "${chosen}": otlp counts`);
    return chosen !== "none";
  };
  const exportIntervalMillis = number("OTEL_METRIC_EXPORT_INTERVAL", 60_000);
  const maxQueueSize = number("OTEL_BSP_MAX_QUEUE_SIZE", 2048);
  return {
    sampler: samplerOf(env, warn),
    sendsTraces: sends("OTEL_TRACES_EXPORTER"),
    sendsMetrics: sends("OTEL_METRICS_EXPORTER"),
    spans: {
      scheduledDelayMillis: number("OTEL_BSP_SCHEDULE_DELAY", 5000),
      exportTimeoutMillis: number("OTEL_BSP_EXPORT_TIMEOUT", 30_000),
      maxQueueSize,
      maxExportBatchSize: Math.min(number("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 512), maxQueueSize),
    },
    metrics: {
      exportIntervalMillis,
      exportTimeoutMillis: Math.min(number("OTEL_METRIC_EXPORT_TIMEOUT", 30_000), exportIntervalMillis),
    },
  };
}

const PARENT_BASED = "parentbased_";

function samplerOf(env: NodeJS.ProcessEnv, warn: (sentence: string) => void): Sampler {
  const name = env["OTEL_TRACES_SAMPLER"]?.trim().toLowerCase() || "parentbased_always_on";
  const root = rootSampler(name.replace(PARENT_BASED, ""), env, warn);
  if (root !== undefined) return name.startsWith(PARENT_BASED) ? new ParentBasedSampler({ root }) : root;
  warn(`OTEL_TRACES_SAMPLER "${name}" is not known here: parentbased_always_on counts`);
  return new ParentBasedSampler({ root: new AlwaysOnSampler() });
}

function rootSampler(name: string, env: NodeJS.ProcessEnv, warn: (sentence: string) => void): Sampler | undefined {
  if (name === "always_on") return new AlwaysOnSampler();
  if (name === "always_off") return new AlwaysOffSampler();
  if (name !== "traceidratio") return undefined;
  const text = env["OTEL_TRACES_SAMPLER_ARG"]?.trim() || "1";
  const ratio = Number(text);
  if (ratio >= 0 && ratio <= 1) return new TraceIdRatioBasedSampler(ratio);
  warn(`OTEL_TRACES_SAMPLER_ARG must be a number from 0 to 1, not "${text}": 1 counts`);
  return new AlwaysOnSampler();
}
