import { setTimeout as delay } from "node:timers/promises";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";

export async function getJson(
  url: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<{ readonly [name: string]: unknown }> {
  let response = await fetch(url, { headers });
  // The load may have used up the caller's rate limit.
  if (response.status === 429) {
    await delay(Math.min(Number(response.headers.get("retry-after") ?? 1), 60) * 1000);
    response = await fetch(url, { headers });
  }
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} answered ${response.status}: ${text}`);
  return JSON.parse(text) as { readonly [name: string]: unknown };
}

/** How many numbers the sequence has issued. */
export async function generatedAt(
  origin: string,
  prefix: string,
  headers?: Readonly<Record<string, string>>,
): Promise<number> {
  return Number((await getJson(`${origin}/api/v1/status/${prefix}`, headers))["total_generated"]);
}

export async function leaderOf(cluster: LocalCluster): Promise<number> {
  const { leader_id: leader } = await getJson(`${cluster.rest(1)}/api/v1/cluster`);
  if (typeof leader !== "number") throw new Error("the cluster has no leader");
  return leader;
}

export function pidsOf(cluster: LocalCluster): number[] {
  return cluster.ids.flatMap((id) => cluster.pid(id) ?? []);
}
