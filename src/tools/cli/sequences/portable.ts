// What `folio config export --portable` leaves out, because it belongs to one installation.

import {
  defaultDefinition,
  isSameValue,
  maximumAfter,
  SETTING_NAMES,
  type SettingName,
  SPAN_SETTINGS,
} from "../../../sequence/public/definitions.js";
import { PUBLIC_NAMES } from "../../../server/public/api.js";
import { parseDefinition } from "../../api-calls/format-history.js";
import type { Definition } from "../../api-calls/responses.js";

const LOCAL_SETTINGS: readonly SettingName[] = [...SPAN_SETTINGS, "ranges", "seriesCode", "isActive"];

/**
 * Replaces an entry's local settings with `left_out`, which names those that aren't the default. `folio apply` doesn't
 * create a sequence from such an entry.
 */
export function portableSettings(config: Definition, settings: object): { readonly left_out?: string } {
  const definition = parseDefinition(config.prefix, config);
  const initial = defaultDefinition(config.prefix, 0);
  const defaults = { ...initial, maximum: maximumAfter(initial, { template: definition.template }) };
  const isDefault = new Map<string, boolean>([
    ...LOCAL_SETTINGS.map((name) => [PUBLIC_NAMES[name].rest, isSameValue(definition[name], defaults[name])] as const),
    ["allow_overlap", false],
  ]);
  const leftOut = Object.entries(settings)
    .filter(([name]) => isDefault.get(name) === false)
    .map(([name, value]) => `${name}: ${describeValue(value)}`);
  const kept = Object.fromEntries(Object.entries(settings).filter(([name]) => !isDefault.has(name)));
  return leftOut.length === 0 ? kept : { ...kept, left_out: leftOut.join("; ") };
}

function describeValue(value: unknown): string {
  if (!Array.isArray(value)) return String(value);
  const ranges = value.map(({ start, maximum, valid_from: from, valid_until: until }) =>
    [`${start} to ${maximum}`, from && `from ${from}`, until && `until ${until}`].filter(Boolean).join(" "),
  );
  return ranges.join(", ");
}

/** Whether an entry has all the settings that every export lists. */
export function isExported(settings: object): boolean {
  const listed = SETTING_NAMES.filter((name) => name !== "padding" && !LOCAL_SETTINGS.includes(name));
  return listed.every((name) => PUBLIC_NAMES[name].rest in settings);
}
