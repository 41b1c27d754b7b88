import { Type } from "typebox";
import { reasonField } from "../schema/fields.js";
import { settlingCommand } from "./settle.js";

/** Gives unused numbers back. */
export const RELEASE = settlingCommand({
  rpc: "release",
  state: "released",
  result: "released",
  summary: "Release an unused number: it is drawn again, or stays a gap with a reason",
  fields: { reason: reasonField },
  ofReservation: { reason: Type.Optional(reasonField) },
  example: { reason: "the order was cancelled" },
  command: ({ reason = "" }, numbers) => ({ kind: "release", ...numbers, reason }),
});
