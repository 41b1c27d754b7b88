import { Type } from "typebox";
import { isFullZoneName, ZONE_EXPECTED, zoneSignWarning } from "../../../sequence/public/advice.js";
import { KEYS_MAX } from "../../../sequence/public/requests.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { flagField, integer, reasonField } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";
import { settingProperties } from "../sequences/definition-schema.js";
import { ZoneCache } from "../sequences/zone-transitions.js";

export const CHANGE_SETTINGS = defineEndpoint({
  name: "changeSettings",
  route: "POST /cluster/settings",
  access: "administrator",
  tag: "administration",
  summary: "Change AUTO_CREATE, IDEMPOTENCY_KEYS_MAX or TIME_ZONE of the running cluster",
  description: "Send at least one setting. An omitted one is left unchanged.",
  request: {
    auto_create: optional(flagField, "Whether the first draw of an unknown prefix creates its sequence"),
    idempotency_keys_max: optional(
      integer(1, KEYS_MAX),
      "How many idempotency keys the cluster can remember. A lower limit must exceed the number in use",
    ),
    time_zone: optional(
      settingProperties.time_zone,
      "The time zone of new sequences, such as Europe/Berlin. Existing sequences keep theirs",
    ),
    reason: reasonField,
    ...authorProperties,
  },
  response: Type.Object({
    message: Type.String(),
    auto_create: Type.Boolean(),
    idempotency_keys_max: Type.Integer(),
    time_zone: Type.Optional(Type.String({ description: "Present if the request set it" })),
  }),
  example: {
    request: { idempotency_keys_max: 9_000_000, reason: "more tills" },
    response: describeSettings(true, 9_000_000),
  },
  handler: async (
    { auto_create: autoCreate, idempotency_keys_max: idempotencyKeysMax, time_zone: name, reason },
    { propose, shared },
  ) => {
    if (autoCreate === undefined && idempotencyKeysMax === undefined && name === undefined) {
      throw invalidField("auto_create", "given, unless idempotency_keys_max or time_zone is");
    }
    if (name !== undefined && !isFullZoneName(name)) throw invalidField("time_zone", ZONE_EXPECTED);
    const expanded = name === undefined ? undefined : shared(ZoneCache).expand(name);
    const zone = expanded && { ...expanded, zoneTransitions: [...expanded.zoneTransitions] };
    const done = await propose(
      { kind: "changeSettings", autoCreate, idempotencyKeysMax, zone, reason },
      "settingsChanged",
    );
    const settings = describeSettings(
      autoCreate ?? done.previousAutoCreate,
      idempotencyKeysMax ?? done.previousIdempotencyKeysMax,
    );
    if (zone === undefined) return settings;
    return { ...settings, message: `${settings.message}. ${describeZone(zone.timeZone)}`, time_zone: zone.timeZone };
  },
});

function describeZone(name: string): string {
  const warning = zoneSignWarning(name);
  return (
    `New sequences get the time zone ${name}. Existing ones keep theirs, and a tenant's copy gets that of its shared ` +
    `definition: change one with folio config set PREFIX --time-zone ${name}${warning && `. Warning: ${warning}`}`
  );
}

function describeSettings(autoCreate: boolean, keysMax: number) {
  return {
    message: `the cluster now uses AUTO_CREATE=${autoCreate} and IDEMPOTENCY_KEYS_MAX=${keysMax}`,
    auto_create: autoCreate,
    idempotency_keys_max: keysMax,
  };
}
