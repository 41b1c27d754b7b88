import { ListError } from "../spreadsheet/errors.js";
import type { Line } from "../spreadsheet/rows.js";
import type { DateOrder } from "./parse-date.js";
import { columnName, type Table } from "./table.js";

/** The options that answer a question, under the names that the command line gives them. */
export interface Answer {
  readonly numberColumn?: readonly string[];
  readonly dateColumn?: string;
  readonly documentColumn?: string;
  readonly dateOrder?: DateOrder | undefined;
  /** false for --no-dates. */
  readonly dates?: boolean;
  /** false for --no-documents. */
  readonly documents?: boolean;
  readonly only?: readonly string[] | undefined;
  readonly void?: readonly string[] | undefined;
}

export interface Question {
  readonly text: string;
  readonly choices: readonly { readonly label: string; readonly answer: Answer }[];
}

/** A list can be read in several ways. A person is asked `question`; a script gets the message, which names the option. */
export class ListQuestion extends ListError {
  constructor(
    what: string,
    readonly question: Question,
    line?: Line,
  ) {
    super(what, line);
  }

  override reworded(what: string, line?: Line): ListError {
    return new ListQuestion(what, this.question, line);
  }
}

/** Adds an answer to the options given so far. */
export function withAnswer<Options extends Answer>(options: Options, answer: Answer): Options {
  return { ...options, ...answer, ...(answer.only && { only: [...(options.only ?? []), ...answer.only] }) };
}

/** Spells an answer as command-line options. */
export function answerFlags(answer: Answer): string {
  const flags = Object.entries(answer).flatMap(([name, value]) => {
    const flag = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    return value === false ? [`--no-${flag}`] : [value].flat().map((one) => `--${flag} ${shellWord(String(one))}`);
  });
  return flags.join(" ");
}

/** Quotes text from a list so that it stays text if it is pasted into a shell. */
export function shellWord(text: string): string {
  if (/^[\p{L}\p{N}=._/-]+$/u.test(text)) return text;
  return /["$`\\!]/.test(text) ? `'${text.replaceAll("'", "'\\''")}'` : `"${text}"`;
}

/** A column that could serve a role. */
export interface Candidate {
  readonly place: number;
  readonly name: string;
  /** Its first non-empty cells. */
  readonly sample: readonly string[];
}

/** The column that serves a role, if any, and the others that could have. */
export interface ColumnChoice {
  readonly chosen: Candidate | undefined;
  readonly others: readonly Candidate[];
}

export function choose(chosen: Candidate | undefined, candidates: readonly Candidate[]): ColumnChoice {
  return { chosen, others: candidates.filter((one) => one !== chosen) };
}

const EXAMPLES = 3;
const COLUMNS_IN_MESSAGE = 6;

export function firstExamples(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].slice(0, EXAMPLES).map((text) => (text.length > 40 ? `${text.slice(0, 40)}…` : text));
}

const ROLES = {
  number: {
    answer: (name: string): Answer => ({ numberColumn: [name] }),
    none: [],
    advice: "; for the first and last number of a range, also give --last-column",
  },
  date: {
    answer: (name: string): Answer => ({ dateColumn: name }),
    none: [{ label: "None: leave the dates out", answer: { dates: false } }],
    advice: ", or give --no-dates",
  },
  document: {
    answer: (name: string): Answer => ({ documentColumn: name }),
    none: [{ label: "None: leave the documents out", answer: { documents: false } }],
    advice: ", or give --no-documents",
  },
};

/** Builds the question which of the candidates serves a role. */
export function askForColumn(role: keyof typeof ROLES, table: Table, candidates: readonly Candidate[]): ListQuestion {
  const { answer, none, advice } = ROLES[role];
  const choices = candidates.map(({ place, name, sample }) => ({
    label: `${name || `column ${place + 1}`} (${firstExamples(sample).join(", ") || "empty"})`,
    answer: answer(columnName(table, place)),
  }));
  const labels = choices.slice(0, COLUMNS_IN_MESSAGE).map(({ label }) => label);
  const doubt =
    labels.length === 1
      ? `the column ${labels[0]} may not hold the ${role}s`
      : `several columns may hold the ${role}s: ${labels.join(" and ")}`;
  return new ListQuestion(`${doubt}. Choose with --${role}-column${advice}`, {
    text: `Which column holds the ${role}s?`,
    choices: [...choices, ...none],
  });
}

/** Whether several columns have the same text in every row, so that it doesn't matter which one is read. */
export function areIdentical({ each }: Pick<Table, "each">, [first, ...others]: readonly Candidate[]): boolean {
  if (first === undefined || others.length === 0) return false;
  let isSame = true;
  each((cells) => {
    isSame &&= others.every(({ place }) => (cells[place] ?? "") === (cells[first.place] ?? ""));
  });
  return isSame;
}
