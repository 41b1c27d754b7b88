/** Direction marks and zero-width characters, which can make a line look like something else. */
const HIDDEN = /[\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;

/**
 * For people: hidden characters as \u202e. In JSON this is the same text, so that programs still read it as it is. Joiners stay, which
 * emoji and some languages need.
 */
export function visibleText(text: string): string {
  return text.replace(HIDDEN, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
