import { systemClock } from "../../lib/system-clock.js";
import type { Replica } from "../../raft/host.js";
import type { SequenceMachine } from "../../sequence/public/host.js";
import type { Tracing } from "../api/observability/spans.js";
import type { NodeOptions } from "./options.js";
import type { NodeMetrics } from "./telemetry/metrics/registry.js";

interface TracedParts {
  readonly metrics: Pick<NodeMetrics, "registry">;
  readonly machine: SequenceMachine;
  readonly replica: Pick<Replica, "view">;
}

/** Starts tracing. Without a configured collector it returns undefined, and loads none of OpenTelemetry's code. */
export async function startTracing(
  { config, version, logger }: Pick<NodeOptions, "config" | "version" | "logger">,
  { metrics, machine, replica }: TracedParts,
): Promise<Tracing | undefined> {
  const { tracesEndpoint: endpoint, nodeId } = config;
  if (!config.exportsTelemetry) {
    warnWithoutCollector(logger);
    return undefined;
  }
  const { startOpenTelemetry } = await import("./telemetry/open-telemetry.js");
  const warn = (sentence: string) => logger.warn(sentence);
  const tracing = startOpenTelemetry({ endpoint, nodeId, version, registry: metrics.registry, warn });
  if (tracing !== undefined) traceAtLeader(machine, tracing, () => replica.view().leader === nodeId);
  return tracing;
}

/** Other programs export to localhost by default, so an operator may expect these variables to be enough. */
function warnWithoutCollector(logger: NodeOptions["logger"]): void {
  const names = Object.entries(process.env).flatMap(([name, value]) =>
    /^OTEL_\w*(EXPORTER|CONFIG_FILE)/.test(name) && value && value !== "none" ? [name] : [],
  );
  if (names.length > 0)
    logger.warn(`ignoring ${names.join(", ")}: this node's settings have no OTEL_EXPORTER_OTLP_ENDPOINT`);
}

/** Adds the leader's span to each traced command, from the creation of its entry until it was applied. */
function traceAtLeader(machine: SequenceMachine, tracing: Tracing, leads: () => boolean): void {
  machine.onTraced = ({ kind, provenance }, { index, ordinal, time }) => {
    const { traceparent, requestId } = provenance;
    if (traceparent === undefined || !leads()) return;
    // A command's message id is its entry's index and its position (`ordinal`) in that entry.
    const attributes = { "folio.message_id": `${index}-${ordinal}`, "folio.request_id": requestId };
    // The entry's time is the cluster's, which may be ahead of this clock.
    const endedAt = Math.max(time, systemClock.wall());
    tracing.record(`commit ${kind}`, traceparent, { startedAt: time, endedAt, attributes });
  };
}
