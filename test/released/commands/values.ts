import { KEY_ACTIONS } from "../../../src/sequence/commands/change-key.js";
import { PERIOD_MODES } from "../../../src/sequence/commands/close-period.js";
import {
  DEFINITION_SETTINGS,
  PROFILE_NAMES,
  SETTING_NAMES,
  type SettingName,
} from "../../../src/sequence/definition/definition.js";
import { TEMPLATE_LENGTH_MAX } from "../../../src/sequence/definition/template/parser.js";
import { ROLES } from "../../../src/server/api/auth/roles.js";
import { ORDER_STATUSES } from "../../../src/shop/domain/orders/orders.js";
import { printfTemplates, tokenTemplates } from "./tokens.js";

/** A value of a field, such as the gap policy "reuse". An older version may know the field but not this value. */
export interface Value {
  readonly value: string | number;
  /** Longer values that contain it, and so need its level too. */
  readonly within?: () => readonly string[];
}

const plain = (values: readonly Value["value"][]): Value[] => values.map((value) => ({ value }));

function templateValues(): Value[] {
  const tokens = tokenTemplates();
  const others = tokens.map((template) => template.replace(/\{SEQ(:[^}]+)?\}/, ""));
  const beside = (template: string) => others.flatMap((other) => [other + template, template + other]);
  return [
    ...tokens.map((value) => ({ value, within: () => beside(value) })),
    ...plain([...printfTemplates(), "{SEQ}".padStart(TEMPLATE_LENGTH_MAX, "x")]),
  ];
}

/** A setting's words and tokens, or the ends of its range. */
function settingValues(name: SettingName): Value[] {
  const setting = DEFINITION_SETTINGS[name];
  switch (setting.kind) {
    case "word":
      return plain(setting.words);
    case "integer":
      return plain([setting.least, setting.most]);
    case "text":
      return plain(["x".repeat(setting.lengthMax), ...(name === "profile" ? PROFILE_NAMES : [])]);
    case "template":
      return templateValues();
    case "flag":
    case "ranges":
      return [];
  }
}

/** The values that the schema doesn't list, by their message and their field's name in code. */
export const VALUES_BY_FIELD: ReadonlyMap<string, readonly Value[]> = new Map([
  ...SETTING_NAMES.map((name) => [`folio.sequence.v1.Configure.${name}`, settingValues(name)] as const),
  ["folio.sequence.v1.ChangeKey.action", plain(KEY_ACTIONS)],
  ["folio.sequence.v1.ChangeKey.role", plain(ROLES)],
  ["folio.sequence.v1.ClosePeriod.mode", plain(PERIOD_MODES)],
  ["folio.orders.v1.ChangeOrder.status", plain(ORDER_STATUSES)],
]);
