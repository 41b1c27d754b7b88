import { Type } from "typebox";
import { idempotencyKeyField, textField } from "./fields.js";

/** Parts of requests that several routes share. Every object is closed: an unknown field is an error. */

export const noExtraProperties = { additionalProperties: false } as const;

export const authorProperties = {
  client_id: Type.Optional(textField),
  generated_by: Type.Optional(textField),
  correlation_id: Type.Optional(textField),
};

export const scopeProperties = {
  site: Type.Optional(textField),
  partition: Type.Optional(textField),
  document_type: Type.Optional(textField),
};

export const idempotencyHeaders = Type.Object({ "idempotency-key": Type.Optional(idempotencyKeyField) });
