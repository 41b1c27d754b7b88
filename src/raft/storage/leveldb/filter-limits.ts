import { totalmem } from "node:os";
import { FILTER_BYTES, type FilterLimits } from "../state/key-filter.js";

const MEMORY_SHARE = 1 / 4;
/** Enough for a billion keys, and within what a 32-bit hash and a typed array can address. */
const BYTES_MAX = 2 ** 31;
/**
 * If a table ends within the sample, LevelDB counts its index and its own filter too, which take as much space as 3 000
 * rows. That must be small beside the sample: an estimate that is over a quarter too low may cost a second load.
 */
const SAMPLE_ROWS = 32_768;
/**
 * A view of this many rows lasts a few seconds. Views shouldn't be much shorter: the binding only frees an iterator's
 * buffer of 256 KiB in a full garbage collection, and one iterator for each page took 2 GB for 100 million keys.
 */
const VIEW_ROWS = 500_000;
const MIB = 1024 * 1024;

/** The container's memory limit, or else the machine's memory. Node reports "no limit" as 0 or as a huge number. */
function availableMemory(): number {
  return Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem());
}

/** The limits of a node's key filter. @param warn logs a warning for the operator */
export function filterLimits(warn: (message: string) => void, memoryBytes = availableMemory()): FilterLimits {
  const allowed = 2 ** Math.floor(Math.log2(memoryBytes * MEMORY_SHARE));
  const bytesMax = Math.min(Math.max(FILTER_BYTES, allowed), BYTES_MAX);
  return {
    bytesMin: FILTER_BYTES,
    bytesMax,
    sampleRows: SAMPLE_ROWS,
    viewRows: VIEW_ROWS,
    outgrown: (keys, bytes) =>
      warn(
        `This node has about ${keys} documents and idempotency keys, which is too many for its filter of ${bytes / MIB} MiB, so draws get slower. ` +
          "The filter takes at most a quarter of the memory: give the node more, and restart it.",
      ),
  };
}
