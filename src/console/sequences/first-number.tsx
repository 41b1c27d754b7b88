import { fieldLabel } from "../format.js";

const UNITS: Readonly<Record<string, string>> = {
  yearly: "year",
  quarterly: "quarter",
  monthly: "month",
  weekly: "week",
  daily: "day",
};

interface Start {
  readonly start: string;
  readonly reset_rule: string;
  readonly scope: string;
}

/** Whether the first number can be limited to the current period: that takes a single counter to move. */
export function canStartOnce({ start, reset_rule: rule, scope }: Start): boolean {
  return Number(start) > 1 && rule !== "never" && scope === "global";
}

interface FirstNumberProps {
  readonly fields: Start;
  readonly isNew: boolean;
  readonly isOnce: boolean;
  readonly onChange: (isOnce: boolean) => void;
}

/** A first number applies to every new counter, but is usually meant to continue this year's old numbers. */
export function FirstNumber({ fields, isNew, isOnce, onChange }: FirstNumberProps) {
  const { start, reset_rule: rule, scope } = fields;
  const unit = UNITS[rule];
  if (isNew && canStartOnce(fields)) {
    const next = unit === "year" ? new Date().getFullYear() + 1 : `the next ${unit}`;
    return (
      <label class="check">
        <input type="checkbox" checked={isOnce} onChange={(event) => onChange(event.currentTarget.checked)} />
        This {unit} only. Otherwise {next} starts at {start} too.
      </label>
    );
  }
  const counters = [unit, scope !== "global" && fieldLabel(scope)].filter(Boolean).join(" and ");
  if (Number(start) <= 1 || counters === "") return null;
  return (
    <p class="hint">
      Every new {counters} starts at {start}. To move just one counter, keep 1 and use “Set the next number”.
    </p>
  );
}
