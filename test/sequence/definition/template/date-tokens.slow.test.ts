import fc from "fast-check";
import t from "tap";
import { renderMessage } from "../../../../src/lib/messages.js";
import {
  type CivilDate,
  civilFromDays,
  daysFromCivil,
  formatCivilDate,
} from "../../../../src/sequence/definition/civil-date.js";
import type { Definition, DefinitionChange, ResetRule } from "../../../../src/sequence/definition/definition.js";
import { periodOf } from "../../../../src/sequence/definition/period.js";
import { dateText, dateTextRefusal } from "../../../../src/sequence/definition/template/date-tokens.js";
import {
  assembleTemplate,
  DATE_WIDTHS,
  type DateToken,
} from "../../../../src/sequence/definition/template/template.js";
import { changeDefinition } from "../../../../src/sequence/definition-checks/validate.js";
import { readNumber } from "../../../../src/sequence/format/parse.js";
import { numberRenderer } from "../../../../src/sequence/format/render.js";
import { MESSAGES } from "../../../../src/sequence/messages.js";
import { isRefused } from "../../../../src/sequence/refusal.js";
import { seriesRefusal } from "../../../../src/sequence/state/series-identity.js";
import { holds } from "../../holds.js";
import { NOWHERE } from "../../world.js";

const APRIL_6 = { fiscalYearStart: 4, fiscalYearStartDay: 6 };

function defined(change: DefinitionChange): Definition {
  const definition = changeDefinition("INV", undefined, change, 0);
  if (isRefused(definition)) throw new Error(definition.detail);
  return definition;
}

/** The full number that `template` renders for counter 7 on `date`. */
function written(template: string, date: string, change: DefinitionChange = {}): string {
  const [year = 0, month = 0, day = 0] = date.split("-").map(Number);
  return numberRenderer(defined({ template, ...change }), { year, month, day }, NOWHERE)(7);
}

t.test("a fiscal year can be rendered as its end year, its start year, or both", (t) => {
  const all = "{FY}|{FY:YY}|{FY:START}|{FY:START:YY}|{FY:YY-YY}|{FY:YYYY/YY}|{FY:YYYY-YYYY}|{SEQ}";
  t.equal(written(all, "2026-04-05", APRIL_6), "2026|26|2025|25|25-26|2025/26|2025-2026|7");
  t.equal(written(all, "2026-04-06", APRIL_6), "2027|27|2026|26|26-27|2026/27|2026-2027|7");
  t.equal(written("{FY}|{FY:START}|{SEQ}", "2026-04-06", { ...APRIL_6, fiscalYearStart: 5 }), "2026|2025|7");
  t.match(changeDefinition("INV", undefined, { template: "{FY:YY-YY}/{SEQ}" }, 0), {
    field: "template",
    detail: /starts on 1 January: set fiscal_year_start/,
  });
  t.end();
});

t.test("an ISO week is rendered with its ISO week-numbering year", (t) => {
  t.equal(written("{IYYY}-W{WW}-{SEQ}", "2027-01-01"), "2026-W53-7");
  t.equal(written("{IY}{WW}-{SEQ}", "2024-12-30"), "2501-7");
  t.end();
});

t.test("date tokens render Buddhist years and Japanese era years", (t) => {
  t.equal(written("{BBBB}|{BB}|{SEQ}", "2026-12-31"), "2569|69|7");
  t.equal(written("{G}{E}-{SEQ}", "2026-12-31"), "R8-7");
  t.equal(written("{G}{EE}-{SEQ}", "2026-12-31"), "R08-7");
  t.equal(written("{G}{E}-{SEQ}", "2019-04-30"), "H31-7");
  t.equal(written("{G}{E}-{SEQ}", "2019-05-01"), "R1-7");
  t.equal(written("{G}{E}-{SEQ}", "1989-01-07"), "S64-7");
  t.end();
});

const NAMES = Object.keys(DATE_WIDTHS) as DateToken[];
const resetRule = fc.constantFrom<ResetRule>("yearly", "quarterly", "monthly", "weekly", "daily");
const start = fc.constantFrom(
  { fiscalYearStart: 1, fiscalYearStartDay: 1 },
  { fiscalYearStart: 4, fiscalYearStartDay: 1 },
  APRIL_6,
  { fiscalYearStart: 2, fiscalYearStartDay: 31 },
  { fiscalYearStart: 1, fiscalYearStartDay: 2 },
  { fiscalYearStart: 12, fiscalYearStartDay: 31 },
);
const FIRST_DAY = daysFromCivil({ year: 1972, month: 1, day: 1 });
const LAST_DAY = daysFromCivil({ year: 2067, month: 12, day: 31 });

