import fc from "fast-check";
import t from "tap";
import { type DefinitionChange, defaultDefinition } from "../../../src/sequence/definition/definition.js";
import { mayOverlap } from "../../../src/sequence/definition/overlap-index.js";
import { parseLetters, readLetters, writeLetters } from "../../../src/sequence/definition/template/letters.js";
import { placeReader } from "../../../src/sequence/draws/locate-number.js";
import { numberRenderer } from "../../../src/sequence/format/render.js";
import { holds } from "../holds.js";
import { batch, configure, draw, fullNumbers, importing, NOWHERE, NumberingWorld, release } from "../world.js";

const HEX = "D-{SEQ:0000..FFFF}";
const format = (template: string) => ({ ...defaultDefinition("D", 0), template });
const writer = (template: string) =>
  numberRenderer(format(template), { year: 2026, month: 1, day: 1 }, { ...NOWHERE, site: "7A" });

function worldWith(template: string, more: DefinitionChange = {}): NumberingWorld {
  const world = new NumberingWorld();
  world.configured("D", { template, ...more });
  return world;
}

t.test("counters are drawn and read back as documented", async (t) => {
  for (const [range, start, texts] of [
    ["AA001..ZZ999", 1, ["AA001"]],
    ["AA001..ZZ999", 999, ["AA999", "AB001"]],
    ["AA001..ZZ999", 2696, ["AC698"]],
    ["AA00..ZZ99", 99, ["AA99", "AB00"]],
    ["AA00..ZZ99", 67_599, ["ZZ99"]],
    ["0000..FFFF", 15, ["000F", "0010"]],
    ["0000..ZZZZ:-IO", 17, ["000H", "000J"]],
    ["A..Z", 1, ["A"]],
  ] as const) {
    const template = `{SEQ:${range}}`;
    t.same(fullNumbers(worldWith(template, { start }).drawn(batch("D", texts.length))), texts);
    const read = placeReader(format(template));
    for (const [at, text] of texts.entries()) t.equal(read(text)?.counter, start + at);
  }
  t.same([0, 27].map(writer("X-{SEQ:A..Z}")), ["X-#0", "X-#27"], "a counter outside the range doesn't wrap");
});

t.test("any range ascends from its first text to its last, and only reads the texts that it writes", async (t) => {
  const positions = fc.array(fc.constantFrom("09", "0F", "0Z", "AZ", "AC", "AA", "05"), { maxLength: 8 });
  const ranges = fc.tuple(positions, fc.constantFrom(["", ""], ["1", "9"], ["001", "999"], ["00", "99"]));
  const typos = fc.tuple(fc.nat(11), fc.constantFrom(..."019AIZa #", ""));
  holds(
    t,
    fc.property(
      ranges,
      fc.constantFrom("", ":-IO"),
      fc.maxSafeNat(),
      typos,
      ([head, tail], omitted, random, [at, typo]) => {
        const [from, to] = [0, 1].map((end) => [...head, "AZ", tail].map((pair) => pair[end]).join(""));
        const letters = parseLetters(`${from}..${to}${omitted}`, 16);
        if ("problem" in letters) return letters.problem.id === "tooManyLetters";
        const write = (value: number) => writeLetters(letters, value);
        const counter = letters.first + (random % (letters.last - letters.first));
        const text = write(counter);
        const mistyped = text.slice(0, at) + typo + text.slice(at + 1);
        const other = readLetters(letters, mistyped);
        return (
          write(letters.first) === from &&
          write(letters.last) === to &&
          text < write(counter + 1) &&
          readLetters(letters, text) === counter &&
          (other === undefined || write(other) === mistyped)
        );
      },
    ),
    { numRuns: 1000 },
  );
});

t.test("letters are read back beside tokens of varying width", async (t) => {
  for (const template of ["{G}{E}{MM}{SEQ:00..ZZ}-{SITE}", "{SEQ:00..ZZ}{SITE}", "{SITE}-{SEQ:00..ZZ}{CHECK:mod97}"]) {
    const read = placeReader(format(template));
    for (const counter of [10, 1, 360, 1295]) t.equal(read(writer(template)(counter))?.counter, counter, template);
  }
});

