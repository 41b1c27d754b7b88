import { deepStrictEqual, strictEqual } from "node:assert";
import fc from "fast-check";
import t from "tap";
import { defaultDefinition } from "../../../src/sequence/definition/definition.js";
import { numberRenderer } from "../../../src/sequence/format/render.js";
import { plainCounter, readTypedCounter, unambiguousCounter } from "../../../src/sequence/format/typed-counter.js";
import { SOME_SCOPE } from "../../../src/sequence/format/typos.js";

const formats = fc
  .tuple(
    fc.constantFrom("", "0", "7", "X-", "{YY}", "{SITE}/", "12345678901234567"),
    fc.constantFrom("{SEQ}", "{SEQ:4}", "{SEQ:0000..FFFF}", "{SEQ:AA001..ZZ999}", "{SEQ:000..ZZZ:-IO}"),
    fc.constantFrom("", "0", " ", "{CHECK:mod97}"),
  )
  .map((parts) => ({ ...defaultDefinition("X", 0), template: parts.join("") }));

t.test("a full number is read as its counter, or as plain digits with a warning", (t) => {
  const property = fc.property(formats, fc.integer({ min: 1, max: 30_000 }), (definition, counter) => {
    const read = (text: string) => {
      const reading = readTypedCounter(definition, text, {});
      return "problem" in reading ? reading : [reading.counter, reading.warning !== undefined];
    };
    const number = numberRenderer(definition, { year: 2026, month: 3, day: 1 }, SOME_SCOPE)(counter);
    const expected = plainCounter(number) ?? counter;
    deepStrictEqual(read(number), [expected, expected !== counter]);
    deepStrictEqual(read(unambiguousCounter(definition, counter)), [counter, false]);
  });
  t.doesNotThrow(() => fc.assert(property, { seed: 1, numRuns: 1000 }));
  t.end();
});

t.test("plain digits keep their value in any format, even an invalid one", (t) => {
  const property = fc.property(formats, fc.string(), fc.stringMatching(/^\d{1,15}$/), (format, noise, digits) => {
    const definition = { ...format, template: format.template + noise };
    strictEqual(Object(readTypedCounter(definition, digits, { period: "" })).counter, Number(digits));
  });
  t.doesNotThrow(() => fc.assert(property, { seed: 1, numRuns: 500 }));
  t.end();
});

t.test("a query's NULL isn't read as a counter, and the error says how to type that counter", async (t) => {
  const ways = { "T-{SEQ:0000..ZZZZ}": "T-NULL", "{YYYY}-{SEQ:0000..ZZZZ}": "1112745", "{SEQ:0000..ZZZZ}": "1112745" };
  for (const [template, way] of Object.entries(ways)) {
    const read = (text: string) => readTypedCounter({ ...defaultDefinition("T", 0), template }, text, {});
    t.match(read("NULL"), { problem: new RegExp(`no value.* write ${way}$`) });
    for (const text of ["null", "\\N", ""]) t.ok("problem" in read(text));
    t.has(read(way), { counter: 1_112_745 });
    t.has(read("NULM"), { counter: 1_112_746 });
  }
});
