// What the workloads of --workloads share.

import { randomUUID } from "node:crypto";
import type { DrawnNumber, FolioClient } from "../../src/client/index.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { disagreement, type LoadOutcome } from "../drivers/load.js";

export const CALLERS = 64;

interface Counts extends Pick<LoadOutcome, "acknowledged" | "failed" | "seconds"> {
  /** The nodes' CPU time, if the workload measures only a part of its run. */
  readonly processorSeconds?: number;
}

/** A workload that is ready to run on one system. */
export interface Prepared {
  run(seconds: number): Promise<Counts>;
  /** How the system's state disagrees with this many acknowledged operations; "" if it agrees. */
  check?(acknowledged: number): Promise<string>;
  /** Another way to do the same work on the same system, to compare with. */
  readonly rival?: Prepared & { readonly name: string };
}

export interface Target {
  readonly cluster: LocalCluster;
  readonly client: FolioClient;
  /** A sequence that hasn't been used yet. */
  readonly prefix: string;
}

/** Each caller repeats the operation until the time is up. An error ends the benchmark. */
export async function repeat(
  seconds: number,
  operation: () => Promise<unknown>,
  { callers = CALLERS, finish }: { readonly callers?: number; readonly finish?: (() => unknown) | undefined } = {},
): Promise<Counts> {
  const startMs = performance.now();
  let acknowledged = 0;
  const caller = async () => {
    for (; performance.now() < startMs + seconds * 1000; acknowledged++) await operation();
  };
  await Promise.all(Array.from({ length: callers }, caller));
  await finish?.();
  return { acknowledged, failed: 0, seconds: (performance.now() - startMs) / 1000 };
}

export function drawOne({ client, prefix }: Target): Promise<DrawnNumber> {
  return client.next(prefix, { documentRef: randomUUID() });
}

export async function checkCount({ client, prefix }: Target, acknowledged: number): Promise<string> {
  const { totalGenerated, reserved } = await client.status(prefix);
  return reserved > 0 ? `STILL RESERVED: ${reserved}` : disagreement(totalGenerated, { acknowledged, unknownMax: 0 });
}

/** Like `checkCount`, and every number must be confirmed. */
export async function checkConfirmed(target: Target, acknowledged: number): Promise<string> {
  let after = "";
  do {
    const page = await target.client.unconfirmed(target.prefix, { drawnBefore: "2999-01-01T00:00:00Z", after });
    if (page.numbers[0] !== undefined) return `UNCONFIRMED: ${page.numbers[0].firstFullNumber}`;
    after = page.next ?? "";
  } while (after !== "");
  return checkCount(target, acknowledged);
}
