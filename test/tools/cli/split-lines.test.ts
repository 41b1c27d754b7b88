import { Readable } from "node:stream";
import t from "tap";
import { splitLines } from "../../../src/tools/cli/base/split-lines.js";

t.test("an export's lines end only at line feeds, and an unfinished last line is dropped", async (t) => {
  const records = [JSON.stringify({ reason: "a\u2028b\u2029c" }), JSON.stringify({ reason: "Müller" })];
  const bytes = Buffer.from(`${records.join("\n")}\n{"reas`);
  const oneByOne = Readable.from([...bytes].map((byte) => Uint8Array.of(byte)));
  t.same(await Readable.from(splitLines(oneByOne)).toArray(), records);
});
