import type { ChaosOptions } from "../options.js";
import type { LocalSystem } from "../system.js";
import { localEtcd } from "./local-etcd.js";
import { localFolio } from "./local-folio.js";

/**
 * The systems that a run compares, this checkout's Folio first, on the run's links.
 * @param hasShortLog truncates their logs early, so that a new member needs a snapshot
 */
export function localSystems(options: ChaosOptions, hasShortLog = false): ((folder: string) => Promise<LocalSystem>)[] {
  const { nodes, link, build, baseline, againstEtcd, settings } = options;
  const env = () => (hasShortLog ? { LOG_ENTRIES_MAX: "100" } : {});
  const flags = hasShortLog ? ["--snapshot-count", "5000"] : [];
  const checkouts = baseline === undefined ? [build] : [build, baseline];
  const folios = checkouts.map((checkout) => (folder: string) => localFolio(folder, options, checkout, env));
  const etcd = (folder: string) => localEtcd(folder, nodes, flags, settings["ELECTION_TIMEOUT_MS"]);
  return [...folios, ...(againstEtcd ? [etcd] : [])].map((create) => async (folder) => {
    const system = await create(folder);
    system.network.shape(() => link);
    return system;
  });
}
