import {
  AlwaysOffSampler,
  AlwaysOnSampler,
  ParentBasedSampler,
  type Sampler,
  TraceIdRatioBasedSampler,
} from "@opentelemetry/sdk-trace";

/** Where traces or metrics are sent. */
export interface Destination {
  readonly url: string;
  readonly isProtobuf: boolean;
}

/**
 * Variables that OpenTelemetry specifies but its Node libraries leave to the application:
 * https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/
 */
interface OpenTelemetrySettings {
  readonly sampler: Sampler;
  /** undefined: none are sent. */
  readonly tracesTo: Destination | undefined;
  readonly metricsTo: Destination | undefined;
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
  const number = (name: string, fallback: number, max = Number.MAX_SAFE_INTEGER): number => {
    const text = env[name]?.trim() ?? "";
    const value = Number(text);
    if (text === "" || (value > 0 && value <= max)) return text === "" ? fallback : value;
    warn(`${name} must be a number above 0, not "${text}"; using ${fallback}`);
    return fallback;
  };
  warnOfUnsupported(env, warn);
  const exportIntervalMillis = number("OTEL_METRIC_EXPORT_INTERVAL", 60_000);
  const maxQueueSize = number("OTEL_BSP_MAX_QUEUE_SIZE", 2048);
  return {
    sampler: createSampler(env, warn),
    tracesTo: destinationOf("TRACES", env, warn),
    metricsTo: destinationOf("METRICS", env, warn),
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

function destinationOf(
  signal: "TRACES" | "METRICS",
  env: NodeJS.ProcessEnv,
  warn: (sentence: string) => void,
): Destination | undefined {
  const what = signal.toLowerCase();
  const exporter = env[`OTEL_${signal}_EXPORTER`]?.toLowerCase() || "otlp";
  if (exporter === "none") return undefined;
  if (exporter !== "otlp") warn(`OTEL_${signal}_EXPORTER must be otlp or none, not "${exporter}"; using otlp`);
  // A signal's own variable takes precedence. Its endpoint is a whole URL, and the shared one gets a path.
  const variables = (setting: string) =>
    [`OTEL_EXPORTER_OTLP_${signal}_${setting}`, `OTEL_EXPORTER_OTLP_${setting}`].filter((name) => env[name]);
  const [url] = variables("ENDPOINT").flatMap((name) => {
    const given = env[name] ?? "";
    if (/^https?:\/\//i.test(given) && URL.canParse(given))
      return name.includes(signal) ? given : `${given.replace(/\/$/, "")}/v1/${what}`;
    warn(`${name} is ignored; expected a URL that starts with http:// or https://`);
    return [];
  });
  if (url === undefined) return undefined;
  const [name = ""] = variables("PROTOCOL");
  const protocol = env[name]?.toLowerCase() ?? "http/json";
  if (protocol !== "http/json" && protocol !== "http/protobuf") {
    warn(
      `${name} must be http/json or http/protobuf, not "${protocol}"; sending ${what} as http/json, which needs the collector's HTTP port, usually 4318`,
    );
  }
  return { url, isProtobuf: protocol === "http/protobuf" };
}

const ABOUT_EXPORTING =
  /^OTEL_(EXPORTER_|BLRP_|LOGS_EXPORTER$|METRICS_EXEMPLAR_FILTER$|(EXPERIMENTAL_)?CONFIG_FILE$|\w+_LIMIT$)/;
const HONOURED =
  /^OTEL_EXPORTER_OTLP_(TRACES_|METRICS_)?(ENDPOINT|PROTOCOL|HEADERS|TIMEOUT|COMPRESSION|CERTIFICATE|CLIENT_CERTIFICATE|CLIENT_KEY)$/;
/** What Folio does whatever these say. Its metrics are Prometheus's, which the SDK passes on without aggregating them. */
const FIXED: Readonly<Record<string, string>> = {
  OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE: "cumulative",
  OTEL_EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION: "explicit_bucket_histogram",
  OTEL_METRICS_EXEMPLAR_FILTER: "always_off",
  OTEL_LOGS_EXPORTER: "none",
};

/** Values aren't shown, because headers contain secrets. */
function warnOfUnsupported(env: NodeJS.ProcessEnv, warn: (sentence: string) => void): void {
  for (const [name, value] of Object.entries(env)) {
    if (!value || !ABOUT_EXPORTING.test(name) || HONOURED.test(name) || value.toLowerCase() === FIXED[name]) continue;
    warn(`${name} is ignored: Folio ${name in FIXED ? `only supports ${FIXED[name]}` : "doesn't support it"}`);
  }
}

const PARENT_BASED = "parentbased_";

function createSampler(env: NodeJS.ProcessEnv, warn: (sentence: string) => void): Sampler {
  const name = env["OTEL_TRACES_SAMPLER"]?.trim().toLowerCase() || "parentbased_always_on";
  const root = rootSampler(name.replace(PARENT_BASED, ""), env, warn);
  if (root !== undefined) return name.startsWith(PARENT_BASED) ? new ParentBasedSampler({ root }) : root;
  warn(`OTEL_TRACES_SAMPLER "${name}" is not supported; using parentbased_always_on`);
  return new ParentBasedSampler({ root: new AlwaysOnSampler() });
}

function rootSampler(name: string, env: NodeJS.ProcessEnv, warn: (sentence: string) => void): Sampler | undefined {
  if (name === "always_on") return new AlwaysOnSampler();
  if (name === "always_off") return new AlwaysOffSampler();
  if (name !== "traceidratio") return undefined;
  const text = env["OTEL_TRACES_SAMPLER_ARG"]?.trim() || "1";
  const ratio = Number(text);
  if (ratio >= 0 && ratio <= 1) return new TraceIdRatioBasedSampler(ratio);
  warn(`OTEL_TRACES_SAMPLER_ARG must be a number from 0 to 1, not "${text}"; using 1`);
  return new AlwaysOnSampler();
}
