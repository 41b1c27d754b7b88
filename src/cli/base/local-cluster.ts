import { existsSync } from "node:fs";
import { join } from "node:path";
import { authorityOf } from "../../../cluster/control.js";
import { CONTROL_FILE, readFounding } from "../../../cluster/founding.js";
import { LaunchError } from "../../../cluster/launch-error.js";
import { localPorts } from "../../../cluster/ports.js";

/** The default data folder of `folio cluster`. */
export const CLUSTER_FOLDER = "./data/cluster";

/** The REST addresses of the cluster running in that folder, or the default ports if none is running. */
export function localServers(folder = CLUSTER_FOLDER): LocalServers {
  const { ids, portOffset, ca } = runningIn(folder) ?? { ids: [1, 2, 3], portOffset: 0 };
  const scheme = ca === undefined ? "http" : "https";
  return { servers: ids.map((id) => `${scheme}://127.0.0.1:${localPorts(id, portOffset).rest}`), ca };
}

interface LocalServers {
  readonly servers: readonly string[];
  /** The path of the CA certificate; undefined without TLS. */
  readonly ca?: string | undefined;
}

function runningIn(folder: string) {
  if (!existsSync(join(folder, CONTROL_FILE))) return undefined;
  try {
    const founded = readFounding(folder);
    return founded && { ...founded, ca: authorityOf(folder) };
  } catch (error) {
    // The folder is damaged, which `folio cluster` reports.
    if (error instanceof LaunchError) return undefined;
    throw error;
  }
}
