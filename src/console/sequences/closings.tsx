import { useState } from "preact/hooks";
import { DialogButton } from "../components/dialog-button.js";
import { Failure } from "../components/feedback.js";
import { ChoiceField, Field, ReasonField } from "../components/field.js";
import { recentMonths } from "../format.js";
import { linkTo } from "../router.js";
import { useLoaded, useShared } from "../state.js";
import { loadUnconfirmedWarning } from "./report.js";
import { UnconfirmedWarning } from "./unconfirmed.js";

const MODES = [
  ["soft", "Close: only administrators can draw numbers"],
  ["hard", "Close permanently: its numbers can never change"],
  ["open", "Reopen"],
] as const;

/** Lists a sequence's closed days, with forms to review, close and reopen a period. */
export function Closings({ prefix }: { readonly prefix: string }) {
  const { connection, may, showToast } = useShared();
  const { value, error, reload } = useLoaded(
    (signal) => connection.call("listClosings", { prefix }, { signal }),
    prefix,
  );
  /** The period whose unconfirmed numbers the user has seen. */
  const [warned, setWarned] = useState<{ readonly period: string; readonly lines: readonly string[] }>();
  const close = async ({ period = "", mode = "", reason = "" }: Readonly<Record<string, string>>): Promise<void> => {
    const lines = mode === "open" ? [] : await loadUnconfirmedWarning(connection, prefix, period);
    if (lines.length > 0 && warned?.period !== period) {
      setWarned({ period, lines });
      throw new Error("Nothing was closed yet. To close the period anyway, choose “Save” again.");
    }
    const { message } = await connection.call("closePeriod", { prefix, period, mode, reason });
    setWarned(undefined);
    showToast(message);
    reload();
  };
  const mayClose = may("operator", "allSites");
  const periods = [...recentMonths(1), String(new Date().getFullYear() - 1)];
  const review = (event: SubmitEvent): void => {
    event.preventDefault();
    const period = String(new FormData(event.currentTarget as HTMLFormElement).get("month")).trim();
    location.hash = linkTo(["sequences", prefix, period]);
    scrollTo(0, 0);
  };
  return (
    <section class="card">
      <h2>Month-end closing</h2>
      <form class="draw short" onSubmit={review}>
        <Field label="Month or year" name="month" required list="periods" defaultValue={periods[0]} />
        <button type="submit">{mayClose ? "Review and close" : "Review"}</button>
      </form>
      <datalist id="periods">
        {periods.map((period) => (
          <option key={period} value={period} />
        ))}
      </datalist>
      <Failure error={error} onRetry={reload} />
      {value?.closings.length === 0 && (
        <p class="aside">Nothing is closed yet. Closing a month or year stops new numbers from being drawn for it.</p>
      )}
      <ul class="log">
        {value?.closings.map(({ first_day: first, last_day: last, mode }) => (
          <li key={first}>
            {first} to {last}, {mode === "hard" ? "closed permanently" : "open to administrators only"}
          </li>
        ))}
      </ul>
      <div class="actions">
        <DialogButton
          label="Close or reopen a period"
          title={`Close or reopen a period of ${prefix}`}
          action="Save"
          if={mayClose}
          save={close}
        >
          <Field label="Period" name="period" required list="periods" placeholder="2026-11, 2026-Q4 or 2026" />
          <ChoiceField label="Mode" name="mode" choices={MODES} />
          <p class="aside">A permanent close covers the days up to and including today. Later days can be reopened.</p>
          <ReasonField example="month-end closing" />
          <UnconfirmedWarning lines={warned?.lines ?? []} />
        </DialogButton>
      </div>
    </section>
  );
}
