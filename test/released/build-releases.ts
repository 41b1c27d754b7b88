// Builds every release into dist/earlier. Otherwise the first test that needs one builds it, which takes the processor
// from the nodes of other tests. Run it after `node scripts/prepare.mjs --tests`. With `--plain`, it only builds those
// that a plain run of CI uses.
import { availableParallelism } from "node:os";
import { isMainThread, Worker, workerData } from "node:worker_threads";
import { hasCommit, programOfVersion, RELEASES } from "../cluster/harness/earlier-version.js";
import { lastRelease } from "./choice.js";

/** Single tests outside test/long/other-releases start these releases, as well as the last one. */
const USED_BY_NAME = ["65fb1376", "682ae825", "825b8bbd", "2bdd0ff4", "a4c1f07f"];

// A build blocks its thread, so each core gets a thread with its share of the releases.
const THREADS = Math.min(availableParallelism(), RELEASES.length);

if (isMainThread) {
  const all = RELEASES.map(({ commit }) => commit);
  const commits = process.argv.includes("--plain") ? [...USED_BY_NAME, ...lastRelease(all)] : all;
  for (let thread = 0; thread < THREADS; thread++) {
    new Worker(new URL(import.meta.url), { workerData: commits.filter((_, index) => index % THREADS === thread) });
  }
} else {
  for (const commit of workerData as string[]) {
    const outcome = hasCommit(commit) ? programOfVersion(commit) : "not in this checkout's history";
    process.stdout.write(`${commit}: ${outcome}\n`);
  }
}
