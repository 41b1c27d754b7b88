import { isPattern } from "../../sequence/public/names.js";
import { orShared } from "./audit-reader.js";
import type { Api } from "./calls.js";
import { unless } from "./errors.js";
import { localDayReader } from "./local-day.js";

export interface Today {
  /** The cluster's time, in epoch milliseconds. */
  readonly now: number;
  readonly timeZone: string;
  /** YYYY-MM-DD, in that zone. */
  readonly day: string;
}

/**
 * Asks a node for the time. The command line and the console resolve every relative day and age with this, because a
 * caller's clock or zone may differ from the cluster's, and closing the wrong day can be permanent.
 * @param sequence a prefix or a definition, whose zone counts. Otherwise, and for a pattern, the cluster's zone does.
 */
export async function readToday(client: Api, sequence?: string | { readonly time_zone: string }): Promise<Today> {
  const zoned = typeof sequence === "string" ? await findDefinition(client, sequence) : sequence;
  const cluster = await client.call("getCluster", {});
  const now = Date.parse(cluster.time);
  const timeZone = zoned?.time_zone || cluster.time_zone || "UTC";
  return { now, timeZone, day: localDayReader(timeZone)(now) };
}

/** A sequence that doesn't exist has no zone yet: a draw would create it in the cluster's. */
async function findDefinition(client: Api, prefix: string) {
  return isPattern(prefix) ? undefined : unless(["NOT_FOUND"], client.call("getDefinition", orShared(prefix)));
}

/** Lists twelve months as 2026-11, newest first. @param back how many months before `today` the newest is */
export function recentMonths(today: string, back: number): readonly string[] {
  const day = new Date(today);
  return Array.from({ length: 12 }, (_, index) => {
    const month = new Date(Date.UTC(day.getUTCFullYear(), day.getUTCMonth() - back - index, 1));
    return month.toISOString().slice(0, "2026-11".length);
  });
}
