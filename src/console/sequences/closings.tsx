import type { Body } from "../../admin/responses.js";
import { DialogButton } from "../components/dialog-button.js";
import { Failure } from "../components/feedback.js";
import { ChoiceField, Field, ReasonField } from "../components/field.js";
import { linkTo } from "../router.js";
import { useLoaded, useShared } from "../state.js";

const MODES = [
  ["soft", "Close: only administrators can draw numbers"],
  ["hard", "Close permanently: its numbers can never change"],
  ["open", "Reopen"],
] as const;

const MONTHS_SHOWN = 12;

/** Lists a sequence's closed days, with forms to review, close and reopen a period. */
export function Closings({ prefix }: { readonly prefix: string }) {
  const { connection, may, showToast } = useShared();
  const path = `api/v1/periods/${encodeURIComponent(prefix)}`;
  const { value, error, reload } = useLoaded<Body<"listClosings">>(
    (signal) => connection.get(path, { signal }),
    prefix,
  );
  const close = async (body: Readonly<Record<string, string>>): Promise<void> => {
    const { message } = await connection.post<Body<"closePeriod">>(`${path}/close`, { body });
    showToast(message);
    reload();
  };
  const mayClose = may("operator", "allSites");
  const periods = periodsBefore(new Date());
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
        </DialogButton>
      </div>
    </section>
  );
}

/** Suggests the past months, newest first, and the previous year. */
function periodsBefore(now: Date): readonly string[] {
  const months = Array.from({ length: MONTHS_SHOWN }, (_, index) => {
    const month = new Date(Date.UTC(now.getFullYear(), now.getMonth() - 1 - index, 1));
    return month.toISOString().slice(0, "2026-11".length);
  });
  return [...months, String(now.getFullYear() - 1)];
}
