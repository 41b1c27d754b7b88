import type { CommandResult } from "../../../src/sequence/command.js";
import { numberRenderer } from "../../../src/sequence/format/render.js";
import type { Call } from "./books.js";

/** The numbers in a result, formatted as the API formats them. */
export function numbersIn(result: CommandResult): Call["numbers"] {
  if (!("ranges" in result)) return [];
  const format = "written" in result ? result.written : result;
  const render = format && numberRenderer(format.definition, format.date, format.scope);
  const numbers: { counter: number; text: string }[] = [];
  for (const { first, last } of result.ranges) {
    for (let counter = first; counter <= last; counter += format?.definition.step ?? 1) {
      numbers.push({ counter, text: render?.(counter) ?? "" });
    }
  }
  return numbers;
}
