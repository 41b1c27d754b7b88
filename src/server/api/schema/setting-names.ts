import type { ConfigInfo } from "../../../generated/sequentialid/sequential_id.js";
import {
  type GrantedRanges,
  type PublicSettingName,
  type publicRange,
  publicSettingName,
  publicValue,
  SETTING_NAMES,
  type SettingChange,
  type SettingName,
} from "../../../sequence/public/definitions.js";
import { snakeCase } from "../../../sequence/public/names.js";

/** Settings that have other names in ConfigInfo, the gRPC message for a definition. */
const GRPC_ALIASES = { template: "format", start: "initialValue", maximum: "maxValue" } as const;

export type RestName<Name extends SettingName> = PublicSettingName<Name>;
export type GrpcName<Name extends SettingName> = Name extends keyof typeof GRPC_ALIASES
  ? (typeof GRPC_ALIASES)[Name]
  : Name;

type PublicNames = {
  /** The setting's name in JSON, and in ConfigInfo, which has every setting. */
  readonly [Name in SettingName]: { readonly rest: RestName<Name>; readonly grpc: GrpcName<Name> & keyof ConfigInfo };
};

const inGrpc: ReadonlyMap<string, string> = new Map(Object.entries(GRPC_ALIASES));

const names: Readonly<Record<string, unknown>> = Object.fromEntries(
  SETTING_NAMES.map((name) => [name, { rest: publicSettingName(name), grpc: inGrpc.get(name) ?? name }]),
);

/** The public names of a definition's settings. */
export const PUBLIC_NAMES = names as PublicNames;

export type ByRestName<Value extends Readonly<Record<SettingName, unknown>>> = {
  [Name in SettingName as RestName<Name>]: Value[Name];
};

export type RangeJson = ReturnType<typeof publicRange>;
/** In a request, the dates are optional. */
export type GivenRange = Pick<RangeJson, "start" | "maximum"> & Partial<RangeJson>;

/** The values of the settings in a request. */
export type GivenSettings = Omit<Required<SettingChange>, "ranges"> & { readonly ranges: GivenRange[] };

export function toRanges(given: readonly GivenRange[]): GrantedRanges {
  return given.map(({ start, maximum, valid_from: validFrom = "", valid_until: validUntil = "" }) => {
    return { start, maximum, validFrom, validUntil };
  });
}

/** Converts the settings in a validated body to the domain's change. Absent settings stay absent. */
export function toSettingChange(body: Readonly<Partial<ByRestName<GivenSettings>>>): SettingChange {
  const entries = SETTING_NAMES.map((name) => [name, body[PUBLIC_NAMES[name].rest]]);
  const change = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  return body.ranges === undefined ? change : { ...change, ranges: toRanges(body.ranges) };
}

const SETTINGS: ReadonlyMap<string, { readonly rest: string }> = new Map(Object.entries(PUBLIC_NAMES));

/** Translates a field of a command to its REST name. */
export function restName(field: string): string {
  return SETTINGS.get(field)?.rest ?? snakeCase(field);
}

/** Gives a journalled change REST's field names, and drops the expanded time zone table. */
export function changeJson(change: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const named: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(change)) {
    if (field !== "zoneTransitions") named[restName(field)] = publicValue(field, value);
  }
  return named;
}
