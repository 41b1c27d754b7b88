import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import {
  type DefinitionChange,
  defaultDefinition,
  PROFILE_NAMES,
  type ProfileName,
} from "../../../src/sequence/definition/definition.js";
import { declareUnusedBy } from "../../../src/sequence/definition-checks/profiles.js";
import { holds } from "../holds.js";
import {
  batch,
  configure,
  counters,
  DAY_MS,
  draw,
  fullNumbers,
  NOBODY,
  NumberingWorld,
  release,
  reserve,
  reset,
} from "../world.js";

const APRIL = { resetRule: "yearly", fiscalYearStart: 4 } as const;
/** A range of numbers that a tax authority has granted. */
const GRANT = { start: 501, maximum: 1500, validUntil: "2026-12-31" } as const;
/** The code that Portugal's tax authority assigns to a series when it is registered. */
const REPORTED = { seriesCode: "CSDF7T5H" } as const;
const DATED = { chronological: true } as const;

/** Definitions that each profile accepts, with the first number that they issue. */
const ACCEPTED: readonly (readonly [ProfileName, string, DefinitionChange])[] = [
  ["free", "K9X2", { template: "K9X{SEQ}", start: 2 }],
  ["mexico", "A-123", { template: "A-{SEQ}", start: 123 }],
  ["mexico", "FAC000001", { template: "FAC{SEQ:6}" }],
  ["ordered", "R26-012", { template: "R{YY}-{SEQ:3}", start: 12, resetRule: "yearly" }],
  ["italy", "2026/1", { template: "{YYYY}/{SEQ}", resetRule: "yearly" }],
  ["gapless", "F-13", { template: "F-{SEQ}", start: 13, ...DATED }],
  ["france", "F-13", { template: "F-{SEQ}", start: 13, ...DATED }],
  ["spain", "R-1", { template: "R-{SEQ}", ...DATED }],
  ["india", "INV/26-27/00001", { template: "{PREFIX}/{FY:YY-YY}/{SEQ:5}", ...APRIL }],
  ["india", "A1", { template: "A{SEQ}" }],
  ["india", "MP-42", { template: "MP-{SEQ}", start: 42 }],
  ["portugal", "FT A/1", { template: "FT A/{SEQ}", ...REPORTED }],
  ["portugal", "NC 2026/15", { template: "NC 2026/{SEQ}", start: 15, ...REPORTED }],
  ["portugal", "FS L1/900", { template: "FS L1/{SEQ}", start: 900, ...REPORTED }],
  ["turkey", "GIB2026000000001", { template: "GIB{YYYY}{SEQ:9}", resetRule: "yearly" }],
  ["peru", "F001-1", { template: "F001-{SEQ}" }],
  ["argentina", "00003-00000042", { template: "00003-{SEQ:8}", start: 42 }],
  ["brazil", "0/1", { template: "0/{SEQ}" }],
  ["brazil", "889/999999999", { template: "889/{SEQ}", start: 999_999_999 }],
  ["granted", "501", { template: "{SEQ}", ...GRANT }],
  ["chained", "INV000042", { start: 42 }],
];

/** Definitions that each profile rejects, with the field that the error must name. */
const REFUSED: readonly (readonly [ProfileName, string, DefinitionChange])[] = [
  ["free", "template", { template: "A{SEQ} " }],
  ["mexico", "template", { template: "A/{SEQ}" }],
  ["mexico", "template", { template: `${"A".repeat(26)}-{SEQ}` }],
  ["mexico", "template", { template: `A-${"0".repeat(40)}{SEQ}` }],
  ["ordered", "step", { step: 5 }],
  ["ordered", "gapPolicy", { gapPolicy: "reuse" }],
  ["italy", "resetRule", { template: "{YYYY}{MM}-{SEQ}", resetRule: "monthly" }],
  ["italy", "template", { template: "FATTURA/VENDITE/2026/{SEQ}" }],
  ["gapless", "profile", {}],
  ["chained", "gapPolicy", { gapPolicy: "reuse", ...DATED }],
  ["france", "template", { template: `${"F".repeat(35)}{SEQ}`, ...DATED }],
  ["spain", "template", { template: "F={SEQ}", ...DATED }],
  ["spain", "template", { template: "Ñ{SEQ}", ...DATED }],
  ["india", "template", { template: "{SEQ:4}", start: 12 }],
  ["india", "template", { template: "INV#{SEQ}", start: 12 }],
  ["india", "template", { template: "INV/{FY:YYYY-YY}/{SEQ:5}", ...APRIL }],
  ["india", "profile", { template: "{YYYY}/{SEQ}", resetRule: "yearly" }],
  ["portugal", "template", { template: "FT-{YYYY}-{SEQ}", ...REPORTED }],
  ["portugal", "template", { template: "FT A {SEQ}", ...REPORTED }],
  ["portugal", "template", { template: "FT A/{SEQ}B", ...REPORTED }],
  ["portugal", "profile", { template: "FT A/{SEQ}" }],
  ["portugal", "seriesCode", { template: "FT A/{SEQ}", seriesCode: "two words" }],
  ["portugal", "resetRule", { template: "FT {YYYY}/{SEQ}", resetRule: "yearly", ...REPORTED }],
  ["portugal", "scope", { template: "FT {SITE}/{SEQ}", scope: "site", ...REPORTED }],
  ["turkey", "template", { template: "GIB{YYYY}{SEQ:8}" }],
  ["turkey", "template", { template: "GIB2025{SEQ:9}" }],
  ["peru", "template", { template: "X001-{SEQ}" }],
  ["argentina", "template", { template: "00003-{SEQ}", start: 42 }],
  ["brazil", "template", { template: "001/{SEQ}" }],
  ["brazil", "template", { template: "1000/{SEQ}" }],
  ["brazil", "template", { template: "1/{SEQ}", start: 0 }],
  ["granted", "profile", {}],
  ["granted", "profile", { start: 501, maximum: 1500 }],
  ["chained", "resetRule", { template: "{YYYY}/{SEQ}", resetRule: "yearly" }],
];

