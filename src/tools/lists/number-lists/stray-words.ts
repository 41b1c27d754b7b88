import { lettersOf, placeReader, writeLetters } from "../../../sequence/public/formats.js";
import type { NumberTable } from "./number-column.js";
import { answerFlags, ListQuestion } from "./question.js";
import type { RowFilter } from "./row-filter.js";
import { type ColumnCriteria, columnName } from "./table.js";

/** A word counts as a number if another listed number is at most this many steps away. */
const NEAR_STEPS = 100;
const WORD = /^\p{L}+$/u;

/**
 * With {SEQ:00000..ZZZZZ}, the footer TOTAL is a valid number, and importing it would move the counter there for good.
 * So would AST-TEST, where only the counter is a word.
 * @throws ListQuestion about the first word that fits a format, but is far from all other numbers
 */
export function checkWords(table: NumberTable & RowFilter, { formats = [] }: ColumnCriteria): void {
  if (table.hasCounters) return;
  for (const format of formats) {
    const letters = lettersOf(format);
    if (letters === undefined) continue;
    const read = placeReader(format);
    const counters = new Set<number>();
    const words: { cell: string; column: number; counter: number; line: number; isWholeCell: boolean }[] = [];
    let highestWithDigits: number | undefined;
    table.each((cells, line) => {
      const text = table.isKept(cells) ? table.numberIn(cells) : "";
      const counter = read(text)?.counter;
      if (counter === undefined) return;
      counters.add(counter);
      const written = writeLetters(letters, counter);
      if (/\d/.test(written)) highestWithDigits = Math.max(counter, highestWithDigits ?? 0);
      else {
        const column = table.parts.findLast((index) => cells[index]?.includes(written)) ?? table.parts[0];
        words.push({ cell: cells[column] ?? "", column, counter, line, isWholeCell: WORD.test(text) });
      }
    });
    const lone = loneCounters(counters, NEAR_STEPS * format.step);
    const end = endOfRun(counters, highestWithDigits ?? Number.POSITIVE_INFINITY, NEAR_STEPS * format.step);
    const word = words.find(({ counter, isWholeCell }) => counter > end || (isWholeCell && lone.has(counter)));
    if (word === undefined) continue;
    const answer = { skip: [`${columnName(table, word.column)}=${word.cell}`] };
    const problem = `${word.cell} fits the sequence's format, but ${lone.has(word.counter) ? "no other listed number is near it" : "is far above the listed numbers with digits"}`;
    const choices = [
      { label: "No: leave its row out", answer },
      { label: "Yes, and so are all other words that fit", answer: { wordCheck: false } },
    ];
    throw new ListQuestion(
      `${problem}. If it is a heading, a total or a test, pass ${answerFlags(answer)}; if it is a number, pass --no-word-check`,
      { text: `${problem}. Is it a number?`, choices },
      word.line,
    );
  }
}

function loneCounters(counters: ReadonlySet<number>, distance: number): ReadonlySet<number> {
  const sorted = Float64Array.from(counters).sort();
  const isFar = (counter: number, other: number | undefined) =>
    other === undefined || Math.abs(other - counter) > distance;
  return new Set(sorted.filter((counter, at) => isFar(counter, sorted[at - 1]) && isFar(counter, sorted[at + 1])));
}

/** The highest counter that can be reached from `start` without a jump of more than `distance`. */
function endOfRun(counters: ReadonlySet<number>, start: number, distance: number): number {
  const sorted = Float64Array.from(counters).sort();
  return sorted.reduce((end, counter) => (counter > end && counter - end <= distance ? counter : end), start);
}
