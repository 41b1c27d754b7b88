import { useRef, useState } from "preact/hooks";
import { localName } from "../../../../sequence/public/names.js";
import { unless } from "../../../api-calls/errors.js";
import type { Definition, Status } from "../../../api-calls/responses.js";
import { CallFailure, type Connection } from "../../api/connection.js";
import { ChoiceField, Field } from "../../components/field.js";
import { FormDialog } from "../../components/form-dialog.js";
import { settingIn, withLabels } from "../../components/form-labels.js";
import { capitalised, fieldLabel } from "../../format.js";
import { useDebounced, useLoaded, useShared } from "../../state.js";
import type { Attempt } from "../../writes/write-state.js";
import { useRemovedProtections, useTwoReadings } from "../risk.js";
import {
  changedFields,
  type Fields,
  initialFields,
  RULE_DEFAULTS,
  toSettings,
  withEdit,
  withIntegers,
  withToken,
} from "./form-fields.js";
import { askedFields, ProfileChoice, profileProblem } from "./profile-choice.js";
import { useCounterLabel } from "./use-counter-label.js";
import { useSaving } from "./use-saving.js";

interface FormProps {
  /** Omit it to create a sequence. */
  readonly definition?: Definition;
  readonly onClose: () => void;
}

const RULES: readonly (readonly [string, string])[] = [
  ["never", "never"],
  ["daily", "every day"],
  ["weekly", "every week"],
  ["monthly", "every month"],
  ["quarterly", "every quarter"],
  ["yearly", "every year"],
];
const SCOPES: readonly (readonly [string, string])[] = [
  ["global", "one counter for all"],
  ["site", "a counter for each site"],
  ["partition", "a counter for each partition"],
  ["document_type", "a counter for each document type"],
];
const GAP_POLICIES: readonly (readonly [string, string])[] = [
  ["keep", "remains a gap, with the reason recorded"],
  ["reuse", "is reused for the next document"],
];

const CHOICES = [
  ["scope", "Counters", SCOPES],
  ["gap_policy", "A released number", GAP_POLICIES],
] as const;

/** The tokens that the form offers as buttons. */
const TOKENS = ["{PREFIX}", "{YYYY}", "{YY}", "{MM}", "{DD}", "{SEQ:4}", "{SEQ:6}", "{SITE}", "{SEQ:AA001..ZZ999}"];

/** Inputs that are normally under "More settings", but move to the top if the chosen profile needs them. */
const INPUTS = [
  { name: "start", label: "First number" },
  { name: "maximum", label: "Last number", placeholder: "no limit" },
  { name: "valid_from", label: "Valid from", type: "date" },
  { name: "valid_until", label: "Valid until", type: "date" },
  { name: "series_code", label: "Series code", hint: "From the tax authority, without spaces." },
] as const;

/** Words in a node's messages, each with the form's term for it. */
const WORDS = new Map([
  ["template", "format"],
  ["maximum", "last number"],
]);

/** Rewrites a node's validation error so that it uses the form's labels instead of the API's field names. */
function explain(message: string, fields: Fields, form: HTMLFormElement | null): string {
  return profileProblem(fields, form) ?? withLabels(message, form, WORDS);
}

/** Holds the form's values. If the sequence is changed meanwhile, `merge` updates those that the user hasn't edited. */
function useFields(definition: Definition | undefined) {
  const { tenant } = useShared();
  const [fields, setFields] = useState(() => initialFields(definition, tenant));
  const [changedMeanwhile, setChangedMeanwhile] = useState<Partial<Fields>>({});
  const set = (change: Partial<Fields>) => setFields((before) => withEdit(definition, before, change));
  const merge = (before: Definition, now: Definition): void => {
    const [old, stored] = [initialFields(before, tenant), initialFields(now, tenant)];
    const { storedMaximum: _notShown, ...changed } = changedFields(old, stored);
    setChangedMeanwhile(changed);
    setFields((typed) => ({ ...stored, ...changedFields(old, typed) }));
  };
  return { fields, set, merge, changedMeanwhile };
}

