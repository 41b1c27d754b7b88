import type { Test } from "tap";
import { levelOf } from "../../../../src/sequence/command.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import { isLive, requireLevel } from "../../../../src/server/node/replica-calls.js";
import { firstLevelOf } from "../../../sequence/model/first-level.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { ScriptedBackend } from "./rest.js";

const NOW = Date.UTC(2026, 10, 20, 8, 30);

/**
 * A backend on the real state machine, without Raft. Like a real node, it rejects commands that need a higher level.
 * Every other command is applied at once, as its own log entry.
 *
 * No node serves below OLDEST_LIVE_LEVEL. A test may set such a level to write old data, but only with commands that a
 * release of that level could have logged.
 */
export async function domainBackend(t: Test, world = new NumberingWorld()): Promise<Backend> {
  world.time = NOW;
  t.teardown(() => world.state.close());
  const cluster = new ScriptedBackend().cluster();
  return {
    propose: async (command) => {
      if (isLive(world)) requireLevel(world, levelOf(command));
      else if (world.level < firstLevelOf(command))
        t.fail(`no log of level ${world.level} has this command`, { command });
      return world.apply(command);
    },
    query: async (query, fields) => ({
      answer: await world.query(query, fields),
      servedBy: 1,
      leaderId: 1,
      appliedIndex: world.index,
      lag: 0,
      clusterHealthy: true,
    }),
    cluster: () => ({ ...cluster, level: world.level, timeAheadMs: world.time - Date.now() }),
  };
}
