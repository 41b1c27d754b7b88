import { plainCounter, readTypedCounter } from "../../../sequence/public/formats.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { parseDefinition, readConfig, readFormats } from "../../api-calls/format-history.js";
import { type Resolved, requireCounter } from "../../api-calls/typed-counters.js";

export interface WhichNumber {
  readonly counter?: number;
  readonly full_number: string | undefined;
}

/**
 * Reads the --counter of a drawn number, for `withTyped`. A full number is also sent as such, so that the node checks
 * its period and scope.
 * @param fullNumber the command's argument, which a reservation accepts together with a counter
 */
export function typedNumber(
  client: Api,
  prefix: string,
  text: string,
  fullNumber: string | undefined,
  option = "--counter",
) {
  const plain = plainCounter(text);
  const resolve = async (): Promise<Resolved<WhichNumber>> => {
    const definition = parseDefinition(prefix, await readConfig(client, prefix));
    const { counter, warning, slot } = requireCounter(option, definition, text, {});
    if (plain === undefined && slot === undefined) await requireOneReading(client, prefix, { option, text }, counter);
    return { value: { counter, full_number: fullNumber ?? (slot && text) }, warnings: warning ? [warning] : [] };
  };
  return { plain: plain === undefined ? undefined : { counter: plain, full_number: fullNumber }, resolve };
}

/** The counter may have been drawn in an earlier format, and then under another text. */
async function requireOneReading(
  client: Api,
  prefix: string,
  { option, text }: { readonly option: string; readonly text: string },
  counter: number,
): Promise<void> {
  for (const format of (await readFormats(client, prefix)).formats) {
    const read = readTypedCounter(format, text, {});
    if ("counter" in read && read.counter === counter) continue;
    const why = `an earlier format of ${prefix} wrote its counter differently`;
    throw new CommandFailure(exitCode.usage, `${option} ${text} is ambiguous, because ${why}: give the full number`);
  }
}