t.test("invalid ranges and unsafe combinations are rejected", async (t) => {
  const world = new NumberingWorld();
  const ranges = [{ start: 1, maximum: 9, validFrom: "", validUntil: "" }];
  for (const [change, detail] of [
    [{ template: "{SEQ:aa..zz}" }, /capitals/],
    [{ template: "{SEQ:A..ZZ}" }, /same length/],
    [{ template: "{SEQ:001..999}" }, /for digits/],
    [{ template: "{SEQ:B..Z}" }, /from 0 or A/],
    [{ template: "{SEQ:AA..Z9}" }, /from 0 or A/],
    [{ template: "{SEQ:A01..Z59}" }, /from 0 or A/],
    [{ template: "{SEQ:A..F:-I}" }, /leave out I/],
    [{ template: "{SEQ:A..F:-F}" }, /leave out F/],
    [{ template: "{SEQ:00000000000..ZZZZZZZZZZZ}" }, /fewer positions/],
    [{ template: "{SITE}{SEQ:A..Z}" }, /ambiguous/],
    [{ template: "{G}{E}{SEQ:0..Z}" }, /ambiguous/],
    [{ template: "{SEQ:A..Z}{CHECK:luhn}" }, /ignores letters/],
    [{ start: 0 }, /start is 0.* 1 \(A\) to 26 \(Z\)/],
    [{ maximum: 27 }, /maximum is 27/],
    [{ padding: 2 }, /width of 1/],
    [{ profile: "ordered" }, /profile must be empty/],
    [{ ranges }, /ranges must be empty/],
  ] as const) {
    t.match(world.refused(configure("D", { template: "{SEQ:A..Z}", ...change })), { code: "VALIDATION_ERROR", detail });
  }
});

t.test("the maximum follows the last text, unless it was chosen", async (t) => {
  const world = worldWith("{SEQ:A..Z}");
  world.drawn(batch("D", 26));
  t.equal(world.refused(draw("D")).code, "EXHAUSTED");
  t.equal(world.configured("D", { template: "{SEQ:A..Z}", padding: 1, maximum: 26 }).changed, false, "sent back");
  t.equal(world.refused(configure("D", { padding: 2 })).field, "padding");
  t.match(world.refused(configure("D", { template: "X{SEQ:A..F}" })).detail, /already reached 26/);
  const maximumAfter = (change: DefinitionChange) => world.configured("D", change).definition.maximum;
  t.equal(maximumAfter({ template: "{SEQ:AA..ZZ}" }), 676);
  t.equal(world.number("D"), "BA");
  t.equal(maximumAfter({ template: "{SEQ}" }), Number.MAX_SAFE_INTEGER);
  world.configured("D", { maximum: 100 });
  t.equal(maximumAfter({ template: "{SEQ:AA..ZZ}" }), 100);
  t.equal(maximumAfter({ maximum: Number.MAX_SAFE_INTEGER }), 676);
});

t.test("a decimal counter continues in letters", async (t) => {
  const world = worldWith("{SEQ:4}", { start: 9999 });
  world.number("D");
  world.configured("D", { template: "{SEQ:A001..Z999}" });
  t.equal(world.number("D"), "K010");
});

t.test("a format can't share texts with another alphabet that a restore could bring back", async (t) => {
  const conflict = { code: "CONFLICT", detail: /version 1 of D/ };
  t.match(worldWith("D-{SEQ:4}").refused(configure("D", { template: HEX })), conflict);
  const world = worldWith(HEX, { perTenant: true });
  t.match(world.refused(configure("acme:D", { template: "D-{SEQ:4}" })), conflict);
  world.configured("D", { template: "D-{SEQ:5}" });
  t.match(world.refused(configure("D", { padding: 4 })), conflict, "also between two decimal formats");
  t.ok(world.configured("D", { template: HEX }).changed);
});

t.test("a tenant's existing sequence can't share texts with the shared one's alphabet", async (t) => {
  const world = worldWith(HEX, { perTenant: true });
  world.configured("acme:D", { template: "OWN/{SEQ:4}" });
  const refusal = world.refused(configure("acme:D", { template: "D-{SEQ:4}" }));
  t.match(refusal, { code: "CONFLICT", detail: /version 1 of D / }, "a restore could replace it with a new copy");
});

t.test("overlaps with other sequences follow each position's alphabet", async (t) => {
  t.ok(mayOverlap(format("WB-AB{SEQ:3}"), format("WB-{SEQ:AA001..ZZ999}")));
  t.notOk(mayOverlap(format("WB-AI{SEQ:3}"), format("WB-{SEQ:AA001..ZZ999:-I}")));
  t.notOk(mayOverlap(format("WB-{SEQ:5}"), format("WB-{SEQ:AA001..ZZ999}")));
});

t.test("a counter without a text is neither imported nor reused", async (t) => {
  t.match(worldWith("{SEQ:A..Z}").refused(importing("D", 0)).detail, /counter is 0/);
  const world = worldWith("{SEQ}", { start: 0, gapPolicy: "reuse" });
  world.number("D");
  t.equal(world.apply(release({ prefix: "D", counter: 0 })).kind, "released");
  world.configured("D", { template: "{SEQ:A..Z}", start: 1 });
  t.equal(world.number("D"), "A");
});
