import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { pluralize } from "../format.js";
import { saveAs } from "../page.js";
import type { Review } from "../sequences/reports/report.js";
import { ReportSheet } from "../sequences/reports/report-sheet.js";
import { useAttempt, useShared } from "../state.js";
import { loadAuditorFiles, type Row } from "./months.js";

interface ClosedProps {
  readonly rows: readonly Row[];
  /** The parts of the ZIP file's name. Empty ones are left out. */
  readonly name: readonly unknown[];
}

/**
 * The buttons that print the reports of the closed sequences, and save their files for the auditor. Both use the
 * reports that are already loaded, so that the paper and the file have the same fingerprint (the hash printed on a
 * report). Loading a report again could give another fingerprint, because any draw changes it.
 */
export function ClosedReports({ rows, name }: ClosedProps) {
  const { connection, showToast } = useShared();
  const attempt = useAttempt();
  const [progress, setProgress] = useState<string>();
  const [skipsEmpty, setSkipsEmpty] = useState(false);
  // Remove the printable sheets on unmount, not after print(). On a phone, print() returns before the pages are laid
  // out.
  useEffect(() => () => document.querySelector(".sheets")?.remove(), []);
  const closed = rows.flatMap(({ review }) => (review === undefined || review.figures.mode === "open" ? [] : review));
  if (closed.length === 0) return null;
  const emptyCount = closed.filter(isEmpty).length;
  const chosen = skipsEmpty ? closed.filter((review) => !isEmpty(review)) : closed;
  const files = pluralize(chosen.length, "file");
  const save = async (): Promise<void> => {
    setProgress("Saving …");
    await attempt(async () => {
      const zip = await loadAuditorFiles(connection, chosen, (done, total) =>
        setProgress(`Saving ${done} of ${total} …`),
      );
      const fileName = `${["month-end", ...name].filter(Boolean).join("-").replace(":", "@")}.zip`;
      saveAs(zip, fileName);
      showToast(`Saved ${files} as ${fileName}`);
    });
    setProgress(undefined);
  };
  const kind = closed.length === rows.length ? "primary" : "";
  return (
    <>
      <button type="button" class={kind} onClick={() => printAll(chosen)}>
        Print {pluralize(chosen.length, "report")}
      </button>
      <button type="button" class={kind} disabled={progress !== undefined} onClick={() => void save()}>
        {progress ?? `Save ${files} for the auditor`}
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
