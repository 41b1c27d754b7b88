import { type Static, type TOptional, type TSchema, type TUnsafe, Type } from "typebox";
import type { ConfigInfo } from "../../../generated/sequentialid/sequential_id.js";
import { instantText } from "../../../lib/time.js";
import { definitionWarning } from "../../../sequence/public/advice.js";
import {
  DEFINITION_SETTINGS,
  type Definition,
  type DefinitionSettings,
  publicValue,
  SETTING_NAMES,
  type SettingName,
  type SettingValue,
} from "../../../sequence/public/definitions.js";
import { settingFields } from "../schema/fields.js";
import { optional } from "../schema/purpose.js";
import { instant } from "../schema/responses.js";
import {
  type ByRestName,
  type GivenSettings,
  type GrpcName,
  PUBLIC_NAMES,
  type RangeJson,
} from "../schema/setting-names.js";

// Converts definitions to and from their REST and gRPC forms.

/** Builds an object with one entry for each setting, under the setting's REST name. */
function byRestName<Value extends Readonly<Record<SettingName, unknown>>>(
  valueFor: (name: SettingName) => unknown,
): ByRestName<Value> {
  return Object.fromEntries(
    SETTING_NAMES.map((name) => [PUBLIC_NAMES[name].rest, valueFor(name)]),
  ) as ByRestName<Value>;
}

/** The settings in a request that changes a definition. */
export const settingProperties = byRestName<{
  readonly [Name in SettingName]: TOptional<TUnsafe<GivenSettings[Name]>>;
}>((name) => optional(settingFields[name], DEFINITION_SETTINGS[name].purpose));

const responseTypes: Readonly<
  Record<(typeof DEFINITION_SETTINGS)[SettingName]["kind"], (options: { description: string }) => TSchema>
> = {
  integer: (options) => Type.Integer(options),
  flag: (options) => Type.Boolean(options),
  text: (options) => Type.String(options),
  word: (options) => Type.String(options),
  template: (options) => Type.String(options),
  ranges: (options) =>
    Type.Array(
      Type.Object({
        start: Type.Integer(),
        maximum: Type.Integer(),
        valid_from: Type.String(),
        valid_until: Type.String(),
      }),
      options,
    ),
};

type SettingsJson = Omit<DefinitionSettings, "ranges"> & { readonly ranges: RangeJson[] };

export const definitionResponse = Type.Object({
  prefix: Type.String(),
  ...byRestName<{ readonly [Name in SettingName]: TUnsafe<SettingsJson[Name]> }>((name) =>
    responseTypes[DEFINITION_SETTINGS[name].kind]({ description: DEFINITION_SETTINGS[name].purpose }),
  ),
  version: Type.Integer({ description: "Increases with every change, and is the definition's ETag" }),
  explicit: Type.Boolean({
    description:
      "True if the sequence was defined or copied for a tenant, false if a draw created it with the default settings",
  }),
  created_at: instant,
  updated_at: instant,
  warning: Type.Optional(Type.String({ description: "A problem that needs an administrator's attention" })),
});

export function definitionJson(definition: Definition, changeWarning = ""): Static<typeof definitionResponse> {
  const warning = definitionWarning(definition, Date.now(), changeWarning);
  return {
    prefix: definition.prefix,
    ...byRestName<SettingsJson>((name) => publicValue(name, definition[name])),
    version: definition.version,
    explicit: definition.explicit,
    created_at: instantText(definition.createdAt),
    updated_at: instantText(definition.updatedAt),
    ...(warning === "" ? {} : { warning }),
  };
}

/** Settings that can exceed this are int64, and therefore bigint. */
const INT32_MAX = 2 ** 31 - 1;

/**
 * With these types, it is a compile error if ConfigInfo has a field that `toConfigInfo` doesn't fill from a setting.
 */
type Settings = { readonly [Name in SettingName as GrpcName<Name>]: never };
type Whole<Message> = { readonly [Field in keyof Required<Message>]: Message[Field] };

/** Converts a definition to a ConfigInfo message. */
export function toConfigInfo(definition: Definition, warning = ""): Whole<ConfigInfo> {
  const settings = SETTING_NAMES.map((name) => [PUBLIC_NAMES[name].grpc, wireValue(name, definition[name])]);
  return {
    prefix: definition.prefix,
    version: BigInt(definition.version),
    warning: warning || undefined,
    ...(Object.fromEntries(settings) as Settings),
  };
}

function wireValue(name: SettingName, value: SettingValue): ConfigInfo[keyof ConfigInfo] {
  if (typeof value === "object") {
    const items = value.map((range) => ({ ...range, start: BigInt(range.start), maximum: BigInt(range.maximum) }));
    // Omit an empty list of ranges. If the caller sends this message back, an absent list means "no change".
    return items.length === 0 ? undefined : { items };
  }
  const rule = DEFINITION_SETTINGS[name];
  return typeof value === "number" && "most" in rule && rule.most > INT32_MAX ? BigInt(value) : value;
}
