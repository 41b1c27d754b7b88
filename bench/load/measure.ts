import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { disagreement, type LoadGenerator, type LoadOutcome, type LoadPlan, warmUpInFlight } from "../drivers/load.js";
import { generatedAt, leaderOf, pidsOf } from "../lib/measured-cluster.js";
import { readMetrics, sharing, timeLine } from "../lib/metrics.js";
import { mainThreadMs } from "../lib/processor-time.js";
import { withProcessorTime } from "./comparison.js";
import { EchoProcess } from "./echo-process.js";
import type { BenchOptions } from "./options.js";
import type { Row } from "./report.js";

const host = "127.0.0.1";
/** The baseline server (echo.ts) has no disk and no background work, so a shorter run gives a stable rate. */
const ECHO_SECONDS_MAX = 3;

async function warmUp(generator: LoadGenerator, plan: LoadPlan, seconds: number): Promise<void> {
  const prefix = `${plan.prefix}-WARM`;
  await generator.run({ ...plan, prefix, seconds, inFlight: warmUpInFlight(plan.inFlight) });
}

async function measured(generator: LoadGenerator, plan: LoadPlan, warmUpSeconds: number): Promise<LoadOutcome> {
  await warmUp(generator, plan, warmUpSeconds);
  return generator.run(plan);
}

/** Measures one row of the table: the baseline server and then the cluster, under the same load. */
export async function measure(
  cluster: LocalCluster,
  generator: LoadGenerator,
  inFlight: number,
  options: BenchOptions & { readonly run: number },
): Promise<Row> {
  const { protocol } = generator;
  const { seconds, warmUpSeconds } = options;
  const prefix = `BENCH-${protocol.toUpperCase()}-${inFlight}-${options.run}`;
  const echoServer = await EchoProcess.start(protocol);
  const plan = { host, port: echoServer.port, prefix, inFlight, seconds, guard: options.guard };
  const echo = await measured(
    generator,
    { ...plan, seconds: Math.min(seconds, ECHO_SECONDS_MAX) },
    warmUpSeconds,
  ).finally(() => echoServer.stop());

  const leader = await leaderOf(cluster);
  const target = options.at === "leader" ? leader : (cluster.ids.find((id) => id !== leader) ?? leader);
  const address = protocol === "rest" ? cluster.rest(target) : `http://${cluster.grpc(target)}`;
  const clusterPlan = { ...plan, port: Number(new URL(address).port) };
  await warmUp(generator, clusterPlan, warmUpSeconds);
  // wrk exits with requests still in flight, which would distort the metrics below. A status read waits for them.
  await generatedAt(cluster.rest(target), `${prefix}-WARM`);
  const before = await readMetrics(cluster.rest(leader));
  const mainThreadBefore = mainThreadMs(cluster.pid(leader));
  const { outcome, processorUsPerNumber } = await withProcessorTime(
    () => pidsOf(cluster),
    () => generator.run(clusterPlan),
  );
  const mainThreadUs = (mainThreadMs(cluster.pid(leader)) - mainThreadBefore) * 1000;
  const after = await readMetrics(cluster.rest(leader));
  const generated = await generatedAt(cluster.rest(target), prefix);
  return {
    protocol,
    generator: generator.name,
    inFlight,
    cluster: outcome,
    echo,
    ...sharing(before, after),
    timeLine: target === leader ? timeLine(before, after, protocol === "rest" ? "http" : "grpc") : undefined,
    processorUsPerNumber,
    mainThreadUsPerNumber: mainThreadUs / outcome.acknowledged,
    disagreement: disagreement(generated, outcome),
  };
}
