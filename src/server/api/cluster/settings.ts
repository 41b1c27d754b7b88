import { Type } from "typebox";
import { KEYS_MAX } from "../../../sequence/public/requests.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { flagField, integer, reasonField } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";

export const CHANGE_SETTINGS = defineEndpoint({
  name: "changeSettings",
  route: "POST /cluster/settings",
  access: "administrator",
  tag: "administration",
  summary: "Change AUTO_CREATE or IDEMPOTENCY_KEYS_MAX of the running cluster",
  description: "Send at least one of the two settings. An omitted one is left unchanged.",
  request: {
    auto_create: optional(flagField, "Whether the first draw of an unknown prefix creates its sequence"),
    idempotency_keys_max: optional(
      integer(1, KEYS_MAX),
      "How many idempotency keys the cluster can remember. A lower limit must exceed the number in use",
    ),
    reason: reasonField,
    ...authorProperties,
  },
  response: Type.Object({ message: Type.String(), auto_create: Type.Boolean(), idempotency_keys_max: Type.Integer() }),
  example: {
    request: { idempotency_keys_max: 9_000_000, reason: "more tills" },
    response: describeSettings(true, 9_000_000),
  },
  handler: async ({ auto_create: autoCreate, idempotency_keys_max: idempotencyKeysMax, reason }, { propose }) => {
    if (autoCreate === undefined && idempotencyKeysMax === undefined) {
      throw invalidField("auto_create", "given, unless idempotency_keys_max is");
    }
    const done = await propose({ kind: "changeSettings", autoCreate, idempotencyKeysMax, reason }, "settingsChanged");
    return describeSettings(
      autoCreate ?? done.previousAutoCreate,
      idempotencyKeysMax ?? done.previousIdempotencyKeysMax,
    );
  },
});

function describeSettings(autoCreate: boolean, keysMax: number) {
  return {
    message: `the cluster now uses AUTO_CREATE=${autoCreate} and IDEMPOTENCY_KEYS_MAX=${keysMax}`,
    auto_create: autoCreate,
    idempotency_keys_max: keysMax,
  };
}
