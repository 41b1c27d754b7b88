import type { Definition } from "../../../sequence/public/definitions.js";
import { lettersOf, numberHead, numberReader } from "../../../sequence/public/formats.js";
import { withoutNull } from "../../../sequence/public/names.js";

/** Whether a cell could be a number, unlike a total's label or a remark. */
export type NumberTest = (text: string | undefined) => boolean;

/**
 * Any text with a digit could be a number. If the counter has letters, so could one that fits the format in any letter
 * case, starts like its numbers, or contains a counter's text. A mistyped X AAB then gets an error. If it were left
 * out, Folio could issue that number again.
 */
export function numberTest(formats: readonly Definition[] = []): NumberTest {
  const lettered = formats.flatMap((format) => {
    const letters = lettersOf(format);
    if (letters === undefined) return [];
    const [read, head] = [numberReader(format), numberHead(format)];
    const isLike = (text: string) => (head === "" ? read(text) !== undefined : text.startsWith(head));
    // The T of Total only starts a word.
    const counter = new RegExp(`${letters.alphabets.map((alphabet) => `[${alphabet}]`).join("")}(?!\\p{Ll})`, "u");
    return (text: string) => isLike(text) || isLike(text.toUpperCase()) || counter.test(withoutNull(text));
  });
  return (text = "") => /\p{N}/u.test(text) || lettered.some((test) => test(text));
}