/** The checkboxes that accept a warning. */
type Answers = { readonly digits?: string; readonly unprotected?: string };

async function removedProtections(connection: Connection, fields: Fields): Promise<readonly string[]> {
  const plan = connection.call(
    "planSequences",
    { sequences: [toSettings(fields)], preview: true },
    { repeatability: "read" },
  );
  // Saving reports an invalid value, with a clearer field name.
  const [planned] = (await unless(["VALIDATION_ERROR"], plan))?.sequences ?? [];
  return planned?.removed_protections?.map(({ message }) => capitalised(message)) ?? [];
}

/** Creates or changes a sequence, with a live preview of its next numbers. */
export function SequenceForm({ definition, onClose }: FormProps) {
  const { connection, showToast } = useShared();
  const { fields, set, merge, changedMeanwhile } = useFields(definition);
  const { save: send, reload, created } = useSaving(definition, merge);
  const readings = useTwoReadings();
  const protections = useRemovedProtections();
  const [isOnce, setOnce] = useState(true);
  const write = ({ currentTarget: { name, value } }: { readonly currentTarget: HTMLInputElement }) =>
    set({ [name]: value });

  // `isOnce` is the checkbox that limits the first number to the current period (see FirstNumber).
  const isNew = definition === undefined;
  const save = async ({ digits, unprotected }: Answers, attempt: Attempt, form: HTMLFormElement): Promise<void> => {
    const { fields: read, warnings } = await withIntegers(connection, definition, fields);
    readings.confirm(warnings, digits);
    if (!isNew) protections.confirm(await removedProtections(connection, read), unprotected);
    await send(read, isNew && isOnce && canStartOnce(read), attempt).catch((failure: unknown) => {
      const isRejected = failure instanceof CallFailure && [400, 409].includes(failure.status);
      throw isRejected ? new Error(explain(failure.message, read, form)) : failure;
    });
    showToast(`${fields.prefix} ${isNew ? "is ready" : "was changed"}`);
  };
  const title = isNew ? "New sequence" : `Change ${definition.prefix}`;
  const action = isNew && created?.prefix !== fields.prefix ? "Create the sequence" : "Save";
  return (
    <FormDialog title={title} action={action} save={save} reload={reload} onClose={onClose}>
      {isNew && (
        <Field
          label="Prefix"
          name="prefix"
          value={fields.prefix}
          required
          hint="The sequence's name, such as INV. Use letters, digits, and . _ -"
          onInput={write}
        />
      )}
      <ProfileChoice fields={fields} isNew={isNew} onChange={set} />
      {askedFields(fields).length > 0 && (
        <div class="columns">
          <Inputs fields={fields} definition={definition} areAsked onChange={set} />
        </div>
      )}
      <Field label="Format" name="format_template" value={fields.format_template} onInput={write} />
      <Tokens fields={fields} onChange={set} />
      <ChoiceField
        label="Restarts"
        name="reset_rule"
        choices={RULES}
        chosen={fields.reset_rule}
        onChoice={(rule) => set({ reset_rule: rule as Fields["reset_rule"] })}
      />
      <Preview definition={definition} fields={fields} />
      {/* The browser can only point at an invalid field that is visible. */}
      <details open={!isNew} onInvalidCapture={(event) => event.currentTarget.setAttribute("open", "")}>
        <summary>More settings</summary>
        <div class="fields">
          <Field label="Description" name="description" value={fields.description} onInput={write} />
          <Counting fields={fields} definition={definition} onChange={set} />
          <FirstNumber fields={fields} isNew={isNew} isOnce={isOnce} onChange={setOnce} />
          <Rules fields={fields} onChange={set} />
        </div>
      </details>
      {readings.question}
      {protections.question}
      <CurrentState created={created} changed={changedMeanwhile} />
    </FormDialog>
  );
}

