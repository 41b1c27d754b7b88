import { once } from "node:events";
import { connect } from "node:tls";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { type Callers, faultsOf, startCallers } from "./callers.js";
import { certified, certify } from "./certified.js";
import { change, until } from "./rest-calls.js";
import { compareStates } from "./same-state.js";
import type { Findings, Scenario } from "./scenario.js";

const DRAWS_BETWEEN = 200;
const CALLER = "/api/v1/keys/callers";

interface KeyBody {
  readonly key: string;
}

async function moreDraws(callers: Callers): Promise<void> {
  const enough = callers.drawn + DRAWS_BETWEEN;
  await until("draws go on", () => callers.drawn >= enough);
}

/** The serial numbers of the certificates that all nodes show. */
function certificatesOf(cluster: LocalCluster): Promise<string[]> {
  return Promise.all(
    cluster.ids.map(async (id) => {
      const { hostname, port } = new URL(cluster.rest(id));
      const socket = connect({ host: hostname, port: Number(port) });
      await once(socket, "secureConnect");
      const { serialNumber } = socket.getPeerCertificate();
      socket.destroy();
      return serialNumber;
    }),
  );
}

export const credentials: Scenario = {
  name: "credentials",
  about: "nodes get new certificates and callers new keys under load: no call fails, all is judged",
  tls: "always",
  defaults: { rounds: 3 },
  async run({ parameters, say, cluster: startCluster }): Promise<Findings> {
    const { folder } = certified() ?? {};
    if (folder === undefined) throw new Error("this scenario runs with --tls only");
    const cluster = await startCluster({ nodes: 3 });
    const addresses = cluster.ids.map((id) => cluster.grpc(id));
    const begin = ({ key }: KeyBody) => startCallers("SG", addresses, { ...parameters, apiKey: key });
    const url = cluster.rest(1);
    let callers = begin(await change<KeyBody>("POST", `${url}/api/v1/keys`, { name: "callers", role: "drawer" }));
    const all = [callers];
    const rows: (readonly [number, string])[] = [];
    for (let round = 1; round <= parameters.rounds; round++) {
      await moreDraws(callers);
      const before = await certificatesOf(cluster);
      const from = performance.now();
      await certify(folder);
      await until("every node shows its new certificate", async () =>
        (await certificatesOf(cluster)).every((serial) => !before.includes(serial)),
      );
      rows.push([round, ((performance.now() - from) / 1000).toFixed(0)]);
      // Both API keys are valid during the overlap, so the new callers start before the old ones stop.
      const next = begin(await change<KeyBody>("POST", `${url}${CALLER}/rotate`, { overlap_seconds: 3600 }));
      all.push(next);
      await moreDraws(next);
      await callers.stop();
      callers = next;
      await moreDraws(callers);
      say(`${round} of ${parameters.rounds} times new certificates and a new key`);
    }
    await callers.stop();
    const draws = all.flatMap((each) => each.draws);
    return {
      tables: [{ title: `${draws.length} draws`, head: ["round", "certificates in force after s"], rows }],
      faults: [...faultsOf(draws, 1), ...(await compareStates(cluster)).faults],
      misses: [],
    };
  },
};
