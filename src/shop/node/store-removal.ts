import { caughtUp } from "../../raft/host.js";
import type { PluginHost } from "../../server/node/plugins/plugin.js";
import type { InventoryQueries } from "../domain/inventory/machine/queries.js";

/** The name that a store's node reports to its peers. Nothing else tells them which member runs which store. */
export function storeNodeName(storeId: string): string {
  return `Store ${storeId}`;
}

/**
 * Says why a member must stay. A removed store considers itself offline and keeps selling its shares, but can't report
 * those sales.
 * @throws OperatingFailure if the member may be a store, and this node can't catch up to check its shares
 */
export async function storeRemovalRefusal(
  { replica, config }: Pick<PluginHost, "replica" | "config">,
  queries: Pick<InventoryQueries, "stores">,
  {
    nodeId,
    deadlineMs = config.requestDeadlineMs,
  }: { readonly nodeId: number; readonly deadlineMs?: number | undefined },
): Promise<string | undefined> {
  const { members } = replica.view();
  const member = members.find(({ id }) => id === nodeId);
  if (member === undefined) return undefined;
  const isUnknown = member.appliedIndex === undefined;
  const silentLearners = members.filter(({ kind, appliedIndex }) => kind === "learner" && appliedIndex === undefined);
  const findStores = async () => {
    const stores = await queries.stores();
    if (!isUnknown) return stores.filter(({ storeId }) => member.name === storeNodeName(storeId));
    // Names aren't stored, so a member that has been silent since this node started may be any store that no other
    // member claims. Removing a voter can be urgent, so it is only suspected if the learners can't be all of those.
    const unclaimed = stores.filter(
      ({ storeId, journal }) => journal !== "" && members.every(({ name }) => name !== storeNodeName(storeId)),
    );
    return member.kind === "learner" || unclaimed.length > silentLearners.length ? unclaimed : [];
  };
  // Other removals must work even while this node can't serve reads.
  if (member.name === undefined && (!isUnknown || (await findStores()).length === 0)) return undefined;
  await caughtUp(replica, Math.min(deadlineMs, config.requestDeadlineMs));
  const store = (await findStores()).find(({ setAside }) => setAside > 0);
  if (store === undefined) return undefined;
  const { storeId, setAside } = store;
  const runs = isUnknown ? "hasn't been heard since this node started, and may run" : "runs";
  // The REST port only has the stock's routes with ORDERS_ENABLED.
  const takeBack = config.orders.atRest
    ? `GET /api/v1/stock/allotments with \`folio stock move <product> <pieces> --from ${storeId} --force\``
    : `\`folio stock allotments\` with \`folio stock allot ${storeId} <product> 0 --force\`, both at an INVENTORY_PORT`;
  return (
    `node ${nodeId} ${runs} store ${storeId}, which has shares (${setAside} in all). A removed store keeps selling ` +
    "them, but can't report the sales. Wait until the store is online and its unsettledSales is 0. Then take back " +
    `each share in ${takeBack}, and try again. If the store is lost for good, don't wait, and count the stock afterwards`
  );
}
