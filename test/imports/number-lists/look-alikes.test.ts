import fc from "fast-check";
import t from "tap";
import { lookAlikeReader } from "../../../src/imports/number-lists/look-alikes.js";
import { defaultDefinition } from "../../../src/sequence/definition/definition.js";
import { numberRenderer } from "../../../src/sequence/format/render.js";
import { placed, summary } from "./placed.js";

const format = (template: string) => ({ ...defaultDefinition("N", 0), template });
const DASHES = [..."-\u2010\u2011\u2012\u2013\u2014\u2212\uff0d"];

t.test("any dash is read as the format's, unless the text fits as it is", async (t) => {
  for (const file of ["N~0002\nN~0001", "N~0002,Invoice\nN-0001,Invoice", '{"data":["N~0002","No. N~0001"]}']) {
    for (const dash of DASHES) {
      t.same(summary(await placed(format("N-{SEQ:4}"), file.replaceAll("~", dash))), ["N-0002", "N-0001"]);
    }
  }
  t.same(summary(await placed(format("X-{SEQ:AAA..ZZZ}"), "X–AAD\nX-AAA")), ["X-AAD", "X-AAA"]);
  t.same(summary(await placed(format("N–{SEQ:4}"), "N-0001")), ["N–0001"]);
  t.same(summary(await placed(format("N-{SITE}-{SEQ:4}"), "N-A–B-0001")), ["N-A–B-0001"]);
});

t.test("a number is recognised in lower case and with other separators, but not with another letter", async (t) => {
  const templates = [
    "N-{SEQ:4}",
    "Ä+-{YY}{MM}-{SEQ}",
    "N-{SITE}-{SEQ:3}",
    "N-{SEQ:AA001..ZZ999}",
    "N{SEQ:5}-{CHECK:luhn}",
  ];
  const separators = fc.constantFrom(...DASHES, " ", "/", " - ", "_", "\u00a0");
  const scope = { site: "east.1", partition: "", documentType: "" };
  const property = fc.property(
    fc.constantFrom(...templates),
    fc.integer({ min: 1, max: 99_999 }),
    separators,
    (template, counter, separator) => {
      const read = lookAlikeReader(format(template));
      const number = numberRenderer(format(template), { year: 2025, month: 3, day: 1 }, scope)(counter);
      const typed = number.toLowerCase().replaceAll("-", separator);
      return read(typed)?.fullNumber === number && read(`C${typed}`) === undefined;
    },
  );
  t.doesNotThrow(() => fc.assert(property, { numRuns: 200, seed: 1 }));
  t.equal(lookAlikeReader(format("{YYYY}-{SEQ:4}"))("900001"), undefined);
});

t.test("a number is recognised without its month's zero, and with the dash of a Japanese keyboard", async (t) => {
  for (const [template, text, meant] of [
    ["N-{YYYY}-{MM}-{SEQ:4}", "N-2025-3-0004", "N-2025-03-0004"],
    ["N-{YYYY}-{MM}-{SEQ:4}", "N-2025-3004", undefined],
    ["N-{SEQ:4}", "N\u30fc0004", "N-0004"],
    ["N-{SEQ:4}", "N\uff700004", "N-0004"],
    ["N-{SITE}-{SEQ:4}", "n-センター-4", "N-センター-0004"],
  ] as const) {
    t.equal(lookAlikeReader(format(template))(text)?.fullNumber, meant, text);
  }
});
