import { useEffect, useRef, useState } from "preact/hooks";
import { Failure } from "../components/feedback.js";
import { ChoiceField, Field } from "../components/field.js";
import { ListFile } from "./list-file.js";
import type { ChosenList } from "./lists.js";

/** The command line's options as fields. `isList`: it takes several values. */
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
const LABELS = [...FIELDS.map(({ label }) => label), "Date order", "No documents"];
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
  /** undefined as soon as a file or an option changes. */
  readonly onResult: (result: Result | undefined) => void;
}

/** Takes the files of a list and the answers to its questions, and shows how it was read. */
export function ListReader<Result extends { readonly lines: readonly string[] }>({
  read,
  result,
  onResult,
}: ListReaderProps<Result>) {
  const chosen = useRef<ChosenList>({ files: [], options: {}, withDocuments: true });
  const timer = useRef(0);
  const [error, setError] = useState<Error>();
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
        (failure: Error) => chosen.current === list && setError(new Error(withLabels(failure.message))),
      );
    }, pauseMs);
  };
  const set = (name: string, text: string, isList = false): void => {
    const values = (isList ? text.split(";") : [text]).map(unquoted).filter((one) => one !== "");
    const value = isList && values.length > 0 ? values : values[0];
    choose({ options: { ...chosen.current.options, [name]: value } }, TYPING_PAUSE_MS);
  };
  // A closed dialog forgets its list.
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
          <label class="check">
            <input type="checkbox" onChange={(event) => choose({ withDocuments: !event.currentTarget.checked })} />
            No documents
          </label>
        </div>
      </details>
      <Failure error={error} />
      {result !== undefined && (
        <div role="status">
          <ul class="points">
            {result.lines.map((line, place) => (
              <li key={place}>{withLabels(line)}</li>
            ))}
          </ul>
        </div>
      )}
    </>
  );
}

/** Messages quote their suggestions for a shell. */
function unquoted(text: string): string {
  return text.trim().replace(/^"(.*)"$/, "$1");
}

/** Messages name the command line's options; here those are fields. */
function withLabels(message: string): string {
  return message.replace(": see -o json", "").replace(/(?<= )--([a-z-]+)/g, (option, name: string) => {
    const label = LABELS.find((one) => one.toLowerCase() === name.replaceAll("-", " "));
    return label === undefined ? option : `“${label}”`;
  });
}
