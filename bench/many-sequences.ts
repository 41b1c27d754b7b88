import type { LocalCluster } from "../cluster/launcher.js";
import { withProcessorTime } from "./comparison.js";
import { getNext, spread } from "./grpc-frame.js";
import { callOn, http2LoadOf, sessionsTo } from "./http2-load.js";
import type { GrpcCall, LoadOutcome } from "./load.js";
import { leaderOf, pidsOf } from "./measured-cluster.js";
import type { BenchOptions } from "./options.js";

const IN_FLIGHT = 64;

/** Draws at random from so many sequences. */
export interface Spread {
  readonly sequences: number;
  readonly outcome: LoadOutcome;
  readonly processorUsPerNumber: number;
}

/** One number from each, so that none is founded while it is measured. */
async function foundAll(at: { host: string; port: number }, calls: readonly GrpcCall[]): Promise<void> {
  const { connections, streams } = spread(IN_FLIGHT);
  const sessions = await sessionsTo(at.host, at.port, connections);
  let next = 0;
  const caller = async (session: (typeof sessions)[number]): Promise<void> => {
    for (let call = calls[next++]; call !== undefined; call = calls[next++]) {
      const status = await callOn(session, call);
      if (status !== "0") throw new Error(`a sequence could not be founded: gRPC's status is ${status}`);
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
  await foundAll(at, calls);
  const anyCall = (): GrpcCall => calls[Math.floor(Math.random() * sequences)] as GrpcCall;
  const plan = { ...at, prefix: "", inFlight: IN_FLIGHT };
  await http2LoadOf({ ...plan, seconds: warmUpSeconds }, anyCall);
  const measured = await withProcessorTime(
    () => pidsOf(cluster),
    () => http2LoadOf({ ...plan, seconds }, anyCall),
  );
  return { sequences, ...measured };
}
