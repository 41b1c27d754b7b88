import { randomUUID } from "node:crypto";
import { promisify } from "node:util";
import t from "tap";
import { LevelDisk } from "../../../../src/raft/storage/leveldb/disk.js";
import { filterLimits } from "../../../../src/raft/storage/leveldb/filter-limits.js";
import { allocateRow, seal } from "../../../../src/raft/storage/row-checksum.js";
import { estimateKeys, type KeyEstimate } from "../../../../src/raft/storage/state/key-estimate.js";

/** About as many rows as one of a state's tables has. */
const TABLE_ROWS = 110_000;

const keysIn = (prefix: string) => Array.from({ length: TABLE_ROWS }, () => `${prefix}${randomUUID()}`).sort();

t.test("the estimated key count is within 25% even if a LevelDB file ends inside the sample", async (t) => {
  const options = { directory: t.testdir(), writeBufferBytes: 2 ** 26, cacheBytes: 2 ** 20 };
  const documents = keysIn("m1/r/INV/");
  // Each opening moves the rows that were written before it into a table.
  for (const table of [[...keysIn("m1/a/INV/"), ...documents.slice(0, 100)], documents.slice(100)]) {
    const written = await LevelDisk.open(options);
    const rows = table.map((key) => ({ type: "put", key, value: seal(key, allocateRow(Buffer.from("x"))) }) as const);
    await promisify(written.write.bind(written))(rows);
    await written.close();
  }
  const disk = await LevelDisk.open(options);
  t.teardown(() => disk.close());
  const sampling = { disk, sampleRows: filterLimits(() => undefined).sampleRows, isAbandoned: Boolean };
  const { keys } = await new Promise<KeyEstimate>((resolve) =>
    estimateKeys(sampling, [{ gte: "m1/r/", lt: "m1/r0" }], resolve),
  );
  // A filter is sized for 16 bits for each key, and is loaded again when only 12 are left.
  t.ok(keys >= TABLE_ROWS * (12 / 16), `${Math.round(keys)} of ${TABLE_ROWS} keys`);
  t.ok(keys <= TABLE_ROWS * 1.25, "and it isn't far too high");
});
