import { isDeepStrictEqual } from "node:util";
import type { Test } from "tap";
import {
  NodeProcess,
  type NodeProcessOptions,
  type NodeRun,
  nodeCommand,
} from "../../../src/tools/cli/launcher/node-process.js";
import { commandOfVersion, hasCommit } from "../../cluster/harness/earlier-version.js";
import { InProcessNode } from "../../cluster/harness/in-process-node.js";
import { realClusterIn } from "../../cluster/harness/real-cluster.js";

export function skipWithout(commit: string): string | false {
  return hasCommit(commit) ? false : `this checkout has no history: git fetch --unshallow brings ${commit}`;
}

/** This version's nodes are only stopped gracefully, so they don't need their own processes. */
export function run(options: NodeProcessOptions): Promise<NodeRun> {
  return isDeepStrictEqual(options.command, nodeCommand()) ? InProcessNode.start(options) : NodeProcess.start(options);
}

/** A cluster that runs a release, until `restart` or `restartAll` gives nodes another command and more variables. */
export async function clusterOfRelease(t: Test, commit: string, options: Parameters<typeof realClusterIn>[1] = {}) {
  let command = commandOfVersion(commit);
  let added: NodeJS.ProcessEnv = {};
  const started = await realClusterIn(t, {
    ...options,
    command: () => command,
    run: (node) => run({ ...node, env: { ...node.env, ...added } }),
  });
  const restart = async (id: number, next: readonly string[], env: NodeJS.ProcessEnv = {}) => {
    [command, added] = [next, env];
    await started.cluster.kill(id, "SIGTERM");
    await started.cluster.restart(id);
  };
  const restartAll = async (next: readonly string[], env: NodeJS.ProcessEnv = {}) => {
    [command, added] = [next, env];
    await started.cluster.stop();
    await started.cluster.start();
  };
  return { ...started, restart, restartAll };
}

export type ReleaseCluster = Awaited<ReturnType<typeof clusterOfRelease>>;
