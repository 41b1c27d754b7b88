// The entry point for `folio node`, which runs a node (../README.md).

export type { ClusterView } from "../api/backend.js";
export { claimNodeIdentity } from "../node/join/membership.js";
export { type RunningNode, startNode } from "../node/node.js";
export type { NodeOptions } from "../node/options.js";
export { createLogger, logDropped } from "../node/telemetry/logger.js";
export { isFolderHanging } from "../recovery/archive/target.js";

// Loaded on demand, because a node on a small machine has no worker processes.
export const loadWorker = () => import("../node/workers/worker.js");
export const loadWorkerPool = () => import("../node/workers/pool.js");
