import { Type } from "typebox";
import { textField } from "../schema/fields.js";
import { settlingCommand } from "./settle.js";

const fields = { document_ref: Type.Optional(textField) };

/** Numbers are in use for good. */
export const CONFIRM = settlingCommand({
  rpc: "confirm",
  state: "confirmed",
  result: "confirmed",
  summary: "Confirm a number: it is in use for good",
  fields,
  ofReservation: fields,
  example: {},
  command: ({ document_ref: documentRef = "" }, numbers) => ({ kind: "confirm", ...numbers, documentRef }),
});
