import type { Found, Query } from "../../../query.js";
import { findCallByKey, findDrawByKey } from "../../../retries/keys.js";
import type { Reading } from "../../reading.js";

export function findKeyUse(reading: Reading, { kind, command }: Query<"keyInUse">): Found<"keyInUse"> {
  const [{ tables }, context] = [reading, reading.commandContext()];
  const { idempotencyKey = "" } = command;
  const earlier =
    command.kind === "draw"
      ? findDrawByKey(tables, command, command, context, undefined)
      : findCallByKey(tables, { ...command, operation: "reserve", idempotencyKey, documentRef: "" }, context);
  return { kind, isInUse: earlier !== undefined };
}
