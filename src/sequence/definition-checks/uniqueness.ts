import { civilFromDays } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { fiscalYear } from "../definition/period.js";
import { counterSpelling, digitsDrawn, digitsToCome, PADDING_MAX } from "../definition/template/counter.js";
import { type Cell, cellsOf, mayCoincide } from "../definition/template/overlap.js";
import type { Template } from "../definition/template/template.js";
import { type Refused, refused } from "../refusal.js";
import { type Floor, type FormUse, type Ledger, NOTHING_ISSUED, unusedForm } from "../state/ledger.js";
import { NO_FLOOR } from "../state/series.js";
import { firstOfFiscalYears, identityText, isFiscal } from "../state/series-identity.js";

// Ensures that a sequence never issues a full number twice, however its definition changes. README.md has the proof.
//
// A definition's *spelling* is its template without the counter's width. Its *identity* is how it divides the sequence
// into series: reset rule, scope and fiscal year. Together they are its *form*. Once numbers have been issued:
//
// - A new spelling is rejected with CONFLICT if it could produce any number of an earlier spelling.
// - The same spelling with another identity gets a floor: its series continue above the highest counter ever drawn. A
// later change removes the floor if its spelling has no numbers under another identity.
// - The same form, at any width, continues its counters. It only gets a floor if a counter has restarted in another
// format in the meantime.

interface Form {
  readonly spelling: string;
  readonly identity: string;
}

export type FormChange = Pick<Ledger, "form" | "pastForms" | "floor">;

/** The maximum number of earlier forms per sequence. Every change is compared with all of them. */
const PAST_FORMS_MAX = 32;

/**
 * Compares the next definition with every form that has issued numbers, by the rules above. Returns the ledger's new
 * forms and floor, or a rejection.
 * @param versions reads an earlier version of the definition
 */
export function changeForm(
  ledger: Ledger,
  current: Definition,
  next: Definition,
  versions: (version: number) => Definition,
): FormChange | Refused {
  const template = templateOf(next);
  const form = formOf(next, template);
  const used = ledger.form.highest === NOTHING_ISSUED ? ledger.pastForms : [...ledger.pastForms, ledger.form];
  let isFloorNeeded = false;
  let known: FormUse | undefined;
  for (const use of used) {
    const earlier = versions(use.version);
    const earlierTemplate = templateOf(earlier);
    const earlierForm = formOf(earlier, earlierTemplate);
    if (earlierForm.spelling === form.spelling) {
      if (earlierForm.identity === form.identity) known = use;
      else isFloorNeeded = true;
      // Superseded: a counter has since restarted in another format, so it may now be below this form's numbers.
      isFloorNeeded ||= use.isSuperseded;
    } else if (
      mayCoincide(
        { items: earlierTemplate.items, digits: digitsDrawn(use) },
        { items: template.items, digits: digitsToCome(template.counter) },
      )
    ) {
      return collision(earlier);
    }
  }
  if (sameForm(form, formOf(current, templateOf(current)))) return { ...ledger, form: widened(ledger.form, template) };
  const pastForms = used.filter((use) => use !== known);
  if (pastForms.length > PAST_FORMS_MAX) return tooManyForms();
  return {
    form: known === undefined ? unusedForm(next.version, template.counter.width) : widened(known, template),
    pastForms,
    floor: isFloorNeeded ? nextFloor(ledger) : { ...ledger.floor, counter: NO_FLOOR },
  };
}

/**
 * Computes `datedYears` after the start of the fiscal year has changed. The name 2027 may already belong to a series of
 * the old fiscal year, so the new one is called 2027-FY01 (definition/period.ts). Returns the last year that needs such
 * a suffix. Returning to an earlier start keeps the names that its series had.
 */
export function datedYearsOf(ledger: Ledger, next: Definition, versions: (version: number) => Definition): number {
  if (next.resetRule !== "yearly") return next.datedYears;
  const used = [ledger.form, ...ledger.pastForms].filter(({ highest }) => highest !== NOTHING_ISSUED);
  const yearly = used.map(({ version }) => versions(version)).filter(({ resetRule }) => resetRule === "yearly");
  const latest = civilFromDays(ledger.latestDay);
  const years = yearly.map((earlier) => {
    if (firstOfFiscalYears(earlier) === firstOfFiscalYears(next)) return earlier.datedYears;
    const latestYear = fiscalYear(latest, earlier);
    return latestYear > earlier.datedYears ? latestYear : 0;
  });
  return Math.max(0, ...years);
}

/** A floor over everything ever drawn, so it includes all earlier floors. */
function nextFloor({ highest, latestDay, floor }: Ledger): Floor {
  return { ...floor, counter: highest, latestDay, generation: floor.generation + 1 };
}

function formOf(definition: Definition, template: Template): Form {
  return { spelling: spellingOf(definition, template), identity: identityText(definition) };
}

export function spellingOf(definition: Definition, template: Template): string {
  const spelling = template.items.map((item) => {
    if (item.kind === "counter") return counterSpelling(item);
    // Fiscal years with different start days count as different spellings.
    return item.kind === "date" && isFiscal(item.token) ? { ...item, from: firstOfFiscalYears(definition) } : item;
  });
  return JSON.stringify(spelling);
}

export function isSpeltAlike(a: Definition, b: Definition): boolean {
  return spellingOf(a, templateOf(a)) === spellingOf(b, templateOf(b));
}

export function isSameForm(a: Definition, b: Definition): boolean {
  return identityText(a) === identityText(b) && isSpeltAlike(a, b);
}

/** Whether the definitions could give one text to different slots, at any width of the counter. */
export function mayShareTexts(a: Definition, b: Definition): boolean {
  const [left, right] = [templateOf(a), templateOf(b)];
  const digits = { least: 1, most: PADDING_MAX };
  return (
    !sameForm(formOf(a, left), formOf(b, right)) &&
    mayCoincide({ items: left.items, digits }, { items: right.items, digits })
  );
}

function sameForm(a: Form, b: Form): boolean {
  return a.spelling === b.spelling && a.identity === b.identity;
}

/** Adds the template's counter width to the widths that the form has used. */
function widened(use: FormUse, template: Template): FormUse {
  if (use.highest === NOTHING_ISSUED) return unusedForm(use.version, template.counter.width);
  const widthLeast = Math.min(use.widthLeast, template.counter.width);
  return { ...use, widthLeast, widthMost: Math.max(use.widthMost, template.counter.width) };
}

function collision(earlier: Definition): Refused {
  return refused("CONFLICT", "template", "formatRepeats", { version: earlier.version });
}

function tooManyForms(): Refused {
  return refused("CONFLICT", "template", "tooManyFormats", { max: PAST_FORMS_MAX });
}

/** The patterns of all numbers that the sequence has issued, form by form, each with its definition. */
export function issuedPatterns(
  ledger: Ledger,
  versions: (version: number) => Definition,
): readonly { readonly format: Definition; readonly pattern: readonly Cell[] }[] {
  const used = [ledger.form, ...ledger.pastForms].filter(({ highest }) => highest !== NOTHING_ISSUED);
  return used.map((use) => {
    const format = versions(use.version);
    return { format, pattern: cellsOf({ items: templateOf(format).items, digits: digitsDrawn(use) }) };
  });
}