t.test("a template that is valid for a reset rule renders a different date part for each period", (t) => {
  let accepted = 0;
  let rejected = 0;
  holds(
    t,
    fc.property(
      resetRule,
      start,
      fc.uniqueArray(fc.constantFrom(...NAMES), { minLength: 1, maxLength: 4 }),
      fc.integer({ min: FIRST_DAY, max: LAST_DAY - 5000 }),
      (rule, first, tokens, from) => {
        const identity = { resetRule: rule, scope: "global", ...first } as const;
        // A template of only these date tokens. `seriesRefusal` rejects it if they can't tell the rule's periods apart.
        const template = assembleTemplate(
          [...tokens.map((token) => ({ kind: "date", token }) as const), { kind: "counter", width: 0 }],
          [],
        );
        if (seriesRefusal(identity, template) !== undefined) {
          rejected++;
          return;
        }
        accepted++;
        const periods = new Map<string, string>();
        for (let day = from; day < from + 5000; day++) {
          const date = civilFromDays(day);
          if (dateTextRefusal(template.dateTokens, date, first) !== undefined) continue;
          const text = tokens.map((token) => dateText(token, date, first)).join("|");
          const period = periodOf(date, identity);
          if ((periods.get(text) ?? period) !== period)
            throw new Error(`${text} is ${period} and ${periods.get(text)}`);
          periods.set(text, period);
        }
      },
    ),
    { numRuns: 600 },
  );
  t.ok(accepted > 50 && rejected > 50, "the generator produced enough valid and invalid templates");
  t.end();
});

/** Templates that cover the date tokens. Parsing one of their numbers must give the period that it was rendered for. */
const TEMPLATES: readonly DefinitionChange[] = [
  { template: "{FY:YY-YY}/{SEQ:4}", resetRule: "yearly", ...APRIL_6 },
  { template: "{FY:START}-{SEQ}", resetRule: "yearly", ...APRIL_6 },
  { template: "{FY:START:YY}{MM}{DD}-{SEQ}", resetRule: "daily", ...APRIL_6 },
  { template: "{FY:YY}-{Q}-{SEQ}", resetRule: "quarterly", fiscalYearStart: 4 },
  { template: "{IYYY}W{WW}-{SEQ}", resetRule: "weekly" },
  { template: "{IY}{WW}{SEQ:3}", resetRule: "weekly" },
  { template: "{YYYY}{DOY}-{SEQ}", resetRule: "weekly" },
  { template: "{BBBB}/{SEQ}", resetRule: "yearly" },
  { template: "{BB}{MM}-{SEQ}", resetRule: "monthly" },
  { template: "{G}{E}.{MM}-{SEQ}", resetRule: "monthly" },
  { template: "{SEQ}-{G}{EE}Q{Q}", resetRule: "quarterly" },
  { template: "{G}{E}/{MM}/{SEQ}", resetRule: "yearly", fiscalYearStart: 4 },
];

t.test("numbers that contain date tokens parse back to their period and counter", (t) => {
  holds(
    t,
    fc.property(
      fc.constantFrom(...TEMPLATES.map(defined)),
      fc.integer({ min: FIRST_DAY, max: LAST_DAY }),
      fc.integer({ min: 0, max: 99_999 }),
      (definition, day, counter) => {
        const date: CivilDate = civilFromDays(day);
        const number = numberRenderer(definition, date, NOWHERE)(counter);
        const read = readNumber(definition, number);
        const expected = { period: periodOf(date, definition), scopeKey: "", counter };
        if (JSON.stringify(read) !== JSON.stringify(expected))
          throw new Error(`${number} of ${formatCivilDate(date)} was read as ${JSON.stringify(read)}`);
      },
    ),
    { numRuns: 3000 },
  );
  t.end();
});

t.test("two-digit years cover a single 100-year window", (t) => {
  const date = (year: number): CivilDate => ({ year, month: 4, day: 5 });
  const problem = (token: DateToken, year: number) => {
    const message = dateTextRefusal(new Set([token]), date(year), APRIL_6);
    return message && renderMessage(MESSAGES, message);
  };
  for (const token of ["YY", "BB", "IY", "FYYY"] as const) {
    t.equal(problem(token, 1970), undefined, token);
    t.match(problem(token, 2070), /two-digit year/, token);
    t.match(problem(token, 1969), /two-digit year/, token);
  }
  t.match(problem("FYSTARTYY", 1970), /two-digit year/, "a fiscal year that began in 1969 is outside the window");
  t.match(problem("E", 1926), /Japanese era/);
  t.match(problem("BBBB", 9500), /four digits/);
  t.end();
});
