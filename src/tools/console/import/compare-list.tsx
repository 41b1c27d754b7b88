import { useState } from "preact/hooks";
import { Dialog } from "../components/dialog.js";
import { Opener } from "../components/dialog-button.js";
import { type Column, Table } from "../components/table.js";
import { capitalised, instant } from "../format.js";
import { periodName } from "../sequences/reports/report.js";
import { useShared } from "../state.js";
import { ListReader } from "./list-reader.js";
import type { ChosenList, Comparison } from "./lists.js";
import { loadLists } from "./load-lists.js";

type Found = Comparison["findings"][number];

const COLUMNS: readonly Column<Found>[] = [
  {
    title: "Number",
    cell: ({ firstFullNumber: first, lastFullNumber: last }) => (
      <>
        <span class="full-number">{first}</span>
        {last !== first && (
          <>
            {" to "}
            <span class="full-number">{last}</span>
          </>
        )}
      </>
    ),
    sortKey: ({ firstFullNumber }) => firstFullNumber,
  },
  { title: "Finding", cell: ({ what }) => capitalised(what), sortKey: ({ what }) => what },
  { title: "Lines", cell: ({ lineNumbers }) => lineNumbers },
  { title: "Document", cell: ({ documentRef }) => documentRef },
  { title: "Issued", cell: ({ time }) => time && instant(time), sortKey: ({ time }) => time },
];

const SHOWN_MAX = 500;

type Result = Comparison & { readonly keep: ((result: Comparison) => void) | undefined };

interface CompareProps {
  readonly prefix: string;
  /** Only this period's numbers are compared. */
  readonly period?: string;
  /** The button's name for screen readers, on a page that has several. */
  readonly name?: string;
  /** Runs before each comparison, and returns the function that gets its result. */
  readonly onStart?: () => Promise<(result: Comparison) => void>;
}

/** Compares a list of numbers from the user's accounting system with those that Folio issued. Changes nothing. */
export function CompareList({ prefix, period, name, onStart }: CompareProps) {
  const { connection, withKey } = useShared();
  const [result, setResult] = useState<Result>();
  const read = (chosen: ChosenList) =>
    withKey(async () => {
      const keep = await onStart?.();
      return { ...(await (await loadLists()).compare({ connection, prefix, ...chosen }, period)), keep };
    });
  const show = (found: Result | undefined): void => {
    setResult(found);
    found?.keep?.(found);
  };
  return (
    <Opener label="Compare a list" name={name}>
      {(close) => (
        <Dialog title={`Compare a list with ${prefix}`} dismissal="Close" onClose={close}>
          <p>
            Find numbers that are in your books but were never issued by Folio, and vice versa.{" "}
            {period !== undefined && `This covers ${periodName(period)}. `}Nothing is changed.
          </p>
          <ListReader read={read} result={result} onResult={show} isLive />
          {result !== undefined && <p role="status">{result.verdict}</p>}
          {result !== undefined && result.findings.length > 0 && (
            <Table
              label="Differences"
              rows={result.findings}
              columns={COLUMNS}
              keyOf={({ kind, firstFullNumber }) => `${kind} ${firstFullNumber}`}
              maxRows={SHOWN_MAX}
            />
          )}
          {result !== undefined && result.findings.length > SHOWN_MAX && (
            <p class="aside">
              There are more.{" "}
              <code>
                folio reconcile {prefix} FILE{period !== undefined && ` --period ${period}`}
              </code>{" "}
              lists them all.
            </p>
          )}
          {result?.advice.map((line) => (
            <p key={line} class="aside">
              {line.startsWith("  folio") ? <code>{line.trim()}</code> : line}
            </p>
          ))}
        </Dialog>
      )}
    </Opener>
  );
}