/** Shows what the cluster has stored, after saving has failed. */
function CurrentState({
  created,
  changed,
}: {
  readonly created: Status | undefined;
  readonly changed: Partial<Fields>;
}) {
  const output = useRef<HTMLOutputElement>(null);
  const changes = Object.entries(changed).map(([name, value]) => settingIn(output.current?.form ?? null, name, value));
  const next = created?.next_full_number ? `, and its next number is ${created.next_full_number}` : "";
  return (
    <output ref={output} hidden={created === undefined && changes.length === 0}>
      {created !== undefined && `${created.prefix} exists${next}. Choose “Save” to finish setting it up.`}
      {changes.length > 0 &&
        `Saved since you opened this form: ${changes.join(", ")}. Your own edits are still in the form.`}
    </output>
  );
}

interface PartProps {
  readonly fields: Fields;
  readonly onChange: (change: Partial<Fields>) => void;
}

function Tokens({ fields, onChange }: PartProps) {
  return (
    <p class="tokens">
      {TOKENS.map((token) => (
        <button
          key={token}
          type="button"
          onClick={() => onChange({ format_template: withToken(fields.format_template, token) })}
        >
          {token}
        </button>
      ))}
    </p>
  );
}

/** Renders the INPUTS that the chosen profile needs if `areAsked` is true, and the remaining ones otherwise. */
function Inputs({
  fields,
  definition,
  areAsked,
  onChange,
}: PartProps & { readonly definition: Definition | undefined; readonly areAsked: boolean }) {
  const asked = new Map(askedFields(fields).map(({ name, isRequired }) => [name, isRequired]));
  // The inputs keep their integers, because a text would mean another counter once the format is edited.
  const label = useCounterLabel(definition);
  const hints: Readonly<Record<string, string | undefined>> | undefined = definition && {
    start: `${label ? `Currently ${label(definition.start)}. ` : ""}For counters that don't exist yet, such as next year's.`,
    maximum: label && `Currently ${label(definition.maximum)}.`,
  };
  return (
    <>
      {INPUTS.filter(({ name }) => asked.has(name) === areAsked).map((input) => (
        <Field
          key={input.name}
          {...input}
          {...(hints?.[input.name] && { hint: hints[input.name] })}
          {...(asked.get(input.name) && { required: true, placeholder: "required" })}
          value={fields[input.name] ?? ""}
          onInput={({ currentTarget }) => onChange({ [input.name]: currentTarget.value })}
        />
      ))}
    </>
  );
}

/** The settings that decide which number comes next. */
function Counting({ fields, definition, onChange }: PartProps & { readonly definition: Definition | undefined }) {
  return (
    <div class="columns">
      <Inputs fields={fields} definition={definition} areAsked={false} onChange={onChange} />
      <Field
        label="Time zone"
        name="time_zone"
        value={fields.time_zone}
        onInput={({ currentTarget }) => onChange({ time_zone: currentTarget.value })}
      />
      {CHOICES.map(([name, label, choices]) => (
        <ChoiceField
          key={name}
          label={label}
          name={name}
          choices={choices}
          chosen={fields[name]}
          onChoice={(value) => onChange({ [name]: value })}
        />
      ))}
    </div>
  );
}

const MONTHS = Array.from({ length: 12 }, (_, index) => {
  return [String(index + 1), new Date(2000, index).toLocaleString("en", { month: "long" })] as const;
});

const FLAGS = [
  ["chronological", "Documents must be numbered in date order"],
  ["document_required", "Every draw must include a document reference"],
  ["is_active", "Numbers can be drawn"],
  ["per_tenant", "Each tenant gets its own copy"],
  ["tenant_required", "Only tenants that have been added can draw"],
] as const;

/** Sharing a sequence also ticks `tenant_required`, so that a mistyped tenant gets no numbers. */
function flagChange(name: (typeof FLAGS)[number][0], isChecked: boolean): Partial<Fields> {
  return name === "per_tenant" && isChecked ? { per_tenant: true, tenant_required: true } : { [name]: isChecked };
}

