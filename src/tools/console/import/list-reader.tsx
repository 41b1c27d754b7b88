import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Failure } from "../components/feedback.js";
import { ChoiceField, Field } from "../components/field.js";
import { useReadAgain } from "../read-again.js";
import { useShared } from "../state.js";
import type { Answer, ChosenList, Question } from "./lists.js";

/** The form's inputs, which mirror options of `folio import`. One with `isList` takes several values, split at ";". */
const FIELDS = [
  { name: "numberColumn", label: "Number column", placeholder: "Invoice no., or Serie; Folio", isList: true },
  { name: "counterColumn", label: "Counter column" },
  { name: "lastColumn", label: "Last column" },
  { name: "dateColumn", label: "Date column" },
  { name: "documentColumn", label: "Document column" },
  { name: "only", label: "Only", placeholder: "Serie=A; Serie=B", isList: true },
  { name: "skip", label: "Skip", placeholder: "Type=quote", isList: true },
  { name: "void", label: "Void", placeholder: "Status=cancelled", isList: true },
  { name: "sheet", label: "Sheet", placeholder: "Jan; Feb", isList: true },
  { name: "encoding", label: "Encoding", placeholder: "windows-1251" },
];
/** The checkboxes, as [option, label]. Ticking one sets its option to false, like --no-dates. */
const SWITCHES = [
  ["dates", "No dates"],
  ["documents", "No documents"],
  ["tenantColumn", "No tenant column"],
  ["wordCheck", "No word check"],
  ["nearMissCheck", "No near miss check"],
] as const;
const LABELS = [...FIELDS.map(({ label }) => label), ...SWITCHES.map(([, label]) => label), "Date order"];
const DATE_ORDERS = [
  ["", "detect"],
  ["dmy", "day, month, year (dmy)"],
  ["mdy", "month, day, year (mdy)"],
  ["ymd", "year, month, day (ymd)"],
] as const;
const TYPING_PAUSE_MS = 250;

interface ListReaderProps<Result> {
  readonly read: (chosen: ChosenList) => Promise<Result>;
  readonly result: Result | undefined;
  /** Called with the result of `read`, and with undefined as soon as a file or an option changes. */
  readonly onResult: (result: Result | undefined) => void;
  /** The result describes Folio's current state, so it follows `readAgain`. */
  readonly isLive?: boolean;
  /** Shown above the result's lines. */
  readonly children?: ComponentChildren;
}

/**
 * Lets the user choose the files with a list of numbers, and shows how they were parsed. If the list is ambiguous, for
 * example about which column has the dates, it asks the user.
 */
