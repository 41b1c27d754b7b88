import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { pluralize } from "../format.js";
import { saveAs } from "../page.js";
import { NEWER_REPORT, type Review } from "../sequences/reports/report.js";
import { ReportSheet } from "../sequences/reports/report-sheet.js";
import { useCopies } from "../sequences/reports/use-copies.js";
import { useAttempt, useShared } from "../state.js";
import { loadAuditorFiles, type Row } from "./months.js";

interface ClosedProps {
  readonly rows: readonly Row[];
  readonly readNow: () => Promise<{ readonly rows: readonly Row[] }>;
  /** The parts of the ZIP file's name. Empty ones are left out. */
  readonly name: readonly unknown[];
}

/** The buttons that print the reports of the closed sequences, and save their files for the auditor. */
export function ClosedReports({ rows, readNow, name }: ClosedProps) {
  const { connection, showToast } = useShared();
  const attempt = useAttempt();
  const noteCopies = useCopies();
  const [progress, setProgress] = useState<string>();
  const [isPreparing, setPreparing] = useState(false);
  const [skipsEmpty, setSkipsEmpty] = useState(false);
  // Remove the printable sheets on unmount, not after print(). On a phone, print() returns before the pages are laid
  // out.
  useEffect(() => () => document.querySelector(".sheets")?.remove(), []);
  const closed = closedReviews(rows);
  if (closed.length === 0) return null;
  const emptyCount = closed.filter(isEmpty).length;
  const choose = (reviews: readonly Review[]) => reviews.filter((review) => !skipsEmpty || !isEmpty(review));
  const chosen = choose(closed);
  const readChosen = async () => {
    const now = await readNow();
    const failed = now.rows.find(
      ({ prefix, review }) => !review && chosen.some(({ figures }) => figures.prefix === prefix),
    );
    if (failed !== undefined) throw new Error(`${failed.prefix} ${failed.work.join(", ")}`);
    const current = choose(closedReviews(now.rows));
    if (current.length === 0) throw new Error("None of these sequences is still closed.");
    const isNewer = noteCopies(chosen, current);
    if (isNewer) showToast(NEWER_REPORT, "bad");
    return { current, isNewer };
  };
  const save = async (): Promise<void> => {
    setProgress("Saving …");
    await attempt(async () => {
      const { current, isNewer } = await readChosen();
      const zip = await loadAuditorFiles(connection, current, (done, total) =>
        setProgress(`Saving ${done} of ${total} …`),
      );
      const fileName = `${["month-end", ...name].filter(Boolean).join("-").replace(":", "@")}.zip`;
      saveAs(zip, fileName);
      if (!isNewer) showToast(`Saved ${pluralize(current.length, "file")} as ${fileName}`);
    });
    setProgress(undefined);
  };
  const printCurrent = async (): Promise<void> => {
    setPreparing(true);
    await attempt(async () => printAll((await readChosen()).current));
    setPreparing(false);
  };
  const kind = closed.length === rows.length ? "primary" : "";
  return (
    <>
      <button type="button" class={kind} disabled={isPreparing} onClick={() => void printCurrent()}>
        Print {pluralize(chosen.length, "report")}
      </button>
      <button type="button" class={kind} disabled={progress !== undefined} onClick={() => void save()}>
        {progress ?? `Save ${pluralize(chosen.length, "file")} for the auditor`}
      </button>
      {emptyCount > 0 && emptyCount < closed.length && (
        <label class="check">
          <input
            type="checkbox"
            checked={skipsEmpty}
            onChange={(event) => setSkipsEmpty(event.currentTarget.checked)}
          />
          Leave out {pluralize(emptyCount, "empty report")}
        </label>
      )}
    </>
  );
}

function closedReviews(rows: readonly Row[]): readonly Review[] {
  return rows.flatMap(({ review }) => (review === undefined || review.figures.mode === "open" ? [] : review));
}

/** Whether a report has nothing to show: no numbers or gaps, and no records except changes of settings and closes. */
function isEmpty({ figures: { series, gaps, open, changes, after_close: later } }: Review): boolean {
  const isRoutine = ({ kind }: (typeof changes)[number]) => kind === "configured" || kind === "periodClosed";
  return series.length + gaps.length + open.length === 0 && [...changes, ...later].every(isRoutine);
}

/** Prints the reports instead of the page. */
function printAll(reviews: readonly Review[]): void {
  const sheets = document.querySelector(".sheets") ?? document.createElement("div");
  sheets.className = "sheets";
  render(
    reviews.map((review, place) => <ReportSheet key={place} review={review} place={place} />),
    sheets,
  );
  document.body.prepend(sheets);
  print();
}
