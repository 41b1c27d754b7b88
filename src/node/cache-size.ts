import { getHeapStatistics } from "node:v8";
import { SEQUENCES_KEPT } from "../sequence/machine/tables/tables.js";

/** The memory of one cached sequence, with its series and the head of its audit chain. */
const SEQUENCE_BYTES = 2048;
const HEAP_SHARE = 1 / 8;

/** How many sequences the node keeps decoded: what an eighth of the heap holds, so a small container keeps few. */
export function sequencesInMemory(): number {
  return Math.max(SEQUENCES_KEPT, Math.floor((getHeapStatistics().heap_size_limit * HEAP_SHARE) / SEQUENCE_BYTES));
}