t.test("each country profile accepts the number formats that its jurisdiction allows and rejects the others", (t) => {
  for (const [profile, number, change] of ACCEPTED) {
    const world = new NumberingWorld();
    world.configured("INV", { ...change, profile });
    t.equal(world.number("INV"), number, profile);
  }
  for (const [profile, field, change] of REFUSED) {
    const rejection = new NumberingWorld().refused(configure("INV", { ...change, profile }));
    t.match(rejection, { code: "VALIDATION_ERROR", field }, `${profile} ${JSON.stringify(change)}`);
    t.match(rejection.detail, `profile ${profile}`);
  }
  t.same(new Set(ACCEPTED.map(([profile]) => profile)), new Set(PROFILE_NAMES), "the test covers every profile");
  t.match(new NumberingWorld().refused(configure("INV", { profile: "atlantis" })), {
    field: "profile",
    detail: /one of free/,
  });
  t.end();
});

t.test("a draw is rejected if its number would exceed the country profile's limits", (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { template: "INV/2026/{SEQ:6}", start: 9_999_998, profile: "india" });
  t.match(world.refused(batch("INV", 3)), { code: "CONFLICT", detail: /allow the number "INV\/2026\/10000000"/ });
  t.same(fullNumbers(world.drawn(batch("INV", 2))), ["INV/2026/9999998", "INV/2026/9999999"]);
  t.match(world.refused(draw("INV")), { code: "CONFLICT" });
  world.configured("PE", { template: "{SITE}-{SEQ}", scope: "site", profile: "peru" });
  const at = (site: string) => draw("PE", { scope: { site, partition: "", documentType: "" } });
  t.match(world.refused(at("X001")), { code: "CONFLICT", detail: /starting with F or B/ });
  t.same(fullNumbers(world.drawn(at("F001"))), ["F001-1"]);
  t.end();
});

t.test("gap-free country profiles don't allow numbers to be skipped, repeated or reserved in advance", (t) => {
  const world = new NumberingWorld();
  world.configured("F", { profile: "france", ...DATED });
  t.match(world.apply(reset("F", 12)), { kind: "reset" }, "a reset can continue from a previous system's numbers");
  t.equal(world.number("F", { documentDate: "2026-11-05" }), "F000013");
  t.match(world.refused(reset("F", 20)), { code: "CONFLICT", field: "newValue", detail: /14 to 20/ });
  t.match(world.refused(reset("F", 0, { force: true })), { code: "CONFLICT", field: "force" });
  // Only late reservations are allowed. They draw their number when they are confirmed, so they can't leave a gap.
  t.match(world.refused(reserve("F", DAY_MS)), { code: "CONFLICT", field: "late" });
  t.match(world.apply(reserve("F", DAY_MS, { late: true })), { kind: "reserved" });
  t.match(world.refused(draw("F", { documentDate: "2026-11-04" })), { code: "CONFLICT", field: "documentDate" });
  const deletion = { kind: "delete", provenance: NOBODY, prefix: "F", reason: "slip", force: true } as const;
  t.match(world.refused(deletion), { code: "CONFLICT", field: "force" });
  t.equal(world.number("F"), "F000014");
  t.end();
});

