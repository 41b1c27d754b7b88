import { Type } from "typebox";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { flagField, prefixField, reasonField, versionField } from "../schema/fields.js";
import { authorProperties } from "../schema/requests.js";

/** Deletes a sequence created by mistake. */
export const DELETE = defineEndpoint({
  name: "deleteSequence",
  rpc: "deleteSequence",
  route: "DELETE /sequences/:prefix",
  access: "operator",
  tag: "administration",
  summary: "Delete a sequence created by mistake; force is required if it has issued numbers",
  request: {
    prefix: prefixField,
    reason: reasonField,
    force: Type.Optional(flagField),
    expected_version: Type.Optional(versionField),
    ...authorProperties,
  },
  response: Type.Object({ message: Type.String(), version: Type.Integer(), issued: Type.Integer() }),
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
