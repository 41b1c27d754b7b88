import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import type { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { ADMIN_KEY, getJson } from "../../cluster/harness/real-cluster.js";
import { fetch } from "../../cluster/harness/wait.js";

/** The sequence that clients draw from during an upgrade. */
export const LOAD_PREFIX = "SG";

/** Older releases leave out some fields, even the level. */
export function viewOf(cluster: LocalCluster, id: number): Promise<Partial<Cluster>> {
  return getJson(`${cluster.rest(id)}/api/v1/cluster`);
}

export async function levelAt(cluster: LocalCluster, id: number): Promise<number | undefined> {
  return (await viewOf(cluster, id)).level;
}

export function send(origin: string, path: string, body: object, key?: string): Promise<Response> {
  return fetch(`${origin}/api/v1/${path}`, {
    method: "POST",
    headers: { "content-type": "application/json", "x-api-key": ADMIN_KEY, ...(key && { "idempotency-key": key }) },
    body: JSON.stringify(body),
  });
}

export async function post(
  cluster: LocalCluster,
  path: string,
  body: object,
  key?: string,
): Promise<Record<string, unknown>> {
  const response = await send(cluster.rest(1), path, body, key);
  if (!response.ok) throw new Error(`${path} answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as Record<string, unknown>;
}

export async function getAsAdministrator<Body>(cluster: LocalCluster, id: number, path: string): Promise<Body> {
  const response = await fetch(`${cluster.rest(id)}/api/v1/${path}`, { headers: { "x-api-key": ADMIN_KEY } });
  if (!response.ok) throw new Error(`${path} answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as Body;
}

/** The options that send a command to node 1 as an administrator. */
export function asAdministrator(cluster: LocalCluster): string[] {
  return ["--server", cluster.rest(1), "--api-key", ADMIN_KEY];
}
