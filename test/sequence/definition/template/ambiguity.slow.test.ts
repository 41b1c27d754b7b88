import fc from "fast-check";
import t from "tap";
import { readingOf } from "../../../../src/sequence/definition/template/ambiguity.js";
import {
  cellsOf,
  commonText,
  mayCoincide,
  type Writings,
} from "../../../../src/sequence/definition/template/overlap.js";
import { mergeLiterals } from "../../../../src/sequence/definition/template/parser.js";
import {
  type DateToken,
  fixedWidth,
  type ScopeField,
  type TemplateItem,
} from "../../../../src/sequence/definition/template/template.js";
import { holds } from "../../holds.js";

// A template is ambiguous if different values can render as the same number: "{SITE}{SEQ}" gives "A11" for site A1 with
// counter 1, and for site A with counter 11. `readingOf` returns either that problem, or the delimiters: for each scope
// field, a character that its values must not contain. A `Writings` is a template with the minimum and maximum digits
// of its counter.

/** Templates and values use only a few characters, so that random ones often render the same text. */
const LITERALS = ["-", "1", "-1", "1-", "a", "a1-"];
const TEXTS = ["1", "-", "a", "11", "1-", "-1", "a1", "1a1"];
const COUNTERS = [0, 1, 11, 110, 1111];

const literal = fc.constantFrom(...LITERALS).map((text): TemplateItem => ({ kind: "literal", text }));
const date = fc.constantFrom<DateToken>("Q", "MM").map((token): TemplateItem => ({ kind: "date", token }));
const scope = fc
  .constantFrom<ScopeField>("site", "documentType")
  .map((field): TemplateItem => ({ kind: "scope", field }));
const counter = fc.constantFrom(0, 2).map((width): TemplateItem => ({ kind: "counter", width }));
const others = fc.array(fc.oneof(literal, literal, date, scope), { maxLength: 5 });
const items = fc
  .tuple(others, counter, others)
  .map(([before, one, after]) => mergeLiterals([...before, one, ...after]));

interface Values {
  readonly site: string;
  readonly documentType: string;
  readonly counter: number;
  /** The text of both date tokens. {MM} renders both digits, and {Q} the first. */
  readonly date: string;
}

function write(template: readonly TemplateItem[], values: Values): string {
  return template
    .map((item) => {
      if (item.kind === "literal") return item.text;
      if (item.kind === "counter") return String(values.counter).padStart(item.width, "0");
      if (item.kind === "scope") return item.field === "site" ? values.site : values.documentType;
      return values.date.slice(0, fixedWidth(item));
    })
    .join("");
}

/** The rendered text of each template item. Values that the template doesn't use are left out. */
function shown(template: readonly TemplateItem[], values: Values): string {
  return JSON.stringify(template.map((item) => write([item], values)));
}

const texts = fc.constantFrom(...TEXTS);
const values: fc.Arbitrary<Values> = fc.record({
  site: texts,
  documentType: texts,
  counter: fc.constantFrom(...COUNTERS),
  date: fc.constantFrom("11", "10", "01"),
});

t.test("an unambiguous template never renders different values as the same number", (t) => {
  let accepted = 0;
  holds(
    t,
    fc.property(items, fc.array(values, { minLength: 200, maxLength: 200 }), (template, many) => {
      const delimiters = readingOf(template);
      if ("problem" in delimiters) return;
      accepted++;
      const writings = new Map<string, string>();
      for (const item of many) {
        const isFree = delimiters.every(
          ({ field, character }) => !item[field as "site" | "documentType"].includes(character),
        );
        if (!isFree) continue;
        const number = write(template, item);
        const known = writings.get(number);
        // Two sets of values may only render the same number if every item's text is the same.
        if (known !== undefined && known !== shown(template, item))
          throw new Error(`${number}: ${known} and ${shown(template, item)}`);
        writings.set(number, shown(template, item));
      }
    }),
    { numRuns: 1000 },
  );
  t.ok(accepted > 100, "enough of the generated templates were accepted");
  t.end();
});

