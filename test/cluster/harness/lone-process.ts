import { join } from "node:path";
import type { Test } from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { NodeProcess, nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { NO_CHOSEN_ZONE } from "../../support/node-config.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { exitOf } from "./wait.js";

const HOST = "127.0.0.1";

/** Starts `folio node` as the only member of a cluster, and kills it after the test. */
export async function loneProcess(t: Test, env: NodeJS.ProcessEnv, options: readonly string[] = []) {
  const { rest, grpc, peer } = (await freePorts(1, HOST))(1);
  const folder = temporaryFolder(t);
  const node = await NodeProcess.start({
    id: 1,
    command: [...nodeCommand(), ...options],
    env: {
      ...portVariables({ rest, grpc, peer }),
      PEERS: `1=${HOST}:${peer}`,
      DATA_DIR: join(folder, "node-1"),
      ...NO_CHOSEN_ZONE,
      AUTO_CREATE: "true",
      FRONT_PROCESSES: "0",
      ...env,
    },
    logPath: join(folder, "node.log"),
  });
  t.teardown(async () => {
    node.signal("SIGKILL");
    await exitOf(node);
  });
  return { node, folder, rest, grpc };
}
