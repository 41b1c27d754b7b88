import type { ConfigInfo } from "../../generated/sequentialid/sequential_id.js";
import {
  DEFINITION_SETTINGS,
  type Definition,
  SETTING_NAMES,
  type SettingName,
} from "../../sequence/definition/definition.js";
import { EDGE_NAMES, type GrpcName } from "../schema/setting-names.js";

/** int32 ends here: what may be more is an int64, and so a bigint. */
const INT32_MAX = 2 ** 31 - 1;

/** Makes a field without a setting a compile error. */
type Settings = { readonly [Name in SettingName as GrpcName<Name>]: never };
type Whole<Message> = { readonly [Field in keyof Required<Message>]: Message[Field] };

/** A definition as ConfigInfo says it. */
export function configInfoOf(definition: Definition): Whole<ConfigInfo> {
  const settings = SETTING_NAMES.map((name) => [EDGE_NAMES[name].grpc, wireValue(name, definition[name])]);
  return {
    prefix: definition.prefix,
    version: BigInt(definition.version),
    ...(Object.fromEntries(settings) as Settings),
  };
}

function wireValue(name: SettingName, value: string | number | boolean): string | number | boolean | bigint {
  const rule = DEFINITION_SETTINGS[name];
  return typeof value === "number" && "most" in rule && rule.most > INT32_MAX ? BigInt(value) : value;
}
