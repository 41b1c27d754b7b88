import { createRequire } from "node:module";

/** A preload that kills the command, like kill -9, after this many batches have been written. */
export const WRITES_VARIABLE = "FOLIO_TEST_WRITES";

let left = Number(process.env[WRITES_VARIABLE]);
// Only LevelDB's native part is outside Folio's bundle.
const binding = createRequire(import.meta.url)("classic-level/binding.js");
const write = binding.batch_write;

binding.batch_write = async (...given: readonly unknown[]) => {
  await write(...given);
  left -= 1;
  if (left <= 0) process.kill(process.pid, "SIGKILL");
};