t.test(
  "an authorized number range ends when it is exhausted or expires, and the next range starts at its own first number",
  (t) => {
    const world = new NumberingWorld();
    world.configured("CL", { template: "{SEQ}", ...GRANT, maximum: 502, validFrom: "2026-07-01", profile: "granted" });
    t.match(world.refused(draw("CL", { documentDate: "2027-01-01" })), {
      code: "CONFLICT",
      field: "documentDate",
      detail: /not valid on 2027-01-01: it is only valid from 2026-07-01 until 2026-12-31/,
    });
    t.match(world.refused(draw("CL", { documentDate: "2026-06-30" })), { code: "CONFLICT" });
    t.equal(world.number("CL"), "501");
    t.equal(world.number("CL"), "502");
    t.match(world.refused(draw("CL")), { code: "EXHAUSTED" });
    world.configured("CL", { start: 2001, maximum: 3000, validUntil: "2027-06-30" });
    t.match(world.refused(draw("CL")), { code: "CONFLICT", detail: /503 is below the granted range.*2000/ });
    world.reset("CL", 2000);
    t.equal(world.number("CL"), "2001");
    for (const [change, field] of [
      [{ validUntil: "2026-02-30" }, "validUntil"],
      [{ validFrom: "2028-01-01" }, "validFrom"],
    ] as const) {
      t.match(world.refused(configure("CL", change)), { code: "VALIDATION_ERROR", field });
    }
    t.end();
  },
);

t.test("a country profile has no effect if it was stored before profiles were supported", (t) => {
  const world = new NumberingWorld();
  // Below level 3, `profile` is free text, so the unknown name "atlantis" is stored. From level 3 on, profiles are
  // enforced, but that name must not break the sequence.
  world.level = 2;
  world.configured("INV", { profile: "atlantis" });
  t.equal(world.number("INV"), "INV000001");
  world.level = NEWEST_LEVEL;
  t.equal(world.number("INV"), "INV000002");
  t.match(world.configured("INV", { step: 2 }), { definition: { profile: "atlantis" } });
  t.end();
});

t.test("a gap-free series issues consecutive numbers under any sequence of commands", (t) => {
  const date = fc.constantFrom("", "", "2026-11-19", "2026-11-20", "2026-12-31", "2027-01-01", "2027-04-01");
  // In order: a batch draw (date and count), a reset, a reservation, a release and a change of the definition.
  const command = fc.oneof(
    { weight: 6, arbitrary: fc.tuple(date, fc.integer({ min: 1, max: 4 })) },
    { weight: 2, arbitrary: fc.record({ to: fc.nat(30), force: fc.boolean(), period: fc.constantFrom("", "2027") }) },
    { weight: 1, arbitrary: fc.record({ late: fc.boolean() }) },
    { weight: 1, arbitrary: fc.record({ counter: fc.integer({ min: 1, max: 10 }) }) },
    {
      weight: 1,
      arbitrary: fc.record({
        change: fc.constantFrom<DefinitionChange>({ step: 2 }, { gapPolicy: "reuse" }, { padding: 5 }),
      }),
    },
  );
  holds(
    t,
    fc.property(fc.array(command, { maxLength: 40 }), (commands) => {
      const world = new NumberingWorld();
      world.configured("P", { template: "{YYYY}/{SEQ:3}", resetRule: "yearly", profile: "gapless", ...DATED });
      // Only contiguous batches are drawn, so a change to `reuse` gives no number again.
      const numbers = new Set<string>();
      const last = new Map<string, number>();
      for (const command of commands) {
        if (!Array.isArray(command)) {
          if ("to" in command) world.apply(reset("P", command.to, command));
          else if ("late" in command) world.apply(reserve("P", 1, command));
          else if ("counter" in command)
            world.apply(release({ prefix: "P", period: "2026", counter: command.counter }));
          else world.apply(configure("P", command.change));
          continue;
        }
        const result = world.apply(batch("P", command[1], { documentDate: command[0] }));
        if (result.kind !== "drawn") continue;
        for (const counter of counters(result)) {
          const before = last.get(result.period);
          if (before !== undefined && counter !== before + 1) throw new Error(`${counter} came after ${before}`);
          last.set(result.period, counter);
        }
        for (const number of fullNumbers(result)) {
          if (numbers.has(number)) throw new Error(`${number} came twice`);
          numbers.add(number);
        }
      }
    }),
    { numRuns: 300 },
  );
  t.end();
});

t.test("Brazil's unused numbers must be declared by the 10th of the next month", (t) => {
  const brazil = { ...defaultDefinition("NFE", 0), profile: "brazil" };
  t.equal(declareUnusedBy(brazil, Date.UTC(2026, 10, 30)), "2026-12-10");
  t.equal(declareUnusedBy(brazil, Date.UTC(2026, 11, 31)), "2027-01-10");
  t.equal(declareUnusedBy({ ...brazil, profile: "free" }, Date.UTC(2026, 11, 31)), "");
  t.end();
});
