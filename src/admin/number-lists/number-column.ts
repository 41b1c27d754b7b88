import { ListError } from "../spreadsheet/errors.js";
import { type Row, textsIn } from "../spreadsheet/rows.js";
import { type ColumnRole, rangeIn, rankOfName, roleOfName } from "./column-names.js";
import { numberReading } from "./number-text.js";

export interface ColumnQuestion {
  /** Whether a text is a full number of the sequence. */
  readonly fits: (text: string) => boolean;
  /** Such a number, for messages. */
  readonly example: string;
  /** What the user said: a column's name, or its place: 3, or C. */
  readonly named: Readonly<Partial<Record<ColumnRole, string>>>;
  /** The other columns of a number that stands in several, in order. */
  readonly numberParts?: readonly string[] | undefined;
}

interface Candidate {
  readonly place: number;
  readonly rank: number;
  readonly role: ColumnRole | undefined;
  /** How many of its texts are numbers of the sequence. */
  readonly fitting: number;
  readonly texts: readonly string[];
}

const EXAMPLES = 3;
const COLUMNS_SHOWN = 6;
/** A column that refers to other documents, such as "cancels", has fewer numbers than the one with their own. */
const CLEARLY = 2;

/**
 * Numbers with letters or signs in them are known by what they are, and a column's name decides where several have such ones. Any
 * number may be an amount, too: where the sequence writes digits alone, the name comes first.
 * @returns undefined where no column may hold them
 * @throws ListError where several may
 */
export function numberColumn(
  names: readonly string[],
  below: readonly Row[],
  question: ColumnQuestion,
): number | undefined {
  const all = candidatesOf(names, below, question);
  const hasDigitsOnly = /^\d+$/.test(question.example);
  const most = Math.max(0, ...all.map(({ fitting }) => fitting));
  if (most === 0) return named(all);
  let likely = all.filter(({ fitting, rank }) => fitting > 0 && (rank >= 0 || !hasDigitsOnly));
  if (!hasDigitsOnly) {
    const main = likely.filter(({ fitting }) => fitting * CLEARLY > most);
    likely = main.some(({ rank }) => rank > 0) || main.length === 1 ? main : likely;
  }
  const rank = Math.max(...likely.map((one) => one.rank));
  const best = likely.filter((one) => one.rank === rank);
  const possible = hasDigitsOnly && rank === 1 ? all.filter((one) => best.includes(one) || isRival(one)) : best;
  if (possible.length > 1) throw doubt(names, possible);
  return best[0]?.place;
}

/** Order, ID and No. say too little to win against such a column: an unknown name may mean "invoice". */
function isRival({ rank, role, fitting, texts }: Candidate): boolean {
  if (rank > 1) return texts.some((text) => /\d/.test(text));
  const bare = Math.max(fitting, texts.filter((text) => /^\d+$/.test(text)).length);
  return (rank === 0 || role === "counter") && bare > 0 && bare * CLEARLY >= texts.length;
}

/** Where nothing there is a number as it should be: the list then says of each what is wrong. */
function named(all: readonly Candidate[]): number | undefined {
  const likely = all.filter(({ role, texts }) => role === "number" && texts.some((text) => /\d/.test(text)));
  const [best, other] = likely.sort((one, two) => two.rank - one.rank || one.place - two.place);
  return best !== undefined && (best.rank > 1 || other === undefined) ? best.place : undefined;
}

function candidatesOf(names: readonly string[], below: readonly Row[], { fits }: ColumnQuestion): readonly Candidate[] {
  const width = Math.max(names.length, ...below.map(({ cells }) => cells.length));
  const range = rangeIn(names);
  return Array.from({ length: width }, (_, place) => {
    const texts = textsIn(below, place);
    const read = numberReading(fits, texts);
    const name = names[place] ?? "";
    const [rank, role] = [rankOfName(name), roleOfName(name)];
    const fitting = texts.filter((text) => fits(read(text))).length;
    return { place, rank: place === range?.first ? Math.max(2, rank) : rank, role, fitting, texts };
  }).filter(({ place }) => place !== range?.last);
}

function doubt(names: readonly string[], candidates: readonly Candidate[]): ListError {
  const phrases = candidates
    .slice(0, COLUMNS_SHOWN)
    .map(({ place, texts }) => `${names[place] || `column ${place + 1}`} (${examplesOf(texts).join(", ")})`);
  return new ListError(
    `several columns may hold the numbers: ${phrases.join(" and ")}. Name the right one by --number-column; where they are the first and the last of several numbers, name the last by --last-column`,
  );
}

/** For messages. */
export function examplesOf(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].slice(0, EXAMPLES).map((text) => (text.length > 40 ? `${text.slice(0, 40)}…` : text));
}
