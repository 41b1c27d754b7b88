import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** Required tenants, one of them suspended. */
export const TENANTS: Stored = { level: 10, create, check, use };

async function create(cluster: LocalCluster): Promise<void> {
  await post(cluster, "sequences/SALE", { per_tenant: true, tenant_required: true });
  for (const tenant of ["acme", "globex"]) {
    await post(cluster, `tenants/${tenant}`, {});
    await post(cluster, "next", { prefix: `${tenant}:SALE`, document_ref: "sale-1" });
  }
  await post(cluster, "tenants/globex/suspend", { reason: "unpaid" });
}

async function check(t: Test, cluster: LocalCluster): Promise<void> {
  const outcomesAt = async (id: number) => {
    const draw = async (prefix: string, document_ref?: string) => {
      const response = await send(cluster.rest(id), "next", { prefix, document_ref });
      return { status: response.status, ...((await response.json()) as object) };
    };
    return {
      active: await draw("acme:SALE"),
      suspended: await draw("globex:SALE"),
      retry: await draw("globex:SALE", "sale-1"),
      unknown: await draw("initech:SALE"),
      withoutTenant: await draw("SALE"),
    };
  };
  const expected = {
    active: { status: 200 },
    suspended: { status: 409, detail: /suspended/ },
    retry: { status: 200, counter: 1 },
    unknown: { status: 404 },
    withoutTenant: { status: 400, detail: /tenant/ },
  };
  for (const id of cluster.ids) t.match(await outcomesAt(id), expected, `node ${id} applies the tenants' rules`);
}

async function use(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  await post(cluster, "tenants/globex/resume", { reason: "paid" });
  t.has(await post(cluster, "next", { prefix: "globex:SALE" }), { counter: skipped + 2 }, "a resumed tenant continues");
}
