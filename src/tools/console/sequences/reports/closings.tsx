import { recentMonths } from "../../../api-calls/today.js";
import { LoadState } from "../../components/feedback.js";
import { Field } from "../../components/field.js";
import { linkTo } from "../../router.js";
import { useLoaded, useShared, useToday } from "../../state.js";

/** Lists a sequence's closed days, and leads to a period's report, where it is closed or reopened. */
export function Closings({ prefix }: { readonly prefix: string }) {
  const { connection, may } = useShared();
  const { value, error } = useLoaded((signal) => connection.call("listClosings", { prefix }, { signal }), prefix);
  const today = useToday(prefix);
  const review = (period: string): void => {
    location.hash = linkTo(["sequences", prefix, period]);
    scrollTo(0, 0);
  };
  return (
    <section class="card">
      <h2>Month-end closing</h2>
      {today.value && (
        <PeriodForm
          today={today.value.day}
          action={may("operator", "allSites") ? "Review and close" : "Review"}
          onChoice={review}
        />
      )}
      <LoadState of={today.error ? today : { value, error }} />
      {value?.closings.length === 0 && (
        <p class="aside">Nothing is closed yet. Closing a month or year stops new numbers from being drawn for it.</p>
      )}
      <ul class="log">
        {value?.closings.map(({ first_day: first, last_day: last, mode }) => (
          <li key={first}>
            {first} to {last}: {mode === "hard" ? "closed permanently" : "closed, and can be reopened"}
          </li>
        ))}
      </ul>
    </section>
  );
}

interface PeriodFormProps {
  /** The cluster's day, as YYYY-MM-DD. */
  readonly today: string;
  /** Defaults to last month. */
  readonly period?: string;
  readonly action: string;
  readonly onChoice: (period: string) => void;
}

export function PeriodForm({ today, period, action, onChoice }: PeriodFormProps) {
  const periods = [...recentMonths(today, 1), String(new Date(today).getUTCFullYear() - 1)];
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    onChoice(String(new FormData(event.currentTarget as HTMLFormElement).get("month")).trim());
  };
  return (
    <form class="draw short" onSubmit={submit}>
      <Field label="Month or year" name="month" required list="periods" defaultValue={period ?? periods[0]} />
      <button type="submit">{action}</button>
      <datalist id="periods">
        {periods.map((one) => (
          <option key={one} value={one} />
        ))}
      </datalist>
    </form>
  );
}
