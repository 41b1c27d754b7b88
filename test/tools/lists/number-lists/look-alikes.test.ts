import fc from "fast-check";
import t from "tap";
import { defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { lookAlikeReader } from "../../../../src/sequence/format/look-alikes.js";
import { numberRenderer } from "../../../../src/sequence/format/render.js";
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

t.test("a header is never respelt, even if any word with a number looks like the format", async (t) => {
  for (const template of ["{SITE}-{SEQ:4}", "{SITE}-{SEQ}"]) {
    for (const name of ["Belegfeld 1", "Column 1"]) {
      for (const named of [{}, { number: name }]) {
        const list = await placed(format(template), `${name};Text\nMUC-1001;a\nSIN-1002;b`, { named });
        t.same([list.columns.number, summary(list), list.misfits], [name, ["MUC-1001", "SIN-1002"], []], template);
      }
    }
  }
  const chosen = await placed(format("Q{SEQ:4}"), "Q1\nQ0007", { named: { number: "Q1" } });
  t.same(summary(chosen), ["Q0007"]);
  for (const first of ["MUC 0001", "sin 7"]) {
    t.has((await placed(format("{SITE}-{SEQ:4}"), `${first}\nSIN-0002`)).misfits, [{ text: first }], "it is a row");
  }
});

t.test("a span of years is only a number if another has its dash, or the one before it is listed", async (t) => {
  for (const [template, file, numbers] of [
    ["{YYYY}-{SEQ:4}", "2027–2028\n2027-0001", ["2027-0001"]],
    ["{YYYY}-{SEQ:4}", "2027–2028\nNumber\n2027-0001\n2027–2028", ["2027-0001"]],
    ["{YYYY}-{SEQ:4}", "Number,2027–2028\n2027-0001,paid – thanks", ["2027-0001"]],
    ["{YYYY}-{SEQ:4}", "Number\n2026–2027\n2026-0001\n2027–2028\n2027-0001", ["2026-0001", "2027-0001"]],
    ["{YYYY}-{SEQ:4}", '{"data":["2027-0001"],"years":["2027–2028"]}', ["2027-0001"]],
    ["{YYYY}-{SEQ}", "2027–28\n2027-1\n2027–28", ["2027-1"]],
    ["{YY}-{SEQ}", "Number\n27-1\n27–28", ["27-1"]],
    ["{SITE}-{SEQ:4}", "Number\nMUC-0001\nInvoices 2027–2028", ["MUC-0001"]],
    ["{YYYY}-{SEQ:4}", "Number\n'2027–0001\n2027–2028", ["2027-0001", "2027-2028"]],
    ["{YYYY}-{SEQ:4}", "2027–2028\n2027-2027", ["2027-2028", "2027-2027"]],
    ["{YYYY}-{SEQ}", "Number\n2027–28\n2027–29", ["2027-28", "2027-29"]],
    ["{YYYY}-{SEQ}", "Number\n2027-1\n2027–45\n2027–3", ["2027-1", "2027-45", "2027-3"]],
  ] as const) {
    t.same(summary(await placed(format(template), file)), numbers, file);
  }
  const split = { named: { number: "Year" }, numberParts: ["No"] };
  t.same(summary(await placed(format("{YYYY}–{SEQ}"), "Year,No\n2027,28", split)), ["2027–28"]);
});
