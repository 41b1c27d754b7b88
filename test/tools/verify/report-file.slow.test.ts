import fc from "fast-check";
import t from "tap";
import { parseReportFile } from "../../../src/tools/verify/report-file.js";

function* inChunks(bytes: Buffer, size: number): Generator<Buffer> {
  for (let start = 0; start < bytes.length; start += size) yield bytes.subarray(start, start + size);
}

t.test("a report that is read as a stream equals JSON.parse's, wherever its chunks end", async (t) => {
  const value = fc.jsonValue({ stringUnit: "binary", maxDepth: 3 });
  const reports = fc.record({ before: value, records: fc.array(value), after: value });
  const property = fc.asyncProperty(reports, fc.integer({ min: 1, max: 40 }), async (report, size) => {
    const bytes = Buffer.from(JSON.stringify(report, undefined, size % 3));
    const records: unknown[] = [];
    const file = await parseReportFile(inChunks(bytes, size), (record) => records.push(record));
    const truncated = await parseReportFile([bytes.subarray(0, -size)]);
    const isEqual = JSON.stringify({ ...file?.body, records }) === JSON.stringify(report);
    return isEqual && file?.hasRepeatedField === false && truncated === undefined;
  });
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 200 }));
});

t.test("a report's records are handed over as they arrive, and aren't kept", async (t) => {
  const seen: unknown[] = [];
  function* chunks(): Generator<Buffer> {
    yield Buffer.from('{"total": 2, "records": [{"record": 1},');
    t.strictSame(seen, [{ record: 1 }]);
    yield Buffer.from('{"record": 2}]}');
  }
  const file = await parseReportFile(chunks(), (record) => seen.push(record));
  t.strictSame(file?.body, { total: 2, records: [] });
  t.equal(seen.length, 2);
});
