// Recognises a sequence's numbers after a person or a word processor has spelt them differently.

import type { Definition } from "../../../sequence/public/definitions.js";
import { templateOf } from "../../../sequence/public/formats.js";

export const DASHES = /[\p{Dash}\u2043]/gu;

/** What decides whether a text is a misspelt number. */
export interface Spelling {
  /** The formats that the numbers are in. */
  readonly formats?: readonly Definition[] | undefined;
  /** Whether a text only happens to look like a misspelt number (other-texts.ts). */
  readonly isOtherText?: ((text: string) => boolean) | undefined;
}

export function dashesOf(formats: readonly Definition[]): readonly string[] {
  const items = formats.flatMap((format) => templateOf(format).items);
  return [...new Set(items.flatMap((item) => (item.kind === "literal" && item.text.match(DASHES)) || []))];
}

/** Returns a function that gives a text the format's dash, if that makes it fit. */
export function dashRepairer(fits: (text: string) => boolean, { formats = [], isOtherText }: Spelling) {
  const dashes = dashesOf(formats);
  return (text: string): string => {
    const repaired = dashes.map((dash) => text.replace(DASHES, dash)).find((one) => one !== text && fits(one));
    return repaired === undefined || fits(text) || isOtherText?.(text) ? text : repaired;
  };
}
