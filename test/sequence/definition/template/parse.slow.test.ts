import fc from "fast-check";
import t from "tap";
import { slotsOfNumber } from "../../../../src/sequence/format/parse.js";
import { scopeKeyOf } from "../../../../src/sequence/state/series-identity.js";
import { holds } from "../../holds.js";
import { configure, draw, fullNumbers, NOWHERE, NumberingWorld } from "../../world.js";

/**
 * Parses a full number with the sequence's current and earlier formats, and returns each possible series and counter.
 */
function slots(world: NumberingWorld, prefix: string, fullNumber: string) {
  const { tables } = world.machine;
  const sequence = tables.sequence(prefix);
  if (sequence === undefined) throw new Error(`there is no sequence ${prefix}`);
  return slotsOfNumber(sequence, (name, version) => tables.definitionVersion(name, version), fullNumber);
}

t.test("parsing a full number returns its series and counter", (t) => {
  const world = new NumberingWorld();
  world.configured("RE", { template: "%s-%04d-%05d", resetRule: "yearly" });
  t.same(slots(world, "RE", "RE-2026-00017"), [{ period: "2026", scopeKey: "", counter: 17 }]);
  t.same(slots(world, "RE", "RE-2026-123456"), [{ period: "2026", scopeKey: "", counter: 123_456 }]);
  for (const other of ["", "RE", "RE-2026-17", "RE-2026-000017", "RE-2026-0001x", "XE-2026-00017", "RE-2026-00017 "]) {
    t.same(slots(world, "RE", other), [], `"${other}" doesn't parse as a number of this sequence`);
  }
  t.end();
});

t.test("the fiscal year, site and day are parsed from a full number", (t) => {
  const world = new NumberingWorld();
  world.configured("F", { template: "F{FY}/{SEQ:3}", resetRule: "yearly", fiscalYearStart: 4 });
  t.same(slots(world, "F", "F2027/001"), [{ period: "2027", scopeKey: "", counter: 1 }]);
  world.configured("M", { template: "M{YY}{MM}-{SEQ}", resetRule: "yearly", fiscalYearStart: 4 });
  t.same(slots(world, "M", "M2603-7"), [{ period: "2026", scopeKey: "", counter: 7 }]);
  t.same(slots(world, "M", "M2604-7"), [{ period: "2027", scopeKey: "", counter: 7 }]);
  t.same(slots(world, "M", "M2613-7"), [], "month 13 doesn't parse");
  world.configured("D", { template: "{SITE}/{YYYY}{DOY}{SEQ:3}", resetRule: "daily", scope: "site" });
  t.same(slots(world, "D", "Köln/2026060012"), [{ period: "2026-03-01", scopeKey: "site=Köln", counter: 12 }]);
  t.same(slots(world, "D", "Köln/2026366012"), [], "day 366 doesn't parse in 2026");
  t.end();
});

t.test("a number with a wrong check digit doesn't parse", (t) => {
  const world = new NumberingWorld();
  world.configured("C", { template: "C{SEQ:4}{CHECK:luhn}" });
  const number = world.number("C");
  t.equal(slots(world, "C", number).length, 1);
  const wrong = number.slice(0, -1) + ((Number(number.at(-1)) + 1) % 10);
  t.same(slots(world, "C", wrong), []);
  t.end();
});

t.test("numbers issued with an earlier template or padding can still be parsed", (t) => {
  const world = new NumberingWorld();
  const numbers = [world.number("INV")];
  world.configured("INV", { padding: 3 });
  numbers.push(world.number("INV"));
  world.configured("INV", { template: "%s%d-%04d", resetRule: "yearly" });
  numbers.push(world.number("INV"));
  t.same(numbers, ["INV000001", "INV002", "INV2026-0001"]);
  t.same(
    numbers.map((number) => slots(world, "INV", number)),
    [
      [{ period: "", scopeKey: "", counter: 1 }],
      [{ period: "", scopeKey: "", counter: 2 }],
      [{ period: "2026", scopeKey: "", counter: 1 }],
    ],
  );
  t.end();
});

const TOKENS = ["{PREFIX}", "-", "/", "7", "a-", "é", "{YYYY}", "{YY}", "{MM}", "{DD}", "{DOY}", "{FY}", "{Q}", "{WW}"];
const parts = fc.array(fc.constantFrom(...TOKENS, "{SITE}", "{TYPE}", "{CHECK:mod97}", "{CHECK:gs1}", "RF{CHECK:rf}"), {
  maxLength: 6,
});
const template = fc
  .tuple(parts, fc.constantFrom("{SEQ}", "{SEQ:3}"), parts)
  .map(([before, counter, after]) => [...before, counter, ...after].join(""));
const definition = fc.record({
  template,
  resetRule: fc.constantFrom("never", "never", "yearly", "monthly", "daily"),
  scope: fc.constantFrom("global", "site", "document_type"),
  fiscalYearStart: fc.constantFrom(1, 4),
  start: fc.constantFrom(0, 1, 98, 123_456),
  anyDate: fc.constant(true),
});
const texts = fc.constantFrom("1", "a", "é", "12b", "a-b", "x/y", "𝄞");

t.test("every number that a sequence issues parses back to its series and counter", (t) => {
  let accepted = 0;
  const day = fc.constantFrom("1999-12-31", "2024-02-29", "2026-04-01", "2026-03-31", "2026-12-31");
  holds(
    t,
    fc.property(definition, texts, texts, day, (change, site, documentType, documentDate) => {
      const world = new NumberingWorld();
      if (world.apply(configure("7P", change)).kind !== "configured") return;
      const scope = { ...NOWHERE, site, documentType };
      const result = world.apply(draw("7P", { scope, documentDate }));
      if (result.kind !== "drawn") return;
      accepted++;
      const [number = ""] = fullNumbers(result);
      const scopeKey = scopeKeyOf(result.definition.scope, scope);
      const drawn = JSON.stringify([{ period: result.period, scopeKey, counter: result.ranges[0]?.first }]);
      const read = JSON.stringify(slots(world, "7P", number));
      if (read !== drawn) throw new Error(`${number} of ${change.template} is ${read}, not ${drawn}`);
    }),
    { numRuns: 3000 },
  );
  t.ok(accepted > 300, `${accepted} numbers were written`);
  t.end();
});
