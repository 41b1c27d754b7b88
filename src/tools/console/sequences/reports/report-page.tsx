import { useState } from "preact/hooks";
import { CallFailure } from "../../api/connection.js";
import { LoadState, Working } from "../../components/feedback.js";
import { saveAs } from "../../page.js";
import { linkTo } from "../../router.js";
import { useAttempt, useDownload, useLoaded, useShared } from "../../state.js";
import { PeriodUnconfirmed } from "../issued/unconfirmed.js";
import { ClosePeriod } from "./close-period.js";
import { keepingFingerprint, loadAuditorFile, loadReport, NEWER_REPORT, type Report } from "./report.js";
import { ReportSheet } from "./report-sheet.js";
import { useCopies } from "./use-copies.js";

interface ReportProps {
  readonly prefix: string;
  readonly period: string;
  readonly query: URLSearchParams;
}

/** Links to the view that led to the report. */
function Back({ prefix, period, query }: ReportProps) {
  const view = { month: period, tenant: query.get("tenant") ?? "", after: query.get("after") ?? "" };
  const isFromList = query.get("from") === "month-end";
  return (
    <a class="button" href={isFromList ? linkTo(["month-end"], view) : linkTo(["sequences", prefix])}>
      Back to {isFromList ? "Month-end" : prefix}
    </a>
  );
}

/** The report of a month or another period: to review, settle, close and print. */
export function ReportPage({ prefix, period, query }: ReportProps) {
  const { connection, showToast } = useShared();
  const attempt = useAttempt();
  const noteCopies = useCopies();
  const { download, progress } = useDownload();
  const load = async (signal: AbortSignal): Promise<Report> =>
    keepingFingerprint(report, await loadReport(connection, prefix, period, signal));
  // Incrementing `closes` after a close or a reopening loads the report again. Unlike `readAgain`, it hides the old report
  // meanwhile, so the user can't print that as the final one.
  const [closes, setCloses] = useState(0);
  const { value: report, error, readNow, isReloading } = useLoaded(load, `${prefix} ${period} ${closes}`);
  const back = <Back prefix={prefix} period={period} query={query} />;
  const closing = { prefix, period, readNow, onClosed: () => setCloses(closes + 1) };
  if (report === undefined || error !== undefined) {
    // Still offer to close the period after a timeout or a server error. After a 4xx, the close would fail too.
    const mayStillClose = error instanceof CallFailure && (error.status === 0 || error.status >= 500);
    return (
      <>
        <div class="buttons">
          {back}
          {mayStillClose && <ClosePeriod {...closing} report={undefined} />}
        </div>
        <LoadState of={{ value: report, error }} text="Preparing the report" />
      </>
    );
  }
  const { figures } = report;
  const withCurrent = (output: (current: Report) => unknown) =>
    void attempt(async () => {
      const current = await readNow();
      if (noteCopies([report], [current])) showToast(NEWER_REPORT, "bad");
      await output(current);
    });
  const save = async (current: Report) => saveAs(await loadAuditorFile(download, current), current.fileName);
  return (
    <>
      <div class="buttons no-print">
        {back}
        <ClosePeriod {...closing} report={report} />
        <button
          type="button"
          class={figures.mode === "open" ? "" : "primary"}
          onClick={() => withCurrent(() => print())}
        >
          Print
        </button>
        <button type="button" disabled={progress !== undefined} onClick={() => withCurrent(save)}>
          Save for the auditor
        </button>
      </div>
      {isReloading && <Working>Updating the report</Working>}
      {progress && <Working>{progress}</Working>}
      <PeriodUnconfirmed report={report} />
      {/* `report.work` lists what to settle before closing. One entry is for the unconfirmed numbers above. */}
      {report.work.length > (report.unconfirmed === undefined ? 0 : 1) && (
        <p class="locked no-print">
          <span>
            Still to settle: {report.work.join(", ")}. You can do that on the page of{" "}
            <a href={linkTo(["sequences", prefix])}>{prefix}</a>.
          </span>
        </p>
      )}
      <ReportSheet review={report} />
    </>
  );
}
