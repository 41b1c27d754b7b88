import { reasonField } from "../schema/fields.js";
import { settlingCommand } from "./settle.js";

/** A number becomes a gap for good, with a reason. */
export const VOID = settlingCommand({
  rpc: "void",
  state: "void",
  result: "voided",
  summary: "Declare a number void: it stays a gap for good",
  fields: { reason: reasonField },
  ofReservation: undefined,
  example: { reason: "the form was spoilt" },
  command: ({ reason = "" }, { reservation: _, ...number }) => ({ kind: "void", ...number, reason }),
});
