// Builds every release into dist/earlier. Otherwise the first test that needs one builds it, which takes the processor
// from the nodes of other tests. Run it after `node scripts/prepare.mjs --tests`. With `--plain`, it only builds the
// first and the last one, which a plain run of CI uses.
import { availableParallelism } from "node:os";
import { isMainThread, Worker, workerData } from "node:worker_threads";
import { hasCommit, programOfVersion, RELEASES } from "../cluster/harness/earlier-version.js";
import { lastRelease } from "./choice.js";

// A build blocks its thread, so each core gets a thread with its share of the releases.
const THREADS = Math.min(availableParallelism(), RELEASES.length);

if (isMainThread) {
  const chosen = process.argv.includes("--plain") ? [...RELEASES.slice(0, 1), ...lastRelease(RELEASES)] : RELEASES;
  const commits = chosen.map(({ commit }) => commit);
  for (let thread = 0; thread < THREADS; thread++) {
    new Worker(new URL(import.meta.url), { workerData: commits.filter((_, index) => index % THREADS === thread) });
  }
} else {
  for (const commit of workerData as string[]) {
    const outcome = hasCommit(commit) ? programOfVersion(commit) : "not in this checkout's history";
    process.stdout.write(`${commit}: ${outcome}\n`);
  }
}
