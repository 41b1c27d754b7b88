import { shellWord } from "../../../lib/shell-word.js";
import { ListError } from "../spreadsheet/errors.js";
import type { Line } from "../spreadsheet/rows.js";
import type { DateOrder } from "./parse-date.js";
import { columnName, type Table } from "./table.js";

/** The options that answer a question. The field names match the command-line options. */
export interface Answer {
  readonly numberColumn?: readonly string[];
  readonly dateColumn?: string;
  readonly documentColumn?: string;
  /** false for --no-tenant-column. */
  readonly tenantColumn?: string | false;
  readonly dateOrder?: DateOrder | undefined;
  /** false for --no-dates. */
  readonly dates?: boolean;
  /** false for --no-documents. */
  readonly documents?: boolean;
  /** false for --no-word-check. */
  readonly wordCheck?: boolean;
  readonly sheet?: readonly string[];
  readonly only?: readonly string[] | undefined;
  readonly skip?: readonly string[] | undefined;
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
  const join = (name: "only" | "skip") => answer[name] && { [name]: [...(options[name] ?? []), ...answer[name]] };
  return { ...options, ...answer, ...join("only"), ...join("skip") };
}

/** Spells an answer as command-line options. */
export function answerFlags(answer: Answer): string {
  const flags = Object.entries(answer).flatMap(([name, value]) => {
    const flag = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    return value === false ? [`--no-${flag}`] : [value].flat().map((one) => `--${flag} ${shellWord(String(one))}`);
  });
  return flags.join(" ");
}

/** A column that could serve a role. */
export interface Candidate {
  readonly index: number;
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
  return { chosen, others: candidates.filter((candidate) => candidate !== chosen) };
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
    advice: "; if each row is a range, also pass --last-column",
  },
  date: {
    answer: (name: string): Answer => ({ dateColumn: name }),
    none: [{ label: "None: ignore dates", answer: { dates: false } }],
    advice: ", or pass --no-dates",
  },
  document: {
    answer: (name: string): Answer => ({ documentColumn: name }),
    none: [{ label: "None: ignore documents", answer: { documents: false } }],
    advice: ", or pass --no-documents",
  },
};

/** Builds a question that asks which candidate column to use for a role. */
export function askForColumn(role: keyof typeof ROLES, table: Table, candidates: readonly Candidate[]): ListQuestion {
  const { answer, none, advice } = ROLES[role];
  const choices = candidates.map(({ index, name, sample }) => ({
    label: `${name || `column ${index + 1}`} (${firstExamples(sample).join(", ") || "empty"})`,
    answer: answer(columnName(table, index)),
  }));
  const labels = choices.slice(0, COLUMNS_IN_MESSAGE).map(({ label }) => label);
  const problem =
    labels.length === 1
      ? `cannot tell whether column ${labels[0]} contains the ${role}s`
      : `several columns could contain the ${role}s: ${labels.join(" and ")}`;
  return new ListQuestion(`${problem}. Choose with --${role}-column${advice}`, {
    text: `Which column contains the ${role}s?`,
    choices: [...choices, ...none],
  });
}

/** Asks before email addresses become document ids, because nothing can be erased from the audit trail. */
export function askAboutAddresses(table: Table, index: number, example: string): ListQuestion {
  const name = columnName(table, index);
  const [shown] = firstExamples([example]);
  const answer = ROLES.document.answer(name);
  return new ListQuestion(
    `column ${name} has email addresses, such as ${shown}, which the audit trail would keep for good. If they are the document ids, pass ${answerFlags(answer)}. Otherwise choose another column, or pass --no-documents`,
    {
      text: `Should the email addresses in ${name} become document ids? The audit trail keeps them for good.`,
      choices: [{ label: `${name} (${shown}) has the ids`, answer }, ...ROLES.document.none],
    },
  );
}

/** Whether several columns have the same text in every row, so that it doesn't matter which one is read. */
export function areIdentical({ each }: Pick<Table, "each">, [first, ...others]: readonly Candidate[]): boolean {
  if (first === undefined || others.length === 0) return false;
  let isSame = true;
  each((cells) => {
    isSame &&= others.every(({ index }) => (cells[index] ?? "") === (cells[first.index] ?? ""));
  });
  return isSame;
}