export function ListReader<Result extends { readonly lines: readonly string[] }>({
  read,
  result,
  onResult,
  isLive,
  children,
}: ListReaderProps<Result>) {
  const chosen = useRef<ChosenList>({ files: [], options: {} });
  const { tenant } = useShared();
  const timer = useRef(0);
  const [error, setError] = useState<Error & { readonly question?: Question }>();
  // Reads the list again after a file or an option has changed. The result of an outdated read is ignored.
  const choose = (change: Partial<ChosenList>, pauseMs = 0): void => {
    const list = { ...chosen.current, ...change };
    chosen.current = list;
    onResult(undefined);
    setError(undefined);
    clearTimeout(timer.current);
    if (list.files.length === 0) return;
    timer.current = window.setTimeout(() => {
      read(list).then(
        (found) => chosen.current === list && onResult(found),
        (failure: Error) => chosen.current === list && setError(failure),
      );
    }, pauseMs);
  };
  const [texts, setTexts] = useState<Readonly<Record<string, string>>>({});
  // Applies the options that the user's answer to a question stands for. Row filters add to the earlier ones.
  const answer = (given: Answer): void => {
    const { options } = chosen.current;
    const join = (name: "only" | "skip") => given[name] && { [name]: [...(options[name] ?? []), ...given[name]] };
    const added = { ...given, ...join("only"), ...join("skip") };
    // Copy the answer into the option inputs, so that the user can change it later.
    const shown = Object.entries(added).map(([name, value]) => [name, [value].flat().join("; ")]);
    setTexts({ ...texts, ...Object.fromEntries(shown) });
    choose({ options: { ...options, ...added } });
  };
  const set = (name: string, text: string, isList = false): void => {
    setTexts({ ...texts, [name]: text });
    const values = (isList ? text.split(";") : [text]).map(unquoted).filter((one) => one !== "");
    const value = isList && values.length > 0 ? values : values[0];
    choose({ options: { ...chosen.current.options, [name]: value } }, TYPING_PAUSE_MS);
  };
  useReadAgain(() => isLive && (result ?? error) !== undefined && choose({}));
  // When the dialog closes, discard the chosen files and their result.
  useEffect(() => () => choose({ files: [] }), []);
  return (
    <>
      <ListFile onFiles={(files) => choose({ files })} />
      <details>
        <summary>Columns and rows</summary>
        <div class="list-options">
          {FIELDS.map(({ isList, ...field }) => (
            <Field
              key={field.name}
              {...field}
              value={texts[field.name] ?? ""}
              onInput={(event) => set(field.name, event.currentTarget.value, isList)}
            />
          ))}
          <ChoiceField
            label="Date order"
            name="dateOrder"
            choices={DATE_ORDERS}
            chosen={chosen.current.options.dateOrder ?? ""}
            onChoice={(order) => set("dateOrder", order)}
          />
          {SWITCHES.filter(([name]) => name !== "tenantColumn" || tenant !== "").map(([name, label]) => (
            <label key={name} class="check">
              <input
                type="checkbox"
                checked={chosen.current.options[name] === false}
                onChange={(event) => answer({ [name]: event.currentTarget.checked ? false : undefined })}
              />
              {label}
            </label>
          ))}
        </div>
      </details>
      {error?.question === undefined ? (
        <Failure error={error && new Error(withLabels(error.message))} />
      ) : (
        <Choices question={error.question} onAnswer={answer} />
      )}
      {result !== undefined && (
        <div role="status">
          {children}
          <ul class="points">
            {result.lines.map((line, index) => (
              <li key={index}>{withLabels(line)}</li>
            ))}
          </ul>
        </div>
      )}
    </>
  );
}

/** Asks how to read an ambiguous list. No choice is preselected. */
function Choices({ question, onAnswer }: { readonly question: Question; readonly onAnswer: (answer: Answer) => void }) {
  return (
    <div role="alert">
      <fieldset class="question">
        <legend>{question.text}</legend>
        {question.choices.map(({ label, answer }, index) => (
          <button key={index} type="button" onClick={() => onAnswer(answer)}>
            {label}
          </button>
        ))}
      </fieldset>
    </div>
  );
}

/** Strips surrounding quotes. Error messages suggest values in shell quotes, and users may paste them with those. */
function unquoted(text: string): string {
  return text.trim().replace(/^"(.*)"$/, "$1");
}

/** Adapts a message written for the command line: an option such as --date-column becomes the label “Date column”. */
function withLabels(message: string): string {
  return message.replace(": see -o json", "").replace(/(?<= )--([a-z-]+)/g, (option, name: string) => {
    const label = LABELS.find((candidate) => candidate.toLowerCase() === name.replaceAll("-", " "));
    return label === undefined ? option : `“${label}”`;
  });
}

interface ListFileProps {
  readonly onFiles: (files: readonly File[]) => void;
  /** The list can't be spread over several files. */
  readonly isSingle?: boolean;
}

/** A file input that also accepts dropped files. */
export function ListFile({ onFiles, isSingle = false }: ListFileProps) {
  const [isOver, setOver] = useState(false);
  const take = (files: FileList | null | undefined): void => {
    if (files && files.length > 0) onFiles([...files]);
  };
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    setOver(false);
    take(event.dataTransfer?.files);
  };
  const over = (event: DragEvent): void => {
    // Otherwise the browser opens the file.
    event.preventDefault();
    setOver(true);
  };
  return (
    <label class={`drop ${isOver ? "over" : ""}`} onDragOver={over} onDragLeave={() => setOver(false)} onDrop={drop}>
      Drop a list here, or choose its {isSingle ? "file" : "files"} (CSV, Excel)
      <input
        type="file"
        multiple={!isSingle}
        accept=".csv,.txt,.tsv,.xlsx,.ndjson,.json"
        onChange={(event) => take(event.currentTarget.files)}
        // A browser reports the choice of the same file as a cancellation, but the file may have been corrected.
        onCancel={(event) => take(event.currentTarget.files)}
      />
    </label>
  );
}
