import { Type } from "typebox";
import { described } from "../wire/field-schemas.js";

export const searchParameter = Type.Optional(
  described(Type.String({ maxLength: 200 }), "at most 200 characters: words from the product's id or name"),
);
