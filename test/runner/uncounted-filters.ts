// Each state store allocates a large array for its key filter, which makes V8 run a full collection. A node pays that
// once, but a worker opens hundreds of stores and has a large heap, so it took half the CPU time of some files. V8
// doesn't count shared memory, so workers put the filters there. A real node must not, because the filters that it
// replaces are full, and would stay in memory for a long time.
import { FILTER_BYTES } from "../../src/raft/storage/state/key-filter.js";

const FILTER_LENGTH = FILTER_BYTES / Int32Array.BYTES_PER_ELEMENT;

globalThis.Int32Array = new Proxy(Int32Array, {
  construct: (original, parameters) =>
    Reflect.construct(original, parameters[0] === FILTER_LENGTH ? [new SharedArrayBuffer(FILTER_BYTES)] : parameters),
});
