import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { getNext, spread } from "../drivers/grpc-frame.js";
import { callOn, runHttp2Load, sessionsTo } from "../drivers/http2-load.js";
import type { GrpcCall, LoadOutcome } from "../drivers/load.js";
import { leaderOf, pidsOf } from "../lib/measured-cluster.js";
import { withProcessorTime } from "./comparison.js";
import type { BenchOptions } from "./options.js";

export const IN_FLIGHT = 64;

/** The result of drawing at random from this many sequences. */
export interface Spread {
  readonly sequences: number;
  readonly outcome: LoadOutcome;
  readonly processorUsPerNumber: number;
}

/** Draws once from each sequence, so that none is created during the measurement. */
export async function createAll(at: { host: string; port: number }, calls: readonly GrpcCall[]): Promise<void> {
  const { connections, streams } = spread(IN_FLIGHT);
  const sessions = await sessionsTo(at.host, at.port, connections);
  let next = 0;
  const caller = async (session: (typeof sessions)[number]): Promise<void> => {
    for (let call = calls[next++]; call !== undefined; call = calls[next++]) {
      const status = await callOn(session, call);
      if (status !== "0") throw new Error(`a sequence could not be created: gRPC's status is ${status}`);
    }
  };
  await Promise.all(sessions.flatMap((session) => Array.from({ length: streams }, () => caller(session))));
  for (const session of sessions) session.close();
}

export async function drawFromMany(
  cluster: LocalCluster,
  sequences: number,
  { seconds, warmUpSeconds, guard }: Pick<BenchOptions, "seconds" | "warmUpSeconds" | "guard">,
): Promise<Spread> {
  const [host = "", port] = cluster.grpc(await leaderOf(cluster)).split(":");
  const at = { host, port: Number(port) };
  const calls = Array.from({ length: sequences }, (_, index) => getNext(`OF${sequences}-${index}`, guard));
  await createAll(at, calls);
  const anyCall = (): GrpcCall => calls[Math.floor(Math.random() * sequences)] as GrpcCall;
  const plan = { ...at, prefix: "", inFlight: IN_FLIGHT };
  await runHttp2Load({ ...plan, seconds: warmUpSeconds }, anyCall);
  const measured = await withProcessorTime(
    () => pidsOf(cluster),
    () => runHttp2Load({ ...plan, seconds }, anyCall),
  );
  return { sequences, ...measured };
}
