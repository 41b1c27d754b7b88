import { Type } from "typebox";
import { plainCommand } from "../endpoint/command-endpoint.js";
import { flagField, reasonField, versionField } from "../schema/fields.js";

/** Deletes a sequence created by mistake. */
export const DELETE = plainCommand({
  rpc: "deleteSequence",
  route: "DELETE /sequences/:prefix",
  access: "operator",
  tag: "administration",
  summary: "Delete a sequence created by mistake; with force, also one that issued numbers",
  fields: {
    reason: reasonField,
    force: Type.Optional(flagField),
    expected_version: Type.Optional(versionField),
  },
  command: ({ reason, force = false, expected_version }, about) => ({
    kind: "delete",
    ...about,
    reason,
    force,
    ...(expected_version === undefined ? {} : { expectedVersion: expected_version }),
  }),
  result: "deleted",
  answer: Type.Object({ message: Type.String(), version: Type.Integer(), issued: Type.Integer() }),
  example: {
    fields: { reason: "misspelt", force: true },
    answer: { message: "INVV was deleted; its documents and its audit trail stay readable", version: 1, issued: 1 },
  },
  answerOf: ({ prefix, version, issued }) => ({
    message: `${prefix} was deleted; its documents and its audit trail stay readable`,
    version,
    issued,
  }),
});