/** The settings that restrict draws, and the fiscal year. */
function Rules({ fields, onChange }: PartProps) {
  const values = { ...RULE_DEFAULTS, ...fields };
  const isHidden: Partial<Record<string, boolean>> = {
    per_tenant: fields.prefix.includes(":"),
    tenant_required: !values.per_tenant,
  };
  return (
    <>
      <div class="columns">
        <ChoiceField
          label="The fiscal year starts in"
          name="fiscal_year_start"
          choices={MONTHS}
          chosen={String(values.fiscal_year_start)}
          onChoice={(month) => onChange({ fiscal_year_start: Number(month) })}
        />
        <ChoiceField
          label="On day"
          name="fiscal_year_start_day"
          choices={Array.from({ length: 31 }, (_, index) => [String(index + 1), String(index + 1)] as const)}
          chosen={String(values.fiscal_year_start_day)}
          onChoice={(day) => onChange({ fiscal_year_start_day: Number(day) })}
        />
      </div>
      {FLAGS.filter(([name]) => !isHidden[name]).map(([name, label]) => (
        <label key={name} class="check">
          <input
            type="checkbox"
            name={name}
            checked={values[name]}
            onChange={(event) => onChange(flagChange(name, event.currentTarget.checked))}
          />
          {label}
        </label>
      ))}
    </>
  );
}

/** Shows the next numbers as the cluster would format them. */
function Preview({ definition, fields }: { readonly definition: Definition | undefined; readonly fields: Fields }) {
  const { connection } = useShared();
  const output = useRef<HTMLOutputElement>(null);
  const settled = useDebounced(fields);
  const subject = JSON.stringify(settled);
  const { value, error } = useLoaded(async (signal) => {
    if (localName(settled.prefix) === "") return undefined;
    const read = await withIntegers(connection, definition, settled);
    const request = { sequences: [toSettings(read.fields)], preview: true };
    return (await connection.call("planSequences", request, { signal })).sequences[0];
  }, subject);
  // If the preview needs an API key, don't interrupt the user's typing with a prompt. Saving will ask for the key.
  const isLocked = error instanceof CallFailure && error.needsKey;
  const problem = error?.message ?? value?.detail;
  const form = output.current?.form ?? null;
  return (
    <>
      <output ref={output} class="preview" aria-live="polite">
        {isLocked ? (
          <span class="aside">The preview needs a key. You'll be asked for one when you save.</span>
        ) : problem !== undefined && problem !== null ? (
          <span class="bad-text">{explain(problem, settled, form)}</span>
        ) : value === undefined ? (
          <span class="aside">Enter a prefix to see the next numbers.</span>
        ) : (
          value.next_full_numbers.map((number) => <span key={number}>{number}</span>)
        )}
      </output>
      {value?.warning && <p class="aside">Warning: {withLabels(value.warning, form, WORDS)}</p>}
    </>
  );
}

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

/** Matches 0, 1 and nothing. */
const USUAL_START = /^\s*0*1?\s*$/;

/** Whether the first number can be limited to the current period: that only works with a single counter. */
function canStartOnce({ start, reset_rule: rule, scope }: Start): boolean {
  return !USUAL_START.test(start) && rule !== "never" && scope === "global";
}

interface FirstNumberProps {
  readonly fields: Start;
  readonly isNew: boolean;
  readonly isOnce: boolean;
  readonly onChange: (isOnce: boolean) => void;
}

/**
 * Warns that the first number applies to every new counter, such as next year's. Users usually just want to continue
 * this year's numbers from their old system, so where possible it offers a checkbox for that.
 */
function FirstNumber({ fields, isNew, isOnce, onChange }: FirstNumberProps) {
  const { start, reset_rule: rule, scope } = fields;
  const unit = UNITS[rule];
  if (isNew && canStartOnce(fields)) {
    return (
      <label class="check">
        <input type="checkbox" checked={isOnce} onChange={(event) => onChange(event.currentTarget.checked)} />
        This {unit} only. Otherwise the next {unit} starts at {start} too.
      </label>
    );
  }
  const counters = [unit, scope !== "global" && fieldLabel(scope)].filter(Boolean).join(" and ");
  if (USUAL_START.test(start) || counters === "") return null;
  return (
    <p class="hint">
      Every new {counters} starts at {start}. To move just one counter, keep 1 and use “Set the next number”.
    </p>
  );
}
