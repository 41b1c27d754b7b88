import type { ComponentChildren } from "preact";
import type { Definition } from "../../api-calls/responses.js";
import { useShared } from "../state.js";

interface FieldProps {
  readonly label: string;
  readonly name: string;
  /** Shown below the field, and announced with it by screen readers. */
  readonly hint?: ComponentChildren;
  readonly type?: "text" | "search" | "number" | "date" | "email";
  readonly required?: boolean;
  readonly placeholder?: string;
  readonly maxLength?: number | undefined;
  readonly min?: number;
  readonly max?: number;
  readonly step?: number;
  readonly minLength?: number;
  /** The id of a datalist. */
  readonly list?: string;
  readonly defaultValue?: string | number | undefined;
  /** Makes this a controlled input: the parent keeps the value and may change it. */
  readonly value?: string;
  readonly onInput?: (event: InputEvent & { readonly currentTarget: HTMLInputElement }) => void;
}

export function Field({ label, hint, type = "text", ...input }: FieldProps) {
  const id = `hint-${input.name}`;
  return (
    <div class="field">
      <label>
        {label}
        <input type={type} autocomplete="off" {...input} aria-describedby={hint === undefined ? undefined : id} />
      </label>
      {hint !== undefined && (
        <p class="hint" id={id}>
          {hint}
        </p>
      )}
    </div>
  );
}

interface ChoiceProps {
  readonly label: string;
  readonly name: string;
  /** Each option's value and label. */
  readonly choices: readonly (readonly [value: string, text: string])[];
  readonly chosen?: string;
  readonly onChoice?: (value: string) => void;
}

export function ChoiceField({ label, name, choices, chosen, onChoice }: ChoiceProps) {
  return (
    <label>
      {label}
      <select name={name} onChange={(event) => onChoice?.(event.currentTarget.value)}>
        {choices.map(([value, text]) => (
          <option key={value} value={value} selected={value === chosen}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

/** The input for the reason that the audit trail records with a change. */
export function ReasonField({ example }: { readonly example: string }) {
  return <Field label="Reason" name="reason" required maxLength={200} placeholder={example} />;
}

/** Kept until the page is reloaded, so that settling many numbers doesn't take as much typing. */
let lastName = "";

/** The input for the person behind a change. Without it, a report can only name the key, which may have no name. */
export function NameField() {
  const remember: FieldProps["onInput"] = (event) => {
    lastName = event.currentTarget.value;
  };
  return (
    <Field
      label="Your name"
      name="generated_by"
      maxLength={200}
      placeholder="optional"
      defaultValue={lastName}
      onInput={remember}
    />
  );
}

const SCOPE_FIELDS = [
  ["site", "Site", "{SITE}"],
  ["partition", "Partition", "{PARTITION}"],
  ["document_type", "Document type", "{TYPE}"],
] as const;

/**
 * The inputs for a draw's site, partition and document type. Each is shown only if the sequence has a counter per
 * value, or uses the value in its format. An API key that is restricted to sites always gets a choice of those.
 */
export function ScopeFields({ definition: { scope, format_template: format } }: { readonly definition: Definition }) {
  const { sites } = useShared();
  const used = SCOPE_FIELDS.filter(([name, , token]) => name === scope || format.includes(token));
  return (
    <>
      {sites.length > 0 && <ChoiceField label="Site" name="site" choices={sites.map((site) => [site, site])} />}
      {used
        .filter(([name]) => name !== "site" || sites.length === 0)
        .map(([name, label]) => (
          <Field key={name} label={label} name={name} required placeholder="required" />
        ))}
    </>
  );
}