t.test("a template never renders two counter values as the same number, regardless of padding", (t) => {
  holds(
    t,
    fc.property(items, fc.array(values, { minLength: 100, maxLength: 100 }), (template, many) => {
      const delimiters = readingOf(template);
      if ("problem" in delimiters) return;
      const counterOf = new Map<string, number>();
      for (const [index, one] of many.entries()) {
        if (delimiters.some(({ field, character }) => one[field as "site" | "documentType"].includes(character)))
          continue;
        const width = index % 4;
        const number = write(
          template.map((item) => (item.kind === "counter" ? { ...item, width } : item)),
          one,
        );
        if ((counterOf.get(number) ?? one.counter) !== one.counter)
          throw new Error(`${number} is written with two counters`);
        counterOf.set(number, one.counter);
      }
    }),
    { numRuns: 1000 },
  );
  t.end();
});

/** A regular expression that matches the template's numbers, as an independent check of the overlap test. */
function patternOf({ items: template, digits }: Writings): RegExp {
  const parts = template.map((item) => {
    if (item.kind === "literal") return item.text.replaceAll("-", "\\-");
    if (item.kind === "counter") return `\\d{${digits.least},${digits.most}}`;
    return item.kind === "scope" ? ".+" : `\\d{${fixedWidth(item)}}`;
  });
  return new RegExp(`^${parts.join("")}$`);
}

t.test("two templates reported as non-overlapping never produce the same number", (t) => {
  const digits = fc.constantFrom({ least: 1, most: 4 }, { least: 2, most: 4 }, { least: 2, most: 2 });
  const writings = fc.record({ items, digits });
  let apart = 0;
  let together = 0;
  holds(
    t,
    fc.property(writings, writings, fc.array(values, { minLength: 50, maxLength: 50 }), (a, b, many) => {
      const pattern = patternOf(b);
      const firstPattern = patternOf(a);
      const common = many
        .map((chosen) => write(a.items, chosen))
        .filter((number) => firstPattern.test(number) && pattern.test(number));
      // A number that both templates can produce, if there is one. `cellsOf` describes a template character by
      // character.
      const shared = commonText(cellsOf(a), cellsOf(b));
      if (shared !== undefined) {
        together++;
        if (!firstPattern.test(shared) || !pattern.test(shared)) throw new Error(`only one of them writes ${shared}`);
      } else {
        apart++;
        if (common.length > 0) throw new Error(`both write ${common[0]}`);
      }
      return mayCoincide(a, b) === mayCoincide(b, a);
    }),
    { numRuns: 2000 },
  );
  t.ok(apart > 200 && together > 200, "the generator produced enough overlapping and non-overlapping pairs");
  t.end();
});

t.test("two templates are reported as overlapping if they can produce the same number", (t) => {
  const plain = (...parts: TemplateItem[]): Writings => ({ items: parts, digits: { least: 1, most: 16 } });
  const number: TemplateItem = { kind: "counter", width: 0 };
  const year: TemplateItem = { kind: "date", token: "YYYY" };
  const text = (value: string): TemplateItem => ({ kind: "literal", text: value });
  const site: TemplateItem = { kind: "scope", field: "site" };
  t.ok(mayCoincide(plain(text("A"), number), plain(text("A"), year, number)));
  t.notOk(mayCoincide(plain(text("A"), number), plain(text("A"), year, text("-"), number)));
  t.notOk(
    mayCoincide(
      { items: [text("A"), number], digits: { least: 6, most: 6 } },
      { items: [text("A"), year, number], digits: { least: 4, most: 16 } },
    ),
  );
  t.ok(mayCoincide(plain(site, text("-"), number), plain(text("A"), text("-"), number)));
  t.notOk(mayCoincide(plain(site, text("-"), number), plain(text("A/"), number)));
  t.ok(mayCoincide(plain(text("A1"), number), plain(text("A"), number)));
  t.end();
});
