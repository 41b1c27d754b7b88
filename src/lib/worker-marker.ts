/**
 * The environment variable that marks a node's worker process. `cluster.isWorker` isn't enough: a program that embeds
 * Folio may use node:cluster too.
 */
export const WORKER_MARKER = "FOLIO_FRONT";
