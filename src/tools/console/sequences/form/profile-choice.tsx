import { useRef, useState } from "preact/hooks";
import {
  type Demand,
  type DemandedSettings,
  PROFILES,
  type ProfileName,
} from "../../../../sequence/public/definitions.js";
import { snakeCase } from "../../../../sequence/public/names.js";
import { ChoiceField } from "../../components/field.js";
import { labelIn, settingIn } from "../../components/form-labels.js";
import { type Fields, RULE_DEFAULTS, toSettings, USUAL_FORMAT } from "./form-fields.js";

const SUMMARIES: Readonly<Record<ProfileName, string>> = {
  free: "any unique number (Switzerland, Japan, USA and others)",
  mexico: "a series and a folio",
  ordered: "ascending numbers (Germany, United Kingdom and others)",
  italy: "ascending, at most 20 characters",
  gapless: "no gaps, in date order (Belgium, Poland and others)",
  france: "no gaps, in date order, at most 35 characters",
  spain: "no gaps, in date order, at most 60 characters",
  india: "no gaps, at most 16 characters",
  portugal: "no gaps, in a registered series",
  turkey: "no gaps, like GIB2026000000001",
  peru: "no gaps, like F001-1",
  argentina: "no gaps, like 00003-00000042",
  brazil: "no gaps, like 1/250",
  granted: "ranges from the tax authority (Chile, Colombia)",
  chained: "no gaps or restarts (Saudi Arabia, VeriFactu)",
};

// This file only imports the types of definition.ts, whose table of settings would make every page 4 kB larger.
function isProfileName(text: string): text is ProfileName {
  return Object.hasOwn(PROFILES, text);
}

/** A profile's name with its summary. Older versions allowed any text as a profile, and that is returned as it is. */
export function describeProfile(profile: string): string {
  return isProfileName(profile) ? `${profile}: ${SUMMARIES[profile]}` : profile;
}

function profileOf({ profile = "" }: Fields) {
  return isProfileName(profile) ? PROFILES[profile] : undefined;
}

/** The chosen profile's requirements ("demands") that the form's values don't meet yet. */
function unmetDemands(fields: Fields): readonly Demand[] {
  const given = { ...RULE_DEFAULTS, ...toSettings(fields) };
  const settings: DemandedSettings = {
    step: given.step,
    maximum: given.maximum ?? Number.MAX_SAFE_INTEGER,
    resetRule: given.reset_rule,
    fiscalYearStart: given.fiscal_year_start,
    fiscalYearStartDay: given.fiscal_year_start_day,
    scope: given.scope,
    gapPolicy: given.gap_policy,
    chronological: given.chronological,
    validUntil: given.valid_until,
    seriesCode: given.series_code,
    ranges: [],
  };
  return profileOf(fields)?.demands.filter(({ isMet }) => !isMet(settings)) ?? [];
}

/** The field values that would meet a requirement. There are none if only the user can supply the value. */
function valuesFor({ metBy = {} }: Demand): (readonly [name: string, value: unknown])[] {
  return Object.entries(metBy).map(([name, value]) => [snakeCase(name), value]);
}

/** The fields that the chosen profile needs from the user. */
export function askedFields(fields: Fields): readonly { readonly name: string; readonly isRequired: boolean }[] {
  return (profileOf(fields)?.demands ?? []).flatMap(({ setting, asks = [] }) =>
    asks.map((name) => ({ name: snakeCase(name), isRequired: name === setting })),
  );
}

/** A message that lists all of the profile's unmet requirements. The node's own error would name only the first. */
export function profileProblem(fields: Fields, form: HTMLFormElement | null): string | undefined {
  const needs = unmetDemands(fields).flatMap((demand) =>
    demand.metBy === undefined
      ? `a valid entry in ${labelIn(form, snakeCase(demand.setting))}`
      : valuesFor(demand).map(([name, value]) => settingIn(form, name, value)),
  );
  return needs.length === 0 ? undefined : `The profile ${fields.profile} needs ${needs.join(", and ")}.`;
}

/**
 * The values to fill in so that the fields meet the chosen profile. The profile's example format is only used for a new
 * sequence whose format the user hasn't edited.
 */
function filledIn(fields: Fields, isNew: boolean): Partial<Fields> {
  const example = isNew && fields.format_template === USUAL_FORMAT ? profileOf(fields)?.format.example : undefined;
  return {
    ...(example && { format_template: example }),
    ...Object.fromEntries(unmetDemands(fields).flatMap(valuesFor)),
  };
}

interface ProfileProps {
  readonly fields: Fields;
  readonly isNew: boolean;
  readonly onChange: (change: Partial<Fields>) => void;
}

/** The selector for a profile (a country's numbering rules). It fills in the required settings, and lists them. */
export function ProfileChoice({ fields, isNew, onChange }: ProfileProps) {
  // What the last chosen profile filled in, and the fields before that. `kept` has the values that the user left alone.
  const [last, setLast] = useState<{ before: Fields; filled: Partial<Fields> }>({ before: fields, filled: {} });
  const kept = Object.entries(last.filled).filter(([name, value]) => Reflect.get(fields, name) === value);
  const choose = (profile: string): void => {
    // Undo what the previous profile filled in or asked for. Moving through the list with the arrow keys selects every
    // profile on the way, and their values would otherwise pile up. Keep a first number that the user typed, though:
    // going back to 1 could repeat old numbers.
    const asked = askedFields(fields).flatMap(({ name }) => (name === "start" ? [] : name));
    const names = [...kept.map(([name]) => name), ...asked];
    const earlier = { ...RULE_DEFAULTS, ...last.before };
    const before = {
      ...fields,
      ...Object.fromEntries(names.map((name) => [name, Reflect.get(earlier, name)])),
      profile,
    };
    const filled = filledIn(before, isNew);
    setLast({ before, filled });
    onChange({ ...before, ...filled });
  };
  const { profile = "" } = fields;
  const choices = new Map([
    ["", "none"],
    ...Object.keys(PROFILES).map((name) => [name, describeProfile(name)] as const),
  ]);
  // Older versions allowed any text as a profile, so keep such a value as an option.
  if (!choices.has(profile)) choices.set(profile, profile);
  const hint = useRef<HTMLParagraphElement>(null);
  const changes = kept.map(([name, value]) =>
    name === "format_template"
      ? "an example format, to adapt to your own series"
      : settingIn(hint.current?.closest("form") ?? null, name, value),
  );
  return (
    <div class="field">
      <ChoiceField label="Profile" name="profile" choices={[...choices]} chosen={profile} onChoice={choose} />
      <p class="hint" aria-live="polite" ref={hint}>
        {changes.length > 0
          ? `Filled in: ${changes.join("; ")}.`
          : "A profile enforces a country's rules for invoice numbers. Ask your accountant which applies."}
      </p>
    </div>
  );
}
