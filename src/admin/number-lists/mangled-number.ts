import { isDoubtful } from "./number-text.js";
import { readWrittenDate } from "./parse-date.js";

const SHORTENED = /^\d+(?:[.,]\d+)?E\+?\d+$/i;
const ZEROS_MAX = 16;
const AGAIN = "format the column as text before you save the list";

/**
 * Why a text is none of the sequence's numbers, where a spreadsheet made something else of one.
 * @param fits whether a text is a full number of the sequence
 */
export function damageOf(text: string, fits: (text: string) => boolean): string | undefined {
  if (SHORTENED.test(text)) return `a spreadsheet shortened it, and its last digits are lost: ${AGAIN}`;
  // 3-12 became 03. Dez, 12. Mrz, Dec-03, or a whole date.
  if ([text, `${text} 2024`].some((date) => Object.keys(readWrittenDate(date)).length > 0)) {
    return `a spreadsheet took it for a date: ${AGAIN}`;
  }
  if (isDoubtful(text)) return `it may be one or a thousand: ${AGAIN}`;
  if (!/^\d+$/.test(text)) return undefined;
  for (let zeros = 1; zeros <= ZEROS_MAX; zeros++) {
    const whole = text.padStart(text.length + zeros, "0");
    if (fits(whole)) return `a spreadsheet took the zeros away from ${whole}: ${AGAIN}`;
  }
  return "it is a number alone: if the column has counters, name it by --counter-column";
}
