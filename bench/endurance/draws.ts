import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { faultsOf, startCallers } from "./callers.js";
import { getJson, statusOf, until } from "./rest-calls.js";
import type { Findings, Scenario } from "./scenario.js";

const PREFIX = "SG";

/** Counts the numbers in the audit trail by paging through it at one node. */
async function journalled(cluster: LocalCluster, id: number): Promise<number> {
  let count = 0;
  let after: string | null = "";
  while (after !== null) {
    const query: string = after === "" ? "" : `&after=${after}`;
    const page: { readonly records: readonly { kind: string; count?: number }[]; readonly next: string | null } =
      await getJson(`${cluster.rest(id)}/api/v1/audit/${PREFIX}?limit=1000${query}`);
    for (const record of page.records) if (record.kind === "drawn") count += record.count ?? 0;
    after = page.next;
  }
  return count;
}

export const draws: Scenario = {
  name: "draws",
  about:
    "many callers over all nodes: no number twice, none missing, in real-time order, all of them in the audit trail",
  defaults: { clients: 64, draws: 100_000 },
  async run({ parameters, say, cluster: startCluster }): Promise<Findings> {
    const cluster = await startCluster({ nodes: 3 });
    const addresses = cluster.ids.map((id) => cluster.grpc(id));
    const begun = performance.now();
    const callers = startCallers(PREFIX, addresses, parameters);
    await until("all numbers are drawn", () => callers.drawn >= parameters.draws, 1800);
    await callers.stop();
    const seconds = (performance.now() - begun) / 1000;
    const { drawn } = callers;
    say(`${drawn} numbers drawn`);
    const faults = faultsOf(callers.draws, 1);
    for (const id of cluster.ids) {
      const { current_counter: counter, total_generated: total } = await statusOf(cluster, id, PREFIX);
      if (counter !== drawn || total !== drawn) faults.push(`node ${id} tells of ${total} numbers up to ${counter}`);
    }
    const recorded = await journalled(cluster, cluster.ids[0] ?? 1);
    if (recorded !== drawn) faults.push(`${recorded} of ${drawn} numbers are in the audit trail`);
    return {
      tables: [
        {
          title: `${parameters.clients} callers at ${cluster.ids.length} nodes`,
          head: ["numbers", "s", "draws/s"],
          rows: [[drawn, seconds.toFixed(1), (drawn / seconds).toFixed(0)]],
        },
      ],
      faults,
      misses: [],
    };
  },
};
