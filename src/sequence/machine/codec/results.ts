import type { BinaryWriter } from "@bufbuild/protobuf/wire";
import { Result } from "../../../generated/folio/sequence/v1/sequence.js";
import { invariant } from "../../../lib/assert.js";
import { decodeStored, encodeMessage, renderStored } from "../../../lib/messages.js";
import type { CommandPlace } from "../../apply-context.js";
import { type Command, type CommandResult, kindNamed, kindOfResult } from "../../command.js";
import type { History, ResultMessage } from "../../command-kind.js";
import { MESSAGES } from "../../messages.js";
import { isRefusalCode, messageOf, type Refused } from "../../refusal.js";

/** The journal record of a result. Together with the command, it is enough to rebuild the result. */
export function recordOf(result: CommandResult, command: Command): ResultMessage {
  const value =
    result.kind === "refused"
      ? { ...result, detail: storedText(result) }
      : kindOfResult(result.kind).toRecord(result, command);
  // Each kind produces the record named after its result.
  return { $case: result.kind, value } as ResultMessage;
}

/**
 * Encodes a record, always as at least one byte.
 * @param writer is left empty for reuse, since a new one costs more than the record
 */
export function encodeResult(record: ResultMessage, writer?: BinaryWriter): Uint8Array {
  return Result.encode({ body: record }, writer).finish();
}

export function decodeResult(bytes: Uint8Array): ResultMessage {
  const { body } = Result.decode(bytes);
  invariant(body !== undefined, "unknown result type in a journal record");
  return body;
}

/** Rebuilds the result that apply returned, using the definition that was in force at the time. */
export function outcomeOf(
  command: Command,
  { $case, value }: ResultMessage,
  place: CommandPlace,
  history: History,
): CommandResult {
  if ($case === "refused") {
    const { code, field, detail } = value;
    invariant(isRefusalCode(code), () => `unknown rejection code ${code}`);
    const refusal = { kind: "refused", code, field, detail: renderStored(MESSAGES, detail) } as const;
    const message = command.kind === "takeOver" ? decodeStored(detail) : undefined;
    return typeof message === "object" ? { ...refusal, cause: message.id } : refusal;
  }
  const kind = kindNamed(command.kind);
  invariant(kind.result === $case, () => `unexpected result ${$case} for a ${command.kind} command`);
  return kind.fromRecord(value, command, place, history);
}

/** A rejection's message as the journal and other machines store it. */
export function storedText(refusal: Refused): string {
  return encodeMessage(messageOf(refusal));
}
