import type { Body } from "../../admin/responses.js";
import type { Connection } from "../api/connection.js";
import { useLoaded } from "../state.js";

export type Tenant = Body<"listTenants">["tenants"][number];

const EVERY_MS = 10_000;
const PAGE_MAX = 1000;

/** Finds the tenants whose id contains the text. A page may be empty although more follow. */
export async function findTenants(
  connection: Connection,
  query: { readonly search: string; readonly limit?: number },
  isEnough: (found: readonly Tenant[]) => boolean,
  signal?: AbortSignal,
): Promise<readonly Tenant[]> {
  const found: Tenant[] = [];
  for (let after: string | null = ""; after !== null && !isEnough(found); ) {
    const options = { query: { limit: PAGE_MAX, ...query, after }, ...(signal && { signal }) };
    const page: Body<"listTenants"> = await connection.get("api/v1/tenants", options);
    found.push(...page.tenants);
    after = page.next;
  }
  return found;
}

/** Polls the chosen tenant, or any tenant if none is chosen. The value is undefined if there is none. */
export function useTenant(connection: Connection, id: string, principal: string | undefined) {
  const isWanted = ({ tenant }: Tenant) => id === "" || tenant === id;
  const query = id === "" ? { search: "", limit: 1 } : { search: id };
  return useLoaded(
    async (signal) => (await findTenants(connection, query, (found) => found.some(isWanted), signal)).find(isWanted),
    `${id} ${principal}`,
    EVERY_MS,
  );
}
