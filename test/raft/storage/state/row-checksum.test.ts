import { crc32 } from "node:zlib";
import { test } from "tap";
import { allocateRow, hasValidChecksum, seal } from "../../../../src/raft/storage/row-checksum.js";

test("a row's checksum is the CRC-32 of its key and value, at any length", async (t) => {
  for (const keyLength of [1, 40, 99, 100, 101, 300]) {
    for (const length of [0, 1, 60, 99, 100, 5000]) {
      const key = "m1/k~".repeat(60).slice(0, keyLength);
      const value = Buffer.from(Array.from({ length }, (_, place) => (place * 31) & 0xff));
      const row = seal(key, allocateRow(value));
      t.equal(row.readUInt32LE(length), crc32(value, crc32(key)), `${keyLength} and ${length} bytes`);
      t.ok(hasValidChecksum(key, row));
      row[length >> 1] = (row[length >> 1] ?? 0) ^ 1;
      t.notOk(hasValidChecksum(key, row), "a flipped bit invalidates the checksum");
    }
  }
});
