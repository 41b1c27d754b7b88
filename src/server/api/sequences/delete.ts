import { Type } from "typebox";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { flagField, prefixField, reasonField, versionField } from "../schema/fields.js";
import { optional } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";

/** Deletes a sequence created by mistake. */
export const DELETE = defineEndpoint({
  name: "deleteSequence",
  rpc: "deleteSequence",
  route: "DELETE /sequences/:prefix",
  access: "operator",
  tag: "administration",
  summary: "Delete a sequence created by mistake; force is required if it has issued numbers",
  description:
    "The audit trail is kept. Even with force, the call fails if the sequence has hard-closed days or its " +
    "profile forbids it.",
  request: {
    prefix: prefixField,
    reason: reasonField,
    force: optional(
      flagField,
      "Delete the sequence even if it has issued numbers. A new sequence with this prefix could issue them again",
    ),
    expected_version: optional(versionField, "Proceed only if the definition's current version matches this value"),
    ...authorProperties,
  },
  response: Type.Object({
    message: Type.String(),
    version: Type.Integer({ description: "The version of the deleted definition" }),
    issued: Type.Integer({ description: "How many numbers the sequence had issued" }),
  }),
  example: {
    request: { reason: "misspelt", force: true },
    response: { message: "INVV was deleted; its documents and its audit trail stay readable", version: 1, issued: 1 },
  },
  handler: async ({ prefix, reason, force = false, expected_version: expectedVersion }, { propose }) => {
    const condition = expectedVersion === undefined ? {} : { expectedVersion };
    const { version, issued } = await propose({ kind: "delete", prefix, reason, force, ...condition }, "deleted");
    return { message: `${prefix} was deleted; its documents and its audit trail stay readable`, version, issued };
  },
});
