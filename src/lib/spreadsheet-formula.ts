/** The formula that people use to keep leading zeros: ="0012". */
const TEXT = /^="([^"]*)"$/;
/** =HYPERLINK("https://…";"0012"), whatever the function is called in the spreadsheet's language. */
const LINK = /^=[\p{L}_.]+\("[^"]*[:/#][^"]*"\s*[,;]\s*"?([^"()]*)"?\)$/u;

/** The text that a spreadsheet would show for a text or link formula. Any other formula is returned unchanged. */
export function formulaText(text: string): string {
  if (!text.startsWith("=")) return text;
  return (TEXT.exec(text)?.[1] ?? LINK.exec(text)?.[1])?.trim() ?? text;
}
